// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.console;

import dev.sluice.proxy.runtime.tls.FileReference;
import dev.sluice.proxy.runtime.tls.TextFile;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The {@code --token-file} option of the commands that call or serve a management API. */
public final class TokenFileOption {

  @Option(
      names = "--token-file",
      paramLabel = "FILE",
      description = "A file whose first line is the bearer token that the HTTP API requires.")
  private @Nullable Path tokenFile;

  /** Returns the file for a server, after checking that it contains a token. */
  public Optional<Path> validatedFile() {
    var file = Optional.ofNullable(tokenFile);
    file.ifPresent(TokenFileOption::readToken);
    return file;
  }

  /** Returns the token for a client, and warns if it would cross the network unencrypted. */
  public Optional<String> tokenFor(URI url, Terminal terminal) {
    if (tokenFile != null && isRemotePlaintext(url)) {
      terminal
          .err()
          .println(
              "warning: the token is sent unencrypted to "
                  + url
                  + " and can be intercepted; use https://");
    }
    return Optional.ofNullable(tokenFile).map(TokenFileOption::readToken);
  }

  /** Returns whether the URL uses plain HTTP to a non-loopback host. Does not resolve names. */
  private static boolean isRemotePlaintext(URI url) {
    var host = String.valueOf(url.getHost()).replace("[", "").replace("]", "");
    if (!"http".equalsIgnoreCase(url.getScheme()) || host.equalsIgnoreCase("localhost")) {
      return false;
    }
    try {
      return !InetAddress.ofLiteral(host).isLoopbackAddress();
    } catch (IllegalArgumentException _) {
      return true;
    }
  }

  private static String readToken(Path file) {
    try {
      var token = TextFile.readFirstLine(file).strip();
      if (token.isEmpty()) {
        throw new CommandFailedException("The first line of token file " + file + " is empty.");
      }
      return token;
    } catch (IOException e) {
      var name = FileReference.describeSecretFile(file);
      throw new CommandFailedException("Token file " + name + " " + e.getMessage() + ".");
    }
  }
}
