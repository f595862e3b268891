// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.roller;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.app.console.Terminal;
import dev.sluice.roller.planner.change.Failure;
import dev.sluice.roller.planner.model.HaltReason;
import dev.sluice.roller.planner.model.Incident;
import dev.sluice.roller.planner.model.NodeState;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.RollPlan;
import dev.sluice.roller.planner.model.RollStage;
import dev.sluice.roller.planner.model.WaitReason;
import dev.sluice.roller.runtime.model.RollOutcome;
import dev.sluice.roller.runtime.session.RollOptions;
import dev.sluice.roller.runtime.status.RollReport;
import dev.sluice.roller.runtime.status.RollStatusTracker;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;

class RollExecutionOptionsTest {

  private static final Instant NOW = Instant.EPOCH;
  private static final RollDecision.Done DONE =
      new RollDecision.Done(NOW, List.of(), List.of(), List.of());
  private static final RollPlan PLAN =
      new RollPlan(DONE, List.of(), List.of(), Optional.empty(), List.of("no leader for logs-0"));
  private static final RollOutcome HALTED =
      new RollOutcome.Halted(
          new RollDecision.Halt(
              NOW,
              List.of(),
              new HaltReason.RestartFailed(
                  4,
                  new NodeState.Faulty("its log directory /data is offline"),
                  Failure.Type.DEFECT,
                  "failed verification: its log directory /data is offline",
                  List.of())),
          new TreeMap<>(Map.of(4, List.of("ERROR Disk error"))),
          List.of(
              new Incident(
                  Incident.Type.OFFLINE, List.of(4), "orders-0 went offline", Instant.EPOCH)),
          "");

  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();
  private final Terminal terminal = new Terminal(new PrintWriter(out), new PrintWriter(err), false);

  static final class TestCommand {
    @Mixin final RollExecutionOptions options = new RollExecutionOptions();
  }

  @ParameterizedTest
  @CsvSource({
    "--verbose, IF_RECENT, false",
    "--resume, ALWAYS, false",
    "--no-resume, NEVER, false",
    "--no-lock, IF_RECENT, true"
  })
  void shouldMapFlagsToOptions(String flag, RollOptions.Resume resume, boolean noLock) {
    var options =
        parse(flag).toOptions(Optional.empty(), Set.of(), Optional.empty(), Optional.empty());

    assertThat(options.resume()).isEqualTo(resume);
    assertThat(options.noLock()).isEqualTo(noLock);
  }

  @Test
  void shouldEndFinishedRollWithSummary() {
    assertThat(print(new RollOutcome.Finished(DONE))).isZero();

    assertThat(out.toString().lines())
        .endsWith("1 batch in 1m. No partition was seen below min.insync.replicas.", "done");
  }

  @Test
  void shouldEndHaltedRollWithCauseAndHarm() {
    assertThat(print(HALTED)).isEqualTo(3);

    assertThat(out.toString().lines())
        .containsExactly(
            "Last log lines of node 4:",
            "  ERROR Disk error",
            "Warning: no leader for logs-0",
            "Resumed.",
            HALTED.message());
    assertThat(HALTED.message())
        .contains("node 4", "/data is offline", "Also, orders-0 went offline.");
  }

  @Test
  void shouldFailStoppedRoll() {
    assertThat(print(new RollOutcome.Stopped("received SIGINT"))).isEqualTo(1);

    assertThat(out.toString().lines()).endsWith("stopped: received SIGINT");
  }

  @Test
  void shouldKeepStandardOutputMachineReadable() throws IOException {
    assertThat(print(HALTED, "-o", "json")).isEqualTo(3);

    var result = new ObjectMapper().readTree(out.toString()).path("result");
    assertThat(result.path("message").asText()).isEqualTo(HALTED.message());
    assertThat(result.path("failedNodeIds")).hasToString("[4]");
    assertThat(err.toString().lines()).containsExactly("Warning: no leader for logs-0", "Resumed.");
  }

  @ParameterizedTest(name = "confirmed: {0}")
  @ValueSource(booleans = {true, false})
  void shouldPrintWarningOnlyBeforeRollBegins(boolean confirmed) {
    var options = parse();
    if (confirmed) {
      options.printPlan(PLAN, List.of(), terminal);
    }
    var printer = options.newProgressPrinter(terminal);
    printer.onRollRequested("cluster", Optional.empty());
    printer.onPlan(() -> PLAN);
    printer.onDecision(
        RollProgressPrinterTest.UNUSED,
        new RollDecision.Wait(NOW, List.of(), new WaitReason.Paused("")));

    print(new RollOutcome.Finished(DONE), options);

    assertThat(err.toString()).containsOnlyOnce("Warning: no leader for logs-0");
    assertThat(out.toString()).doesNotContain("Warning");
  }

  private int print(RollOutcome outcome, String... arguments) {
    return print(outcome, parse(arguments));
  }

  private int print(RollOutcome outcome, RollExecutionOptions options) {
    var batch = new RollReport.Batch(NOW, RollStage.BROKER, List.of(), List.of(), Optional.empty());
    var report =
        new RollReport(
            NOW,
            NOW.plusSeconds(60),
            List.of(batch),
            Map.of(),
            List.of(),
            Duration.ZERO,
            Optional.empty(),
            Map.of(),
            List.of());
    return options.printOutcome(
        outcome,
        new RollStatusTracker.Status(
            DONE, List.of(), report, Optional.of(outcome), () -> Optional.of(PLAN)),
        Optional.of("Resumed."),
        terminal);
  }

  private static RollExecutionOptions parse(String... arguments) {
    return CommandLine.populateCommand(new TestCommand(), arguments).options;
  }
}
