// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.partition;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.snapshot.PartitionTable;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

/** Broker 2 follows broker 1 on a partition with three replicas and a min ISR of 2. */
class CatchUpProbeTest {
  private static final long UNREADABLE = -1;

  private final CatchUpProbe probe = new CatchUpProbe();

  @Test
  void shouldWaitUntilFollowerHasWhatLeaderHadAtPreviousObservation() {
    assertThat(probe(100, 0, 1, 2)).containsExactly("t-0");
    assertThat(probe(110, 99, 1, 2)).containsExactly("t-0");
    assertThat(probe(120, 110, 1, 2)).isEmpty();
    assertThat(probe(500, 111, 1, 2)).as("a later burst of writes").isEmpty();
  }

  @Test
  void shouldNeedBothEndOffsets() {
    assertThat(probe(UNREADABLE, 5, 1, 2)).containsExactly("t-0");
    assertThat(probe(5, UNREADABLE, 1, 2)).containsExactly("t-0");
    assertThat(probe(5, 5, 1, 2)).isEmpty();
  }

  @Test
  void shouldTrustIsrThatHasMinIsrWithoutFollower() {
    assertThat(probe(100, 0, 1, 2, 3)).isEmpty();
  }

  @Test
  void shouldKeepWaitingWhenAnotherFollowerJoins() {
    assertThat(probe(100, 0, 1, 2)).containsExactly("t-0");
    assertThat(probe(100, 10, 1, 2, 3)).containsExactly("t-0");
  }

  @Test
  void shouldCheckAgainAfterFollowerHasLeftIsr() {
    assertThat(probe(5, 5, 1, 2)).isEmpty();
    assertThat(probe(100, 5, 1)).isEmpty();
    assertThat(probe(100, 6, 1, 2)).containsExactly("t-0");
  }

  private Set<String> probe(long leaderEnd, long followerEnd, int... isr) {
    var table =
        PartitionTable.builder()
            .topic("t", 2)
            .partition(0, 1, new int[] {2, 1, 3}, isr, new int[0])
            .build();
    return probe.probe(
        2,
        table,
        (brokerId, _) -> {
          long end = brokerId == 1 ? leaderEnd : followerEnd;
          return end == UNREADABLE ? Map.of() : Map.of(new TopicPartition("t", 0), end);
        });
  }
}
