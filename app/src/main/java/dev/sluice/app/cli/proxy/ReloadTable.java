// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.proxy;

import com.fasterxml.jackson.databind.JsonNode;
import dev.sluice.app.console.Plurals;
import dev.sluice.app.console.TableFormatter;
import dev.sluice.app.http.Json;
import dev.sluice.app.proxy.api.ReloadJson;
import dev.sluice.app.proxy.api.UnappliedJson;
import dev.sluice.proxy.runtime.config.TruncatedListFormat;
import java.util.ArrayList;
import java.util.List;

/** Formats a reload result as a table. */
public final class ReloadTable {

  private static final List<String> HEADERS =
      List.of("VIRTUAL CLUSTER", "CHANGE", "OUTCOME", "DETAILS");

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
      var rows = new ArrayList<>(List.of(HEADERS));
      affected.forEach(it -> rows.add(List.of(it.name(), it.change(), it.outcome(), it.message())));
      lines.addAll(TableFormatter.format(rows));
    }
    for (var cluster : affected) {
      if (cluster.connections() != null) {
        lines.add(cluster.name() + ": " + DrainFormatter.formatCounts(cluster.connections()));
        lines.addAll(DrainFormatter.formatLostRequests(cluster.connections()));
      }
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

  /** Formats a warning about the files that are not applied, if there are any, with the causes. */
  static List<String> formatUnapplied(UnappliedJson unapplied) {
    if (unapplied.files().isEmpty()) {
      return List.of();
    }
    var lines = new ArrayList<String>();
    lines.add(
        "Warning: The proxy does not run the current content of %s. Apply it with 'sluice reload', or undo the change."
            .formatted(TruncatedListFormat.format(unapplied.files())));
    for (var failure : unapplied.failures()) {
      lines.add(
          "Reload %d (%s) failed at %s:"
              .formatted(failure.number(), failure.trigger(), failure.at()));
      failure.formatCauses().forEach(cause -> lines.add("  " + cause));
    }
    return lines;
  }

  private static String summary(ReloadJson result, int affected, int total) {
    if (result.outcome().equals("unchanged")) {
      // The file watcher is usually faster than the operator.
      return "Reload unchanged: the proxy already runs the configuration from "
          + result.source()
          + ".";
    }
    var outcome =
        switch (result.outcome()) {
          case "partially_applied" -> "partially applied";
          case "restart_required" -> "restart required";
          default -> result.outcome();
        };
    return "Reload "
        + outcome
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
