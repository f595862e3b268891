// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.tls;

import java.math.BigInteger;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;

/**
 * Describes the newest CRLs that a listener or a target has applied, so that no later file can undo
 * a revocation. The component names are part of the take-over protocol.
 *
 * @param byIssuer by the distinguished name of the CA
 * @param storeFile the trust store, if it contained the CRLs itself; otherwise empty
 */
public record AppliedCrls(Map<String, Version> byIssuer, String storeFile) {

  public static final AppliedCrls NONE = new AppliedCrls(Map.of(), "");

  /**
   * The CRLs of one CA.
   *
   * @param issuedAtMs the latest {@code thisUpdate}, which has a resolution of one second
   * @param revoked the number of revoked certificates
   * @param digest the digest of their serial numbers
   * @param numbers the highest CRL number (RFC 5280, section 5.2.3) for each authority key
   *     identifier, because a CA may start again at 1 with a new key
   */
  public record Version(
      long issuedAtMs, int revoked, String digest, Map<String, BigInteger> numbers) {

    boolean hasLowerNumberThan(Version other) {
      return numbers.entrySet().stream()
          .anyMatch(
              number ->
                  number
                          .getValue()
                          .compareTo(other.numbers.getOrDefault(number.getKey(), BigInteger.ZERO))
                      < 0);
    }

    boolean isOlderThan(Version other) {
      return issuedAtMs == other.issuedAtMs
          ? revoked <= other.revoked && !digest.equals(other.digest)
          : issuedAtMs < other.issuedAtMs;
    }
  }

  public AppliedCrls {
    byIssuer = Map.copyOf(byIssuer);
  }

  static AppliedCrls of(TlsConfig config, Map<String, Version> versions) {
    return new AppliedCrls(
        versions, versions.isEmpty() || config.crlFile().isPresent() ? "" : storeFileOf(config));
  }

  private static String storeFileOf(TlsConfig config) {
    return config.trust() instanceof TrustConfig.Store trust
        ? trust.store().file().path().toAbsolutePath().toString()
        : "";
  }

  /**
   * Fails if the next CRLs would undo a revocation.
   *
   * @param config the configuration from which they were loaded
   */
  void checkSuccessor(AppliedCrls next, TlsConfig config) throws TlsMaterialException {
    if (next.byIssuer.isEmpty() && !storeFile.isEmpty() && storeFile.equals(storeFileOf(config))) {
      throw TlsMaterialException.of(
          "tls.trust",
          "The trust store no longer has the CRL of '%s'. Restore it, or name another storeFile to stop checking revocations."
              .formatted(Collections.min(byIssuer.keySet())));
    }
    for (var crl : next.byIssuer.entrySet()) {
      var applied = byIssuer.get(crl.getKey());
      if (applied != null && crl.getValue().isOlderThan(applied)) {
        throw TlsMaterialException.of(
            "tls.trust",
            "The CRL of '%s' issued at %s is older than the one applied before, issued at %s, and could undo a revocation. Install the latest CRL, or issue a new one."
                .formatted(
                    crl.getKey(),
                    Instant.ofEpochMilli(crl.getValue().issuedAtMs()),
                    Instant.ofEpochMilli(applied.issuedAtMs())));
      }
      if (applied != null && crl.getValue().hasLowerNumberThan(applied)) {
        throw TlsMaterialException.of(
            "tls.trust",
            "The CRL of '%s' has a lower number than the one applied before, number %s, and could undo a revocation. Check that the CA has not lost revocations, and issue a CRL with a higher number."
                .formatted(crl.getKey(), Collections.max(applied.numbers().values())));
      }
    }
  }

  /** Returns the state after the next CRLs were applied. A CA that they omit is not forgotten. */
  public AppliedCrls followedBy(AppliedCrls next) {
    var newest = new HashMap<>(byIssuer);
    next.byIssuer.forEach(
        (issuer, version) ->
            newest.merge(
                issuer, version, (first, second) -> second.isOlderThan(first) ? first : second));
    return new AppliedCrls(newest, next.storeFile);
  }
}
