// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.client;

import java.security.cert.CertPathValidatorException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Optional;

/** The end of one certificate's validity. */
public record CertificateExpiry(String subject, Instant time) {

  static CertificateExpiry of(X509Certificate certificate) {
    return new CertificateExpiry(
        certificate.getSubjectX500Principal().getName(), certificate.getNotAfter().toInstant());
  }

  /** Returns the expired certificate that has failed a handshake, if that is the cause. */
  static Optional<CertificateExpiry> findIn(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof CertPathValidatorException invalid
          && invalid.getReason() == CertPathValidatorException.BasicReason.EXPIRED
          && invalid.getIndex() >= 0) {
        var certificate = invalid.getCertPath().getCertificates().get(invalid.getIndex());
        return Optional.of(of((X509Certificate) certificate));
      }
    }
    return Optional.empty();
  }

  public String describe() {
    return "the certificate " + subject + " expired at " + time;
  }
}
