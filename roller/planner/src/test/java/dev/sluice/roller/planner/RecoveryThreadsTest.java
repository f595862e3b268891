// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.change.Failure;
import dev.sluice.roller.planner.model.HaltReason;
import dev.sluice.roller.planner.policy.RollPolicy;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests log recovery that only the names of Kafka's threads reveal. */
@Tag("integration")
class RecoveryThreadsTest {

  private final MockCluster cluster = MockCluster.create().brokers(1, 2, 3).controllers(7, 8, 9);

  @Test
  void shouldWaitWhileThreadsUseCpuTimeAndNotTakeThemForKill() {
    var roll = restartIntoRecovery();
    for (int seconds = 2; seconds < 20; seconds++) {
      cluster.recoveryThreads(1, Duration.ofSeconds(seconds));
      roll.runFor(Duration.ofMinutes(5));
    }
    assertThat(roll.stateOf(1).message())
        .isEqualTo("recovering: loading its logs (19s of CPU time so far)");

    cluster.responsive(1);

    assertThat(roll.finish().isDone()).isTrue();
    assertThat(roll.restartOrder()).containsExactly(1, 2);
  }

  @Test
  void shouldHaltForFrozenRecoveryAndNeverRestartIt() {
    var roll = restartIntoRecovery().finish();

    assertThat(((HaltReason.RestartFailed) roll.haltReason()).type())
        .isEqualTo(Failure.Type.UNCONFIRMED);
    assertThat(roll.lastMessage()).contains("stalled");
    assertThat(roll.resume().finish().restartOrder()).isEmpty();
  }

  @Test
  void shouldNotMentionLogRecoveryDuringNormalStart() {
    var roll = RollTestDriver.begin(cluster.outdated(1), RollPolicy.DEFAULT);
    cluster.agentUnavailable(1).unresponsive(1).startedNow(1);
    roll.step();

    assertThat(roll.stateOf(1).message()).startsWith("starting").doesNotContain("recovery");
  }

  @Test
  void shouldPreferMetrics() {
    var roll = restartIntoRecovery();
    cluster.recovering(1, 2, 5);
    roll.step();

    assertThat(roll.stateOf(1).message()).isEqualTo("recovering: 2 logs and 5 segments left");
  }

  @Test
  void shouldNotRelyOnVoteOfNodeThatOnlyShowsThreads() {
    var voters = MockCluster.create().controllers(7, 8).combined(1).outdated(8);
    voters.agentUnavailable(1).unresponsive(1).recoveryThreads(1, Duration.ofSeconds(1));

    assertThat(RollTestDriver.run(voters).restartOrder()).isEmpty();
  }

  private RollTestDriver restartIntoRecovery() {
    var roll = RollTestDriver.begin(cluster.outdated(1, 2), RollPolicy.DEFAULT);
    cluster.agentUnavailable(1).unresponsive(1).recoveryThreads(1, Duration.ofSeconds(1));
    return roll;
  }
}
