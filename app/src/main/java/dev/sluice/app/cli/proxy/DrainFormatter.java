package dev.sluice.app.cli.proxy;

import dev.sluice.app.console.Plurals;
import dev.sluice.app.proxy.api.DrainJson;
import dev.sluice.app.proxy.api.VirtualClusterJson;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Formats the progress and results of drains and handovers. */
final class DrainFormatter {

  private static final double MILLIS_PER_SECOND = 1000.0;

  private DrainFormatter() {}

  /** Formats the progress of the current drain, or the cluster's state if there is none. */
  static String formatProgress(VirtualClusterJson cluster) {
    var drain = cluster.drain();
    return drain != null && drain.initialConnections() != null
        ? formatRemaining(drain)
            + ", "
            + Plurals.count(cluster.requestsInFlight(), "request")
            + " in flight"
        : cluster.state();
  }

  static String formatRemaining(DrainJson drain) {
    return "%d of %s remaining"
        .formatted(
            drain.remainingConnections(),
            Plurals.count(
                Objects.requireNonNull(drain.initialConnections())
                    + Objects.requireNonNullElse(drain.lateConnections(), 0),
                "connection"));
  }

  /** Formats a drain report. Returns no lines if the report is missing. */
  static List<String> formatReport(DrainJson.@Nullable Report report) {
    var lines = new ArrayList<String>();
    if (report == null) {
      return lines;
    }
    lines.add(
        "  %s in %ss%s"
            .formatted(
                Plurals.count(report.connections() + report.lateConnections(), "connection"),
                String.format(Locale.ROOT, "%.1f", report.durationMs() / MILLIS_PER_SECOND),
                formatCounts(": ", outcomesOfAllConnections(report))));
    lines.add(
        "  requests: completed early %s, rejected %s, not forwarded %s, unanswered %s"
            .formatted(
                report.totals().earlyResponses(),
                formatTotal(report.totals().rejected()),
                formatTotal(report.totals().notForwarded()),
                formatTotal(report.totals().unanswered())));
    if (report.lateConnections() > 0) {
      lines.add(
          "  %s opened during the drain and served until the ports closed."
              .formatted(
                  report.lateConnections() == 1
                      ? "1 of the connections was"
                      : report.lateConnections() + " of the connections were"));
    }
    if (report.waitingConnections() > 0) {
      lines.add("  waiting: still open, and switched as soon as their requests have completed.");
    }
    if (report.totals().outcomes().containsKey("closed_unread")) {
      lines.add(
          "  closed_unread: Sluice stopped reading, usually because the client ignores throttling; the client must retry requests that got no response.");
    }
    if (!report.totals().notForwarded().isEmpty()) {
      lines.add(
          "  not forwarded: never sent to Kafka, so a retry causes no duplicates, but it can reorder the records of a non-idempotent producer.");
    }
    if (!report.totals().unanswered().isEmpty()) {
      lines.add("  unanswered: the client got no response, but Kafka may have processed them.");
    }
    return lines;
  }

  /** A connection has no outcome if it closed before the drain started to quiesce it. */
  private static Map<String, Integer> outcomesOfAllConnections(DrainJson.Report report) {
    var outcomes = new LinkedHashMap<>(report.totals().outcomes());
    if (report.waitingConnections() > 0) {
      outcomes.put("waiting", report.waitingConnections());
    }
    int others =
        report.connections()
            + report.lateConnections()
            - outcomes.values().stream().mapToInt(Integer::intValue).sum();
    if (others > 0) {
      outcomes.put("already closed", others);
    }
    return outcomes;
  }

  private static String formatCounts(String prefix, Map<String, Integer> counts) {
    var parts = new ArrayList<String>();
    counts.forEach((label, count) -> parts.add(count + " " + label));
    return parts.isEmpty() ? "" : prefix + String.join(", ", parts);
  }

  /** Formats the sum followed by its breakdown. */
  private static String formatTotal(Map<String, Integer> counts) {
    int sum = counts.values().stream().mapToInt(Integer::intValue).sum();
    return sum == 0 ? "0" : sum + formatCounts(" (", counts) + ")";
  }
}
