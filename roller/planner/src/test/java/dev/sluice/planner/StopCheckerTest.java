package dev.sluice.planner;

import static dev.sluice.planner.MockCluster.replicas;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.planner.model.SafetyRule;
import dev.sluice.planner.policy.RollPolicy;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class StopCheckerTest {

  private final MockCluster cluster =
      MockCluster.create()
          .brokers(1, 2, 3)
          .controllers(5, 6, 7, 8, 9)
          .topic("a", 2, replicas(1, 2, 3), 1, 2, 3);

  @Test
  void shouldKeepMajorityOfCaughtUpVoters() {
    assertThat(blockingRules(1, 5, 6)).isEmpty();
    assertThat(blockingRules(5, 6, 7)).containsOnly(SafetyRule.QUORUM);
    cluster.voterLag(9, 60_000);
    assertThat(blockingRules(5, 6)).containsOnly(SafetyRule.QUORUM);
    assertThat(blockingRules(5, 9)).isEmpty();
  }

  @Test
  void shouldAllowStoppedNodeOnlyIfKafkaAgreesWithPlatform() {
    cluster.notRunning("stopped", 3);
    assertThat(blockingRules(3)).containsOnly(SafetyRule.UNKNOWN);
    cluster.unresponsive(3);
    assertThat(blockingRules(3)).isEmpty();
    assertThat(blockingRules(2, 3)).containsOnly(SafetyRule.MIN_ISR);
  }

  @Test
  void shouldBlockNodeThatMayBeInLogRecovery() {
    cluster.unresponsive(3).agentUnavailable(3);
    assertThat(blockingRules(3)).containsOnly(SafetyRule.UNKNOWN);
    cluster.recovering(3, 1, 1);
    assertThat(blockingRules(3)).containsOnly(SafetyRule.RECOVERING);
  }

  @Test
  void shouldBlockWithoutPartitionsOrQuorum() {
    cluster.partitionsUnavailable(true).quorumUnavailable(true);
    assertThat(blockingRules(1)).containsOnly(SafetyRule.MIN_ISR, SafetyRule.QUORUM);
  }

  @Test
  void shouldRejectUnknownNode() {
    assertThatThrownBy(() -> blockingRules(1, 4)).hasMessageContaining("Known nodes");
  }

  private List<SafetyRule> blockingRules(Integer... ids) {
    return Planner.checkStop(Set.of(ids), cluster.snapshot(), RollPolicy.DEFAULT).blocked().stream()
        .map(node -> node.reason().rule())
        .toList();
  }
}
