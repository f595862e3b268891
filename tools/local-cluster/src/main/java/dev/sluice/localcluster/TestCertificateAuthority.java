package dev.sluice.localcluster;

import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * An in-memory certificate authority for tests and benchmarks.
 *
 * <p>Callers must declare a dependency on {@code netty-pkitesting}, which is not part of the
 * distribution.
 */
public final class TestCertificateAuthority {

  private static final Duration VALIDITY = Duration.ofDays(2);
  private static final String DNS_PREFIX = "dns:";
  private static final String IP_PREFIX = "ip:";

  private final X509Bundle root;

  private TestCertificateAuthority(X509Bundle root) {
    this.root = root;
  }

  /** Creates a self-signed certificate authority with the given common name. */
  public static TestCertificateAuthority create(String name) {
    try {
      return new TestCertificateAuthority(
          builder(name).setIsCertificateAuthority(true).buildSelfSigned());
    } catch (Exception e) {
      throw new IllegalStateException("Failed to create certificate authority " + name, e);
    }
  }

  /**
   * Issues a certificate with a new EC key.
   *
   * @param name the subject's common name
   * @param subjectAltNames optional names such as {@code dns:localhost} or {@code ip:127.0.0.1}
   */
  public IssuedCertificate issue(String name, String... subjectAltNames) {
    return sign(builder(name), subjectAltNames);
  }

  /** Like {@link #issue}, but with an RSA key. */
  public IssuedCertificate issueRsa(String name, String... subjectAltNames) {
    return sign(builder(name).rsa2048(), subjectAltNames);
  }

  /** Returns the CA certificate. */
  public IssuedCertificate root() {
    return new IssuedCertificate(root.getKeyPair().getPrivate(), List.of(root.getCertificate()));
  }

  private static CertificateBuilder builder(String name) {
    return new CertificateBuilder()
        .subject("CN=" + name)
        .ecp256()
        .notAfter(Instant.now().plus(VALIDITY));
  }

  private IssuedCertificate sign(CertificateBuilder builder, String... subjectAltNames) {
    for (String name : subjectAltNames) {
      if (name.startsWith(DNS_PREFIX)) {
        builder.addSanDnsName(name.substring(DNS_PREFIX.length()));
      } else if (name.startsWith(IP_PREFIX)) {
        builder.addSanIpAddress(name.substring(IP_PREFIX.length()));
      } else {
        throw new IllegalArgumentException("Unsupported subject alternative name: " + name);
      }
    }
    try {
      X509Bundle issued = builder.buildIssuedBy(root);
      return new IssuedCertificate(
          issued.getKeyPair().getPrivate(),
          List.of(issued.getCertificate(), root.getCertificate()));
    } catch (Exception e) {
      throw new IllegalStateException("Failed to issue a certificate", e);
    }
  }
}
