// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner;

import static dev.sluice.roller.planner.MockCluster.replicas;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.HaltReason;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.RollState;
import dev.sluice.roller.planner.model.WaitReason;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.Pause;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests what a roll does while the operator has paused it. */
class PauseTest {

  private static final Pause PAUSED = new Pause.Requested("Remove the annotation.");
  private static final RollPolicy POLICY = RollPolicy.DEFAULT;
  private static final Duration LONG_TIME = POLICY.timeouts().blockedTimeout().multipliedBy(2);

  private final MockCluster cluster =
      MockCluster.create().brokers(1, 2, 3).topic("a", 2, replicas(1, 2, 3), 1, 2, 3).allOutdated();
  private final RollTestDriver roll =
      new RollTestDriver(
          cluster, POLICY, RollHistory.EMPTY.withSteps(List.of(MaintenanceStep.REPLACE_POD)));

  @Test
  void shouldFinishBatchAndBeginNoOtherUntilResumed() {
    roll.step();
    cluster.pause(PAUSED);

    roll.runFor(LONG_TIME);

    assertThat(roll.restartOrder()).containsExactly(1);
    assertThat(roll.history.hasProvenRestart(1)).isTrue();
    assertThat(RollState.of(roll.lastDecision()).label()).isEqualTo("paused");
    assertThat(roll.lastMessage()).endsWith("the roll is paused. Remove the annotation.");

    cluster.pause(Pause.NONE);

    assertThat(roll.finish().isDone()).isTrue();
    assertThat(roll.restartOrder()).containsExactly(1, 2, 3);
  }

  @Test
  void shouldCompleteRollThatIsPausedDuringItsLastBatch() {
    cluster.upToDate(2, 3);
    roll.step();
    cluster.pause(PAUSED);

    assertThat(roll.finish().isDone()).isTrue();
  }

  @Test
  void shouldNotCountPauseTowardBlockedTimeout() {
    cluster.lockLost();
    roll.runFor(Duration.ofMinutes(1));

    cluster.pause(PAUSED);
    assertThat(roll.runFor(LONG_TIME).waitReason()).isInstanceOf(WaitReason.Paused.class);

    cluster.pause(Pause.NONE);
    assertThat(roll.runFor(Duration.ofMinutes(1)).waitReason())
        .isInstanceOf(WaitReason.AllBlocked.class);
  }

  @Test
  void shouldDropBatchUnlessRecheckShowsThatRollIsNotPaused() {
    var batch = (RollDecision.Execute) Planner.decide(cluster.snapshot(), roll.history, POLICY);

    for (Pause pause : List.of(PAUSED, new Pause.Unknown())) {
      assertThat(Planner.recheck(batch, cluster.pause(pause).snapshot(), roll.history, POLICY))
          .isNotEmpty();
    }
  }

  @Test
  void shouldRepairBrokenNodeButChangeNoOther() {
    cluster.staysDown(1);
    roll.step();
    cluster.pause(PAUSED).unresponsive(1).shrinkIsr("a", 1);
    assertThat(roll.finish().haltReason()).isInstanceOf(HaltReason.RestartFailed.class);

    cluster.desiredRevision("3");

    assertThat(roll.step()).isInstanceOf(RollDecision.Execute.class);
    cluster.started(1).expandIsr("a", 1);
    assertThat(roll.runFor(LONG_TIME).waitReason()).isInstanceOf(WaitReason.Paused.class);
    assertThat(roll.restartOrder()).containsExactly(1, 1);
  }

  @Test
  void shouldNotStartNodeThatRollNeverChanged() {
    cluster.pause(PAUSED).notRunning("stopped", 1).shrinkIsr("a", 1);

    assertThat(roll.runFor(LONG_TIME).actions).isEmpty();
  }
}
