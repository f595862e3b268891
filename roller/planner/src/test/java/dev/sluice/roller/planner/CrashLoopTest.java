// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.policy.RollPolicy;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a restarted node that its service manager starts again after each exit. */
class CrashLoopTest {

  private final MockCluster cluster =
      MockCluster.create().brokers(1, 2, 3).controllers(7, 8, 9).outdated(1, 2);

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void shouldHaltWithinOneMinuteAndContinueOnceNodeServes(boolean seenDown) {
    var roll = restartNode1();

    for (int poll = 0; poll < 8 && !(roll.lastDecision() instanceof RollDecision.Halt); poll++) {
      if (seenDown && poll % 2 == 0) {
        cluster.notRunning("exit status 1", 1);
      } else {
        cluster.started(1).unresponsive(1);
      }
      roll.step();
    }

    assertThat(roll.haltReason().message()).containsPattern("crash loop.* at least [2-9] restarts");
    assertThat(roll.restartOrder()).containsExactly(1);

    if (seenDown) {
      cluster.started(1);
    }
    cluster.responsive(1).fenced(false, 1);
    assertThat(roll.finish().isDone()).isTrue();
  }

  @Test
  void shouldAcceptOneCrashThatSlowStartAndRecoveryFollow() {
    var roll = restartNode1().runFor(Duration.ofMinutes(1));
    cluster.notRunning("exit status 1", 1);
    roll.step();
    cluster.started(1).unresponsive(1).recovering(1, 1, 5);
    roll.runFor(Duration.ofMinutes(4));
    cluster.recovered(1).responsive(1).fenced(false, 1);

    assertThat(roll.finish().isDone()).isTrue();
  }

  private RollTestDriver restartNode1() {
    var history = RollHistory.EMPTY.withSteps(List.of(MaintenanceStep.RESTART));
    var roll = new RollTestDriver(cluster, RollPolicy.DEFAULT, history);
    roll.step();
    cluster.unresponsive(1).fenced(true, 1);
    roll.step();
    return roll;
  }
}
