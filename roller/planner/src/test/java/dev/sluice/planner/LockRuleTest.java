package dev.sluice.planner;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.planner.config.ConfigOperation;
import dev.sluice.planner.config.ConfigUpdateMode;
import dev.sluice.planner.journal.RollHistory;
import dev.sluice.planner.model.BlockReason;
import dev.sluice.planner.model.BlockedNode;
import dev.sluice.planner.model.HaltReason;
import dev.sluice.planner.model.RollDecision;
import dev.sluice.planner.model.SafetyRule;
import dev.sluice.planner.policy.RollPolicy;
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
