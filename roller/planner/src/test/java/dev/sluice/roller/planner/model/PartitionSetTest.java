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
    assertThat(findNew(range(0, 3), 2, 4)).isEqualTo(new PartitionSet(Set.of("t-3"), 1));
    assertThat(findNew(range(0, 3), 1, 2).isEmpty()).isTrue();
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
    assertThat(findNew(range(0, PartitionSet.MAX_NAMES), 0, MANY).count())
        .isEqualTo(MANY - PartitionSet.MAX_NAMES);
    assertThat(findNew(range(0, MANY), 0, MANY + 1).count()).isOne();
  }

  @Test
  void shouldNotTakeUnlistedPartitionsForNewOnes() {
    assertThat(findNew(range(0, MANY), 1, MANY).isEmpty()).isTrue();
  }

  @Test
  void shouldFindRelevantPartitionAmongManyIrrelevantOnes() {
    PartitionSet found =
        range(0, MANY)
            .findNew(table(MANY + 1), _ -> true, partition -> partition.partition() == MANY);

    assertThat(found.count()).isOne();
  }

  private static PartitionSet findNew(PartitionSet earlier, int from, int to) {
    return earlier.findNew(table(to), partition -> partition.partition() >= from, _ -> true);
  }

  private static PartitionSet range(int from, int to) {
    return PartitionSet.of(table(to), partition -> partition.partition() >= from);
  }

  private static PartitionTable table(int partitions) {
    int[] replicas = {1};
    PartitionTable.Builder table = PartitionTable.builder().topic("t", 1);
    IntStream.range(0, partitions)
        .forEach(
            partition -> table.partition(partition, replicas[0], replicas, replicas, new int[0]));
    return table.build();
  }
}
