// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.proxy;

import dev.sluice.app.console.TableFormatter;
import dev.sluice.app.proxy.api.VirtualClusterJson;
import dev.sluice.proxy.lifecycle.DurationFormat;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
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
    for (var cluster : clusters) {
      lines.addAll(blockingConnections(cluster));
      lines.addAll(StatusWarnings.format(cluster, now));
    }
    return lines;
  }

  private static List<String> row(VirtualClusterJson cluster, Instant now, boolean interactive) {
    var since = cluster.since();
    var upstream = cluster.upstream();
    return List.of(
        cluster.name(),
        cluster.state(),
        upstream == null || upstream.brokers().isEmpty() ? "-" : upstream.status(),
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

  private static String colorize(String state, String padded) {
    var style =
        switch (state) {
          case "serving", "healthy" -> "green";
          case "failed", "unreachable", "refused" -> "red";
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
