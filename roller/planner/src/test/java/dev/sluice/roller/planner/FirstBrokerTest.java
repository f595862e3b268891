// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.policy.RollPolicy;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that brokers are batched only after one of them has passed with the same change. */
class FirstBrokerTest {

  private static final RollPolicy PARALLEL = RollPolicy.DEFAULT.withMaxParallel(3);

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

    assertThat(new RollTestDriver(cluster, PARALLEL, halted).finish().batches)
        .containsExactly(List.of(1), List.of(2, 3, 4));
  }

  @Test
  void shouldStartAloneAgainIfChangeIsReplaced() {
    var roll = RollTestDriver.begin(cluster, PARALLEL);
    cluster.desiredRevision("3");

    assertThat(roll.finish().batches).containsExactly(List.of(1), List.of(1), List.of(2, 3, 4));
  }

  private List<List<Integer>> plannedBatches(RollHistory history) {
    return Planner.plan(cluster.snapshot(), history, PARALLEL).steps().stream()
        .map(step -> List.copyOf(step.targets().keySet()))
        .toList();
  }
}
