// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner;

import static dev.sluice.roller.planner.MockCluster.replicas;
import static dev.sluice.roller.planner.change.MaintenanceStep.REBOOT;
import static dev.sluice.roller.planner.change.MaintenanceStep.START;
import static dev.sluice.roller.planner.change.MaintenanceStep.STOP;
import static dev.sluice.roller.planner.change.MaintenanceStep.WHILE_STOPPED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.change.NodeEvent;
import dev.sluice.roller.planner.change.StepResult;
import dev.sluice.roller.planner.change.Steps;
import dev.sluice.roller.planner.journal.HostMaintenance;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.journal.RollRequest;
import dev.sluice.roller.planner.journal.UnfinishedRoll;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.RollPlan;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.policy.VerifyPolicy;
import dev.sluice.roller.planner.snapshot.PlatformStatus.RestartTrigger;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Three hosts each run a broker and a dedicated controller, which reach their host by different
 * names.
 */
class SharedHostTest {
  private static final List<MaintenanceStep> HOOK = List.of(STOP, WHILE_STOPPED, START);
  private static final List<MaintenanceStep> HOOK_AND_REBOOT =
      List.of(STOP, WHILE_STOPPED, REBOOT, START);

  private final MockCluster cluster =
      MockCluster.create()
          .brokers(1, 2, 3)
          .controllers(101, 102, 103)
          .activeController(102)
          .topic("orders", 2, replicas(1, 2, 3), 1, 2, 3)
          .requestRestart(RestartTrigger.ROLL, "patch", 1, 2, 3, 101, 102, 103);
  private RollHistory history = RollHistory.EMPTY.withSteps(HOOK_AND_REBOOT);
  private RollPolicy policy = RollPolicy.DEFAULT;

  @BeforeEach
  void placeNodes() {
    for (int id = 1; id <= 3; id++) {
      cluster
          .bootId("boot-" + id, id, 100 + id)
          .onHost("kafka-" + id, id)
          .onHost("kraft-" + id, 100 + id);
    }
  }

  @Test
  void shouldPlanOneBatchForEachHostWithActiveControllerLast() {
    assertThat(plan().steps())
        .map(step -> step.stage().describe(step.targets().values()) + " " + step.targets().keySet())
        .containsExactly(
            "reboot host kafka-1 [1, 101]",
            "reboot host kafka-3 [3, 103]",
            "reboot host kafka-2 with the active controller [2, 102]");
  }

  @Test
  void shouldNotRunHookOfControllerWhileClusterNeedsBrokerOnItsHost() {
    history = RollHistory.EMPTY.withSteps(HOOK);
    cluster.isr("orders", 1, 2).recovering(3, 5, 5);

    assertThat(decide().message())
        .startsWith("waiting")
        .contains("node 101 shares its host with node 1", "node 103 shares its host with node 3");
  }

  @Test
  void shouldCheckOnlyNodeAndWarnIfHookRunsOnHostThatIsNeverSpared() {
    history = RollHistory.EMPTY.withSteps(HOOK);
    cluster.bootId("boot-1", 103);

    assertThat(plan().warnings())
        .singleElement()
        .asString()
        .contains("all nodes on host kafka-1 together");
    assertThat(beginBatch()).containsExactly(101);
  }

  @Test
  void shouldRefuseRebootOfHostWithTwoOfThreeVoters() {
    cluster.bootId("boot-1", 103);

    assertThat(decide().message())
        .startsWith("halted: Cannot reboot host kafka-1")
        .contains("exempt nodes 101, 103 from the rule 'quorum'");
  }

  @Test
  void shouldRefuseRebootOfHostWithTwoOfThreeReplicas() {
    cluster.bootId("boot-1", 3);

    assertThat(decide().message())
        .contains("orders-0", "exempt nodes 1, 3 from the rule 'min-isr'");
  }

  @Test
  void shouldRebootNoHostIfOneWouldLoseItsLogsUnlessStorageIsEphemeral() {
    cluster.temporaryDirs(102, "/tmp/kraft-logs");

    assertThat(decide().message())
        .startsWith("halted: Cannot reboot host kafka-2")
        .contains("/tmp/kraft-logs of node 102");

    policy = TestPolicies.withVerify(policy, new VerifyPolicy(Duration.ZERO, Set.of(), true));
    assertThat(beginBatch()).containsExactly(1, 101);
  }

  @Test
  void shouldRefuseRebootOfHostWithSkippedNode() {
    policy = policy.withSkippedNodes(Set.of(103));

    assertThat(decide().message()).contains("Cannot reboot host kafka-3", "excludes node 103");
  }

  @Test
  void shouldRebootNoHostWhileServingNodeCouldBeOnAnyOfThem() {
    cluster.brokers(4).onHost("other", 4).platformUnavailable(4);

    assertThat(decide().message())
        .startsWith("waiting")
        .contains("status of node 4 shows a boot ID");
  }

  @Test
  void shouldStopControllerAfterBrokerAndRebootOnlyThen() {
    assertThat(beginBatch()).containsExactly(1, 101);
    decide();
    assertThat(steps(101).isRunning()).isFalse();

    finishStop(1);
    assertThat(steps(101).isRunning()).isTrue();
    assertThat(steps(1).isRunning()).isFalse();

    finishStop(101);
    assertThat(steps(1).remaining()).containsExactly(WHILE_STOPPED, REBOOT, START);
    assertThat(steps(1).isRunning()).isTrue();
    assertThat(steps(101).remaining()).containsExactly(REBOOT, START);
  }

