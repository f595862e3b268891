// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Tests the encoding and limits of {@link PartitionTable}. */
class PartitionTableTest {

  @Test
  void shouldRoundTripPartitions() {
    SplittableRandom random = new SplittableRandom(1);
    PartitionTable.Builder builder = PartitionTable.builder();
    List<String> expected = new ArrayList<>();
    for (int topic = 0; topic < 300; topic++) {
      int minIsr = random.nextInt(1, 4);
      builder.topic("t" + topic, minIsr);
      int partition = 0;
      for (int i = random.nextInt(20); i > 0; i--) {
        partition += random.nextInt(5) == 0 ? 7 : 1; // Partition numbers may have gaps.
        int[] replicas =
            random.ints(0, 1_000_000).distinct().limit(random.nextInt(1, 20)).toArray();
        int[] isr = Arrays.copyOf(replicas, random.nextInt(replicas.length + 1));
        builder.partition(partition, isr.length == 0 ? -1 : isr[0], replicas, isr, new int[0]);
        expected.add(describe("t" + topic, partition, minIsr, replicas, isr));
      }
    }
    List<String> actual = new ArrayList<>();
    PartitionTable partitions = builder.build();
    partitions.forEach(
        cursor ->
            actual.add(
                describe(
                    cursor.topic(),
                    cursor.partition(),
                    cursor.minIsr(),
                    toArray(cursor.replicas()),
                    toArray(cursor.isr()))));
    assertThat(actual).isEqualTo(expected);
    assertThat(partitions.count()).isEqualTo(expected.size());
  }

  @Test
  void shouldUseAtMost16BytesForUpToSixReplicas() {
    for (int replicationFactor = 1; replicationFactor <= 6; replicationFactor++) {
      int[] replicas = new int[replicationFactor];
      Arrays.setAll(replicas, i -> i);
      PartitionTable table =
          PartitionTable.builder()
              .topic("t", 1)
              .partition(0, replicas[0], replicas, replicas, new int[0])
              .build();
      assertThat(table.sizeInBytes()).isLessThanOrEqualTo(16);
    }
  }

  @Test
  void shouldMarkOnlyOutOfSyncReplicasAsEligibleLeaders() {
    PartitionTable table =
        PartitionTable.builder()
            .topic("t", 2)
            .partition(0, 4, new int[] {4, 5, 6}, new int[] {4}, new int[] {4, 6})
            .build();
    table.forEach(
        cursor -> {
          assertThat(cursor.isEligibleLeader(0)).isFalse();
          assertThat(cursor.isEligibleLeader(1)).isFalse();
          assertThat(cursor.isEligibleLeader(2)).isTrue();
        });
    assertThat(table.outOfSyncCount(4)).isZero();
    assertThat(table.outOfSyncCount(6)).isOne();
    assertThat(table.outOfSyncCount(9)).isZero();
  }

  @Test
  void shouldRejectTooManyReplicas() {
    PartitionTable.Builder builder = PartitionTable.builder().topic("wide", 1);
    assertThatThrownBy(() -> builder.partition(3, -1, new int[128], new int[0], new int[0]))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("128 replicas in wide-3");
  }

  private static String describe(
      String topic, int partition, int minIsr, int[] replicas, int[] isr) {
    return topic
        + "-"
        + partition
        + " "
        + minIsr
        + Arrays.toString(replicas)
        + Arrays.toString(isr);
  }

  private static int[] toArray(List<Integer> list) {
    return list.stream().mapToInt(Integer::intValue).toArray();
  }
}
