// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.proxy;

import dev.sluice.app.console.Plurals;
import dev.sluice.app.proxy.api.DrainJson;
import dev.sluice.app.proxy.api.VirtualClusterJson;
import dev.sluice.proxy.lifecycle.quiesce.DrainCounts;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Formats the progress and the result of a drain, restart or reload. */
final class DrainFormatter {
  private static final double MILLIS_PER_SECOND = 1000.0;

  private DrainFormatter() {}

  /** Formats the progress of the current drain, or the cluster's state if there is none. */
  static String formatProgress(VirtualClusterJson cluster) {
    var drain = cluster.drain();
    return drain != null && drain.remainingConnections() != null
        ? formatRemaining(drain)
            + ", "
            + Plurals.count(cluster.requestsInFlight(), "request")
            + " in flight"
        : cluster.state();
  }

  static String formatRemaining(DrainJson drain) {
    int remaining = Objects.requireNonNull(drain.remainingConnections());
    int done = Objects.requireNonNullElse(drain.counts(), DrainCounts.NONE).total();
    return "%d of %s remaining".formatted(remaining, Plurals.count(remaining + done, "connection"));
  }

  /** Formats a drain report. Returns no lines if the report is missing. */
  static List<String> formatReport(DrainJson.@Nullable Report report) {
    var lines = new ArrayList<String>();
    if (report == null) {
      return lines;
    }
    var counts = report.counts();
    lines.add(
        String.format(
            Locale.ROOT,
            "  %s in %.1fs: %s",
            Plurals.count(counts.total(), "connection"),
            report.durationMs() / MILLIS_PER_SECOND,
            formatCounts(counts)));
    lines.addAll(formatLostRequests(counts));
    return lines;
  }

  static List<String> formatLostRequests(DrainCounts counts) {
    return counts.lostRequests() == 0
        ? List.of()
        : List.of(
            "  %s may have been lost. If Kafka did process one, the client's retry can write a duplicate."
                .formatted(Plurals.count(counts.lostRequests(), "request")));
  }

  static String formatCounts(DrainCounts counts) {
    return "%d kept, %d closed, %d force-closed"
        .formatted(counts.kept(), counts.closed(), counts.forceClosed());
  }
}
