// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner;

import static dev.sluice.roller.planner.MockCluster.replicas;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.change.NodeEvent;
import dev.sluice.roller.planner.change.StepResult;
import dev.sluice.roller.planner.change.Steps;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.BlockedNode;
import dev.sluice.roller.planner.model.Remedy;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.RollPlan;
import dev.sluice.roller.planner.model.SafetyRule;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.policy.VerifyPolicy;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.Observed;
import dev.sluice.roller.planner.snapshot.PartitionTable;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;

/** Tests that no broker starts ahead of a better copy of a partition with unclean elections. */
class StartOrderTest {

  private static final RollPolicy PARALLEL = RollPolicy.DEFAULT.withMaxParallel(3);
  private static final RollPolicy EXEMPT = TestPolicies.exempting(1, SafetyRule.ELIGIBLE_LEADER);

  private final MockCluster cluster = MockCluster.create().brokers(1, 2, 3).outdated(1, 2);

  @Test
  void shouldStartLastLeaderFirstAndOthersOnceItLeads() {
    offline("a", 2, 2, 1).notRunning("stopped", 1, 2);
    assertThat(batches(plan(PARALLEL))).containsExactly(List.of(2), List.of(1));

    var roll = RollTestDriver.begin(cluster, PARALLEL).runFor(Duration.ofMinutes(2));
    assertThat(roll.batches).containsExactly(List.of(2));

    cluster.leader("a", 2);
    roll.runFor(Duration.ofSeconds(30));
    cluster.expandIsr("a", 1);
    assertThat(roll.finish().batches).containsExactly(List.of(2), List.of(1));
    assertThat(roll.isDone()).as(roll.lastMessage()).isTrue();
  }

  @Test
  void shouldStartBrokersTogetherWithoutUncleanElections() {
    offline("a", 2, 1, 2).uncleanElections("a", false).notRunning("stopped", 1, 2);

    assertThat(batches(plan(PARALLEL))).containsExactly(List.of(1, 2));
  }

  @Test
  void shouldFollowChainOfPartitions() {
    offline("a", 2, 1, 2);
    offline("b", 3, 2, 3).allOutdated().notRunning("stopped", 1, 2, 3);

    assertThat(batches(plan(PARALLEL))).containsExactly(List.of(3), List.of(2), List.of(1));
  }

  @Test
  void shouldRestartUnreadyLastLeaderBeforeStartingOthers() {
    offline("a", 2, 1, 2).notRunning("stopped", 1).notReady(2).fenced(true, 2);

    assertThat(batches(plan(PARALLEL))).containsExactly(List.of(2), List.of(1));
  }

  @Test
  void shouldNotRestartUnreadyBrokerAheadOfLastLeader() {
    offline("a", 2, 1, 2).notReady(1).fenced(true, 1).notRunning("stopped", 2);

    assertBlocked(PARALLEL.withSkippedNodes(Set.of(2)), "so start node 2 first");
  }

  @Test
  void shouldNotTrustLeaderThatKafkaHasYetToFence() {
    offline("a", 2, 1, 2).leader("a", 2).notRunning("stopped", 1, 2);

    assertThat(batches(plan(PARALLEL))).containsExactly(List.of(2), List.of(1));
  }

  @Test
  void shouldPreferLastKnownLeaderToOtherEligibleReplicas() {
    cluster.notRunning("stopped", 1, 2);

    assertThat(batches(planWithEmptyIsr(2))).containsExactly(List.of(2), List.of(1));
  }

  @Test
  void shouldStartNoReplicaIfLastLeaderIsUnknown() {
    cluster.notRunning("stopped", 1, 2);
    RollPlan plan = planWithEmptyIsr(-1);

    assertThat(plan.steps()).isEmpty();
    assertThat(BlockedNode.summarize(plan.blocked())).contains("does not name the last leader");
  }

