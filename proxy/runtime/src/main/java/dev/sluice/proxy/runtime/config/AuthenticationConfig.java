// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.config;

import dev.sluice.proxy.runtime.tls.FileReference;
import java.net.URI;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * How the proxy checks the SASL credentials of clients. It applies only while the target has {@code
 * logins}.
 *
 * @param usersFile the verifiers for SCRAM and PLAIN
 * @param oauth the issuer of OAUTHBEARER tokens
 * @param jwksCaFile the CAs for {@link OAuth#jwksUrl} in PEM, in place of the JVM's. It is not part
 *     of {@code oauth}, because its renewal must not disconnect the clients.
 */
public record AuthenticationConfig(
    Optional<FileReference> usersFile, Optional<OAuth> oauth, Optional<FileReference> jwksCaFile) {

  /**
   * What a JWT must satisfy (KIP-768).
   *
   * @param jwksUrl the HTTP or HTTPS address of the signing keys (RFC 7517)
   */
  public record OAuth(URI jwksUrl, String issuer, String audience) {}

  AuthenticationConfig withFiles(Function<String, UnaryOperator<FileReference>> byPart) {
    return new AuthenticationConfig(
        usersFile.map(byPart.apply("users")), oauth, jwksCaFile.map(byPart.apply("jwks")));
  }
}
