package dev.sluice.proxy.tls;

import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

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

  private static final int SAN_DNS_NAME = 2;
  private static final int SAN_IP_ADDRESS = 7;

  public CertificateInfo {
    subjectAltNames = List.copyOf(subjectAltNames);
  }

  static CertificateInfo of(X509Certificate certificate) {
    return new CertificateInfo(
        certificate.getSubjectX500Principal().getName(),
        certificate.getIssuerX500Principal().getName(),
        subjectAltNames(certificate),
        certificate.getNotBefore().toInstant(),
        certificate.getNotAfter().toInstant());
  }

  private static List<String> subjectAltNames(X509Certificate certificate) {
    var names = new ArrayList<String>();
    try {
      var entries = certificate.getSubjectAlternativeNames();
      for (var entry : entries == null ? List.<List<?>>of() : entries) {
        if (entry.get(0) instanceof Integer type
            && (type == SAN_DNS_NAME || type == SAN_IP_ADDRESS)
            && names.size() < MAX_SUBJECT_ALT_NAMES) {
          names.add(String.valueOf(entry.get(1)));
        }
      }
    } catch (CertificateParsingException _) {
      // Treat a malformed extension as having no names.
    }
    return names;
  }
}
