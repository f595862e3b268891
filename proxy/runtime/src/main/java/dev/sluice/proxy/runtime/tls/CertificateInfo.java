// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.tls;

import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;

/**
 * The public details of a certificate.
 *
 * @param subject the subject's distinguished name (RFC 2253)
 * @param issuer the issuer's distinguished name
 * @param subjectAltNames up to {@value #MAX_SUBJECT_ALT_NAMES} DNS names and IP addresses
 * @param notBefore the start of the validity period
 * @param notAfter the end of the validity period
 */
public record CertificateInfo(
    String subject,
    String issuer,
    List<String> subjectAltNames,
    Instant notBefore,
    Instant notAfter) {

  /** The maximum number of subject alternative names reported. */
  public static final int MAX_SUBJECT_ALT_NAMES = 100;

  public CertificateInfo {
    subjectAltNames = List.copyOf(subjectAltNames);
  }

  static CertificateInfo of(X509Certificate certificate) {
    var altNames = SubjectAltNames.of(certificate);
    var names = Stream.concat(altNames.dnsNames().stream(), altNames.ipAddresses().stream());
    return new CertificateInfo(
        certificate.getSubjectX500Principal().getName(),
        certificate.getIssuerX500Principal().getName(),
        names.limit(MAX_SUBJECT_ALT_NAMES).toList(),
        certificate.getNotBefore().toInstant(),
        certificate.getNotAfter().toInstant());
  }
}
