// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.config;

import dev.sluice.app.config.ConfigNode;
import dev.sluice.proxy.runtime.config.GatewayConfig;
import dev.sluice.proxy.runtime.config.GatewayHostnameChecker;
import dev.sluice.proxy.runtime.tls.PrivateKeyConfig;
import dev.sluice.proxy.runtime.tls.SslContextLoader;
import dev.sluice.proxy.runtime.tls.SubjectAltNames;
import dev.sluice.proxy.runtime.tls.TlsConfig;
import dev.sluice.proxy.runtime.tls.TlsMaterialException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Optional;

/** Checks the {@code tls} section of a gateway or the management API. Blocks on file I/O. */
final class ServerTlsChecker {

  private ServerTlsChecker() {}

  /** Also warns about a certificate that can be loaded, but that clients are likely to reject. */
  static void check(ConfigNode node, TlsConfig tls, Optional<GatewayConfig> gateway) {
    if (!node.has("key")) {
      node.error("a server certificate and private key are required; set tls.key");
    }
    if (node.child("trust").has("insecure")) {
      node.child("trust")
          .error(
              "insecure",
              "not supported: Sluice does not accept client certificates without verifying them; set storeFile, or remove trust");
    }
    var certificate = tls.key().flatMap(ServerTlsChecker::load);
    if (certificate.isPresent()) {
      checkValidity(node, certificate.get());
      gateway
          .flatMap(
              config ->
                  GatewayHostnameChecker.findMismatch(
                      config, SubjectAltNames.of(certificate.get())))
          .ifPresent(
              hosts -> node.warning(hosts + "; clients that verify hostnames may reject it"));
    }
  }

  private static Optional<X509Certificate> load(PrivateKeyConfig key) {
    try {
      return Optional.of(SslContextLoader.loadCertificate(key));
    } catch (TlsMaterialException | RuntimeException _) {
      // An unusable key must fail only its own listener, which reports the reason when it starts.
      return Optional.empty();
    }
  }

  private static void checkValidity(ConfigNode node, X509Certificate certificate) {
    var start = certificate.getNotBefore().toInstant();
    var end = certificate.getNotAfter().toInstant();
    var now = Instant.now();
    if (now.isAfter(end)) {
      node.warning("the certificate expired at " + end + "; clients will reject it");
    } else if (now.isBefore(start)) {
      node.warning(
          "the certificate is not valid before " + start + "; clients will reject it until then");
    }
  }
}
