// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.change.Baseline;
import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.change.NodeEvent;
import dev.sluice.roller.planner.change.StepResult;
import dev.sluice.roller.planner.change.Steps;
import dev.sluice.roller.planner.journal.HostMaintenance;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.journal.RollRequest;
import dev.sluice.roller.planner.journal.UnfinishedRoll;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.policy.RollPolicy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Covers commands that report success without effect, and rolls that would abandon a node. */
class StepSchedulerTest {
  private static final List<MaintenanceStep> STEPS =
      List.of(MaintenanceStep.STOP, MaintenanceStep.WHILE_STOPPED, MaintenanceStep.START);

  private final MockCluster cluster = MockCluster.create().brokers(0, 1).outdated(0);
  private RollHistory history = RollHistory.EMPTY.withSteps(STEPS);

  @BeforeEach
  void runStopCommand() {
    var batch = (RollDecision.Execute) decide();
    history = history.after(batch);
    endCommand(new StepResult.Succeeded());
  }

  @Test
  void shouldNotRunHookIfStopCommandHadNoEffect() {
    assertThat(decide()).isInstanceOf(RollDecision.Wait.class);
    assertThat(node().isRunning()).isFalse();
    history = history.after(decide());
    cluster.advanceTime(Duration.ofMinutes(10));

    assertThat(decide().message()).startsWith("halted").contains("not seen stopped");
    assertThat(node().awaitsBatch()).isTrue();
  }

  @Test
  void shouldPostponeHookIfNodeWasStartedByHand() {
    cluster.startedNow(0);
    decide();

    assertThat(node().isEmpty()).isTrue();
    assertThat(history.forNode(0).host()).isEqualTo(HostMaintenance.POSTPONED);
  }

  @Test
  void shouldNotRunHookWhileStatusIsUnknown() {
    cluster.notRunning("stopped", 0).unresponsive(0).platformUnavailable(0);

    assertThat(decide()).isInstanceOf(RollDecision.Wait.class);
    assertThat(node().isRunning()).isFalse();
  }

  @Test
  void shouldNotRunHookWhileNodeStillResponds() {
    cluster.notRunning("stopped", 0);

    assertThat(decide()).isInstanceOf(RollDecision.Wait.class);
    assertThat(node().isRunning()).isFalse();
  }

  @Test
  void shouldStartNodeAgainWithoutHookAfterFailedStartup() {
    cluster.notRunning("invalid config", 0).unresponsive(0);
    for (var step : List.of(MaintenanceStep.WHILE_STOPPED, MaintenanceStep.START)) {
      decide();
      assertThat(node().current()).isEqualTo(step);
      assertThat(node().isRunning()).isTrue();
      endCommand(new StepResult.Succeeded());
    }
    cluster.advanceTime(Duration.ofMinutes(11));
    RollDecision halt = decide();
    assertThat(halt).isInstanceOf(RollDecision.Halt.class);

    history = history.after(halt).afterRetry();
    history = history.after(decide());

    assertThat(node().remaining()).containsExactly(MaintenanceStep.START);
    assertThat(node().isRunning()).isTrue();
  }

  @Test
  void shouldRunAllStepsAgainAtOnceWhenFileOfFailedNodeIsCorrected() {
    cluster.desiredFile("bad").notRunning("invalid config", 0).unresponsive(0);
    for (int step = 0; step < 2; step++) {
      decide();
      endCommand(new StepResult.Succeeded());
    }
    history = history.after(decide());

    cluster.desiredFile("good");
    history = history.after(decide());

    assertThat(node().remaining()).isEqualTo(STEPS);
    assertThat(node().isRunning()).isTrue();
  }

  @Test
  void shouldNotTakeFileThatHookDeploysForCorrection() {
    cluster.desiredFile("old").notRunning("invalid config", 0).unresponsive(0);
    for (int step = 0; step < 2; step++) {
      history = history.after(decide());
      cluster.desiredFile("deployed by step " + step);
      endCommand(new StepResult.Succeeded());
    }
    history = history.after(decide());

    assertThat(decide()).isInstanceOf(RollDecision.Wait.class);
  }

  /** A later time would make a properties file that was edited meanwhile look loaded. */
  @Test
  void shouldKeepRestartTimeOnResume() {
    var later = cluster.advanceTime(Duration.ofHours(1)).snapshot().now();
    var resumed = history.afterRetry();

    assertThat(resumed.restartedAt(0, later)).isEqualTo(history.lastActionAt());
  }

  @Test
  void shouldRefuseRollThatAbandonsHook() {
    var request = new RollRequest(MockCluster.START, Optional.empty(), Set.of());
    var roll =
        new UnfinishedRoll(request, history.afterRetry(), MockCluster.START, Optional.empty());
    var withoutHook = STEPS.stream().filter(step -> !step.isHook()).toList();

    assertThat(roll.canBeAbandoned()).isFalse();
    assertThat(roll.findConflictWithRun(STEPS, Set.of(0, 1))).isEmpty();
    assertThat(roll.findConflictWithNewRoll(Set.of()).orElseThrow()).contains("new roll");
    assertThat(roll.findConflictWithRun(STEPS, Set.of(1)).orElseThrow()).contains("skipped");
    assertThat(roll.findConflictWithRun(withoutHook, Set.of(0, 1)).orElseThrow())
        .contains("whileStopped hook is no longer configured");
  }

  @Test
  void shouldAllowNewRollIfRollbackWouldNeverRetryFailedStop() {
    history = history.after(decide());
    cluster.advanceTime(Duration.ofMinutes(10));
    history = history.after(decide());
    var request = new RollRequest(MockCluster.START, Optional.empty(), Set.of());
    var forward = new UnfinishedRoll(request, history, cluster.now, Optional.empty());
    assertThat(forward.canBeAbandoned()).isFalse();

    var steps = List.of(MaintenanceStep.ROLLBACK, MaintenanceStep.STOP, MaintenanceStep.START);
    history =
        history
            .withNodes(Map.of(1, history.forNode(0)), Optional.empty())
            .after(
                1,
                new NodeEvent.RollbackBegan(cluster.now, steps, "node 1 is faulty", Baseline.NONE))
            .after(1, new NodeEvent.StepEnded(cluster.now, new StepResult.Succeeded()));
    var rollback = new UnfinishedRoll(request, history, cluster.now, Optional.empty());

    assertThat(rollback.canBeAbandoned()).isTrue();
    assertThat(rollback.replaced().history().forNode(0).hasPendingRestart()).isTrue();
  }

  private Steps node() {
    return history.forNode(0).change().steps();
  }

  private void endCommand(StepResult result) {
    history = history.after(0, new NodeEvent.StepEnded(cluster.now, result));
  }

  private RollDecision decide() {
    var snapshot = cluster.advanceTime(Duration.ofSeconds(1)).snapshot();
    history = Planner.track(snapshot, history, RollPolicy.DEFAULT);
    history = RollTestDriver.takeSteps(snapshot, history, RollPolicy.DEFAULT);
    return Planner.decide(snapshot, history, RollPolicy.DEFAULT);
  }
}
