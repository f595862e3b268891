// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner;

import static dev.sluice.roller.planner.MockCluster.replicas;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.policy.VerifyPolicy;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests that brokers are batched only after one of them has passed with the same change. */
class FirstBrokerTest {

  private static final RollPolicy PARALLEL = RollPolicy.DEFAULT.withMaxParallel(3);
  private static final RollPolicy SOAKING =
      TestPolicies.withVerify(PARALLEL, new VerifyPolicy(Duration.ofMinutes(1), Set.of(), false));

  private final MockCluster cluster = MockCluster.create().brokers(1, 2, 3, 4).allOutdated();

  @Test
  void shouldPlanAndRestartFirstBrokerAloneEvenAfterCombinedNodes() {
    cluster.combined(0).allOutdated();
    var expected = List.of(List.of(0), List.of(1), List.of(2, 3, 4));

    assertThat(plannedBatches(RollHistory.EMPTY)).isEqualTo(expected);
    assertThat(RollTestDriver.run(cluster, PARALLEL).batches).isEqualTo(expected);
  }

  @Test
  void shouldPlanFullBatchWhileFirstBrokerIsBeingVerified() {
    assertThat(plannedBatches(RollTestDriver.begin(cluster, PARALLEL).history))
        .containsExactly(List.of(2, 3, 4));
  }

  @Test
  void shouldNotCountBrokerThatWasDown() {
    assertThat(RollTestDriver.run(cluster.notRunning("crashed", 1), PARALLEL).batches)
        .containsExactly(List.of(1), List.of(2), List.of(3, 4));
  }

  @Test
  void shouldNotCountRepairedBroker() {
    var roll = RollTestDriver.begin(cluster, PARALLEL);
    cluster.offlineLogDirs(1, "/data/b");
    var repair = roll.finish().resume();
    repair.step();
    cluster.offlineLogDirs(1);

    assertThat(repair.finish().batches).containsExactly(List.of(1), List.of(2), List.of(3, 4));
  }

  @Test
  void shouldStartAloneAgainAfterHalt() {
    RollHistory halted = cluster.passFirstBroker().afterRetry();
    cluster.topic("a", 1, replicas(1, 2), 1, 2);

    assertThat(new RollTestDriver(cluster, PARALLEL, halted).finish().batches)
        .containsExactly(List.of(1), List.of(2, 3, 4));
  }

  @Test
  void shouldStartAloneAgainIfChangeIsReplaced() {
    var roll = RollTestDriver.begin(cluster, PARALLEL);
    cluster.desiredRevision("3");

    assertThat(roll.finish().batches).containsExactly(List.of(1), List.of(1), List.of(2, 3, 4));
  }

  @Test
  void shouldTryChangeOnBrokerThatLeadsReplicatedPartition() {
    cluster.topic("single", 1, replicas(1), 1).topic("a", 1, replicas(3, 1), 3, 1);
    var expected = List.of(List.of(3), List.of(1, 2, 4));

    assertThat(plannedBatches(RollHistory.EMPTY)).isEqualTo(expected);
    assertThat(RollTestDriver.run(cluster, PARALLEL).batches).isEqualTo(expected);
  }

  @Test
  void shouldRestartAndSoakOthersAloneInsteadOfWaitingForBlockedLeader() {
    cluster.brokers(5).topic("a", 1, replicas(3, 5), 3);
    assertThat(plannedBatches(RollHistory.EMPTY))
        .containsExactly(List.of(1), List.of(2), List.of(4));

    var roll = RollTestDriver.run(cluster, SOAKING);

    assertThat(roll.batches).containsExactly(List.of(1), List.of(2), List.of(4));
    assertThat(soakedIds(roll)).containsExactly(1, 2, 4);
  }

  @Test
  void shouldSoakLeaderAfterBrokerThatLeadsNothing() {
    cluster.topic("a", 1, replicas(3, 4), 3);
    var roll = RollTestDriver.begin(cluster, SOAKING);
    cluster.expandIsr("a", 4);

    assertThat(roll.finish().batches).containsExactly(List.of(1), List.of(3), List.of(2, 4));
    assertThat(soakedIds(roll)).containsExactly(1, 3);
  }

  @Test
  void shouldNotCountBrokerThatOnlyStandsInForLeader() {
    var roll = RollTestDriver.begin(cluster.brokers(5), SOAKING);
    cluster.topic("a", 1, replicas(5, 1), 5, 1).leader("a", 1);

    assertThat(roll.finish().batches).hasSize(4);
  }

  @Test
  void shouldCountAnyBrokerIfOnlyExcludedBrokersLead() {
    cluster.topic("a", 1, replicas(4, 1), 4, 1);

    var roll = RollTestDriver.run(cluster, SOAKING.withSkippedNodes(Set.of(4)));

    assertThat(roll.batches).containsExactly(List.of(1), List.of(2, 3));
    assertThat(soakedIds(roll)).containsExactly(1);
  }

  private static List<Integer> soakedIds(RollTestDriver roll) {
    return roll.decisions.stream()
        .flatMap(decision -> decision.nodes().stream())
        .filter(NodeAssessment::isSoaking)
        .map(NodeAssessment::nodeId)
        .distinct()
        .toList();
  }

  private List<List<Integer>> plannedBatches(RollHistory history) {
    return Planner.plan(cluster.snapshot(), history, PARALLEL).steps().stream()
        .map(step -> List.copyOf(step.targets().keySet()))
        .toList();
  }
}
