// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner;

import static dev.sluice.roller.planner.MockCluster.replicas;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.BlockReason;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.RollPlan;
import dev.sluice.roller.planner.policy.RollPolicy;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** Tests which outdated brokers the ISR checks allow to restart (checklist items A1 to A11). */
class AvailabilityParityTest {

  private static List<Integer> restartableNodes(MockCluster cluster, RollPolicy policy) {
    List<NodeAssessment> nodes = Planner.assess(cluster.snapshot(), RollHistory.EMPTY, policy);
    TreeSet<Integer> restartableNodes = new TreeSet<>();
    nodes.forEach(node -> restartableNodes.add(node.nodeId()));
    RollPlan plan = Planner.plan(cluster.snapshot(), RollHistory.EMPTY, policy);
    plan.blocked().forEach(blocked -> restartableNodes.remove(blocked.nodeId()));
    return List.copyOf(restartableNodes);
  }

  private static List<Integer> restartableNodes(MockCluster cluster) {
    return restartableNodes(cluster, RollPolicy.DEFAULT);
  }

  private static MockCluster brokers() {
    return MockCluster.create().brokers(0, 1, 2, 3, 4).allOutdated();
  }

  @Test
  void shouldBlockAllReplicasWhenBelowMinIsr() {
    assertThat(restartableNodes(brokers().topic("b", 2, replicas(0, 1, 3), 1)))
        .containsExactly(2, 4);
  }

  @Test
  void shouldWarnButNotBlockWithoutSpareReplica() {
    MockCluster cluster = brokers().topic("a", 2, replicas(0, 1), 0, 1);
    assertThat(restartableNodes(cluster)).containsExactly(0, 1, 2, 3, 4);
    assertThat(Planner.decide(cluster.snapshot(), RollHistory.EMPTY, RollPolicy.DEFAULT).message())
        .contains("1 partition with replication factor <= min ISR will be below min ISR");
  }

  @Test
  void shouldNotBlockWhenAboveMinIsr() {
    assertThat(restartableNodes(brokers().topic("a", 1, replicas(0, 1, 2), 0, 1, 2)))
        .containsExactly(0, 1, 2, 3, 4);
  }

  @Test
  void shouldNotBlockWhenReplicationFactorEqualsMinIsr() {
    assertThat(restartableNodes(brokers().topic("a", 3, replicas(0, 1, 2), 0, 1, 2)))
        .containsExactly(0, 1, 2, 3, 4);
  }

  @Test
  void shouldNotBlockUnderReplicatedPartitionWithoutSpareReplica() {
    assertThat(restartableNodes(brokers().topic("a", 3, replicas(0, 1, 2), 0, 1)))
        .containsExactly(0, 1, 2, 3, 4);
  }

  @Test
  void shouldNotBlockWhenMinIsrExceedsReplicationFactor() {
    assertThat(restartableNodes(brokers().topic("a", 2, replicas(0), 0)))
        .containsExactly(0, 1, 2, 3, 4);
  }

  @Test
  void shouldBlockLastInSyncReplica() {
    assertThat(
            restartableNodes(
                brokers().topic("a", 1, replicas(0, 1, 2), 1, 2).topic("b", 1, replicas(0, 1), 0)))
        .containsExactly(1, 2, 3, 4);
  }

  /**
   * Differs from Strimzi. A topic without {@code min.insync.replicas} uses Kafka's default, so one
   * replica must stay in sync.
   */
  @Test
  void shouldKeepOneReplicaInSyncWithDefaultMinIsr() {
    assertThat(restartableNodes(brokers().topic("a", 1, replicas(0, 1), 0, 1)))
        .containsExactly(0, 1, 2, 3, 4);
    assertThat(restartableNodes(brokers().topic("a", 1, replicas(0, 1), 0)))
        .containsExactly(1, 2, 3, 4);
  }

  /**
   * Differs from Strimzi. A failed request blocks the actions that depend on it. Sluice reports the
   * error and retries.
   */
  @Test
  void shouldWaitWhenPartitionsCannotBeDescribed() {
    RollDecision decision =
        Planner.decide(
            brokers().partitionsUnavailable(true).snapshot(),
            RollHistory.EMPTY,
            RollPolicy.DEFAULT);
    assertThat(decision).isInstanceOf(RollDecision.Wait.class);
    assertThat(decision.message())
        .contains("is blocked until its partitions can be described: ListTopics failed");
  }

  @Test
  void shouldApplyMarginAndWarnWhenReplicationFactorIsTooLow() {
    RollPolicy policy = TestPolicies.withMinIsrMargin(RollPolicy.DEFAULT, 1);
    assertThat(restartableNodes(brokers().topic("a", 2, replicas(0, 1, 2, 3), 0, 1, 2), policy))
        .containsExactly(3, 4);
    MockCluster threeReplicas = brokers().topic("a", 2, replicas(0, 1, 2), 0, 1, 2);
    assertThat(restartableNodes(threeReplicas, policy)).containsExactly(0, 1, 2, 3, 4);
    assertThat(Planner.decide(threeReplicas.snapshot(), RollHistory.EMPTY, policy).message())
        .contains("minIsrMargin 1 is reduced for 1 partition");
  }

  @Test
  void shouldNotCountIsrMemberThatIsDown() {
    MockCluster cluster =
        brokers().upToDate(2).notRunning("it crashed", 2).topic("a", 1, replicas(0, 2), 0, 2);
    assertThat(
            restartableNodes(cluster, TestPolicies.withContinueWithNodesDown(RollPolicy.DEFAULT)))
        .doesNotContain(0);
  }

  @Test
  void shouldBlockEligibleLeaderWhenBelowMinIsr() {
    MockCluster cluster = brokers().topicWithElr("a", 2, replicas(0, 1, 2), replicas(0), 1);
    RollPlan plan = Planner.plan(cluster.snapshot(), RollHistory.EMPTY, RollPolicy.DEFAULT);
    assertThat(plan.blocked())
        .anyMatch(
            blocked ->
                blocked.nodeId() == 1
                    && blocked.reason() instanceof BlockReason.EligibleLeaderReplica);
  }

  @Test
  void shouldStartStoppedBrokerWhenBelowMinIsr() {
    MockCluster cluster = brokers().notRunning("no memory", 1).topic("a", 2, replicas(0, 1, 2), 0);
    RollDecision decision =
        Planner.decide(cluster.snapshot(), RollHistory.EMPTY, RollPolicy.DEFAULT);
    assertThat(((RollDecision.Execute) decision).targets()).containsOnlyKeys(1);
  }

  @Test
  void shouldBlockBrokerDuringReassignment() {
    RollTestDriver roll = RollTestDriver.run(brokers().reassigning(1, "orders-3"));
    assertThat(roll.restartOrder()).containsExactly(0, 2, 3, 4);
    assertThat(roll.lastMessage()).contains("node 1 takes part in the reassignment of orders-3");
  }

  @Test
  void shouldRestartTwoReplicasTogetherWhenIsrAllows() {
    MockCluster cluster =
        MockCluster.create()
            .brokers(0, 1, 2, 3)
            .allOutdated()
            .topic("a", 2, replicas(0, 1, 2, 3), 0, 1, 2, 3);
    assertThat(
            RollTestDriver.runAfterFirstBroker(cluster, RollPolicy.DEFAULT.withMaxParallel(9))
                .batches)
        .containsExactly(List.of(0, 1), List.of(2, 3));
  }
}
