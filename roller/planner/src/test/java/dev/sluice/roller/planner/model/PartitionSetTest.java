// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.model;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.snapshot.PartitionTable;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class PartitionSetTest {

  private static final int MANY = 2 * PartitionSet.MAX_NAMES;

  @Test
  void shouldFindNewPartitionsAlthoughOthersHaveRecovered() {
    assertThat(range(2, 4).minus(range(0, 3))).isEqualTo(new PartitionSet(Set.of("t-3"), 1));
    assertThat(range(1, 2).minus(range(0, 3)).isEmpty()).isTrue();
  }

  @Test
  void shouldCountAllPartitionsButBoundNames() {
    PartitionSet set = range(0, MANY);

    assertThat(set.count()).isEqualTo(MANY);
    assertThat(set.names()).hasSize(PartitionSet.MAX_NAMES);
    assertThat(set.describe()).contains(String.valueOf(MANY)).hasSizeLessThan(100);
  }

  @Test
  void shouldFindGrowthBeyondListedNames() {
    assertThat(range(0, MANY).minus(range(0, PartitionSet.MAX_NAMES)).count())
        .isEqualTo(MANY - PartitionSet.MAX_NAMES);
    assertThat(range(0, MANY + 1).minus(range(0, MANY)).count()).isOne();
  }

  @Test
  void shouldNotTakeUnlistedPartitionsForNewOnes() {
    assertThat(range(1, MANY).minus(range(0, MANY)).isEmpty()).isTrue();
  }

  private static PartitionSet range(int from, int to) {
    int[] replicas = {1};
    PartitionTable.Builder table = PartitionTable.builder().topic("t", 1);
    IntStream.range(0, to)
        .forEach(
            partition -> table.partition(partition, replicas[0], replicas, replicas, new int[0]));
    return PartitionSet.of(table.build(), partition -> partition.partition() >= from);
  }
}
