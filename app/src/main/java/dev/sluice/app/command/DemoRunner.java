package dev.sluice.app.command;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.sluice.audit.ReportJson;
import dev.sluice.audit.ReportTable;
import dev.sluice.audit.ledger.AuditMetric;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.audit.ledger.AuditReport;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Runs demo scenarios and collects their results. Not thread-safe. */
final class DemoRunner {

  /** Time under load before the first step and after each step. */
  private static final Duration BETWEEN_STEPS = Duration.ofSeconds(4);

  /** Explains the report columns. Printed after the first report. */
  private static final List<String> LEGEND =
      List.of(
          "",
          "LOST, DUP(licated), REORD(ered), CORR(upted): records. EXC: errors of the application.",
          "CANC: requests cancelled in flight. WARN, ERR: lines in the client's log.",
          "DISC: connections lost. REBOOT: began anew. REBAL: rebalances of its group.",
          "PAUSE: the longest without a record; in brackets, that before anything happened.");

  private final DemoEnvironment stage;
  private final ObjectNode result = new ObjectMapper().createObjectNode();
  private final ArrayNode acts = result.putArray("acts");
  private final List<Told> told = new ArrayList<>();
  private int step;
  private boolean asExpected = true;
  private boolean withinLimits = true;

  DemoRunner(DemoEnvironment stage) {
    this.stage = stage;
  }

  /** Returns whether all steps succeeded and all clients stayed within their thresholds. */
  boolean passed() {
    return asExpected && withinLimits;
  }

  ObjectNode result() {
    return result.put("stepsAsExpected", asExpected).put("passed", passed());
  }

  void play(DemoScenario act) throws IOException, InterruptedException {
    stage.tell("");
    stage.tell(act.says());
    stage.tell("Clients come aboard, of each virtual cluster its own.");
    try (var load = DemoLoad.start(act.cast(), stage)) {
      Thread.sleep(BETWEEN_STEPS);
      load.eventsBegin();
      for (var next : act.steps()) {
        stage.tell("");
        stage.tell("%d. %s".formatted(++step, next.says()));
        asExpected &= next.deed().play(stage);
        Thread.sleep(BETWEEN_STEPS);
        stage.tell("   %d records sent so far".formatted(load.sent()));
      }
      stage.tell("");
      stage.tell("The load has ended; reading everything once more ...");
      tell(act, load.finish());
    }
  }

  private void tell(DemoScenario act, Map<DemoClients, AuditReport> reports) {
    var audits = acts.addObject().put("name", act.name()).putObject("audits");
    for (var entry : reports.entrySet()) {
      var cast = entry.getKey();
      var verdict = cast.limits().judge(entry.getValue());
      withinLimits &= verdict.passed();
      audits.set(cast.cluster(), ReportJson.tree(entry.getValue(), verdict));
      stage.tell("");
      stage.tell("What clients of " + cast.cluster() + " noticed, " + cast.says() + ":");
      ReportTable.lines(entry.getValue(), verdict).forEach(stage::tell);
      if (told.isEmpty()) {
        LEGEND.forEach(stage::tell);
      }
      told.add(new Told(cast, act, entry.getValue()));
    }
  }

  void sumUp() {
    stage.tell("");
    stage.tell(
        "In sum: %d records acknowledged, %d lost, %d duplicated, %d reordered, %d corrupted."
            .formatted(
                sum(AuditMetric.ACKNOWLEDGED),
                sum(AuditMetric.LOST),
                sum(AuditMetric.DUPLICATED),
                sum(AuditMetric.REORDERED),
                sum(AuditMetric.CORRUPTED)));
    for (var each : told) {
      stage.tell(
          "  %s, %s: errors that reached an application: %d; longest pause: %d ms"
              .formatted(
                  each.act().name(),
                  each.cast().cluster(),
                  each.sum(AuditMetric.EXCEPTIONS),
                  each.longestPause().toMillis()));
    }
    stage.tell(
        passed()
            ? "PASSED: every step came as expected, and clients noticed no more than they may."
            : "FAILED: " + (asExpected ? "see what is FAILED above." : "a step came otherwise."));
  }

  private long sum(AuditMetric measure) {
    return told.stream().mapToLong(each -> each.sum(measure)).sum();
  }

  /** The audit report of one virtual cluster in one scenario. */
  private record Told(DemoClients cast, DemoScenario act, AuditReport report) {

    long sum(AuditMetric measure) {
      return report.clients().stream()
          .filter(client -> client.tells(measure))
          .mapToLong(client -> client.total(measure))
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
