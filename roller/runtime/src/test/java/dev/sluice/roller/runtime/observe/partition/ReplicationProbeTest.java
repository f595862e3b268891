// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.partition;

import static dev.sluice.roller.planner.snapshot.ReplicationStatus.ADVANCING;
import static dev.sluice.roller.planner.snapshot.ReplicationStatus.IDLE;
import static dev.sluice.roller.planner.snapshot.ReplicationStatus.STALLED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.snapshot.PartitionTable;
import dev.sluice.roller.planner.snapshot.ReplicationStatus;
import dev.sluice.roller.runtime.observe.partition.ReplicationProbe.Offsets;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

class ReplicationProbeTest {
  private static final TopicPartition FIRST = new TopicPartition("orders", 0);
  private static final TopicPartition SECOND = new TopicPartition("orders", 1);

  private final ReplicationProbe probe = new ReplicationProbe();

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
  void shouldStallIfOnePartitionDoesWhileAnotherAdvances() {
    assertThat(compare(1, 1)).isEqualTo(IDLE);
    assertThat(probe.compare(Map.of(FIRST, new Offsets(1, 1), SECOND, new Offsets(5, 9))))
        .as("a partition that the broker has just begun to lead")
        .isEqualTo(IDLE);
    assertThat(probe.compare(Map.of(FIRST, new Offsets(2, 2), SECOND, new Offsets(5, 9))))
        .isEqualTo(STALLED);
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
      assertThat(probe.probe(server.asBroker(1), table, config, 60_000)).isEqualTo(STALLED);
      server.offsets = new Offsets(9, 9);
      assertThat(probe.probe(server.asBroker(1), table, config, 60_000)).isEqualTo(ADVANCING);
    }
  }

  private ReplicationStatus compare(long highWatermark, long logEnd) {
    return probe.compare(Map.of(FIRST, new Offsets(highWatermark, logEnd)));
  }
}
