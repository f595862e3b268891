// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner;

import static dev.sluice.roller.planner.MockCluster.replicas;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.pod.PodRollJournal;
import dev.sluice.roller.planner.policy.RollPolicy;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests what happens when something other than this roll may stop a node. */
class OneActorTest {

  private final MockCluster cluster =
      MockCluster.create()
          .combined(1, 2, 3)
          .activeController(3)
          .topic("a", 2, replicas(1, 2, 3), 1, 2, 3);

  @Test
  void shouldDenyEvictionOfRunningNodeWhileAnotherRollerActs() {
    assertThat(checkEviction(1)).isEmpty();

    cluster.concurrentRoll("ansible@host-1 holds the lock");

    assertThat(checkEviction(1))
        .hasValueSatisfying(reason -> assertThat(reason).contains("ansible@host-1"));
  }

  @Test
  void shouldAllowEvictionOfStoppedNodeWhileAnotherRollerActs() {
    cluster.concurrentRoll("ansible@host-1 holds the lock").notRunning("it crashed", 1);

    assertThat(checkEviction(1)).isEmpty();
  }

  @Test
  void shouldWarnIfStopBecomesUnsafeWhileItsCommandRuns() {
    cluster.outdated(1);
    RollHistory history = RollHistory.EMPTY.withSteps(List.of(MaintenanceStep.RESTART));
    history = history.after(Planner.decide(cluster.snapshot(), history, RollPolicy.DEFAULT));
    assertThat(nextMessage(history)).isEqualTo("waiting: restart command of node 1");

    cluster.notRunning("it crashed", 2).shrinkIsr("a", 2);

    assertThat(nextMessage(history))
        .contains("restart command of node 1", "no longer safe", "quorum", "a-0");
  }

  private String nextMessage(RollHistory history) {
    return Planner.decide(
            cluster.advanceTime(Duration.ofSeconds(1)).snapshot(), history, RollPolicy.DEFAULT)
        .message();
  }

  private Optional<String> checkEviction(int nodeId) {
    return MockPods.findReasonToDeny(nodeId, cluster.snapshot(), new PodRollJournal.Absent());
  }
}
