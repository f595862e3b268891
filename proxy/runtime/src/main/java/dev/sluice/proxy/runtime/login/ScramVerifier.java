// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.login;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.math.BigInteger;
import java.security.InvalidKeyException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.List;
import org.apache.kafka.common.security.scram.ScramCredential;
import org.apache.kafka.common.security.scram.internals.ScramCredentialUtils;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.jspecify.annotations.Nullable;

/**
 * What a server needs to check one password in one SCRAM mechanism (RFC 5802). It allows guessing
 * the password offline, so neither {@link #toString} nor an exception shows it. Immutable.
 */
public final class ScramVerifier {

  /** The supported mechanisms, strongest first. */
  public static final List<String> MECHANISMS = List.of("SCRAM-SHA-512", "SCRAM-SHA-256");

  /** As in {@code kafka-configs.sh}. */
  static final int DEFAULT_ITERATIONS = 4096;

  private final String mechanism;
  private final ScramCredential credential;

  private ScramVerifier(String mechanism, ScramCredential credential) {
    this.mechanism = mechanism;
    this.credential = credential;
  }

  /** Derives a verifier with a random salt, for one of the {@link #MECHANISMS}. */
  public static ScramVerifier generate(String mechanism, String password) {
    return new ScramVerifier(
        mechanism, formatter(mechanism).generateCredential(password, DEFAULT_ITERATIONS));
  }

  /**
   * Creates a verifier from the fields of Kafka's {@code UserScramCredentialRecord}.
   *
   * @throws IllegalArgumentException if Kafka would not have written them
   */
  public static ScramVerifier of(
      String mechanism, byte[] salt, byte[] storedKey, byte[] serverKey, int iterations) {
    if (!MECHANISMS.contains(mechanism)) {
      throw new IllegalArgumentException("the mechanism must be one of " + MECHANISMS);
    }
    var type = ScramMechanism.forMechanismName(mechanism);
    int keyBytes = formatter(mechanism).hash(salt).length;
    if (salt.length == 0
        || storedKey.length != keyBytes
        || serverKey.length != keyBytes
        || iterations < type.minIterations()
        || iterations > type.maxIterations()) {
      throw new IllegalArgumentException("the verifier is incomplete");
    }
    return new ScramVerifier(
        mechanism,
        new ScramCredential(salt.clone(), storedKey.clone(), serverKey.clone(), iterations));
  }

  /** Reverses {@link #format}. */
  static ScramVerifier parse(String mechanism, String text) {
    ScramCredential parsed;
    try {
      parsed = ScramCredentialUtils.credentialFromString(text);
    } catch (IllegalArgumentException _) {
      throw new IllegalArgumentException("the verifier is malformed"); // Kafka's message quotes it.
    }
    return of(
        mechanism, parsed.salt(), parsed.storedKey(), parsed.serverKey(), parsed.iterations());
  }

  /** Returns a verifier that accepts no password, with a stable salt that looks like Kafka's. */
  static ScramVerifier decoy(String mechanism, String user, String key, int iterations) {
    try {
      var digest = formatter(mechanism).hmac(key.getBytes(UTF_8), user.getBytes(UTF_8));
      var salt =
          new BigInteger(1, digest).mod(BigInteger.TWO.pow(130)).toString(Character.MAX_RADIX);
      var noKey = new byte[digest.length];
      return of(mechanism, salt.getBytes(UTF_8), noKey, noKey, iterations);
    } catch (InvalidKeyException e) {
      throw new IllegalStateException("HMAC has rejected a key", e);
    }
  }

  static ScramFormatter formatter(String mechanism) {
    try {
      return new ScramFormatter(ScramMechanism.forMechanismName(mechanism));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(mechanism + " is not available", e);
    }
  }

  public String mechanism() {
    return mechanism;
  }

  /** Returns the salt, which anyone can ask a server for. It changes with the password. */
  public byte[] salt() {
    return credential.salt().clone();
  }

  public int iterations() {
    return credential.iterations();
  }

  ScramCredential credential() {
    return credential;
  }

  /** Takes thousands of hashes. */
  boolean accepts(String password) throws InvalidKeyException {
    var formatter = formatter(mechanism);
    var salted = formatter.saltedPassword(password, credential.salt(), iterations());
    return MessageDigest.isEqual(
        formatter.storedKey(formatter.clientKey(salted)), credential.storedKey());
  }

  String format() {
    return ScramCredentialUtils.credentialToString(credential);
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof ScramVerifier that
        && mechanism.equals(that.mechanism)
        && format().equals(that.format());
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(credential.salt());
  }

  @Override
  public String toString() {
    return mechanism;
  }
}
