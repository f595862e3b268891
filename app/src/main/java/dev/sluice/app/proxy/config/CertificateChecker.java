package dev.sluice.app.proxy.config;

import dev.sluice.app.config.ConfigTreeNode;
import dev.sluice.proxy.config.GatewayConfig;
import dev.sluice.proxy.config.GatewayHostnameChecker;
import dev.sluice.proxy.tls.SslContextLoader;
import dev.sluice.proxy.tls.SubjectAltNames;
import dev.sluice.proxy.tls.TlsConfig;
import dev.sluice.proxy.tls.TlsMaterialException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Optional;

/** Warns about server certificates that can be loaded, but that clients are likely to reject. */
final class CertificateChecker {

  private final X509Certificate certificate;

  private CertificateChecker(X509Certificate certificate) {
    this.certificate = certificate;
  }

  /** Returns a checker, or empty if there is no usable certificate. Blocks on file I/O. */
  static Optional<CertificateChecker> load(TlsConfig tls) {
    if (tls.key().isEmpty()) {
      return Optional.empty();
    }
    try {
      return Optional.of(new CertificateChecker(SslContextLoader.loadCertificate(tls.key().get())));
    } catch (TlsMaterialException | RuntimeException _) {
      // An unusable key must fail only its own listener, which reports the reason when it starts.
      return Optional.empty();
    }
  }

  /** Warns at the parent's {@code tls} key if the certificate is outside its validity period. */
  void checkValidity(ConfigTreeNode parent, Instant now) {
    var notBefore = certificate.getNotBefore().toInstant();
    var notAfter = certificate.getNotAfter().toInstant();
    if (now.isAfter(notAfter)) {
      parent.warning("tls", "the certificate expired at " + notAfter + "; clients will reject it");
    } else if (now.isBefore(notBefore)) {
      parent.warning(
          "tls",
          "the certificate is not valid before "
              + notBefore
              + "; clients will reject it until then");
    }
  }

  /** Warns if the certificate does not cover the bootstrap host or an advertised broker host. */
  void checkHosts(ConfigTreeNode parent, GatewayConfig gateway) {
    GatewayHostnameChecker.findMismatch(gateway, SubjectAltNames.of(certificate))
        .ifPresent(
            mismatch ->
                parent.warning("tls", mismatch + "; clients that verify hostnames may reject it"));
  }
}
