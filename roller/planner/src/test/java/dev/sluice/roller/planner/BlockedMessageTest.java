// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner;

import static dev.sluice.roller.planner.MockCluster.replicas;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.model.RollDecision;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a blocked roll gives each cause once, both while it waits and when it halts. */
class BlockedMessageTest {
  private final MockCluster cluster = MockCluster.create().brokers(1, 2, 3, 4).allOutdated();

  @ParameterizedTest
  @ValueSource(ints = {7, 500})
  void shouldGiveStateOfMissingReplicaOnce(int partitions) {
    for (int i = 0; i < partitions; i++) {
      cluster.topic("t" + i, 3, replicas(1, 2, 3, 4), 1, 2, 3);
    }

    var roll = RollTestDriver.run(cluster.platformUnavailable(4));

    for (RollDecision decision : List.of(roll.decisions.getFirst(), roll.lastDecision())) {
      assertThat(decision.message())
          .containsOnlyOnce("cannot read the process status")
          .containsOnlyOnce("t0-0")
          .contains("node 1 is needed to maintain min ISR", "likewise nodes 2, 3");
    }
  }

  @Test
  void shouldNameMissingReplicasOfEveryBlockedNode() {
    cluster.topic("a", 2, replicas(1, 2, 8), 1, 2).topic("b", 2, replicas(3, 4, 9), 3, 4);

    assertThat(RollTestDriver.run(cluster).lastMessage())
        .containsOnlyOnce("node 8 is")
        .containsOnlyOnce("node 9 is");
  }

  @Test
  void shouldGiveCauseThatBlocksAllNodesOnce() {
    assertThat(RollTestDriver.run(cluster.lockLost()).lastMessage())
        .containsOnlyOnce("is blocked until this roller holds the lock")
        .contains("likewise nodes 2, 3, 4");
  }
}
