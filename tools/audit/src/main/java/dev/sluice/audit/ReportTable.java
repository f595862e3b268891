package dev.sluice.audit;

import dev.sluice.audit.ledger.AuditMetric;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.audit.ledger.AuditReport;
import dev.sluice.audit.ledger.ClientReport;
import dev.sluice.audit.ledger.Verdict;
import java.util.ArrayList;
import java.util.List;

/** Formats an audit report as a table of clients, followed by incidents and the verdict. */
public final class ReportTable {

  private static final String NOTHING = "-";

  private ReportTable() {}

  /** Returns the lines of the report, without line terminators. */
  public static List<String> lines(AuditReport report, Verdict verdict) {
    var lines = new ArrayList<String>();
    lines.addAll(aligned(rows(report)));
    List<String> noticed = noticed(report);
    if (!noticed.isEmpty()) {
      lines.add("");
      lines.add("Noticed:");
      lines.addAll(noticed);
    }
    report.skipped().forEach(client -> lines.add("SKIPPED: " + client));
    lines.add("");
    lines.addAll(told(verdict));
    return lines;
  }

  private static List<List<String>> rows(AuditReport report) {
    var rows = new ArrayList<List<String>>();
    var head = new ArrayList<String>(List.of("CLIENT"));
    for (AuditMetric measure : AuditMetric.values()) {
      head.add(measure.column().toUpperCase(java.util.Locale.ROOT));
    }
    head.add("PAUSE MS (BASELINE)");
    rows.add(head);
    report.clients().forEach(client -> rows.add(row(client)));
    return rows;
  }

  private static List<String> row(ClientReport client) {
    var row = new ArrayList<String>(List.of(client.client()));
    for (AuditMetric measure : AuditMetric.values()) {
      row.add(client.tells(measure) ? Long.toString(client.total(measure)) : NOTHING);
    }
    row.add(
        "%d (%d)"
            .formatted(
                client.longestPause(AuditPhase.EVENT).toMillis(),
                client.longestPause(AuditPhase.BASELINE).toMillis()));
    return row;
  }

  private static List<String> noticed(AuditReport report) {
    var lines = new ArrayList<String>();
    for (ClientReport client : report.clients()) {
      client
          .windows()
          .forEach(
              (window, page) ->
                  page.kinds()
                      .forEach(
                          (kind, count) ->
                              lines.add(
                                  "  %s, %s: %d x %s"
                                      .formatted(client.client(), window.shown(), count, kind))));
    }
    return lines;
  }

  private static List<String> told(Verdict verdict) {
    var lines = new ArrayList<String>();
    verdict.excused().forEach(line -> lines.add("NOT JUDGED: " + line));
    if (verdict.passed()) {
      lines.add("PASSED: within all limits");
    }
    verdict.breaches().forEach(breach -> lines.add("FAILED: " + breach));
    return lines;
  }

  private static List<String> aligned(List<List<String>> rows) {
    int[] widths = new int[rows.getFirst().size()];
    for (List<String> row : rows) {
      for (int i = 0; i < row.size(); i++) {
        widths[i] = Math.max(widths[i], row.get(i).length());
      }
    }
    return rows.stream().map(row -> aligned(row, widths)).toList();
  }

  private static String aligned(List<String> row, int[] widths) {
    var line = new StringBuilder(row.getFirst());
    line.repeat(' ', widths[0] - row.getFirst().length());
    for (int i = 1; i < row.size(); i++) {
      line.repeat(' ', 2 + widths[i] - row.get(i).length()).append(row.get(i));
    }
    return line.toString();
  }
}
