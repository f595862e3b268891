// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe;

import static dev.sluice.roller.planner.snapshot.NodeRole.BROKER;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.Planner;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.journal.RollRequest;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.Observed;
import dev.sluice.roller.planner.snapshot.Obstacles;
import dev.sluice.roller.runtime.model.RollNode;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class UnmanagedNodeTrackerTest {
  private static final ClusterSnapshot IDLE =
      new ClusterSnapshot(
          Instant.EPOCH,
          new TreeMap<>(),
          Observed.missing("no response"),
          Observed.missing("no response"),
          Observed.missing("no response"),
          Obstacles.NONE);

  @Test
  void shouldHaltInsteadOfFinishingAfterBrokerRegisters() {
    var tracker = tracker(Set.of());
    assertThat(decide(tracker.track(IDLE, Set.of(1)))).isEqualTo("done");

    assertThat(decide(tracker.track(IDLE, Set.of(1, 3)))).startsWith("halted").contains("node 3");
    assertThat(decide(tracker.track(IDLE, Set.of()))).startsWith("halted").contains("node 3");
  }

  @Test
  void shouldFinishIfNodeIsExcluded() {
    assertThat(decide(tracker(Set.of(1)).track(IDLE, Set.of(3)))).isEqualTo("done");
    assertThat(decide(tracker(Set.of()).track(IDLE, Set.of(3)), 3))
        .startsWith("done")
        .contains("node 3 is excluded");
  }

  private static UnmanagedNodeTracker tracker(Set<Integer> selectedIds) {
    return new UnmanagedNodeTracker(
        List.of(new RollNode(1, Set.of(BROKER), Optional.empty())),
        Map.of(),
        Optional.of(new RollRequest(Instant.EPOCH, Optional.empty(), selectedIds)));
  }

  private static String decide(ClusterSnapshot snapshot, Integer... skippedIds) {
    return Planner.decide(
            snapshot, RollHistory.EMPTY, RollPolicy.DEFAULT.withSkippedNodes(Set.of(skippedIds)))
        .message();
  }
}
