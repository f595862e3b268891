package dev.sluice.app.demo;

import dev.sluice.audit.ledger.AuditMetric;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.audit.ledger.AuditReport;
import dev.sluice.audit.report.ReportJson;
import dev.sluice.audit.report.ReportTable;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Runs demo scenarios and collects their results. Not thread-safe. */
final class DemoRunner {

  /** Time under load before the first step and after each step. */
  private static final Duration STEP_INTERVAL = Duration.ofSeconds(4);

  /** Explains the report columns. Printed after the first report. */
  private static final List<String> LEGEND =
      List.of(
          "",
          "LOST, DUP(licated), REORD(ered), CORR(upted): records. EXC: errors of the application.",
          "CANC: requests cancelled in flight. WARN, ERR: lines in the client's log.",
          "DISC: connections lost. REBOOT: began anew. REBAL: rebalances of its group.",
          "PAUSE: the longest without a record; in brackets, that before anything happened.");

  private final DemoEnvironment env;
  private final List<ScenarioResult> scenarios = new ArrayList<>();
  private final List<AuditResult> auditResults = new ArrayList<>();
  private int stepNumber;
  private boolean stepsSucceeded = true;
  private boolean withinThresholds = true;

  DemoRunner(DemoEnvironment env) {
    this.env = env;
  }

  /** Returns whether all steps succeeded and all clients stayed within their thresholds. */
  boolean passed() {
    return stepsSucceeded && withinThresholds;
  }

  Result result() {
    return new Result(List.copyOf(scenarios), stepsSucceeded, passed());
  }

  void run(DemoScenario scenario) throws IOException, InterruptedException {
    env.println("");
    env.println(scenario.description());
    env.println("Clients come aboard, of each virtual cluster its own.");
    try (var load = DemoLoad.start(scenario.clients(), env)) {
      Thread.sleep(STEP_INTERVAL);
      load.startEventPhase();
      for (var step : scenario.steps()) {
        env.println("");
        env.println("%d. %s".formatted(++stepNumber, step.description()));
        stepsSucceeded &= step.action().run(env);
        Thread.sleep(STEP_INTERVAL);
        env.println("   %d records sent so far".formatted(load.recordsSent()));
      }
      env.println("");
      env.println("The load has ended; reading everything once more ...");
      reportAudits(scenario, load.finish());
    }
  }

  private void reportAudits(DemoScenario scenario, Map<DemoClients, AuditReport> reports) {
    var audits = new LinkedHashMap<String, ReportJson>();
    scenarios.add(new ScenarioResult(scenario.name(), audits));
    for (var entry : reports.entrySet()) {
      var clients = entry.getKey();
      var verdict = clients.thresholds().evaluate(entry.getValue());
      withinThresholds &= verdict.passed();
      audits.put(clients.cluster(), ReportJson.of(entry.getValue(), verdict));
      env.println("");
      env.println(
          "What clients of " + clients.cluster() + " noticed, " + clients.description() + ":");
      ReportTable.format(entry.getValue(), verdict).forEach(env::println);
      if (auditResults.isEmpty()) {
        LEGEND.forEach(env::println);
      }
      auditResults.add(new AuditResult(clients, scenario, entry.getValue()));
    }
  }

  void printSummary() {
    env.println("");
    env.println(
        "In sum: %d records acknowledged, %d lost, %d duplicated, %d reordered, %d corrupted."
            .formatted(
                sum(AuditMetric.ACKNOWLEDGED),
                sum(AuditMetric.LOST),
                sum(AuditMetric.DUPLICATED),
                sum(AuditMetric.REORDERED),
                sum(AuditMetric.CORRUPTED)));
    for (var audit : auditResults) {
      env.println(
          "  %s, %s: errors that reached an application: %d; longest pause: %d ms"
              .formatted(
                  audit.scenario().name(),
                  audit.clients().cluster(),
                  audit.sum(AuditMetric.EXCEPTIONS),
                  audit.longestPause().toMillis()));
    }
    env.println(
        passed()
            ? "PASSED: every step came as expected, and clients noticed no more than they may."
            : "FAILED: "
                + (stepsSucceeded ? "see what is FAILED above." : "a step came otherwise."));
  }

  private long sum(AuditMetric metric) {
    return auditResults.stream().mapToLong(audit -> audit.sum(metric)).sum();
  }

  /** The output of {@code sluice demo -o json}. */
  record Result(List<ScenarioResult> scenarios, boolean stepsAsExpected, boolean passed) {}

  record ScenarioResult(String name, Map<String, ReportJson> audits) {}

  /** The audit report of one virtual cluster in one scenario. */
  private record AuditResult(DemoClients clients, DemoScenario scenario, AuditReport report) {

    long sum(AuditMetric metric) {
      return report.clients().stream()
          .filter(client -> client.hasMetric(metric))
          .mapToLong(client -> client.total(metric))
          .sum();
    }

    Duration longestPause() {
      return report.clients().stream()
          .map(client -> client.longestPause(AuditPhase.EVENT))
          .max(Duration::compareTo)
          .orElse(Duration.ZERO);
    }
  }
}
