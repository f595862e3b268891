// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.WaitReason;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.PlatformStatus.RestartTrigger;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests which restarts fulfill a request. */
class RestartRequestTest {

  private final MockCluster cluster = MockCluster.create().brokers(1, 2);

  @ParameterizedTest
  @EnumSource
  void shouldCountRestartOutsideRollUnlessRollMadeRequest(RestartTrigger trigger) {
    cluster.requestRestart(trigger, "OS patch", 1).advanceTime(Duration.ofHours(1));
    cluster.started(1).advanceTime(Duration.ofHours(1));

    var roll = RollTestDriver.run(cluster);

    assertThat(roll.isDone()).isTrue();
    boolean needsRoll = trigger == RestartTrigger.ROLL || trigger == RestartTrigger.POD_ANNOTATION;
    assertThat(roll.restartOrder()).isEqualTo(needsRoll ? List.of(1) : List.of());
  }

  @Test
  void shouldNotRepeatOwnRestartAfterHalt() {
    var roll =
        RollTestDriver.run(
            cluster.requestRestart(RestartTrigger.ROLL, "OS patch", 1, 2).reassigning(2, "a-0"));
    assertThat(roll.restartOrder()).containsExactly(1);
    cluster.clearReassignments();

    assertThat(roll.resume().finish().restartOrder()).containsExactly(2);
  }

  @Test
  void shouldNotCountRestartInheritedFromEarlierRoll() {
    RollHistory earlier = RollTestDriver.begin(cluster.outdated(1), RollPolicy.DEFAULT).history;
    cluster.requestRestart(RestartTrigger.ROLL, "OS patch", 1);

    var roll = new RollTestDriver(cluster, RollPolicy.DEFAULT, earlier.forNextRoll());

    roll.step();
    assertThat(roll.waitReason()).isInstanceOf(WaitReason.RestartInProgress.class);
    assertThat(roll.finish().isDone()).isTrue();
    assertThat(roll.restartOrder()).containsExactly(1);
  }
}
