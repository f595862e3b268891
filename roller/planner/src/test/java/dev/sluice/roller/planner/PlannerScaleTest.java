// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.RollPlan;
import dev.sluice.roller.planner.model.RollPlan.BatchConflict;
import dev.sluice.roller.planner.model.RollPlan.Step;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.PartitionTable;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests batch counts and memory use for clusters of at least 100 brokers and 100,000 partitions.
 */
@Tag("integration")
class PlannerScaleTest {

  private static final int BROKERS = 100;
  private static final int FIRST_BROKER = 0;
  private static final int PARTITIONS = 100_000;
  private static final RollPolicy PARALLEL = RollPolicy.DEFAULT.withMaxParallel(BROKERS);

  @ParameterizedTest
  @CsvSource({"3, 3, 2, 3", "6, 3, 2, 6", "4, 4, 2, 2"})
  void shouldFindOptimalBatchesForRackAwarePlacement(
      int racks, int replicationFactor, int minIsr, int batches) {
    ReplicaPlacementGenerator generator = new ReplicaPlacementGenerator(BROKERS, 1);
    RollPlan plan =
        plan(generator, generator.rackAware(PARTITIONS, racks, replicationFactor, minIsr, 0));
    assertThat(batchesAfterFirstBroker(plan)).isEqualTo(batches);
    assertThat(restartedNodes(plan)).hasSize(BROKERS);
  }

  @Test
  void shouldUseAtMost24BatchesForRandomPlacementWithSlack() {
    ReplicaPlacementGenerator generator = new ReplicaPlacementGenerator(BROKERS, 1);
    RollPlan plan = plan(generator, generator.random(PARTITIONS, 3, 1));

    assertThat(batchesAfterFirstBroker(plan)).isLessThanOrEqualTo(24);
    assertThat(restartedNodes(plan)).hasSize(BROKERS);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4})
  void shouldBatchOptimallyAndReportRackUnawarePartitions(long seed) {
    int rackUnawareCount = PARTITIONS / 10_000;
    ReplicaPlacementGenerator generator = new ReplicaPlacementGenerator(BROKERS, seed);
    PartitionTable partitions =
        generator.rackAware(PARTITIONS - rackUnawareCount, 3, 3, 2, rackUnawareCount);
    RollPlan plan = plan(generator, partitions);
    int optimal = optimalBatchCount(partitions);

    assertThat(batchesAfterFirstBroker(plan)).isEqualTo(optimal).isLessThanOrEqualTo(8);
    List<BatchConflict> conflicts =
        plan.steps().stream()
            .flatMap(step -> step.conflicts().stream())
            .filter(conflict -> conflict.partitionCount() <= rackUnawareCount)
            .toList();
    assertThat(conflicts).isNotEmpty();
    assertThat(conflicts)
        .allSatisfy(
            conflict ->
                assertThat(conflict.partitionsByTopic())
                    .containsOnlyKeys(ReplicaPlacementGenerator.RACK_UNAWARE_TOPIC));
    assertThat(conflicts.getFirst().message())
        .contains(ReplicaPlacementGenerator.RACK_UNAWARE_TOPIC + " {");
  }

  @Tag("acceptance")
  @Test
  void shouldPlanMillionPartitionsWithinMemoryLimit() {
    ReplicaPlacementGenerator generator = new ReplicaPlacementGenerator(1_000, 1);
    long heapBefore = usedHeapBytes();
    PartitionTable partitions = generator.rackAware(1_000_000, 3, 3, 2, 0);
    long retainedBytes = usedHeapBytes() - heapBefore;
    RollPolicy policy = RollPolicy.DEFAULT.withMaxParallel(1_000);

    RollPlan plan = Planner.plan(generator.snapshot(partitions), RollHistory.EMPTY, policy);

    assertThat(restartedNodes(plan)).hasSize(1_000);
    assertThat(partitions.count()).isEqualTo(1_000_000);
    assertThat(partitions.sizeInBytes()).isLessThanOrEqualTo(16L * 1_000_000);
    assertThat(retainedBytes).isLessThan(32L << 20);
  }

  private static RollPlan plan(ReplicaPlacementGenerator generator, PartitionTable partitions) {
    return Planner.plan(generator.snapshot(partitions), RollHistory.EMPTY, PARALLEL);
  }

  private static int batchesAfterFirstBroker(RollPlan plan) {
    assertThat(plan.steps().getFirst().targets()).containsOnlyKeys(FIRST_BROKER);
    return plan.steps().size() - 1;
  }

  /**
   * A rack needs as many batches as the largest number of replicas that one partition has in it.
   */
  private static int optimalBatchCount(PartitionTable partitions) {
    int[] batches = {1, 1, 1};
    partitions.forEach(
        partition -> {
          int[] inRack = new int[3];
          for (int i = 0; i < partition.replicaCount(); i++) {
            int rack = partition.replica(i) % 3;
            inRack[rack] += partition.replica(i) == FIRST_BROKER ? 0 : 1;
            batches[rack] = Math.max(batches[rack], inRack[rack]);
          }
        });
    return batches[0] + batches[1] + batches[2];
  }

  private static Set<Integer> restartedNodes(RollPlan plan) {
    Set<Integer> restarted = new TreeSet<>();
    for (Step step : plan.steps()) {
      restarted.addAll(step.targets().keySet());
    }
    return restarted;
  }

  private static long usedHeapBytes() {
    for (int i = 0; i < 3; i++) {
      System.gc();
    }
    return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
  }
}
