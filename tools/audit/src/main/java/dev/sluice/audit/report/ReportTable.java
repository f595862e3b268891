// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.report;

import dev.sluice.audit.ledger.AuditMetric;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.audit.ledger.AuditReport;
import dev.sluice.audit.ledger.AuditVerdict;
import dev.sluice.audit.ledger.ClientReport;
import java.util.ArrayList;
import java.util.List;

/** Formats an audit report as a table of clients, followed by incidents and the verdict. */
public final class ReportTable {

  private static final String NOT_APPLICABLE = "-";

  private ReportTable() {}

  /** Returns the lines of the report, without line terminators. */
  public static List<String> format(AuditReport report, AuditVerdict verdict) {
    var lines = new ArrayList<String>();
    lines.addAll(align(rows(report)));
    List<String> incidents = formatIncidents(report);
    if (!incidents.isEmpty()) {
      lines.add("");
      lines.add("Client incidents:");
      lines.addAll(incidents);
    }
    report.skipped().forEach(client -> lines.add("SKIPPED: " + client));
    lines.add("");
    lines.addAll(formatVerdict(verdict));
    return lines;
  }

  private static List<List<String>> rows(AuditReport report) {
    var rows = new ArrayList<List<String>>();
    var header = new ArrayList<String>(List.of("CLIENT"));
    for (AuditMetric metric : AuditMetric.values()) {
      header.add(metric.column().toUpperCase(java.util.Locale.ROOT));
    }
    header.add("PAUSE MS (BASELINE)");
    rows.add(header);
    report.clients().forEach(client -> rows.add(row(client)));
    return rows;
  }

  private static List<String> row(ClientReport client) {
    var row = new ArrayList<String>(List.of(client.client()));
    for (AuditMetric metric : AuditMetric.values()) {
      row.add(client.hasMetric(metric) ? Long.toString(client.total(metric)) : NOT_APPLICABLE);
    }
    row.add(
        "%d (%d)"
            .formatted(
                client.longestPause(AuditPhase.EVENT).toMillis(),
                client.longestPause(AuditPhase.BASELINE).toMillis()));
    return row;
  }

  private static List<String> formatIncidents(AuditReport report) {
    var lines = new ArrayList<String>();
    for (ClientReport client : report.clients()) {
      client
          .phases()
          .forEach(
              (phase, stats) ->
                  stats
                      .incidentsByMessage()
                      .forEach(
                          (message, count) ->
                              lines.add(
                                  "  %s, %s: %d x %s"
                                      .formatted(client.client(), phase.label(), count, message))));
    }
    return lines;
  }

  private static List<String> formatVerdict(AuditVerdict verdict) {
    var lines = new ArrayList<String>();
    verdict.ignoredDuringWarmup().forEach(line -> lines.add("IGNORED: " + line));
    if (verdict.passed()) {
      lines.add("PASSED: within all limits");
    }
    verdict.violations().forEach(violation -> lines.add("FAILED: " + violation));
    return lines;
  }

  private static List<String> align(List<List<String>> rows) {
    int[] widths = new int[rows.getFirst().size()];
    for (List<String> row : rows) {
      for (int i = 0; i < row.size(); i++) {
        widths[i] = Math.max(widths[i], row.get(i).length());
      }
    }
    return rows.stream().map(row -> align(row, widths)).toList();
  }

  private static String align(List<String> row, int[] widths) {
    var line = new StringBuilder(row.getFirst());
    line.repeat(' ', widths[0] - row.getFirst().length());
    for (int i = 1; i < row.size(); i++) {
      line.repeat(' ', 2 + widths[i] - row.get(i).length()).append(row.get(i));
    }
    return line.toString();
  }
}
