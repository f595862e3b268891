package dev.sluice.app.cli.proxy;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** Formats the TLS settings of a virtual cluster's gateways. */
final class TlsFormatter {

  private static final Duration EXPIRY_WARNING_PERIOD = Duration.ofDays(14);

  private TlsFormatter() {}

  /** Returns one line per gateway that uses TLS. */
  static List<String> format(JsonNode cluster) {
    var lines = new ArrayList<String>();
    for (var gateway : cluster.path("gateways")) {
      var tls = gateway.path("tls");
      if (!tls.isMissingNode()) {
        lines.add(gatewayLabel(cluster, gateway) + ": " + formatTls(tls));
      }
    }
    return lines;
  }

  private static String formatTls(JsonNode tls) {
    var clientAuth =
        switch (tls.path("clientAuth").asText()) {
          case "REQUIRED" -> "clients have to show a certificate";
          case "REQUESTED" -> "clients may show a certificate";
          default -> "clients are asked for no certificate";
        };
    var certificate = tls.path("certificate");
    if (certificate.isMissingNode()) {
      return "TLS, not set up; " + clientAuth;
    }
    return "%s; %s; shows %s for %s, good until %s"
        .formatted(
            join(tls.path("protocols")),
            clientAuth,
            certificate.path("subject").asText(),
            certificate.path("names").isEmpty() ? "no name" : join(certificate.path("names")),
            certificate.path("notAfter").asText());
  }

  /** Returns one line per certificate that has expired or expires soon. */
  static List<String> expiryWarnings(JsonNode cluster, Instant now) {
    var warnings = new ArrayList<String>();
    for (var gateway : cluster.path("gateways")) {
      var notAfter = gateway.path("tls").path("certificate").path("notAfter");
      if (notAfter.isTextual()
          && Instant.parse(notAfter.asText()).isBefore(now.plus(EXPIRY_WARNING_PERIOD))) {
        boolean expired = Instant.parse(notAfter.asText()).isBefore(now);
        warnings.add(
            "%s: the certificate that clients are shown %s at %s; renew it."
                .formatted(
                    gatewayLabel(cluster, gateway),
                    expired ? "has expired" : "expires",
                    notAfter.asText()));
      }
    }
    return warnings;
  }

  private static String gatewayLabel(JsonNode cluster, JsonNode gateway) {
    return cluster.path("name").asText() + ", gateway " + gateway.path("name").asText();
  }

  private static String join(JsonNode array) {
    var values = new ArrayList<String>();
    array.forEach(element -> values.add(element.asText()));
    return String.join(", ", values);
  }
}
