// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.proxy;

import dev.sluice.app.logging.LogEscaper;
import dev.sluice.app.proxy.api.UpstreamJson;
import dev.sluice.app.proxy.api.VirtualClusterJson;
import dev.sluice.app.proxy.api.VirtualClusterJson.RetiredPort;
import dev.sluice.proxy.runtime.config.TruncatedListFormat;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** Formats the problems of a virtual cluster that {@code sluice status} lists around its table. */
final class StatusWarnings {
  private static final Duration EXPIRY_WARNING_PERIOD = Duration.ofDays(14);

  private StatusWarnings() {}

  /**
   * Returns one line for each virtual cluster in trouble, the errors first.
   *
   * @param withFigures false to omit the figures, which change every second
   */
  static List<String> headlines(List<VirtualClusterJson> clusters, boolean withFigures) {
    var errors = new ArrayList<String>();
    var warnings = new ArrayList<String>();
    for (var cluster : clusters) {
      var trouble = cluster.trouble();
      if (trouble != null) {
        var text = withFigures ? trouble.message() : trouble.summary();
        (trouble.isError() ? errors : warnings)
            .add(LogEscaper.escape(cluster.name() + ": " + text));
      }
    }
    errors.addAll(warnings);
    return errors;
  }

  /** Returns one line for each problem, and for each fact that needs no action yet. */
  static List<String> format(VirtualClusterJson cluster, Instant now) {
    var lines = problems(cluster, now);
    var upstream = cluster.upstream();
    if (upstream != null && !upstream.unusedMappings().isEmpty()) {
      lines.add(
          "%s: addressMappings has %s, which no running broker advertises. Check it for a typo."
              .formatted(cluster.name(), TruncatedListFormat.format(upstream.unusedMappings())));
    }
    if (!cluster.retiredPorts().isEmpty()) {
      lines.add(cluster.name() + ": " + retiredPorts(cluster.retiredPorts()));
    }
    for (var gateway : cluster.gateways()) {
      if (!gateway.bypassServers().isEmpty()) {
        lines.add(
            "%s, gateway %s: bypass sends clients directly to the brokers at %s."
                .formatted(
                    cluster.name(), gateway.name(), String.join(",", gateway.bypassServers())));
      }
    }
    if (cluster.removedApiRequests() > 0) {
      // Omits the number of requests, so that --watch does not print every increase.
      lines.add(
          "%1$s: since the proxy started, clients have used API versions that Kafka 4.0 removed (KIP-896). List those that are connected with 'sluice connections %1$s --removed-api-versions'."
              .formatted(cluster.name()));
    }
    return lines;
  }

  /** Returns whether the virtual cluster serves all its clients, and needs no action. */
  static boolean isHealthy(VirtualClusterJson cluster, Instant now) {
    return cluster.state().equals("serving")
        && (cluster.trouble() == null || !cluster.trouble().isError())
        && (cluster.upstream() == null || !cluster.upstream().status().equals("refused"))
        && problems(cluster, now).isEmpty();
  }

  private static List<String> problems(VirtualClusterJson cluster, Instant now) {
    var name = cluster.name();
    var lines = new ArrayList<String>();
    if (cluster.limitProblem() != null) {
      lines.add(name + ": " + cluster.limitProblem());
    }
    var upstream = cluster.upstream();
    if (upstream != null) {
      if (upstream.discoveryError() != null) {
        lines.add(name + ": cannot discover the brokers: " + upstream.discoveryError());
      }
      upstream.brokers().stream()
          .filter(broker -> Boolean.FALSE.equals(broker.reachable()))
          .forEach(broker -> lines.add(name + ": " + unreachable(broker)));
    }
    cluster.loginProblems().forEach(problem -> lines.add(LogEscaper.escape(name + ": " + problem)));
    for (int nodeId : cluster.unmappedNodeIds()) {
      lines.add(
          "%s: broker %d has no port, so clients cannot use the partitions it leads. Increase nodePortCount or, if the gateway already has nodeIdRanges, add the ID at their end."
              .formatted(name, nodeId));
    }
    for (var gateway : cluster.gateways()) {
      var certificate = gateway.tls() == null ? null : gateway.tls().certificate();
      if (certificate != null && certificate.notAfter().isBefore(now.plus(EXPIRY_WARNING_PERIOD))) {
        var verb = certificate.notAfter().isBefore(now) ? "expired" : "expires";
        lines.add(
            "%s, gateway %s: the server certificate %s at %s; renew it."
                .formatted(name, gateway.name(), verb, certificate.notAfter()));
      }
    }
    return lines;
  }

  private static String unreachable(UpstreamJson.Broker broker) {
    var subject =
        broker.nodeId() == null ? "bootstrap server" : "broker " + broker.nodeId() + " at";
    var lastResponse =
        broker.lastResponseAt() == null
            ? "no Kafka response yet"
            : "last response at " + broker.lastResponseAt();
    var remedy = broker.remedy() == null ? "" : ". " + broker.remedy();
    return "%s %s is unreachable (%s): %s%s"
        .formatted(subject, broker.describeAddress(), lastResponse, broker.lastError(), remedy);
  }

  private static String retiredPorts(List<RetiredPort> ports) {
    var listed = TruncatedListFormat.format(ports, port -> String.valueOf(port.port()));
    var latest = ports.stream().map(RetiredPort::until).max(Instant::compareTo).orElseThrow();
    return "previous ports (%s) stay open for clients with stale metadata until %s at the latest."
        .formatted(listed, latest);
  }
}
