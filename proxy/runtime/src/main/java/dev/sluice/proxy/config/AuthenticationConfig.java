package dev.sluice.proxy.config;

import dev.sluice.proxy.tls.FileReference;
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
 */
public record AuthenticationConfig(Optional<FileReference> usersFile, Optional<OAuth> oauth) {

  /**
   * What a JWT must satisfy (KIP-768).
   *
   * @param jwksUrl the HTTP or HTTPS address of the signing keys (RFC 7517)
   */
  public record OAuth(URI jwksUrl, String issuer, String audience) {}

  AuthenticationConfig withFiles(Function<String, UnaryOperator<FileReference>> byPart) {
    return new AuthenticationConfig(usersFile.map(byPart.apply("users")), oauth);
  }
}
