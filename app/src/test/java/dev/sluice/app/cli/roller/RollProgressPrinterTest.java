// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.roller;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.app.console.Terminal;
import dev.sluice.roller.planner.change.Baseline;
import dev.sluice.roller.planner.change.Change;
import dev.sluice.roller.planner.change.Check;
import dev.sluice.roller.planner.change.Failure;
import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.change.Progress;
import dev.sluice.roller.planner.change.RestartReason;
import dev.sluice.roller.planner.change.Steps;
import dev.sluice.roller.planner.config.ConfigOperation;
import dev.sluice.roller.planner.config.ConfigUpdateMode;
import dev.sluice.roller.planner.model.BlockReason;
import dev.sluice.roller.planner.model.BlockedNode;
import dev.sluice.roller.planner.model.FollowerStatus;
import dev.sluice.roller.planner.model.HaltReason;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.NodeState;
import dev.sluice.roller.planner.model.NodeState.CatchingUp;
import dev.sluice.roller.planner.model.PartitionIsrStatus;
import dev.sluice.roller.planner.model.RequiredAction;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.RollPlan;
import dev.sluice.roller.planner.model.RollStage;
import dev.sluice.roller.planner.model.WaitReason;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.NodeChecks;
import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.planner.snapshot.Observed;
import dev.sluice.roller.planner.snapshot.Obstacles;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.planner.snapshot.PlatformStatus.RestartTrigger;
import dev.sluice.roller.planner.snapshot.ProcessState;
import dev.sluice.roller.planner.snapshot.ServerInfo;
import dev.sluice.roller.runtime.model.Observation;
import dev.sluice.roller.runtime.model.RollOutcome;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.Writer;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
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
  static final Observation UNUSED =
      new Observation(
          new ClusterSnapshot(
              Instant.EPOCH,
              new TreeMap<>(),
              Observed.missing("not observed"),
              Observed.missing("not observed"),
              Observed.missing("not observed"),
              Obstacles.NONE),
          List.of());

  private final StringWriter err = new StringWriter();
  private final TreeMap<Integer, NodeAssessment> nodes = new TreeMap<>();
  private RollProgressPrinter printer = newPrinter(false);

  private enum Status {
    NONE,
    IN_PROGRESS,
    FAILED,
    UNCONFIRMED,
    NEEDS_REPAIR,
    COMPLETED
  }

  RollProgressPrinterTest() {
    List.of(1, 2, 3).forEach(id -> nodes.put(id, node(id, READY, Status.NONE)));
  }

  @Test
  void shouldLogStartAndMilestonesOfNode() {
    restartFirstNode();

    assertThat(err.toString().lines())
        .containsExactly(
            "00:00:00 [1/3] node 1  " + RESTART.message(),
            "00:00:20 [1/3] node 1  OK in 20s (stop 4s, start 5s, sync 1s, leadership 2s, watch 8s)");
  }

  @Test
  void shouldLeaveOneLinePerNodeOnTerminal() {
    printer = newPrinter(true);

    restartFirstNode();
    startBatch(20, 2);
    observe(21, 2, new NodeState.Unknown("long ".repeat(30)), Status.IN_PROGRESS);
    printer.onRollEnded(new RollOutcome.Stopped("received SIGINT"));

    assertThat(err.toString())
        .contains(ERASE_LINE + "[1/3] node 1  catching up: not yet in the ISR of 5 partitions")
        .doesNotContainPattern("[^\r\n]{83}\r");
    assertThat(err.toString().replaceAll("[^\n]*\r\u001b\\[K", ""))
        .as("what remains on the screen")
        .isEqualTo(
            "00:00:20 [1/3] node 1  OK in 20s (stop 4s, start 5s, sync 1s, leadership 2s, watch 8s)\n");
  }

  @Test
  void shouldLogLongWaitPeriodicallyAndMarkFailure() {
    startBatch(0, 1);
    for (int second = 1; second < 60; second++) {
      observe(second, 1, catchingUp(Check.ISR, 100 - second), Status.IN_PROGRESS);
    }
    observe(60, 1, new NodeState.Faulty("its disk failed"), Status.FAILED);

    assertThat(err.toString().lines().skip(1))
        .containsExactly(
            "00:00:30 [1/3] node 1  catching up: not yet in the ISR of 70 partitions",
            "00:01:00 [1/3] node 1  FAILED after 1m (stop 1s, start 0s)");
  }

  @Test
  void shouldNotCallUnconfirmedNodeFailed() {
    startBatch(0, 1);
    observe(5, 1, catchingUp(Check.ISR, 1), Status.UNCONFIRMED);

    assertThat(err.toString()).contains("node 1  UNCONFIRMED after 5s").doesNotContain("FAILED");
  }

  @Test
  void shouldListPartitionsOnlyOnceWhileAnotherNodeRecovers() {
    for (int second = 0; second <= 30; second++) {
      var recovering = new TreeMap<>(Map.of(3, "recovering: " + (90 - second) + " logs left"));
      var partition = new PartitionIsrStatus("a", 0, List.of(1, 3), List.of(1), 1, 0, recovering);
      var blocked = new BlockedNode(1, new BlockReason.InsufficientIsr(List.of(partition), 1));
      var reason = new WaitReason.AllBlocked(List.of(blocked));
      printer.onDecision(
          UNUSED, new RollDecision.Wait(Instant.ofEpochSecond(second), List.of(), reason));
    }

    assertThat(err.toString())
        .containsOnlyOnce("a-0")
        .endsWith("00:00:30 still waiting: node 3 is recovering: 60 logs left\n");
  }

  @Test
  void shouldKeepNumberOfEachNode() {
    startBatch(0, 1, 2);
    observe(1, 2, READY, Status.COMPLETED);
    observe(2, 1, READY, Status.COMPLETED);
    startBatch(3, 3);
    observe(4, 3, READY, Status.COMPLETED);
    startBatch(5, 1);

    assertThat(err.toString().lines().map(line -> line.split(" ", 3)[1]))
        .containsExactly("[1/3]", "[2/3]", "[2/3]", "[1/3]", "[3/3]", "[3/3]", "[1/3]");
  }

  @Test
  void shouldShowSoakWithoutCountingItAsTimeToLead() {
    startBatch(0, 1);
    observe(30, 1, catchingUp(Check.SOAK, 600), Status.IN_PROGRESS);
    observe(630, 1, READY, Status.COMPLETED);

    assertThat(err.toString().lines().skip(1))
        .containsExactly(
            "00:00:30 [1/3] node 1  soaking for another 10m",
            "00:10:30 [1/3] node 1  OK in 10m30s (stop 30s, start 0s, sync 0s, leadership 0s, watch 0s, soak 10m)");
  }

  @Test
  void shouldNameCauseOfRollbackAndTimeItsRestartSeparately() {
    startBatch(0, 1);
    printer.onRollbackStarted(1, "node 1 failed verification: it has exited");
    observe(40, 1, new NodeState.NotRunning("exited", Instant.EPOCH), Status.NEEDS_REPAIR);
    nodes.put(1, node(1, READY, Status.NONE));
    var rollback = new RequiredAction.Restart(List.of(new RestartReason.Rollback()));
    startBatch(50, RollStage.NOT_RUNNING, rollback, 1);
    observe(55, 1, READY, Status.COMPLETED);

    assertThat(err.toString().lines().skip(1))
        .containsExactly(
            "00:00:00 node 1 failed verification: it has exited. Rolling it back.",
            "00:00:50 [1/3] node 1  " + rollback.message(),
            "00:00:55 [1/3] node 1  OK in 5s (stop 5s, start 0s, sync 0s, leadership 0s, watch 0s)");
  }

  @Test
  void shouldReportVerifiedUpdateWithoutCountingItAsRestart() {
    var update =
        new RequiredAction.Reconfigure(
            List.of(
                new ConfigOperation.Set(
                    "num.io.threads", ConfigUpdateMode.PER_BROKER, "9", false)));
    startBatch(0, RollStage.RECONFIGURE, update, 1);
    observe(1, 1, catchingUp(Check.LISTENERS, 0), Status.IN_PROGRESS);
    observe(2, 1, READY, Status.COMPLETED);

    assertThat(err.toString().lines())
        .containsExactly(
            "00:00:00 node 1  " + update.message(), "00:00:02 node 1  reconfigured, OK in 2s");
  }

  @Test
  void shouldNotPrintOkAboveHaltThatBlamesNode() {
    startBatch(0, 1);
    nodes.put(1, node(1, READY, Status.COMPLETED));

    printer.onDecision(
        UNUSED,
        new RollDecision.Halt(
            Instant.ofEpochSecond(5),
            List.copyOf(nodes.values()),
            new HaltReason.RestartLoop(1, new RestartReason.RevisionChanged("a", "b"))));

    assertThat(err.toString()).contains("node 1  FAILED after 5s").doesNotContain("OK");
  }

  @Test
  void shouldNotPrintFailureForRestartThatCompletesRollback() {
    startBatch(0, 1);
    nodes.put(1, node(1, READY, Status.COMPLETED));

    printer.onDecision(
        UNUSED,
        new RollDecision.Halt(
            Instant.ofEpochSecond(5),
            List.copyOf(nodes.values()),
            new HaltReason.RolledBack(new TreeMap<>(Map.of(1, "failed")), false, List.of())));

    assertThat(err.toString()).contains("node 1  OK in 5s").doesNotContain("FAILED");
  }

  @Test
  void shouldWarnOnceIfStopBecomesUnsafe() {
    startBatch(0, 1);
    var unsafe = List.of(new BlockedNode(1, new BlockReason.InsufficientVoters(List.of(1, 3), 3)));
    var reason =
        new WaitReason.MaintenanceInProgress(
            new TreeMap<>(Map.of(1, MaintenanceStep.RESTART)), unsafe, List.of());

    for (int second = 1; second < 4; second++) {
      printer.onDecision(
          UNUSED,
          new RollDecision.Wait(
              Instant.ofEpochSecond(second), List.copyOf(nodes.values()), reason));
    }

    assertThat(err.toString())
        .containsOnlyOnce("no longer safe")
        .contains("00:00:01 WARNING", "node 1 is needed by the quorum");
  }

  @Test
  void shouldPrintEachWarningOnceBeforeFirstBatch() {
    printer.onRollRequested("cluster", Optional.empty());
    var wait = new RollDecision.Wait(Instant.EPOCH, List.of(), new WaitReason.Paused("Resume it."));
    planWarns("first");
    printer.onDecision(UNUSED, wait);
    planWarns("first", "passing");
    printer.onDecision(UNUSED, wait);
    planWarns("first", "second");
    startBatch(1, 1);
    planWarns("node 1 is away");
    startBatch(2, 2);

    assertThat(err.toString().lines())
        .containsExactly(
            "00:00:00 Warning: first",
            "00:00:00 " + wait.message(),
            "00:00:01 Warning: second",
            "00:00:01 [1/3] node 1  " + RESTART.message(),
            "00:00:02 [2/3] node 2  " + RESTART.message());
  }

  private void planWarns(String... warnings) {
    var done = new RollDecision.Done(Instant.EPOCH, List.of(), List.of(), List.of());
    printer.onPlan(
        () -> new RollPlan(done, List.of(), List.of(), Optional.empty(), List.of(warnings)));
  }

  private void restartFirstNode() {
    startBatch(0, 1);
    observe(4, 1, new NodeState.Starting(Instant.EPOCH, ""), Status.IN_PROGRESS);
    observe(9, 1, catchingUp(Check.ISR, 5), Status.IN_PROGRESS);
    observe(10, 1, catchingUp(Check.LEADERSHIP, 2), Status.IN_PROGRESS);
    observe(12, 1, catchingUp(Check.READY_TIME, 8), Status.IN_PROGRESS);
    observe(20, 1, READY, Status.COMPLETED);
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
    targets.keySet().forEach(id -> nodes.put(id, node(id, READY, Status.IN_PROGRESS)));
  }

  private void observe(int second, int nodeId, NodeState state, Status status) {
    nodes.put(nodeId, node(nodeId, state, status));
    var time = Instant.ofEpochSecond(second);
    var all = List.copyOf(nodes.values());
    var restarting = all.stream().filter(node -> node.isChanging()).toList();
    printer.onDecision(
        UNUSED,
        restarting.isEmpty()
            ? new RollDecision.Done(time, all, List.of(), List.of())
            : new RollDecision.Wait(time, all, new WaitReason.RestartInProgress(restarting)));
  }

  /** A node without a pending restart needs one, and any other runs a new process. */
  private NodeAssessment node(int id, NodeState state, Status status) {
    var change = Change.of(Optional.empty(), Instant.EPOCH, Baseline.NONE);
    boolean outdated = status == Status.NONE;
    return new NodeAssessment(
        id,
        Set.of(NodeRole.BROKER),
        true,
        state,
        outdated ? RESTART : new RequiredAction.None(),
        Optional.empty(),
        Optional.of(
            new PlatformStatus(
                ProcessState.RUNNING,
                Instant.ofEpochSecond(outdated ? 0 : 1),
                true,
                "",
                "",
                "",
                List.of())),
        0,
        false,
        false,
        switch (status) {
          case NONE -> new NodeChange.Untouched();
          case IN_PROGRESS ->
              new NodeChange.Verifying(
                  change, Progress.NONE.after(state.milestone(), List.of(), Instant.EPOCH));
          case FAILED, UNCONFIRMED ->
              new NodeChange.Failed(
                  change.withFailure(
                      new Failure(
                          status == Status.FAILED ? Failure.Type.DEFECT : Failure.Type.UNCONFIRMED,
                          Check.STORAGE,
                          "failed",
                          Instant.EPOCH,
                          Optional.empty(),
                          List.of())));
          case NEEDS_REPAIR -> new NodeChange.AwaitingRepair(change, Steps.NONE, Progress.NONE);
          case COMPLETED -> new NodeChange.Accepted(new TreeMap<>(), new TreeMap<>());
        },
        ServerInfo.UNKNOWN,
        NodeChecks.NONE,
        Optional.empty(),
        FollowerStatus.IN_SYNC);
  }

  private RollProgressPrinter newPrinter(boolean interactive) {
    return new RollProgressPrinter(
        new Terminal(new PrintWriter(Writer.nullWriter()), new PrintWriter(err), interactive),
        false,
        ZoneOffset.UTC,
        new PrintedWarnings());
  }

  private static NodeState catchingUp(Check check, int remaining) {
    return new CatchingUp(
        check,
        check == Check.SOAK
            ? "soaking for another 10m"
            : "not yet in the ISR of " + remaining + " partitions",
        remaining);
  }
}
