// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner;

import static dev.sluice.roller.planner.MockCluster.replicas;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.model.HaltReason;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.policy.RollTimeouts;
import dev.sluice.roller.planner.snapshot.ReplicationStatus;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how long a node is watched, and that a long watch changes nothing else about a roll. */
class MinReadyTimeTest {

  /** Longer than every other timeout of {@link #policy}. */
  private static final Duration LONG_WATCH = Duration.ofMinutes(15);

  private final MockCluster cluster =
      MockCluster.create().brokers(1, 2, 3).topic("a", 2, replicas(1, 2, 3), 1, 2, 3).allOutdated();

  @ParameterizedTest(name = "minReadyTime {0}s, replica.lag.time.max.ms {1}s: {2}s")
  @CsvSource({"10, 30, 50", "0, 30, 50", "300, 30, 300", "10, 120, 185", "10, 3, 10", "1, , 50"})
  void shouldWatchIdleLeaderForLongerOfBothWaits(int minReady, Integer lagTime, int expected) {
    cluster.replication(1, ReplicationStatus.IDLE);
    if (lagTime != null) {
      cluster.replicaLagTime(Duration.ofSeconds(lagTime));
    }
    var roll = RollTestDriver.begin(cluster, policy(Duration.ofSeconds(minReady)));
    Instant earliest = cluster.now.plusSeconds(expected);

    assertThat(roll.finish().actions.get(1).time())
        .isBetween(earliest, earliest.plus(RollTestDriver.POLL_INTERVAL));
  }

  @Test
  void shouldKeepCooldownAfterExternalRestart() {
    assertThat(policy(LONG_WATCH).timeouts().externalRestartCooldown())
        .isEqualTo(RollTimeouts.DEFAULT.externalRestartCooldown());
  }

  @Test
  void shouldFinishRollThatWatchesForLongerThanEveryTimeout() {
    assertThat(RollTestDriver.run(cluster, policy(LONG_WATCH)).isDone()).isTrue();
  }

  @Test
  void shouldNotCountRepeatedWatchAsTimeWithoutProgress() {
    var roll = RollTestDriver.begin(cluster, policy(LONG_WATCH));

    for (int i = 0; i < 2; i++) {
      roll.runFor(Duration.ofMinutes(12 - i));
      missOneObservation(roll);
    }

    assertThat(roll.finish().isDone()).isTrue();
    assertThat(roll.restartOrder()).containsExactly(1, 2, 3);
  }

  @Test
  void shouldHaltIfWatchIsInterruptedAgainAndAgain() {
    var roll = RollTestDriver.begin(cluster, policy(LONG_WATCH));

    for (int i = 0; i < 300 && !(roll.lastDecision() instanceof RollDecision.Halt); i++) {
      roll.runFor(Duration.ofMinutes(1));
      missOneObservation(roll);
    }

    assertThat(roll.haltReason()).isInstanceOf(HaltReason.RestartFailed.class);
  }

  @Test
  void shouldNotTimeOutWhileNodeThatSomeoneElseStartedIsTooYoung() {
    cluster.started(1).allOutdated().upToDate(2, 3);

    var roll = RollTestDriver.run(cluster, policy(LONG_WATCH));

    assertThat(roll.isDone()).as(roll.lastMessage()).isTrue();
    assertThat(roll.actions.getFirst().time()).isAfterOrEqualTo(MockCluster.START.plus(LONG_WATCH));
  }

  private void missOneObservation(RollTestDriver roll) {
    cluster.partitionsUnavailable(true);
    roll.step();
    cluster.partitionsUnavailable(false);
  }

  private static RollPolicy policy(Duration minReadyTime) {
    return TestPolicies.withTimeouts(
        RollPolicy.DEFAULT, TestPolicies.timeouts(minReadyTime, Duration.ofMinutes(5)));
  }
}
