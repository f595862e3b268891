// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.Obstacles;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class IncompleteObservationTest {

  private final MockCluster cluster =
      MockCluster.create().brokers(1, 2).unresponsive(2).agentUnavailable(2);

  @Test
  void shouldNotFinishWhileSelectedNodeIsUnknown() {
    assertThat(Planner.plan(cluster.snapshot(), RollHistory.EMPTY, RollPolicy.DEFAULT).isBlocked())
        .isTrue();
    assertThat(RollTestDriver.run(cluster).lastMessage())
        .contains("halted", "node 2 is in an unknown state");
  }

  @Test
  void shouldFinishWhileUnselectedNodeIsUnknown() {
    var policy = RollPolicy.DEFAULT.withSkippedNodes(Set.of(2));

    assertThat(
            Planner.plan(cluster.allOutdated().snapshot(), RollHistory.EMPTY, policy).isBlocked())
        .isFalse();
    assertThat(RollTestDriver.run(cluster, policy).isDone()).isTrue();
  }

  @Test
  void shouldHaltInsteadOfWaitingOnPermanentError() {
    assertThat(decideWithError(RollHistory.EMPTY).message()).isEqualTo("halted: rejected");

    cluster.outdated(1);
    var batch = (RollDecision.Execute) decideWithError(RollHistory.EMPTY);
    cluster.execute(batch);
    cluster.advanceTime(Duration.ofSeconds(1));
    assertThat(decideWithError(RollHistory.EMPTY.after(batch)).message())
        .isEqualTo("halted: rejected");
  }

  private RollDecision decideWithError(RollHistory history) {
    var snapshot =
        cluster.snapshot().withObstacles(Obstacles.NONE.plusErrors(List.of(), List.of("rejected")));
    return Planner.decide(snapshot, history, RollPolicy.DEFAULT);
  }
}
