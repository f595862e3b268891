// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.kubernetes;

import dev.sluice.integration.fixture.JavaClients;
import io.fabric8.kubernetes.api.model.Pod;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;

/** Calls the plaintext management port of a pod. */
final class PodHttp {

  private PodHttp() {}

  /** Sends the token unless it is empty. */
  static HttpResponse<String> get(Pod pod, int port, String path, String token) throws Exception {
    var uri = URI.create("http://%s:%d%s".formatted(pod.getStatus().getPodIP(), port, path));
    var request = HttpRequest.newBuilder(uri).timeout(JavaClients.TIMEOUT);
    if (!token.isEmpty()) {
      request.header("Authorization", "Bearer " + token);
    }
    try (var client = HttpClient.newHttpClient()) {
      return client.send(request.build(), HttpResponse.BodyHandlers.ofString());
    }
  }
}
