// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.setup;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.sluice.proxy.filter.api.ClientIdentity.SaslLogin;
import java.util.Arrays;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Follows one SASL exchange whose handshake the broker accepted. Keeps the name that the client
 * claims, but no token.
 *
 * <p>The name is always the one whose credential the broker checks. An authorization ID is ignored;
 * Kafka rejects one that differs from the principal.
 *
 * <p>Not thread-safe.
 */
final class SaslExchange {

  /** Separates the fields of an OAUTHBEARER message (RFC 7628). */
  private static final String KEY_VALUE_SEPARATOR = "\u0001";

  /** Limits what a connection keeps of a login. */
  private static final int MAX_NAME_LENGTH = 1024;

  private final String mechanism;
  private int tokenCount;
  private Optional<String> name = Optional.empty();
  private Optional<String> delegationTokenId = Optional.empty();

  SaslExchange(String mechanism) {
    this.mechanism = mechanism;
  }

  /**
   * Records a token that is sent to the broker.
   *
   * @throws IllegalArgumentException if it repeats a field, so that the broker could read another
   *     name from it, or if the name is too long; the message contains nothing from the token
   */
  void onToken(byte[] token) {
    tokenCount++;
    if (mechanism.equals("PLAIN")) {
      var fields = new String(token, UTF_8).split("\0", 3);
      name = fields.length == 3 ? Optional.of(checkName(fields[1])) : Optional.empty();
    } else if (mechanism.equals("OAUTHBEARER")) {
      // After an error challenge, Kafka accepts another token instead of the acknowledgement.
      name =
          bearerToken(new String(token, UTF_8))
              .flatMap(JwtSubjectParser::parse)
              .map(SaslExchange::checkName);
    } else if (isScram() && tokenCount == 1) {
      readScramClientFirst(new String(token, UTF_8));
    }
  }

  /**
   * Returns a name that is short enough to keep.
   *
   * @throws IllegalArgumentException otherwise
   */
  static String checkName(String name) {
    if (name.length() > MAX_NAME_LENGTH) {
      throw new IllegalArgumentException(
          "the SASL user name or mechanism is longer than " + MAX_NAME_LENGTH + " characters");
    }
    return name;
  }

  /**
   * Returns whether a response without an error code ends the exchange successfully. For an unknown
   * mechanism, false means that the response does not tell.
   */
  boolean isCompletedBy(byte[] challenge, long sessionLifetimeMs) {
    if (isScram()) {
      return tokenCount > 1 && new String(challenge, UTF_8).startsWith("v=");
    }
    return switch (mechanism) {
      case "PLAIN" -> true;
      // A rejected token gets a JSON challenge with error code NONE (RFC 7628, section 3.2.2).
      case "OAUTHBEARER" -> challenge.length == 0;
      // Only the client's choice of a security layer has no reply (RFC 4752, section 3.2).
      case "GSSAPI" -> tokenCount > 1 && challenge.length == 0;
      default -> sessionLifetimeMs > 0;
    };
  }

  /** Returns the login. Call only once {@link #isCompletedBy} has returned true. */
  SaslLogin login() {
    return new SaslLogin(mechanism, name, delegationTokenId);
  }

  /** Returns the login of an exchange that has succeeded in a way that was not observed. */
  SaslLogin unnamedLogin() {
    return new SaslLogin(mechanism, Optional.empty(), Optional.empty());
  }

  private boolean isScram() {
    return mechanism.startsWith("SCRAM-");
  }

  /** Reads {@code n,[a=authzid],[m=reserved,]n=name,r=nonce[,extensions]} (RFC 5802). */
  private void readScramClientFirst(String message) {
    var attributes = message.split(",", -1);
    var claimed =
        valueOf("n", Arrays.stream(attributes).skip(2).limit(2))
            .map(escaped -> escaped.replace("=2C", ",").replace("=3D", "="))
            .map(SaslExchange::checkName);
    var tokenAuth = valueOf("tokenauth", Arrays.stream(attributes)).orElse("false");
    if (Boolean.parseBoolean(tokenAuth)) {
      delegationTokenId = claimed;
    } else {
      name = claimed;
    }
  }

  /** Reads the token from {@code n,[a=authzid],^Aauth=Bearer token^A[extensions^A]^A}. */
  private static Optional<String> bearerToken(String message) {
    var parts = message.split(",", 3);
    return parts.length < 3
        ? Optional.empty()
        : valueOf("auth", Arrays.stream(parts[2].split(KEY_VALUE_SEPARATOR, -1)))
            .map(auth -> auth.substring(auth.lastIndexOf(' ') + 1));
  }

  private static Optional<String> valueOf(String key, Stream<String> pairs) {
    var prefix = key + "=";
    return pairs
        .filter(pair -> pair.startsWith(prefix))
        .map(pair -> pair.substring(prefix.length()))
        .reduce(
            (_, _) -> {
              throw new IllegalArgumentException("the SASL token repeats the field '" + key + "'");
            });
  }
}
