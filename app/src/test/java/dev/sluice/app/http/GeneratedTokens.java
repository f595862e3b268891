// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.http;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;

/** Finds a server's generated token, for tests that call its API directly. */
public final class GeneratedTokens {
  private GeneratedTokens() {}

  /** Returns the token of the plaintext server that has the URI. */
  public static String read(URI uri) throws IOException, InterruptedException {
    var request =
        HttpRequest.newBuilder(uri.resolve("/no-such-change")).POST(BodyPublishers.noBody());
    try (var http = HttpClient.newHttpClient()) {
      var problem = http.send(request.build(), BodyHandlers.ofString()).body();
      var file = new ObjectMapper().readTree(problem).required("tokenFile").asText();
      return Files.readString(Path.of(file)).strip();
    }
  }

  /** Starts a request that has the token. */
  public static HttpRequest.Builder request(URI uri) throws IOException, InterruptedException {
    return HttpRequest.newBuilder(uri).header("Authorization", "Bearer " + read(uri));
  }
}
