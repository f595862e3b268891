// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.config.ConfigOperation;
import dev.sluice.roller.planner.config.ConfigUpdateMode;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.BlockReason;
import dev.sluice.roller.planner.model.BlockedNode;
import dev.sluice.roller.planner.model.HaltReason;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.SafetyRule;
import dev.sluice.roller.planner.policy.RollPolicy;
import org.junit.jupiter.api.Test;

/** Tests what a roller may do while it does not hold the cluster's lock. */
class LockRuleTest {

  private final MockCluster cluster = MockCluster.create().brokers(1, 2);

  @Test
  void shouldNeitherRestartNorReconfigureServingNode() {
    cluster
        .outdated(1)
        .pendingUpdates(
            2, new ConfigOperation.Delete("num.io.threads", ConfigUpdateMode.PER_BROKER));
    var roll = new RollTestDriver(cluster.lockLost(), RollPolicy.DEFAULT, RollHistory.EMPTY);

    roll.step();

    assertThat(roll.blockingRules()).containsExactly(SafetyRule.PLATFORM, SafetyRule.PLATFORM);
  }

  @Test
  void shouldStartStoppedNode() {
    var roll = RollTestDriver.run(cluster.allOutdated().notRunning("crashed", 2).lockLost());

    assertThat(roll.restartOrder()).containsExactly(2);
    assertThat(roll.haltReason()).isInstanceOf(HaltReason.BlockedTimeout.class);
  }

  @Test
  void shouldDropBatchIfLockIsLostBeforeRecheck() {
    var batch =
        (RollDecision.Execute)
            Planner.decide(cluster.outdated(1).snapshot(), RollHistory.EMPTY, RollPolicy.DEFAULT);

    assertThat(
            Planner.recheck(
                batch, cluster.lockLost().snapshot(), RollHistory.EMPTY, RollPolicy.DEFAULT))
        .extracting(BlockedNode::reason)
        .singleElement()
        .isInstanceOf(BlockReason.LockNotHeld.class);
  }
}
