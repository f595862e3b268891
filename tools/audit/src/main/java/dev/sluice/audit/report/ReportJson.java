// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.report;

import com.fasterxml.jackson.annotation.JsonAnyGetter;
import dev.sluice.audit.ledger.AuditReport;
import dev.sluice.audit.ledger.AuditVerdict;
import dev.sluice.audit.ledger.ClientReport;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** The JSON representation of an audit report and its verdict. */
public record ReportJson(
    boolean passed,
    List<String> violations,
    List<String> ignoredDuringWarmup,
    List<String> skipped,
    List<Client> clients) {

  /** The results of one client, by phase. */
  public record Client(String client, String role, Map<String, Phase> phases) {
    static Client of(ClientReport report) {
      var phases = new LinkedHashMap<String, Phase>();
      report.phases().forEach((phase, stats) -> phases.put(label(phase), Phase.of(stats)));
      return new Client(report.client(), label(report.role()), phases);
    }
  }

  /** The results of one phase. Each count is written as a field of its own. */
  public record Phase(
      @JsonAnyGetter Map<String, Long> counts, long longestPauseMs, Map<String, Long> incidents) {
    static Phase of(ClientReport.PhaseStats stats) {
      var counts = new LinkedHashMap<String, Long>();
      stats.counts().forEach((metric, count) -> counts.put(metric.label(), count));
      return new Phase(counts, stats.longestPause().toMillis(), stats.incidentsByMessage());
    }
  }

  public static ReportJson of(AuditReport report, AuditVerdict verdict) {
    return new ReportJson(
        verdict.passed(),
        verdict.violations(),
        verdict.ignoredDuringWarmup(),
        report.skipped(),
        report.clients().stream().map(Client::of).toList());
  }

  private static String label(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT);
  }
}
