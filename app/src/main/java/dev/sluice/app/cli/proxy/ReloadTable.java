package dev.sluice.app.cli.proxy;

import com.fasterxml.jackson.databind.JsonNode;
import dev.sluice.app.console.Plurals;
import dev.sluice.app.console.TableFormatter;
import dev.sluice.app.http.Json;
import dev.sluice.app.proxy.api.ReloadJson;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Formats a reload result as a table. */
public final class ReloadTable {

  private static final List<String> HEADERS =
      List.of("VIRTUAL CLUSTER", "CHANGE", "OUTCOME", "MODE", "DURATION", "REASON");
  private static final List<String> PLAN_HEADERS =
      List.of("VIRTUAL CLUSTER", "CHANGE", "MODE", "REASON");
  private static final String EMPTY_CELL = "-";

  private ReloadTable() {}

  /** Formats a response, which is a reload result or a problem that includes one. */
  public static List<String> format(JsonNode response) {
    var result = Json.fromTree(response, ReloadJson.class);
    var lines = new ArrayList<>(result.formatIssues());
    if (result.warnings() != null) {
      result.warnings().forEach(warning -> lines.add("Warning: " + warning));
    }
    var clusters = result.virtualClusters();
    if (clusters == null) {
      lines.add(response.path("detail").asText());
      return lines;
    }
    var affected =
        clusters.stream().filter(cluster -> !cluster.change().equals("unchanged")).toList();
    if (!affected.isEmpty()) {
      boolean dryRun = result.outcome().equals("planned");
      var rows = new ArrayList<>(List.of(dryRun ? PLAN_HEADERS : HEADERS));
      affected.forEach(cluster -> rows.add(dryRun ? planRow(cluster) : row(cluster)));
      lines.addAll(TableFormatter.format(rows));
    }
    for (var cluster : affected) {
      if (cluster.impact() != null) {
        lines.add("");
        lines.addAll(ImpactTable.format(cluster.name(), cluster.impact()));
      }
    }
    if (affected.stream().anyMatch(cluster -> cluster.impact() != null)) {
      lines.add("");
    }
    lines.add(summary(result, affected.size(), clusters.size()));
    return lines;
  }

  /** Formats a warning with the causes of a failed reload. Returns no lines for other reloads. */
  static List<String> formatFailure(ReloadJson result) {
    if (List.of("applied", "unchanged", "superseded").contains(result.outcome())) {
      return List.of();
    }
    var lines = new ArrayList<String>();
    lines.add(
        "Warning: The last reload, from %s at %s, %s:"
            .formatted(
                result.source(),
                result.at(),
                switch (result.outcome()) {
                  case "partially_applied" -> "was only partially applied";
                  case "confirmation_required" -> "waits for confirmation";
                  default -> "failed";
                }));
    if (result.warnings() != null) {
      result.warnings().forEach(warning -> lines.add("  " + warning));
    }
    result.formatIssues().forEach(issue -> lines.add("  " + issue));
    result
        .sections()
        .forEach(section -> lines.add("  Changing " + section + " requires a process restart."));
    if (result.virtualClusters() != null) {
      result.virtualClusters().stream()
          .filter(ReloadTable::hasFailed)
          .forEach(cluster -> lines.add("  " + cluster.name() + ": " + cluster.message()));
    }
    return lines;
  }

  private static boolean hasFailed(ReloadJson.Cluster cluster) {
    return cluster.succeeded() != null && !cluster.succeeded();
  }

  private static List<String> planRow(ReloadJson.Cluster cluster) {
    return List.of(cluster.name(), cluster.change(), cell(cluster.mode()), cluster.reason());
  }

  private static List<String> row(ReloadJson.Cluster cluster) {
    return List.of(
        cluster.name(),
        cluster.change(),
        cell(cluster.outcome()),
        cell(cluster.mode()),
        cluster.durationMs() == null ? EMPTY_CELL : cluster.durationMs() + "ms",
        hasFailed(cluster) ? cell(cluster.message()) : cluster.reason());
  }

  private static String cell(@Nullable String value) {
    return value == null ? EMPTY_CELL : value;
  }

  private static String summary(ReloadJson result, int affected, int total) {
    return "Reload "
        + result.outcome().replace('_', ' ')
        + ": "
        + affected
        + " of "
        + Plurals.count(total, "virtual cluster")
        + " affected, "
        + result.durationMs()
        + "ms, from "
        + result.source()
        + ".";
  }
}
