// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.BlockReason;
import dev.sluice.roller.planner.model.BlockedNode;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.NodeStatus;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Tests planning when the platform forbids a restart. */
class ForbiddenByPlatformTest {

  private static final String REASON = "the disruption budget allows no evictions";

  @Test
  void shouldWaitWithReasonWhenPlatformForbidsAllRestarts() {
    ClusterSnapshot snapshot = withRestartForbidden(outdatedCluster(), 0, 1);

    assertThat(Planner.decide(snapshot, RollHistory.EMPTY, RollPolicy.DEFAULT).message())
        .startsWith("waiting: all remaining actions are blocked")
        .contains("node 0 cannot be restarted: " + REASON);
  }

  @Test
  void shouldRestartAnotherNodeWhenOneIsForbidden() {
    RollDecision decision =
        Planner.decide(
            withRestartForbidden(outdatedCluster(), 0), RollHistory.EMPTY, RollPolicy.DEFAULT);

    assertThat(decision).isInstanceOf(RollDecision.Execute.class);
    assertThat(((RollDecision.Execute) decision).targets()).containsOnlyKeys(1);
    assertThat(((RollDecision.Execute) decision).blocked())
        .contains(new BlockedNode(0, new BlockReason.ForbiddenByPlatform(REASON)));
  }

  @Test
  void shouldFailRecheckWhenPlatformForbidsPlannedRestart() {
    RollDecision.Execute action =
        (RollDecision.Execute)
            Planner.decide(outdatedCluster(), RollHistory.EMPTY, RollPolicy.DEFAULT);

    assertThat(
            Planner.recheck(
                action,
                withRestartForbidden(outdatedCluster(), 0, 1),
                RollHistory.EMPTY,
                RollPolicy.DEFAULT))
        .contains(new BlockedNode(0, new BlockReason.ForbiddenByPlatform(REASON)));
  }

  private static ClusterSnapshot outdatedCluster() {
    return MockCluster.create().brokers(0, 1).outdated(0, 1).snapshot();
  }

  private static ClusterSnapshot withRestartForbidden(ClusterSnapshot snapshot, int... nodeIds) {
    TreeMap<Integer, NodeStatus> statuses = new TreeMap<>(snapshot.nodes());
    for (int id : nodeIds) {
      statuses.computeIfPresent(
          id,
          (_, node) ->
              new NodeStatus(
                  id,
                  node.roles(),
                  node.platform().map(status -> status.withForbiddenReason(REASON)),
                  node.recovery(),
                  node.responsive(),
                  node.fenced(),
                  node.configDiff(),
                  node.server(),
                  node.startupConfig()));
    }
    return new ClusterSnapshot(
        snapshot.now(),
        statuses,
        snapshot.quorum(),
        snapshot.partitions(),
        snapshot.reassignments(),
        snapshot.obstacles());
  }
}
