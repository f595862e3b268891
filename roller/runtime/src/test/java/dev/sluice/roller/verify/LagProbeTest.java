package dev.sluice.roller.verify;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.planner.observe.ReplicaLag;
import dev.sluice.roller.verify.LagProbe.Replica;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

class LagProbeTest {

  private static final TopicPartition PARTITION = new TopicPartition("orders", 0);
  private static final Replica FOLLOWER = new Replica(1, PARTITION);
  private static final Replica LEADER = new Replica(2, PARTITION);

  private final LagProbe probe = new LagProbe();

  @Test
  void shouldEstimateTimeLeftFromShrinkingLag() {
    sample(0, 0, 1_000);

    assertThat(sample(10, 300, 1_100))
        .contains(new ReplicaLag(800, 300, Optional.of(Duration.ofSeconds(41))));
  }

  @Test
  void shouldCountFetchedRecordsWhileLagGrows() {
    sample(0, 0, 1_000);

    assertThat(sample(10, 5, 2_000)).contains(new ReplicaLag(1_995, 5, Optional.empty()));
    assertThat(sample(20, 5, 3_000)).map(ReplicaLag::fetched).contains(5L);
  }

  @Test
  void shouldReportNothingIfFollowerDoesNotAnswer() {
    assertThat(probe.compare(Map.of(FOLLOWER, LEADER), Map.of(LEADER, 9L), Instant.EPOCH))
        .isEmpty();
  }

  private Optional<ReplicaLag> sample(int second, long followerEnd, long leaderEnd) {
    return probe.compare(
        Map.of(FOLLOWER, LEADER),
        Map.of(FOLLOWER, followerEnd, LEADER, leaderEnd),
        Instant.ofEpochSecond(second));
  }
}
