package dev.sluice.app.cli.proxy;

import dev.sluice.app.console.TableFormatter;
import dev.sluice.app.proxy.api.UpstreamJson.Broker;
import dev.sluice.app.proxy.api.VirtualClusterJson;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** Formats the health of a virtual cluster's brokers. */
final class UpstreamTable {

  private static final List<String> HEADERS =
      List.of("BROKER", "ADDRESS", "REACHABLE", "LAST RESPONSE", "LAST ERROR");

  private UpstreamTable() {}

  /** Returns one word for the cluster, or a dash if its brokers are not monitored. */
  static String summary(VirtualClusterJson cluster) {
    var upstream = cluster.upstream();
    return upstream == null || upstream.brokers().isEmpty() ? "-" : upstream.status();
  }

  /** Returns one line if discovery with credentials is failing. */
  static List<String> discoveryWarning(VirtualClusterJson cluster) {
    var upstream = cluster.upstream();
    return upstream == null || upstream.discoveryError() == null
        ? List.of()
        : List.of(cluster.name() + ": cannot discover the brokers: " + upstream.discoveryError());
  }

  /** Returns one line per unreachable broker. */
  static List<String> warnings(VirtualClusterJson cluster) {
    return brokers(cluster).stream()
        .filter(broker -> Boolean.FALSE.equals(broker.reachable()))
        .map(
            broker ->
                "%s: %s %s is unreachable (%s): %s"
                    .formatted(
                        cluster.name(),
                        broker.nodeId() == null
                            ? "bootstrap server"
                            : "broker " + broker.nodeId() + " at",
                        broker.address(),
                        broker.lastResponseAt() == null
                            ? "no Kafka response yet"
                            : "last response at " + broker.lastResponseAt(),
                        broker.lastError()))
        .toList();
  }

  /** Returns an empty line and a table of all brokers, or nothing if there are none. */
  static List<String> format(VirtualClusterJson cluster) {
    if (brokers(cluster).isEmpty()) {
      return List.of();
    }
    var rows = new ArrayList<List<String>>();
    rows.add(HEADERS);
    brokers(cluster).forEach(broker -> rows.add(row(broker)));
    var lines = new ArrayList<>(TableFormatter.format(rows));
    var upstream = cluster.upstream();
    if (upstream != null && upstream.clusterId() != null) {
      lines.addFirst("Kafka cluster ID: " + upstream.clusterId());
    }
    lines.addFirst("");
    return lines;
  }

  private static List<String> row(Broker broker) {
    var reachable = broker.reachable();
    return List.of(
        Objects.toString(broker.nodeId(), "bootstrap"),
        broker.address(),
        reachable == null ? "unknown" : reachable ? "yes" : "no",
        Objects.toString(broker.lastResponseAt(), "-"),
        broker.lastError() == null ? "-" : broker.lastErrorAt() + " " + broker.lastError());
  }

  private static List<Broker> brokers(VirtualClusterJson cluster) {
    var upstream = cluster.upstream();
    return upstream == null ? List.of() : upstream.brokers();
  }
}
