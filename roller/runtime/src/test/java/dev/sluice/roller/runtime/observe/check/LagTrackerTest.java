// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.snapshot.ReplicaLag;
import dev.sluice.roller.runtime.observe.check.LagProbe.Position;
import dev.sluice.roller.runtime.observe.check.LagProbe.Replica;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

class LagTrackerTest {

  private static final int LEADER = 1;
  private static final TopicPartition PARTITION = new TopicPartition("orders", 0);

  private final LagTracker tracker = new LagTracker();

  @Test
  void shouldEstimateTimeLeftFromShrinkingLag() {
    update(0, follower(2, 0, 1_000));
    update(10, follower(2, 300, 800));

    assertThat(tracker.lagOf(2))
        .contains(
            new ReplicaLag(800, Instant.EPOCH, atSecond(10), Optional.of(Duration.ofSeconds(41))));
  }

  @Test
  void shouldKeepTimeOfLastFetchWhileLagGrows() {
    update(0, follower(2, 0, 1_000));
    update(10, follower(2, 5, 2_000));
    update(20, follower(2, 5, 3_000));

    assertThat(tracker.lagOf(2))
        .contains(new ReplicaLag(3_000, Instant.EPOCH, atSecond(10), Optional.empty()));
  }

  @Test
  void shouldMeasureEachFollowerOfLeader() {
    update(0, follower(2, 0, 100), follower(3, 0, 100));
    update(10, follower(2, 0, 100), follower(3, 40, 60));

    assertThat(tracker.lagBehind(LEADER))
        .containsOnlyKeys(2, 3)
        .hasEntrySatisfying(2, lag -> assertThat(lag.fetchedAt()).isEmpty())
        .hasEntrySatisfying(3, lag -> assertThat(lag.fetchedAt()).isEqualTo(atSecond(10)));
  }

  @Test
  void shouldForgetProgressOfFollowerThatDoesNotAnswer() {
    update(0, follower(2, 0, 100));
    update(10, follower(2, 40, 60));
    update(20);
    assertThat(tracker.lagOf(2)).isEmpty();

    update(30, follower(2, 50, 50));

    assertThat(tracker.lagOf(2))
        .contains(
            new ReplicaLag(50, Instant.ofEpochSecond(30), Optional.empty(), Optional.empty()));
  }

  @Test
  void shouldCountFinishedReassignmentAsProgress() {
    var adding = List.of(new Position(new Replica(2, PARTITION), LEADER, true, 0, 70));
    tracker.update(adding, Set.of("orders-0", "small-0"), Instant.ofEpochSecond(0));
    tracker.update(adding, Set.of("orders-0", "small-1"), Instant.ofEpochSecond(10));
    tracker.update(adding, Set.of("orders-0", "small-1"), Instant.ofEpochSecond(20));

    assertThat(tracker.lagOfReassignments())
        .contains(new ReplicaLag(70, Instant.EPOCH, atSecond(10), Optional.empty()));
    assertThat(tracker.lagOf(2)).isEmpty();
  }

  private static Position follower(int brokerId, long endOffset, long recordsBehind) {
    return new Position(new Replica(brokerId, PARTITION), LEADER, false, endOffset, recordsBehind);
  }

  private void update(int second, Position... positions) {
    tracker.update(List.of(positions), Set.of(), Instant.ofEpochSecond(second));
  }

  private static Optional<Instant> atSecond(int second) {
    return Optional.of(Instant.ofEpochSecond(second));
  }
}
