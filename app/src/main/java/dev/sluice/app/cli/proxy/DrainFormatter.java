package dev.sluice.app.cli.proxy;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Formats the progress and results of drains and handovers. */
final class DrainFormatter {

  private static final double MILLIS_PER_SECOND = 1000.0;

  private DrainFormatter() {}

  /** Formats the progress of the current drain, or the cluster's state if there is none. */
  static String formatProgress(JsonNode cluster) {
    var drain = cluster.path("drain");
    return drain.has("initialConnections")
        ? formatRemaining(drain)
            + ", "
            + cluster.path("requestsInFlight").asInt()
            + " requests in flight"
        : cluster.path("state").asText();
  }

  static String formatRemaining(JsonNode drain) {
    return "%d of %d connections left"
        .formatted(
            drain.path("remainingConnections").asInt(), drain.path("initialConnections").asInt());
  }

  /** Formats a drain report. Returns no lines if the report is missing. */
  static List<String> formatReport(JsonNode report) {
    var lines = new ArrayList<String>();
    if (!report.has("durationMs")) {
      return lines;
    }
    lines.add(
        "  %s connections in %s s%s"
            .formatted(
                report.path("connections").asText(),
                String.format(
                    Locale.ROOT, "%.1f", report.path("durationMs").asInt() / MILLIS_PER_SECOND),
                formatCounts(": ", report.path("outcomes"))));
    lines.add(
        "  requests answered early %s, refused %s, unanswered %s"
            .formatted(
                report.path("earlyResponses").asInt(),
                formatTotal(report.path("rejected")),
                formatTotal(report.path("unanswered"))));
    return lines;
  }

  private static String formatCounts(String prefix, JsonNode counts) {
    var parts = new ArrayList<String>();
    counts
        .properties()
        .forEach(entry -> parts.add(entry.getValue().asInt() + " " + entry.getKey()));
    return parts.isEmpty() ? "" : prefix + String.join(", ", parts);
  }

  /** Formats the sum followed by its breakdown. */
  private static String formatTotal(JsonNode counts) {
    int sum = 0;
    for (var count : counts) {
      sum += count.asInt();
    }
    return sum == 0 ? "0" : sum + formatCounts(" (", counts) + ")";
  }
}
