// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.proxy.runtime.config.NodePortAllocator.Assignment;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class NodePortAllocatorTest {

  private static final int FIRST = 9193;
  private static final long REUSE_NANOS = NodePortAllocator.REUSE_DELAY.toNanos();

  @Test
  void shouldDerivePortFromNodeId() {
    assertThat(allocate(64, List.of(0, 1, 2, 101, 201, 1001, Integer.MAX_VALUE)))
        .isEqualTo(
            Map.of(
                0,
                9193,
                1,
                9194,
                2,
                9195,
                101,
                9230,
                201,
                9202,
                1001,
                9234,
                Integer.MAX_VALUE,
                9256));
  }

  @Test
  void shouldAgreeWithOtherInstancesWhateverTheHistoryIfIdsDoNotCollide() {
    var random = new Random(1);
    for (int run = 0; run < 200; run++) {
      var nodeIds = new ArrayList<>(IntStream.rangeClosed(1001, 1064).boxed().toList());
      var allocator = new NodePortAllocator(FIRST, 64, Map.of());
      for (int step = 0; step < 10; step++) {
        Collections.shuffle(nodeIds, random);
        var seen = nodeIds.subList(0, 1 + random.nextInt(nodeIds.size()));
        var _ = allocator.assign(seen, random.nextBoolean(), step * REUSE_NANOS);
      }
      assertThat(allocate(64, nodeIds)).containsAllEntriesOf(allocator.portsByNodeId());
    }
  }

  /** Clients keep these ports across an upgrade. */
  @Test
  void shouldGiveContestedPortToNeitherBroker() {
    assertThat(allocate(64, List.of(1, 65))).isEqualTo(Map.of(1, 9217, 65, 9225));
  }

  @Test
  void shouldNotPassPortToAnotherBrokerAfterRestartWhateverTheJoinOrder() {
    var random = new Random(1);
    int moved = 0;
    for (int run = 0; run < 2_000; run++) {
      var nodeIds = new ArrayList<>(random.ints(0, 2_000).distinct().limit(8).boxed().toList());
      var before = new NodePortAllocator(FIRST, 64, Map.of());
      var assignments = new ArrayList<Assignment>();
      for (int joined = 1; joined <= nodeIds.size(); joined++) {
        assignments.addAll(before.assign(nodeIds.subList(0, joined), true, 0));
      }
      Collections.shuffle(nodeIds, random);
      var after = new NodePortAllocator(FIRST, 64, Map.of()).assign(nodeIds, true, 0);
      assertThat(after).hasSize(nodeIds.size());
      for (var old : assignments) {
        moved += after.contains(old) ? 0 : 1;
        assertThat(after)
            .noneMatch(
                now ->
                    old.stable()
                        && now.stable()
                        && now.port() == old.port()
                        && now.nodeId() != old.nodeId());
      }
    }
    assertThat(moved).as("brokers whose port changed").isPositive();
  }

  @Test
  void shouldUseEveryPortWhateverTheNodeIds() {
    var nodeIds = IntStream.range(0, 64).map(i -> i * 64).boxed().toList();
    assertThat(allocate(64, nodeIds).values()).hasSize(64).doesNotHaveDuplicates();
    assertThat(allocate(64, nodeIds.reversed())).isEqualTo(allocate(64, nodeIds));
  }

  @Test
  void shouldKeepPortWhenBrokerWithSameCandidateJoins() {
    var allocator = new NodePortAllocator(FIRST, 64, Map.of());
    allocator.assign(List.of(65), true, 0);
    allocator.assign(List.of(1, 65), true, 0);
    assertThat(allocator.portsByNodeId()).hasSize(2).containsEntry(65, FIRST + 1);
  }

  @Test
  void shouldReusePortOnlyAfterItsBrokerHasBeenAbsentLongEnough() {
    var allocator = new NodePortAllocator(FIRST, 3, Map.of());
    allocator.assign(List.of(1, 2, 3), true, 0);
    assertThat(allocator.assign(List.of(1, 2, 4), true, REUSE_NANOS - 1)).isEmpty();
    assertThat(allocator.assign(List.of(4), false, REUSE_NANOS)).isEmpty();
    assertThat(allocator.assign(List.of(1, 2, 4, 5), true, REUSE_NANOS)).hasSize(1);
    assertThat(allocator.portsByNodeId()).isEqualTo(Map.of(1, FIRST + 1, 2, FIRST + 2, 4, FIRST));
  }

  @Test
  void shouldKeepPortOfAbsentBrokerWhileOthersAreFree() {
    var allocator = new NodePortAllocator(FIRST, 3, Map.of());
    allocator.assign(List.of(1), true, 0);
    allocator.assign(List.of(4), true, REUSE_NANOS);
    assertThat(allocator.portsByNodeId()).hasSize(2).containsEntry(1, FIRST + 1);
  }

  private static Map<Integer, Integer> allocate(int portCount, List<Integer> nodeIds) {
    var allocator = new NodePortAllocator(FIRST, portCount, Map.of());
    allocator.assign(nodeIds, true, 0);
    return allocator.portsByNodeId();
  }
}
