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
 * @param names up to {@value #MOST_NAMES} DNS names and IP addresses
 * @param notBefore the start of the validity period
 * @param notAfter the end of the validity period
 */
public record CertificateInfo(
    String subject, String issuer, List<String> names, Instant notBefore, Instant notAfter) {

  /** The maximum number of subject alternative names reported. */
  public static final int MOST_NAMES = 100;

  private static final int DNS = 2;
  private static final int ADDRESS = 7;

  public CertificateInfo {
    names = List.copyOf(names);
  }

  static CertificateInfo of(X509Certificate certificate) {
    return new CertificateInfo(
        certificate.getSubjectX500Principal().getName(),
        certificate.getIssuerX500Principal().getName(),
        names(certificate),
        certificate.getNotBefore().toInstant(),
        certificate.getNotAfter().toInstant());
  }

  private static List<String> names(X509Certificate certificate) {
    var names = new ArrayList<String>();
    try {
      var alternatives = certificate.getSubjectAlternativeNames();
      for (var each : alternatives == null ? List.<List<?>>of() : alternatives) {
        if (each.get(0) instanceof Integer kind
            && (kind == DNS || kind == ADDRESS)
            && names.size() < MOST_NAMES) {
          names.add(String.valueOf(each.get(1)));
        }
      }
    } catch (CertificateParsingException _) {
      // Treat a malformed extension as having no names.
    }
    return names;
  }
}
