package dev.sluice.app.cli.proxy;

import dev.sluice.app.proxy.api.GatewayJson;
import dev.sluice.app.proxy.api.VirtualClusterJson;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** Formats the TLS settings of a virtual cluster's gateways. */
final class TlsStatusFormatter {

  private static final Duration EXPIRY_WARNING_PERIOD = Duration.ofDays(14);

  private TlsStatusFormatter() {}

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
          case REQUIRED -> "client certificate required";
          case REQUESTED -> "client certificate optional";
          case NONE -> "client certificate not requested";
        };
    var certificate = tls.certificate();
    if (certificate == null) {
      return "TLS not initialized; " + clientAuth;
    }
    return "%s; %s; server certificate %s for %s, valid until %s"
        .formatted(
            String.join(", ", tls.protocols()),
            clientAuth,
            certificate.subject(),
            certificate.names().isEmpty() ? "no hostnames" : String.join(", ", certificate.names()),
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
            "%s: the server certificate %s at %s; renew it."
                .formatted(
                    gatewayLabel(cluster, gateway), expired ? "expired" : "expires", notAfter));
      }
    }
    return warnings;
  }

  private static String gatewayLabel(VirtualClusterJson cluster, GatewayJson gateway) {
    return cluster.name() + ", gateway " + gateway.name();
  }
}