  @Test
  void shouldOfferExemptionIfRollCannotStartLastLeader() {
    offline("a", 9, 1, 9).upToDate(2).notRunning("stopped", 1);

    assertBlocked(
        PARALLEL, "1 partition (a-0)", "start node 9 first", "'eligible-leader'", "deletes");
    assertThat(batches(plan(EXEMPT))).containsExactly(List.of(1));
  }

  @Test
  void shouldUseExemptionOnlyIfLastLeaderCannotStart() {
    offline("a", 2, 1, 2).notRunning("stopped", 1, 2);

    assertThat(batches(plan(EXEMPT.withMaxParallel(2)))).containsExactly(List.of(2), List.of(1));
  }

  @Test
  void shouldStartNeitherBrokerIfPartitionsNeedOppositeOrders() {
    offline("a", 2, 1, 2);
    offline("b", 1, 1, 2).notRunning("stopped", 1, 2);

    assertBlocked(PARALLEL, "opposite order");
    assertThat(batches(plan(EXEMPT))).containsExactly(List.of(1), List.of(2));
  }

  @Test
  void shouldNotEvenStartLastLeaderIfItMayBeEmpty() {
    offline("a", 2, 1, 2).notRunning("stopped", 1, 2);
    var ephemeral = new VerifyPolicy(Duration.ZERO, Set.of(), true);

    assertBlocked(TestPolicies.withVerify(PARALLEL, ephemeral), "(node 2) may come back empty");
  }

  @Test
  void shouldNameOrderIfOperatorMustStartBrokersByHand() {
    offline("a", 2, 1, 2).upToDate(1, 2).notRunning("stopped", 1, 2).unresponsive(1, 2);

    RollPlan plan = plan(PARALLEL);

    var halt = (RollDecision.Halt) plan.nextDecision();
    var order = (Remedy.StartInOrder) halt.remedies().getFirst();
    assertThat(order.risks())
        .singleElement()
        .asString()
        .startsWith("node 1 could lose records")
        .contains("start node 2 first");
    assertThat(plan.warnings()).containsAll(order.risks());
  }

  @Test
  void shouldNotStartBrokerWhilePartitionsAreUnknown() {
    cluster.notRunning("stopped", 1, 2).partitionsUnavailable(true);

    assertBlocked(PARALLEL, "until the partitions can be described");
  }

  @Test
  void shouldStartOnlyBrokerWithoutDescribingPartitions() {
    var single = MockCluster.create().brokers(1).allOutdated().notRunning("stopped", 1);

    assertThat(RollTestDriver.begin(single.partitionsUnavailable(true), PARALLEL).batches)
        .containsExactly(List.of(1));
  }

  @Test
  void shouldLetPodsStartInAnyOrder() {
    offline("a", 2, 1, 2).notRunning("stopped", 1, 2);
    var history = RollHistory.EMPTY.withSteps(List.of(MaintenanceStep.REPLACE_POD));

    assertThat(batches(Planner.plan(cluster.snapshot(), history, PARALLEL)))
        .containsExactly(List.of(1, 2));
  }

  @Test
  void shouldStartCombinedNodeOutOfOrderOnlyIfQuorumNeedsIt() {
    cluster.combined(4, 5, 6).activeController(6).upToDate(1).outdated(4);
    offline("a", 2, 4, 2).notRunning("stopped", 2, 4).voterLag(4, 60_000);
    assertThat(batches(plan(PARALLEL))).containsExactly(List.of(2), List.of(4));

    cluster.quorumUnavailable(true);
    assertThat(batches(plan(PARALLEL))).containsExactly(List.of(2), List.of(4));

    cluster.quorumUnavailable(false).voterLag(5, 60_000);
    assertThat(batches(plan(PARALLEL)).getFirst()).containsExactly(4);
  }

  /** The roll has stopped node 1, and node 2 fails before the start command of node 1. */
  @Nested
  class OwnRestart {
    private RollHistory history =
        RollHistory.EMPTY.withSteps(
            List.of(MaintenanceStep.ROLLBACK, MaintenanceStep.STOP, MaintenanceStep.START));

