// SPDX-License-Identifier: Apache-2.0
package dev.sluice.tools.demo;

import dev.sluice.app.console.Plurals;
import dev.sluice.app.console.TableFormatter;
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

  /** Time under load before the first step, as a baseline, and after the last step. */
  private static final Duration QUIET_TIME = Duration.ofSeconds(1);

  /** Explains the report columns. Printed after the first report. */
  private static final List<String> LEGEND =
      List.of(
          "",
          "LOST, DUP, REORD, CORR: lost, duplicated, reordered and corrupted records.",
          "EXC: exceptions seen by the application. CANC: canceled in-flight requests.",
          "WARN, ERR: client log lines. DISC: disconnects. REBOOT: rebootstraps. REBAL: rebalances.",
          "PAUSE: longest time without a record, with the baseline in parentheses.");

  private final DemoEnvironment env;
  private final DemoOutput output;
  private final List<String> violations = new ArrayList<>();
  private final List<ScenarioResult> scenarios = new ArrayList<>();
  private final List<AuditResult> auditResults = new ArrayList<>();
  private final Map<String, Duration> pausesByEvent = new LinkedHashMap<>();
  private boolean stepsSucceeded = true;

  DemoRunner(DemoEnvironment env, DemoOutput output) {
    this.env = env;
    this.output = output;
  }

  /** Returns whether all steps succeeded and all clients stayed within their thresholds. */
  boolean passed() {
    return stepsSucceeded && violations.isEmpty();
  }

  Result result() {
    return new Result(List.copyOf(scenarios), stepsSucceeded, passed());
  }

  /** Runs the scenarios until a step fails, because each step depends on the earlier ones. */
  void run(List<DemoScenario> demoScenarios) throws IOException, InterruptedException {
    for (var scenario : demoScenarios) {
      if (stepsSucceeded) {
        runScenario(scenario);
      }
    }
  }

  private void runScenario(DemoScenario scenario) throws IOException, InterruptedException {
    output.println("");
    output.println(scenario.description());
    var clusters = scenario.clients().stream().map(DemoClients::cluster).toList();
    var label = "Starting producers and consumers on " + String.join(" and ", clusters);
    try (var load = output.withProgress(label, () -> DemoLoad.start(scenario.clients(), env))) {
      Thread.sleep(QUIET_TIME);
      load.startEventPhase();
      for (var step : scenario.steps()) {
        if (stepsSucceeded) {
          runStep(step, load);
        }
      }
      Thread.sleep(QUIET_TIME);
      reportAudits(scenario, output.withProgress("Verifying every record", load::finish));
    }
  }

  private void runStep(DemoStep step, DemoLoad load) throws IOException, InterruptedException {
    DemoStep.Result result;
    if (step.printsProgress()) {
      output.println(step.description());
      result = step.action().run(env);
    } else {
      result = output.withProgress(step.description(), () -> step.action().run(env));
    }
    env.printDetail("%d records sent so far".formatted(load.recordsSent()));
    stepsSucceeded &= result.succeeded();
    result.observations().forEach(output::printIndented);
    output.printIndented((result.succeeded() ? "OK: " : "FAILED: ") + result.summary());
    if (result.succeeded() && step.endsEvent().isPresent()) {
      pausesByEvent.put(step.endsEvent().get(), load.awaitLongestPause());
    }
  }

  private void reportAudits(DemoScenario scenario, Map<DemoClients, AuditReport> reports) {
    var audits = new LinkedHashMap<String, ReportJson>();
    scenarios.add(new ScenarioResult(scenario.name(), audits));
    for (var entry : reports.entrySet()) {
      var clients = entry.getKey();
      var verdict = clients.thresholds().evaluate(entry.getValue());
      var exceptions = new DemoExceptions(entry.getValue());
      var problems = new ArrayList<>(verdict.violations());
      if (exceptions.unexplainedCount() > 0) {
        problems.add(Plurals.count(exceptions.unexplainedCount(), "unexpected exception"));
      }
      for (var problem : problems) {
        violations.add("%s, %s: %s".formatted(scenario.name(), clients.cluster(), problem));
      }
      audits.put(clients.cluster(), ReportJson.of(entry.getValue(), verdict));
      env.printDetail("");
      env.printDetail("Clients of %s (%s):".formatted(clients.cluster(), clients.description()));
      ReportTable.format(entry.getValue(), verdict).forEach(env::printDetail);
      if (auditResults.isEmpty()) {
        LEGEND.forEach(env::printDetail);
      }
      auditResults.add(new AuditResult(clients, scenario, entry.getValue(), exceptions));
    }
  }

  void printSummary() {
    var rows = new ArrayList<List<String>>();
    rows.add(
        List.of(
            "PART",
            "CLUSTER",
            "ACKED",
            "LOST",
            "DUPLICATED",
            "REORDERED",
            "DISCONNECTS",
            "EXCEPTIONS"));
    auditResults.forEach(audit -> rows.add(audit.toRow()));
    output.println("");
    TableFormatter.format(rows).forEach(output::println);
    for (var audit : auditResults) {
      var explanations = audit.exceptions().describe();
      if (!explanations.isEmpty()) {
        output.println("Exceptions in the clients of " + audit.clients().cluster() + ":");
        explanations.forEach(output::printIndented);
      }
    }
    printPauses();
    output.println("");
    violations.forEach(violation -> output.println("FAILED: " + violation));
    if (!stepsSucceeded) {
      output.println("FAILED: At least one step did not behave as expected.");
    }
    if (passed()) {
      output.println("PASSED: No records were lost, duplicated, reordered or corrupted.");
    }
  }

  private void printPauses() {
    var rows = new ArrayList<List<String>>();
    rows.add(List.of("DURING", "LONGEST PAUSE OF A CLIENT"));
    pausesByEvent.forEach((event, pause) -> rows.add(List.of(event, pause.toMillis() + "ms")));
    output.println("");
    TableFormatter.format(rows).forEach(output::println);
  }

  /** The output of {@code sluice demo -o json}. */
  record Result(List<ScenarioResult> scenarios, boolean stepsAsExpected, boolean passed) {}

  record ScenarioResult(String name, Map<String, ReportJson> audits) {}

  /** The audit report of one virtual cluster in one scenario. */
  private record AuditResult(
      DemoClients clients, DemoScenario scenario, AuditReport report, DemoExceptions exceptions) {

    List<String> toRow() {
      var row = new ArrayList<>(List.of(scenario.name(), clients.cluster()));
      for (var metric :
          List.of(
              AuditMetric.ACKNOWLEDGED,
              AuditMetric.LOST,
              AuditMetric.DUPLICATED,
              AuditMetric.REORDERED,
              AuditMetric.DISCONNECTS,
              AuditMetric.EXCEPTIONS)) {
        row.add(Long.toString(sum(metric)));
      }

      return row;
    }

    /** Like the verdict, ignores the incidents that new topics and groups cause in the warm-up. */
    long sum(AuditMetric metric) {
      return report.clients().stream()
          .filter(client -> client.hasMetric(metric))
          .mapToLong(
              client ->
                  client.total(metric)
                      - (metric.isDataMetric() ? 0 : client.count(metric, AuditPhase.WARM_UP)))
          .sum();
    }
  }
}
