package dev.sluice.audit.report;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.sluice.audit.ledger.AuditReport;
import dev.sluice.audit.ledger.AuditVerdict;
import dev.sluice.audit.ledger.ClientReport;
import java.util.Locale;

/** Formats an audit report as JSON, broken down by phase. */
public final class ReportJson {

  private static final JsonMapper JSON = JsonMapper.builder().build();

  private ReportJson() {}

  /** Returns the report and its verdict as one JSON object. */
  public static JsonNode toJson(AuditReport report, AuditVerdict verdict) {
    ObjectNode root = JSON.createObjectNode();
    root.put("passed", verdict.passed());
    verdict.violations().forEach(root.putArray("breaches")::add);
    verdict.ignoredDuringWarmup().forEach(root.putArray("excused")::add);
    report.skipped().forEach(root.putArray("skipped")::add);
    var clients = root.putArray("clients");
    report.clients().forEach(client -> put(clients.addObject(), client));
    return root;
  }

  private static void put(ObjectNode node, ClientReport client) {
    node.put("client", client.client());
    node.put("role", client.role().name().toLowerCase(Locale.ROOT));
    ObjectNode phases = node.putObject("windows");
    client.phases().forEach((phase, stats) -> put(phases.putObject(phase.label()), stats));
  }

  private static void put(ObjectNode node, ClientReport.PhaseStats stats) {
    stats.counts().forEach((metric, count) -> node.put(metric.label(), count));
    node.put("longestPauseMs", stats.longestPause().toMillis());
    ObjectNode messageCounts = node.putObject("noticed");
    stats.messageCounts().forEach(messageCounts::put);
  }
}
