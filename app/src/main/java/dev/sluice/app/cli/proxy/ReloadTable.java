package dev.sluice.app.cli.proxy;

import com.fasterxml.jackson.databind.JsonNode;
import dev.sluice.app.console.TableFormatter;
import java.util.ArrayList;
import java.util.List;

/** Formats a reload result as a table. */
public final class ReloadTable {

  private static final List<String> HEADERS =
      List.of("VIRTUAL CLUSTER", "CHANGE", "OUTCOME", "MODE", "TOOK", "REASON");
  private static final String EMPTY_CELL = "-";

  private ReloadTable() {}

  public static List<String> format(JsonNode result) {
    var lines = new ArrayList<String>();
    result.path("issues").forEach(issue -> lines.add(formatIssue(result, issue)));
    result.path("warnings").forEach(warning -> lines.add("Warning: " + warning.asText()));
    var rows = rows(result);
    if (!rows.isEmpty()) {
      rows.addFirst(HEADERS);
      lines.addAll(TableFormatter.format(rows));
    }
    lines.add(
        result.has("virtualClusters") ? summary(result, rows) : result.path("detail").asText());
    return lines;
  }

  /** Formats an issue as {@code file:line:column: message}. */
  public static String formatIssue(JsonNode result, JsonNode issue) {
    var warning = issue.path("severity").asText().equals("warning") ? "warning: " : "";
    var path = issue.path("path").asText();
    return result.path("source").asText("configuration")
        + ":"
        + issue.path("line").asInt()
        + ":"
        + issue.path("column").asInt()
        + ": "
        + warning
        + (path.isEmpty() ? "" : path + ": ")
        + issue.path("message").asText();
  }

  private static List<List<String>> rows(JsonNode result) {
    var rows = new ArrayList<List<String>>();
    for (var cluster : result.path("virtualClusters")) {
      if (!cluster.path("change").asText().equals("unchanged")) {
        rows.add(row(cluster));
      }
    }
    return rows;
  }

  private static List<String> row(JsonNode cluster) {
    return List.of(
        cluster.path("name").asText(),
        cluster.path("change").asText(),
        cluster.path("outcome").asText(EMPTY_CELL),
        formatMode(cluster),
        cluster.has("durationMs") ? cluster.path("durationMs").asLong() + "ms" : EMPTY_CELL,
        cluster.path("succeeded").asBoolean(true)
            ? cluster.path("reason").asText()
            : cluster.path("message").asText());
  }

  /** Returns the switch mode, or all possible modes for a dry run. */
  private static String formatMode(JsonNode cluster) {
    var modes = new ArrayList<String>();
    cluster.path("modes").forEach(mode -> modes.add(mode.asText()));
    return modes.isEmpty() ? cluster.path("mode").asText(EMPTY_CELL) : String.join(" or ", modes);
  }

  private static String summary(JsonNode result, List<List<String>> rows) {
    int affected = Math.max(0, rows.size() - 1);
    int total = result.path("virtualClusters").size();
    return "Reload "
        + result.path("outcome").asText()
        + ": "
        + affected
        + " of "
        + total
        + " virtual clusters affected, "
        + result.path("durationMs").asLong()
        + "ms, from "
        + result.path("source").asText()
        + ".";
  }
}