  @Test
  void shouldStartBrokerAgainIfQuorumNeedsControllerByThen() {
    beginBatch();
    cluster.voterLag(103, 60_000);
    finishStop(1);
    assertThat(steps(101).isRunning()).isFalse();

    cluster.advanceTime(policy.timeouts().checkTimeout());
    decide();

    assertThat(steps(101).awaitsBatch()).isTrue();
    assertThat(steps(1).remaining()).containsExactly(START);
    assertThat(steps(1).isRunning()).isTrue();
  }

  @Test
  void shouldNotCountRebootByHandAfterFailedHook() {
    stopFirstHost();
    end(1, new StepResult.Failed("exited with status 100"));
    assertThat(decide().message()).startsWith("halted").contains("has stopped nodes 1, 101 there");

    cluster.bootId("by-hand", 1, 101);
    history = history.afterRetry();
    decide();
    end(1, new StepResult.Succeeded());

    assertThat(steps(1).current()).isEqualTo(REBOOT);
    assertThat(steps(1).isRunning()).isTrue();
  }

  @Test
  void shouldSayThatHostKeepsItsBootIdAndGoOnOnceItHasRebooted() {
    stopFirstHost();
    end(1, new StepResult.Succeeded());
    end(1, new StepResult.Failed("led to no new boot ID"));
    assertThat(decide().message()).contains("host kafka-1 still has its old boot ID");

    cluster.bootId("new", 1, 101);
    decide();

    assertThat(steps(1).remaining()).containsExactly(START);
    assertThat(steps(101).remaining()).containsExactly(START);
  }

  @Test
  void shouldSayThatHostHasNotComeBack() {
    stopFirstHost();
    end(1, new StepResult.Succeeded());
    cluster.platformUnavailable(1, 101);
    end(1, new StepResult.Failed("led to no new boot ID"));

    assertThat(decide().message()).contains("host kafka-1 has not come back");
  }

  @Test
  void shouldStartStoppedNodeWithoutHookOrReboot() {
    cluster.notRunning("stopped", 3).unresponsive(3);

    assertThat(beginBatch()).containsExactly(3);
    assertThat(steps(3).remaining()).containsExactly(STOP, START);
  }

  @Test
  void shouldLeaveNodeStoppedIfFailedHookCannotRunAgain() {
    history = RollHistory.EMPTY.withSteps(HOOK);
    assertThat(beginBatch()).containsExactly(101);
    finishStop(101);
    end(101, new StepResult.Failed("exited with status 100"));
    cluster.isr("orders", 1, 2);

    history = history.afterRetry();
    history = history.after(decide());
    cluster.advanceTime(policy.timeouts().checkTimeout());

    assertThat(decide().message())
        .contains("cannot run again", "node 101 was left stopped")
        .doesNotContain("yourself");
  }

  @Test
  void shouldAskOperatorToStartCrashedBrokerThatFailedHookWaitsFor() {
    history = RollHistory.EMPTY.withSteps(HOOK);
    beginBatch();
    finishStop(101);
    end(101, new StepResult.Failed("exited with status 100"));
    cluster.notRunning("crashed", 3).unresponsive(3).isr("orders", 1, 2);

    history = history.afterRetry();
    history = history.after(decide());
    cluster.advanceTime(policy.timeouts().checkTimeout());

    assertThat(decide().message()).contains("cannot run again", "start node 3 yourself");
  }

  @Test
  void shouldRefuseRunsThatWouldSkipOrRepeatReboots() {
    stopFirstHost();
    end(1, new StepResult.Succeeded());
    end(1, new StepResult.Failed("led to no new boot ID"));
    assertThat(unfinishedRoll().canBeAbandoned()).isFalse();

    cluster.bootId("new", 1, 101);
    decide();

    assertThat(unfinishedRoll().findConflictWithRun(HOOK, Set.of(1, 101)).orElseThrow())
        .contains("without --reboot");
    assertThat(history.withoutNodes(Set.of(1)).forNode(1).host())
        .isEqualTo(HostMaintenance.REBOOTED);
  }

  private UnfinishedRoll unfinishedRoll() {
    var request = new RollRequest(MockCluster.START, Optional.of("patch"), Set.of());
    return new UnfinishedRoll(request, history, cluster.now, Optional.empty());
  }

  private void stopFirstHost() {
    beginBatch();
    finishStop(1);
    finishStop(101);
  }

  private Set<Integer> beginBatch() {
    var batch = (RollDecision.Execute) decide();
    history = history.after(batch);
    return batch.targets().keySet();
  }

  private void finishStop(int nodeId) {
    cluster.notRunning("stopped", nodeId).unresponsive(nodeId);
    end(nodeId, new StepResult.Succeeded());
  }

  private void end(int nodeId, StepResult result) {
    history = history.after(nodeId, new NodeEvent.StepEnded(cluster.now, result));
    decide();
  }

  private Steps steps(int nodeId) {
    return history.forNode(nodeId).change().steps();
  }

  private RollPlan plan() {
    return Planner.plan(cluster.snapshot(), history, policy);
  }

  private RollDecision decide() {
    var snapshot = cluster.advanceTime(Duration.ofSeconds(1)).snapshot();
    history = Planner.track(snapshot, history, policy);
    history = RollTestDriver.takeSteps(snapshot, history, policy);
    return Planner.decide(snapshot, history, policy);
  }
}
