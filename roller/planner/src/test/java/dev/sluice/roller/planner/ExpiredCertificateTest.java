// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.ExpiredCertificate;
import dev.sluice.roller.planner.snapshot.Obstacles;
import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;

/** Node 3's certificate for the other nodes has expired. */
class ExpiredCertificateTest {

  private final MockCluster cluster = MockCluster.create().brokers(1, 2, 3);

  @Test
  void shouldHaltBeforeStoppingAnotherNode() {
    cluster.outdated(1, 3);

    assertThat(decide(RollHistory.EMPTY).message()).startsWith("halted: that of node 3 expired");
  }

  @Test
  void shouldRestartAffectedNodeAlone() {
    cluster.outdated(3);

    assertThat(decide(RollHistory.EMPTY)).isInstanceOf(RollDecision.Execute.class);
  }

  @Test
  void shouldFinishIfNoNodeNeedsRestart() {
    assertThat(decide(RollHistory.EMPTY)).isInstanceOf(RollDecision.Done.class);
  }

  @Test
  void shouldHaltInsteadOfWaitingForRestartedNode() {
    cluster.outdated(1);
    var batch =
        (RollDecision.Execute)
            Planner.decide(cluster.snapshot(), RollHistory.EMPTY, RollPolicy.DEFAULT);
    cluster.execute(batch);
    cluster.advanceTime(Duration.ofSeconds(1));

    assertThat(decide(RollHistory.EMPTY.after(batch)).message()).contains("halted", "expired");
  }

  private RollDecision decide(RollHistory history) {
    var expired = new ExpiredCertificate(OptionalInt.of(3), "that of node 3 expired");
    var obstacles = Obstacles.NONE.withExpiredCertificates(List.of(expired));
    return Planner.decide(cluster.snapshot().withObstacles(obstacles), history, RollPolicy.DEFAULT);
  }
}
