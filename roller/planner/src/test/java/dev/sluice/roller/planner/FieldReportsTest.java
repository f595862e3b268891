// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.policy.RollPolicy;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the problems in the resource field-reports.md that no other test covers. */
class FieldReportsTest {

  @Test
  void shouldWaitWhenClusterIsStarting() {
    MockCluster cluster =
        MockCluster.create().brokers(0, 1, 2).notReady(0, 1, 2).startedNow(0, 1, 2).allOutdated();

    RollDecision decision =
        Planner.decide(cluster.snapshot(), RollHistory.EMPTY, RollPolicy.DEFAULT);

    assertThat(decision).isInstanceOf(RollDecision.Wait.class);
    assertThat(decision.message()).contains("node 0 is starting");
  }

  @Test
  void shouldNotNeedPartitionsWhenNoActionIsRequired() {
    MockCluster cluster =
        MockCluster.create().brokers(0, 1, 2).topic("t", 2, MockCluster.replicas(0, 1, 2));

    assertThat(Planner.needsPartitions(cluster.snapshot(), RollHistory.EMPTY, RollPolicy.DEFAULT))
        .isFalse();
    cluster.outdated(1);
    assertThat(Planner.needsPartitions(cluster.snapshot(), RollHistory.EMPTY, RollPolicy.DEFAULT))
        .isTrue();
  }

  @Test
  void shouldCompleteRollWhenOwnRestartsShrinkIsr() {
    MockCluster cluster =
        MockCluster.create()
            .brokers(0, 1, 2)
            .topic("t", 2, MockCluster.replicas(0, 1, 2), 0, 1, 2)
            .allOutdated();
    List<Integer> restarting = new ArrayList<>();

    RollTestDriver roll =
        RollTestDriver.run(
            cluster,
            RollPolicy.DEFAULT,
            RollHistory.EMPTY,
            (liveCluster, decision) -> {
              restarting.forEach(nodeId -> liveCluster.expandIsr("t", nodeId));
              restarting.clear();
              if (decision instanceof RollDecision.Execute action) {
                restarting.addAll(action.targets().keySet());
                restarting.forEach(nodeId -> liveCluster.shrinkIsr("t", nodeId));
              }
            });

    assertThat(roll.isDone()).as(roll.lastMessage()).isTrue();
    assertThat(roll.restartOrder()).containsExactly(0, 1, 2);
  }
}
