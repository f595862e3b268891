package dev.sluice.app.cli.roller;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.app.console.Terminal;
import dev.sluice.planner.config.ConfigOperation;
import dev.sluice.planner.config.ConfigUpdateMode;
import dev.sluice.planner.model.NodeAssessment;
import dev.sluice.planner.model.NodeAssessment.RestartStatus;
import dev.sluice.planner.model.NodeState;
import dev.sluice.planner.model.NodeState.CatchingUp;
import dev.sluice.planner.model.RequiredAction;
import dev.sluice.planner.change.RestartReason;
import dev.sluice.planner.model.RollDecision;
import dev.sluice.planner.model.RollStage;
import dev.sluice.planner.model.WaitReason;
import dev.sluice.planner.snapshot.NodeChecks;
import dev.sluice.planner.snapshot.ClusterSnapshot;
import dev.sluice.planner.snapshot.ListenerProperty;
import dev.sluice.planner.snapshot.ListenerReport;
import dev.sluice.planner.snapshot.NodeRole;
import dev.sluice.planner.snapshot.Observed;
import dev.sluice.planner.snapshot.Obstacles;
import dev.sluice.planner.snapshot.PlatformStatus.RestartTrigger;
import dev.sluice.planner.snapshot.ServerInfo;
import dev.sluice.roller.Observation;
import dev.sluice.roller.RollOutcome;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.Writer;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class RollProgressPrinterTest {

  private static final String ERASE_LINE = "\r\u001b[K";
  private static final NodeState READY = new NodeState.Ready();
  private static final RequiredAction RESTART =
      new RequiredAction.Restart(
          List.of(new RestartReason.Requested(RestartTrigger.ROLL, "patch", Instant.EPOCH)));
  private static final Observation UNUSED =
      Observation.of(
          new ClusterSnapshot(
              Instant.EPOCH,
              new TreeMap<>(),
              Observed.missing("not observed"),
              Observed.missing("not observed"),
              Observed.missing("not observed"),
              Obstacles.NONE));

  private final StringWriter err = new StringWriter();
  private final TreeMap<Integer, NodeAssessment> nodes = new TreeMap<>();
  private RollProgressPrinter printer = newPrinter(false);
  private NodeChecks checks = NodeChecks.NONE;

  RollProgressPrinterTest() {
    List.of(1, 2, 3).forEach(id -> nodes.put(id, node(id, READY, RestartStatus.NONE)));
  }

  @Test
  void shouldLogStartAndMilestonesOfNode() {
    restartFirstNode();

    assertThat(err.toString().lines())
        .containsExactly(
            "[1/3] node 1  " + RESTART.message(),
            "[1/3] node 1  stopped 4s, started 9s, in sync 10s, leading 20s  OK");
  }

  @Test
  void shouldLeaveOneLinePerNodeOnTerminal() {
    printer = newPrinter(true);

    restartFirstNode();
    startBatch(20, 2);
    observe(21, 2, new NodeState.Unknown("long ".repeat(30)), RestartStatus.IN_PROGRESS);
    printer.onRollEnded(new RollOutcome.Stopped("received SIGINT"));

    assertThat(err.toString())
        .contains(ERASE_LINE + "[1/3] node 1  catching up: not yet in the ISR of 5 partitions")
        .doesNotContainPattern("[^\r\n]{83}");
    assertThat(err.toString().replaceAll("[^\n]*\r\u001b\\[K", ""))
        .as("what remains on the screen")
        .isEqualTo("[1/3] node 1  stopped 4s, started 9s, in sync 10s, leading 20s  OK\n");
  }

  @Test
  void shouldLogLongWaitPeriodicallyAndMarkFailure() {
    startBatch(0, 1);
    for (int second = 1; second < 60; second++) {
      observe(
          second, 1, new CatchingUp(CatchingUp.Phase.ISR, 100 - second), RestartStatus.IN_PROGRESS);
    }
    observe(60, 1, new NodeState.Faulty("its disk failed"), RestartStatus.FAILED);

    assertThat(err.toString().lines().skip(1))
        .containsExactly(
            "[1/3] node 1  catching up: not yet in the ISR of 70 partitions",
            "[1/3] node 1  stopped 1s, started 1s  FAILED");
  }

  @Test
  void shouldNeverCountBackwards() {
    startBatch(0, 1, 2);
    observe(1, 2, READY, RestartStatus.COMPLETED);
    observe(2, 1, READY, RestartStatus.COMPLETED);
    startBatch(3, 3);
    observe(4, 3, READY, RestartStatus.COMPLETED);
    startBatch(5, 1);

    assertThat(err.toString().lines().map(line -> line.substring(0, line.indexOf(' '))))
        .containsExactly("[1/3]", "[2/3]", "[2/3]", "[2/3]", "[3/3]", "[3/3]", "[3/3]");
  }

  @Test
  void shouldShowSoakWithoutCountingItAsTimeToLead() {
    startBatch(0, 1);
    observe(30, 1, new CatchingUp(CatchingUp.Phase.SOAK, 600), RestartStatus.IN_PROGRESS);
    observe(630, 1, READY, RestartStatus.COMPLETED);

    assertThat(err.toString().lines().skip(1))
        .containsExactly(
            "[1/3] node 1  soaking for another 10m",
            "[1/3] node 1  stopped 30s, started 30s, in sync 30s, leading 30s  OK");
  }

  @Test
  void shouldNameCauseOfRollbackAndTimeItsRestartSeparately() {
    startBatch(0, 1);
    printer.onRollbackStarted(1, "node 1 failed verification: it has exited");
    observe(40, 1, new NodeState.NotRunning("exited", Instant.EPOCH), RestartStatus.NEEDS_REPAIR);
    nodes.put(1, node(1, READY, RestartStatus.NONE));
    var rollback = new RequiredAction.Restart(List.of(new RestartReason.Rollback()));
    startBatch(50, RollStage.NOT_RUNNING, rollback, 1);
    observe(55, 1, READY, RestartStatus.COMPLETED);

    assertThat(err.toString().lines().skip(1))
        .containsExactly(
            "node 1 failed verification: it has exited. Rolling it back.",
            "[1/3] node 1  " + rollback.message(),
            "[1/3] node 1  stopped 5s, started 5s, in sync 5s, leading 5s  OK");
  }

  @Test
  void shouldReportVerifiedUpdateWithoutCountingItAsRestart() {
    var update =
        new RequiredAction.Reconfigure(
            List.of(
                new ConfigOperation.Set(
                    "num.io.threads", ConfigUpdateMode.PER_BROKER, "9", false)));
    startBatch(0, RollStage.RECONFIGURE, update, 1);
    observe(1, 1, new CatchingUp(CatchingUp.Phase.LISTENERS, 0), RestartStatus.IN_PROGRESS);
    observe(2, 1, READY, RestartStatus.COMPLETED);

    assertThat(err.toString().lines())
        .containsExactly("node 1  " + update.message(), "node 1  reconfigured  OK");
  }

  @Test
  void shouldNameUnverifiedListenersOncePerRoll() {
    var check =
        new ListenerReport.Check(
            new ListenerProperty("EXTERNAL", ListenerProperty.Kind.CONNECTS, ""),
            "kafka:9094",
            Optional.of("Connection refused"));
    checks =
        new NodeChecks(
            Observed.known(new ListenerReport(List.of(check), Optional.empty()), Instant.EPOCH),
            List.of(),
            Optional.empty());
    nodes.replaceAll((id, _) -> node(id, READY, RestartStatus.NONE));

    startBatch(0, 1);
    startBatch(1, 2);
    printer.onRollEnded(new RollOutcome.Stopped("lost the lease"));
    startBatch(2, 3);

    assertThat(err.toString().lines().filter(line -> line.startsWith("Not verified")))
        .hasSize(2)
        .containsOnly(
            "Not verified: listener EXTERNAL of nodes 1, 2, 3: cannot confirm that it accepts connections (kafka:9094: Connection refused)");
  }

  private void restartFirstNode() {
    startBatch(0, 1);
    observe(4, 1, new NodeState.Starting(Instant.EPOCH), RestartStatus.IN_PROGRESS);
    observe(9, 1, new CatchingUp(CatchingUp.Phase.ISR, 5), RestartStatus.IN_PROGRESS);
    observe(10, 1, new CatchingUp(CatchingUp.Phase.LEADERSHIP, 2), RestartStatus.IN_PROGRESS);
    observe(20, 1, READY, RestartStatus.COMPLETED);
  }

  private void startBatch(int second, int... nodeIds) {
    startBatch(second, RollStage.BROKER, RESTART, nodeIds);
  }

  private void startBatch(int second, RollStage stage, RequiredAction action, int... nodeIds) {
    var targets = new TreeMap<Integer, RequiredAction>();
    for (int id : nodeIds) {
      targets.put(id, action);
    }
    var batch =
        new RollDecision.Execute(
            Instant.ofEpochSecond(second),
            List.copyOf(nodes.values()),
            stage,
            targets,
            List.of(),
            List.of(),
            List.of());
    printer.onDecision(UNUSED, batch);
    printer.onBatchStarted(batch);
    targets.keySet().forEach(id -> nodes.put(id, node(id, READY, RestartStatus.IN_PROGRESS)));
  }

  private void observe(int second, int nodeId, NodeState state, RestartStatus status) {
    nodes.put(nodeId, node(nodeId, state, status));
    var time = Instant.ofEpochSecond(second);
    var all = List.copyOf(nodes.values());
    var restarting =
        all.stream().filter(node -> node.restartStatus() == RestartStatus.IN_PROGRESS).toList();
    printer.onDecision(
        UNUSED,
        restarting.isEmpty()
            ? new RollDecision.Done(time, all, List.of())
            : new RollDecision.Wait(time, all, new WaitReason.RestartInProgress(restarting)));
  }

  /** A node without a pending restart needs one, and any other runs a new process. */
  private NodeAssessment node(int id, NodeState state, RestartStatus status) {
    boolean outdated = status == RestartStatus.NONE;
    return new NodeAssessment(
        id,
        Set.of(NodeRole.BROKER),
        true,
        state,
        outdated ? RESTART : new RequiredAction.None(),
        Optional.empty(),
        Optional.of(Instant.ofEpochSecond(outdated ? 0 : 1)),
        0,
        false,
        status,
        ServerInfo.UNKNOWN,
        checks,
        Optional.empty());
  }

  private RollProgressPrinter newPrinter(boolean interactive) {
    return new RollProgressPrinter(
        new Terminal(new PrintWriter(Writer.nullWriter()), new PrintWriter(err), interactive),
        false);
  }
}
