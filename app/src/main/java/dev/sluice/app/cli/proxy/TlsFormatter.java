package dev.sluice.app.cli.proxy;

import dev.sluice.app.proxy.api.GatewayJson;
import dev.sluice.app.proxy.api.VirtualClusterJson;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** Formats the TLS settings of a virtual cluster's gateways. */
final class TlsFormatter {

  private static final Duration EXPIRY_WARNING_PERIOD = Duration.ofDays(14);

  private TlsFormatter() {}

  /** Returns one line per gateway that uses TLS. */
  static List<String> format(VirtualClusterJson cluster) {
    var lines = new ArrayList<String>();
    for (var gateway : cluster.gateways()) {
      var tls = gateway.tls();
      if (tls != null) {
        lines.add(gatewayLabel(cluster, gateway) + ": " + formatTls(tls));
      }
    }
    return lines;
  }

  private static String formatTls(GatewayJson.Tls tls) {
    var clientAuth =
        switch (tls.clientAuth()) {
          case REQUIRED -> "clients have to show a certificate";
          case REQUESTED -> "clients may show a certificate";
          case NONE -> "clients are asked for no certificate";
        };
    var certificate = tls.certificate();
    if (certificate == null) {
      return "TLS, not set up; " + clientAuth;
    }
    return "%s; %s; shows %s for %s, good until %s"
        .formatted(
            String.join(", ", tls.protocols()),
            clientAuth,
            certificate.subject(),
            certificate.names().isEmpty() ? "no name" : String.join(", ", certificate.names()),
            certificate.notAfter());
  }

  /** Returns one line per certificate that has expired or expires soon. */
  static List<String> expiryWarnings(VirtualClusterJson cluster, Instant now) {
    var warnings = new ArrayList<String>();
    for (var gateway : cluster.gateways()) {
      var tls = gateway.tls();
      if (tls == null || tls.certificate() == null) {
        continue;
      }
      var notAfter = tls.certificate().notAfter();
      if (notAfter.isBefore(now.plus(EXPIRY_WARNING_PERIOD))) {
        boolean expired = notAfter.isBefore(now);
        warnings.add(
            "%s: the certificate that clients are shown %s at %s; renew it."
                .formatted(
                    gatewayLabel(cluster, gateway), expired ? "has expired" : "expires", notAfter));
      }
    }
    return warnings;
  }

  private static String gatewayLabel(VirtualClusterJson cluster, GatewayJson gateway) {
    return cluster.name() + ", gateway " + gateway.name();
  }
}
