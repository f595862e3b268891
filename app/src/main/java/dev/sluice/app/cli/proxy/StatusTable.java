package dev.sluice.app.cli.proxy;

import dev.sluice.app.console.TableFormatter;
import dev.sluice.app.proxy.api.VirtualClusterJson;
import dev.sluice.lifecycle.DurationFormat;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Help.Ansi;

/** Formats the status of virtual clusters as a table followed by warnings. */
final class StatusTable {

  private static final List<String> HEADERS =
      List.of(
          "NAME",
          "STATE",
          "UPSTREAM",
          "AGE",
          "GENERATION",
          "CONNECTIONS",
          "IN FLIGHT",
          "BOOTSTRAP",
          "REASON");
  private static final int STATE_COLUMN = 1;
  private static final int UPSTREAM_COLUMN = 2;

  private static final int MAX_LISTED_PORTS = 6;

  private StatusTable() {}

  /**
   * Returns the lines to print.
   *
   * @param interactive whether to use colors and elapsed times; otherwise timestamps are shown, so
   *     that a line changes only when its cluster does
   */
  static List<String> format(List<VirtualClusterJson> clusters, Instant now, boolean interactive) {
    var rows = new ArrayList<List<String>>();
    rows.add(
        interactive ? HEADERS : HEADERS.stream().map(h -> h.equals("AGE") ? "SINCE" : h).toList());
    clusters.forEach(cluster -> rows.add(row(cluster, now, interactive)));
    var lines =
        new ArrayList<>(
            TableFormatter.format(
                rows,
                (column, cell, padded) ->
                    interactive && (column == STATE_COLUMN || column == UPSTREAM_COLUMN)
                        ? colorize(cell, padded)
                        : padded));
    clusters.forEach(
        cluster -> {
          lines.addAll(UpstreamTable.discoveryWarning(cluster));
          lines.addAll(UpstreamTable.warnings(cluster));
          lines.addAll(blockingConnections(cluster));
          lines.addAll(retiredPorts(cluster));
          lines.addAll(unmappedNodeWarnings(cluster));
          lines.addAll(removedApiWarning(cluster));
          lines.addAll(TlsStatusFormatter.expiryWarnings(cluster, now));
        });
    return lines;
  }

  private static List<String> row(VirtualClusterJson cluster, Instant now, boolean interactive) {
    var since = cluster.since();
    return List.of(
        cluster.name(),
        cluster.state(),
        UpstreamTable.summary(cluster),
        interactive ? formatAge(Duration.between(since, now)) : since.toString(),
        String.valueOf(cluster.generation()),
        String.valueOf(cluster.connections()),
        String.valueOf(cluster.requestsInFlight()),
        cluster.bootstrapAddresses().stream().findFirst().orElse("-"),
        reason(cluster));
  }

  /** Returns the reason for the state, followed by any drain progress. */
  private static String reason(VirtualClusterJson cluster) {
    var reason = cluster.reason().message();
    var drain = cluster.drain();
    return drain != null && drain.remainingConnections() != null
        ? reason + " (" + DrainFormatter.formatRemaining(drain) + ")"
        : reason;
  }

  /** Returns one line per connection that delays a slow drain or handover. */
  private static List<String> blockingConnections(VirtualClusterJson cluster) {
    var name = cluster.name();
    var drain = cluster.drain();
    if (drain == null || drain.remainingConnections() == null) {
      return List.of();
    }
    var lines = new ArrayList<String>();
    for (var connection : drain.blockedBy()) {
      lines.add(name + ": drain blocked by " + connection.message());
    }
    int omitted = drain.remainingConnections() - lines.size();
    if (!lines.isEmpty() && omitted > 0) {
      lines.add(name + ": drain blocked by " + omitted + " more");
    }
    return lines;
  }

  /** Lists the advertised broker addresses, with one line for each gateway that has any. */
  static List<String> brokerAddresses(VirtualClusterJson cluster) {
    return cluster.gateways().stream()
        .filter(gateway -> !gateway.brokers().isEmpty())
        .map(
            gateway ->
                gateway.brokers().stream()
                    .map(broker -> "broker " + broker.nodeId() + " at " + broker.address())
                    .collect(
                        Collectors.joining(
                            ", ", "Gateway " + gateway.name() + " advertises ", ".")))
        .toList();
  }

  /** Lists the ports that remain open only for clients with stale metadata. */
  private static List<String> retiredPorts(VirtualClusterJson cluster) {
    var ports = cluster.retiredPorts();
    if (ports.isEmpty()) {
      return List.of();
    }
    var listed = new ArrayList<String>();
    var latestDeadline = Instant.MIN;
    for (var port : ports) {
      if (listed.size() < MAX_LISTED_PORTS) {
        listed.add(String.valueOf(port.port()));
      }
      var deadline = port.until();
      latestDeadline = deadline.isAfter(latestDeadline) ? deadline : latestDeadline;
    }
    if (ports.size() > listed.size()) {
      listed.add(ports.size() - listed.size() + " more");
    }
    return List.of(
        "%s: previous ports (%s) stay open for clients with stale metadata until %s at the latest."
            .formatted(cluster.name(), String.join(", ", listed), latestDeadline));
  }

  private static List<String> unmappedNodeWarnings(VirtualClusterJson cluster) {
    var warnings = new ArrayList<String>();
    for (int nodeId : cluster.unmappedNodeIds()) {
      warnings.add(
          "%s: broker %d has no port, so clients cannot use the partitions it leads. Increase nodePortCount or, if the gateway already has nodeIdRanges, add the ID at their end."
              .formatted(cluster.name(), nodeId));
    }
    return warnings;
  }

  /** Omits the number of requests, so that {@code --watch} does not print every increase. */
  private static List<String> removedApiWarning(VirtualClusterJson cluster) {
    if (cluster.removedApiRequests() == 0) {
      return List.of();
    }
    return List.of(
        "%1$s: since the proxy started, clients have used API versions that Kafka 4.0 removed (KIP-896). List those that are connected with 'sluice connections %1$s --removed-api-versions'."
            .formatted(cluster.name()));
  }

  private static String colorize(String state, String padded) {
    var style =
        switch (state) {
          case "serving", "healthy" -> "green";
          case "failed", "unreachable" -> "red";
          case "draining", "initializing", "degraded" -> "yellow";
          default -> "faint";
        };
    return Ansi.ON.string("@|" + style + " " + padded + "|@");
  }

  static String formatAge(Duration age) {
    var precision = age.toHours() > 0 ? ChronoUnit.MINUTES : ChronoUnit.SECONDS;
    return DurationFormat.format(age.isNegative() ? Duration.ZERO : age.truncatedTo(precision));
  }
}