    OwnRestart() {
      cluster.topic("a", 1, replicas(1, 2), 1, 2);
      decide(PARALLEL);
      history = history.after(1, new NodeEvent.StepEnded(cluster.now, new StepResult.Succeeded()));
      offline("a", 2, 1, 2).notRunning("stopped", 1, 2).unresponsive(1, 2);
    }

    @Test
    void shouldHaltWithoutRollbackAndStartOnceLastLeaderIsBack() {
      assertThat(decide(PARALLEL).message())
          .startsWith("waiting")
          .contains("node 1 could lose records");
      cluster.advanceTime(Duration.ofMinutes(1));

      assertThat(decide(PARALLEL).message()).startsWith("halted").contains("start node 2 first");
      assertThat(history.direction().isForward()).isTrue();

      cluster.started(2).leader("a", 2);
      history = history.afterRetry();
      decide(PARALLEL);
      assertStarts();
    }

    @Test
    void shouldWaitLongerForLastLeaderInLogRecovery() {
      cluster.started(2).recovering(2, 5, 5).unresponsive(2).advanceTime(Duration.ofMinutes(1));

      assertThat(decide(PARALLEL)).isInstanceOf(RollDecision.Wait.class);
      assertThat(history.forNode(1).change().steps().status()).isEqualTo(Steps.Status.PENDING);
    }

    @Test
    void shouldStartWithoutPartitionsOnlyIfKafkaRejectsSluiceAndOtherBrokersRun() {
      cluster.partitionsUnavailable(true).permanentError("cannot authenticate");
      decide(PARALLEL);
      assertThat(history.forNode(1).change().steps().isRunning()).isFalse();

      cluster.started(2);
      decide(PARALLEL);
      assertStarts();
    }

    @Test
    void shouldStartExemptNode() {
      decide(EXEMPT);

      assertStarts();
    }

    private void assertStarts() {
      Steps steps = history.forNode(1).change().steps();
      assertThat(steps.current()).isEqualTo(MaintenanceStep.START);
      assertThat(steps.isRunning()).isTrue();
    }

    private RollDecision decide(RollPolicy policy) {
      ClusterSnapshot snapshot = cluster.advanceTime(Duration.ofSeconds(1)).snapshot();
      history = RollTestDriver.takeSteps(snapshot, history, policy);
      RollDecision decision = Planner.decide(snapshot, history, policy);
      history = history.after(decision);
      return decision;
    }
  }

  private MockCluster offline(String topic, int lastLeaderId, int... replicaIds) {
    return cluster
        .topic(topic, 1, replicaIds, lastLeaderId)
        .uncleanElections(topic, true)
        .leader(topic, -1);
  }

  private void assertBlocked(RollPolicy policy, String... phrases) {
    RollPlan plan = plan(policy);
    assertThat(plan.steps()).isEmpty();
    assertThat(BlockedNode.filter(SafetyRule.ELIGIBLE_LEADER, plan.blocked())).isNotEmpty();

    var roll = RollTestDriver.run(cluster, policy);
    assertThat(roll.batches).isEmpty();
    assertThat(roll.haltReason().message()).contains(phrases);
  }

  private RollPlan planWithEmptyIsr(int lastLeaderId) {
    return plan(
        PartitionTable.builder()
            .topic("a", 2)
            .uncleanElections(true)
            .partition(0, -1, replicas(1, 2), replicas(), replicas(1, 2), lastLeaderId)
            .build());
  }

  private RollPlan plan(PartitionTable table) {
    var snapshot = cluster.snapshot().withPartitions(Observed.known(table, cluster.now));
    return Planner.plan(snapshot, RollHistory.EMPTY, PARALLEL);
  }

  private RollPlan plan(RollPolicy policy) {
    return Planner.plan(cluster.snapshot(), RollHistory.EMPTY, policy);
  }

  private static List<List<Integer>> batches(RollPlan plan) {
    return plan.steps().stream().map(step -> List.copyOf(step.targets().keySet())).toList();
  }
}
