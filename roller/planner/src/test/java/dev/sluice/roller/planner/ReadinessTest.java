// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner;

import static dev.sluice.roller.planner.MockCluster.replicas;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.HaltReason;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.RollPlan;
import dev.sluice.roller.planner.model.SafetyRule;
import dev.sluice.roller.planner.policy.RollPolicy;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that a roll is not done while node 3, which needs no change, is not ready. */
class ReadinessTest {

  private static final RollPolicy WITHOUT_NODE_3 = RollPolicy.DEFAULT.withSkippedNodes(Set.of(3));

  private final MockCluster cluster =
      MockCluster.create().brokers(1, 2, 3).topic("a", 1, replicas(1, 2, 3), 1, 2);

  enum Trouble {
    FROZEN,
    EXITED,
    STOPPING,
    RECOVERING,
    FENCED;

    void begin(MockCluster cluster) {
      cluster.fenced(true, 3);
      switch (this) {
        case FROZEN -> cluster.startedNow(3).unresponsive(3).agentUnavailable(3);
        case EXITED -> cluster.exited(3);
        case STOPPING -> cluster.stopping(3);
        case RECOVERING -> cluster.recovering(3, 10, 10);
        case FENCED -> {}
      }
    }

    SafetyRule rule() {
      return this == RECOVERING ? SafetyRule.RECOVERING : SafetyRule.STARTING;
    }
  }

  @ParameterizedTest
  @EnumSource
  void shouldWaitAndThenHalt(Trouble trouble) {
    trouble.begin(cluster);
    assertThat(plan(RollPolicy.DEFAULT).isBlocked()).isTrue();
    assertThat(plan(RollPolicy.DEFAULT).warnings()).isEmpty();

    var roll = newRoll().runFor(Duration.ofMinutes(4));

    assertThat(roll.lastMessage()).contains("node 3 is ");
    assertThat(roll.finish().haltReason().message()).contains("node 3 is ");
    assertThat(roll.actions).isEmpty();
  }

  @Test
  void shouldFinishOnceNodeIsBack() {
    Trouble.EXITED.begin(cluster);
    var roll = newRoll().runFor(Duration.ofMinutes(1));

    cluster.started(3).fenced(false, 3);

    assertThat(roll.finish().lastMessage()).isEqualTo("done");
    assertThat(roll.actions).isEmpty();
  }

  @Test
  void shouldHaltAfterChangingOtherNodesIfNodeStaysDown() {
    Trouble.EXITED.begin(cluster.outdated(1));

    var roll = RollTestDriver.run(cluster);

    assertThat(roll.restartOrder()).containsExactly(1);
    assertThat(roll.haltReason()).isInstanceOf(HaltReason.UpToDateNodeDown.class);
  }

  @Test
  void shouldHaltForNodeThatKeepsCrashing() {
    Trouble.FROZEN.begin(cluster);

    var roll =
        RollTestDriver.run(
            cluster, RollPolicy.DEFAULT, RollHistory.EMPTY, (_, _) -> cluster.startedNow(3));

    assertThat(roll.haltReason().message()).contains("node 3 is starting");
  }

  @Test
  void shouldWaitForLogRecoveryForAsLongAsItMakesProgress() {
    var roll = newRoll();
    for (int logs = 10; logs > 0; logs--) {
      cluster.recovering(3, logs, 10);
      roll.runFor(Duration.ofMinutes(9));
    }
    cluster.recovered(3);

    assertThat(roll.finish().lastMessage()).isEqualTo("done");
  }

  @ParameterizedTest
  @EnumSource
  void shouldNameExcusedNodeInsteadOfWaiting(Trouble trouble) {
    trouble.begin(cluster);

    for (RollPolicy policy :
        List.of(
            WITHOUT_NODE_3,
            TestPolicies.withContinueWithNodesDown(RollPolicy.DEFAULT),
            TestPolicies.exempting(3, trouble.rule()))) {
      RollPlan plan = plan(policy);
      assertThat(plan.nextDecision()).isInstanceOf(RollDecision.Done.class);
      assertThat(plan.warnings()).singleElement().asString().startsWith("node 3, which ");
    }
  }

  @Test
  void shouldNotExcuseNodeByAnotherExemption() {
    Trouble.EXITED.begin(cluster);

    assertThat(plan(TestPolicies.exempting(3, SafetyRule.MIN_ISR)).isBlocked()).isTrue();
    assertThat(plan(TestPolicies.exempting(2, SafetyRule.STARTING)).isBlocked()).isTrue();
  }

  @Test
  void shouldNotWarnOfServingNodeThatIsNotSelected() {
    assertThat(plan(WITHOUT_NODE_3).warnings()).isEmpty();
    cluster.startedNow(3);
    assertThat(plan(WITHOUT_NODE_3).warnings()).isEmpty();
    cluster.platformUnavailable(3);
    assertThat(plan(WITHOUT_NODE_3).warnings()).isEmpty();
  }

  private RollTestDriver newRoll() {
    return new RollTestDriver(cluster, RollPolicy.DEFAULT, RollHistory.EMPTY);
  }

  private RollPlan plan(RollPolicy policy) {
    return Planner.plan(cluster.snapshot(), RollHistory.EMPTY, policy);
  }
}
