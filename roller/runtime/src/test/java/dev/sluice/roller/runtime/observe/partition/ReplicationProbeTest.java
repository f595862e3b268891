// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.partition;

import static dev.sluice.roller.planner.snapshot.ReplicationStatus.IDLE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.snapshot.PartitionTable;
import dev.sluice.roller.planner.snapshot.ReplicationStatus;
import dev.sluice.roller.runtime.observe.partition.ReplicationProbe.Offsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

class ReplicationProbeTest {
  private static final TopicPartition FIRST = new TopicPartition("orders", 0);
  private static final TopicPartition SECOND = new TopicPartition("orders", 1);

  private static final ReplicationStatus ADVANCING = new ReplicationStatus(true, Set.of());
  private static final ReplicationStatus STALLED = new ReplicationStatus(false, Set.of("orders-0"));

  private final ReplicationProbe probe = new ReplicationProbe();
  private long seconds;

  @Test
  void shouldBeIdleUntilHighWatermarkHasAdvancedOnce() {
    assertThat(compare(5, 5)).isEqualTo(IDLE);
    assertThat(compare(5, 5)).isEqualTo(IDLE);
    assertThat(compare(6, 6)).isEqualTo(ADVANCING);
    assertThat(compare(6, 6)).isEqualTo(ADVANCING);
  }

  @Test
  void shouldStallOnlyWhileRecordsOfPreviousSampleAreNotReplicated() {
    assertThat(compare(5, 5)).isEqualTo(IDLE);
    assertThat(compare(5, 9)).isEqualTo(IDLE);
    assertThat(compare(5, 9)).isEqualTo(STALLED);
    assertThat(compare(7, 12)).isEqualTo(ADVANCING);
  }

  @Test
  void shouldStallWhileNewLeaderWithholdsHighWatermark() {
    assertThat(compare(-1, 9)).isEqualTo(IDLE);
    assertThat(compare(-1, 9)).isEqualTo(STALLED);
  }

  @Test
  void shouldNotVouchForLatestSliceBeforeComparingIt() {
    assertThat(compare(1, 1)).isEqualTo(IDLE);
    assertThat(compare(2, 2)).isEqualTo(ADVANCING);
    var both = Map.of(FIRST, new Offsets(3, 3), SECOND, new Offsets(5, 5));

    assertThat(compare(both)).isEqualTo(IDLE);
    assertThat(compare(both)).isEqualTo(ADVANCING);
  }

  @Test
  void shouldStallIfOnePartitionDoesWhileAnotherAdvances() {
    assertThat(compare(1, 1)).isEqualTo(IDLE);
    assertThat(compare(Map.of(FIRST, new Offsets(1, 1), SECOND, new Offsets(5, 9))))
        .as("a partition that the broker has just begun to lead")
        .isEqualTo(IDLE);
    assertThat(compare(Map.of(FIRST, new Offsets(2, 2), SECOND, new Offsets(5, 9))))
        .isEqualTo(new ReplicationStatus(true, Set.of("orders-1")));
  }

  @Test
  void shouldStallIfHighWatermarkMovesButFallsEverFurtherBehind() {
    List<Set<String>> heldBack = new ArrayList<>();
    for (int second = 0; second < 8; second++) {
      heldBack.add(compare(5L * second, 10L * second).heldBack());
    }

    assertThat(heldBack.subList(0, 7)).allMatch(Set::isEmpty);
    assertThat(heldBack.getLast()).containsExactly("orders-0");
  }

  @Test
  void shouldSkipPartitionBelowMinIsr() throws Exception {
    var table =
        PartitionTable.builder()
            .topic("t", 3)
            .partition(0, 1, new int[] {1, 2, 3}, new int[] {1, 2}, new int[0])
            .build();
    try (var server = new SyntheticClusterServer(1, 1)) {
      Map<String, Object> config = Map.of("bootstrap.servers", server.address());
      server.offsets = new Offsets(5, 9);

      assertThat(probe.probe(server.asBroker(1), table, config, 60_000)).isEqualTo(IDLE);
      assertThat(probe.probe(server.asBroker(1), table, config, 60_000)).isEqualTo(IDLE);
    }
  }

  @Test
  void shouldReadHighWatermarkAndLogEndFromLeader() throws Exception {
    int[] replicas = {1, 2};
    var table =
        PartitionTable.builder()
            .topic("t", 1)
            .partition(0, replicas[0], replicas, replicas, new int[0])
            .build();
    try (var server = new SyntheticClusterServer(1, 1)) {
      Map<String, Object> config = Map.of("bootstrap.servers", server.address());
      server.offsets = new Offsets(5, 9);
      assertThat(probe.probe(server.asBroker(1), table, config, 60_000)).isEqualTo(IDLE);
      assertThat(probe.probe(server.asBroker(1), table, config, 60_000).heldBack())
          .containsExactly("t-0");
      server.offsets = new Offsets(9, 9);
      assertThat(probe.probe(server.asBroker(1), table, config, 60_000)).isEqualTo(ADVANCING);
    }
  }

  private ReplicationStatus compare(long highWatermark, long logEnd) {
    return compare(Map.of(FIRST, new Offsets(highWatermark, logEnd)));
  }

  private ReplicationStatus compare(Map<TopicPartition, Offsets> sample) {
    return probe.compare(sample, TimeUnit.SECONDS.toNanos(seconds++));
  }
}
