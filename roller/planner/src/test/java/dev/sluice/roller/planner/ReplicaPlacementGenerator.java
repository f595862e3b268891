// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner;

import dev.sluice.roller.planner.config.ConfigDiff;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.LogRecoveryStatus;
import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.planner.snapshot.NodeStatus;
import dev.sluice.roller.planner.snapshot.Observed;
import dev.sluice.roller.planner.snapshot.Obstacles;
import dev.sluice.roller.planner.snapshot.PartitionTable;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.planner.snapshot.ProcessState;
import dev.sluice.roller.planner.snapshot.QuorumStatus;
import dev.sluice.roller.planner.snapshot.QuorumStatus.Replica;
import dev.sluice.roller.planner.snapshot.Reassignments;
import dev.sluice.roller.planner.snapshot.ServerInfo;
import dev.sluice.roller.planner.snapshot.StartupConfig;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;

/**
 * Generates large clusters in which all brokers are ready and outdated and all replicas are in
 * sync.
 */
final class ReplicaPlacementGenerator {

  static final int PARTITIONS_PER_TOPIC = 100;
  static final String RACK_UNAWARE_TOPIC = "placed-by-hand";

  private static final Instant NOW = Instant.parse("2026-03-01T00:00:00Z");

  private final SplittableRandom random;
  private final int brokerCount;

  ReplicaPlacementGenerator(int brokerCount, long seed) {
    this.brokerCount = brokerCount;
    this.random = new SplittableRandom(seed);
  }

  /**
   * Places each replica in a different random rack. Broker {@code b} is in rack {@code b % racks}.
   */
  PartitionTable rackAware(
      int partitions, int racks, int replicationFactor, int minIsr, int rackUnawareCount) {
    PartitionTable.Builder builder = PartitionTable.builder();
    for (int i = 0; i < partitions; i++) {
      maybeStartTopic(builder, i, "topic-", minIsr);
      int[] replicas = randomDistinct(racks, replicationFactor);
      for (int r = 0; r < replicationFactor; r++) {
        replicas[r] += racks * random.nextInt((brokerCount - replicas[r] + racks - 1) / racks);
      }
      builder.partition(i % PARTITIONS_PER_TOPIC, replicas[0], replicas, replicas, new int[0]);
    }
    builder.topic(RACK_UNAWARE_TOPIC, minIsr);
    for (int i = 0; i < rackUnawareCount; i++) {
      int[] replicas = randomDistinct(brokerCount, replicationFactor);
      builder.partition(i, replicas[0], replicas, replicas, new int[0]);
    }
    return builder.build();
  }

  PartitionTable random(int partitions, int replicationFactor, int minIsr) {
    PartitionTable.Builder builder = PartitionTable.builder();
    for (int i = 0; i < partitions; i++) {
      maybeStartTopic(builder, i, "topic-", minIsr);
      int[] replicas = randomDistinct(brokerCount, replicationFactor);
      builder.partition(i % PARTITIONS_PER_TOPIC, replicas[0], replicas, replicas, new int[0]);
    }
    return builder.build();
  }

  ClusterSnapshot snapshot(PartitionTable partitions) {
    TreeMap<Integer, NodeStatus> statuses = new TreeMap<>();
    PlatformStatus platform =
        new PlatformStatus(
            ProcessState.RUNNING, NOW.minus(Duration.ofDays(1)), true, "", "1", "2", List.of());
    for (int id = 0; id < brokerCount; id++) {
      statuses.put(
          id,
          new NodeStatus(
              id,
              Set.of(NodeRole.BROKER),
              Observed.known(platform, NOW),
              Observed.known(LogRecoveryStatus.NOT_RECOVERING, NOW),
              Observed.known(true, NOW),
              Observed.known(false, NOW),
              Observed.known(ConfigDiff.NONE, NOW),
              ServerInfo.UNKNOWN,
              StartupConfig.UNCHANGED));
    }
    Replica voter = new Replica(100_000, QuorumStatus.NO_DIRECTORY_ID, NOW.toEpochMilli());
    return new ClusterSnapshot(
        NOW,
        statuses,
        Observed.known(
            new QuorumStatus(
                OptionalInt.of(voter.id()), List.of(voter), List.of(), Duration.ofSeconds(2)),
            NOW),
        Observed.known(partitions, NOW),
        Observed.known(Reassignments.of(Map.of()), NOW),
        Obstacles.NONE);
  }

  private static void maybeStartTopic(
      PartitionTable.Builder builder, int partition, String prefix, int minIsr) {
    if (partition % PARTITIONS_PER_TOPIC == 0) {
      builder.topic(prefix + partition / PARTITIONS_PER_TOPIC, minIsr);
    }
  }

  private int[] randomDistinct(int bound, int count) {
    int[] values = new int[count];
    for (int i = 0; i < count; i++) {
      int candidate = random.nextInt(bound);
      boolean unique = true;
      for (int j = 0; j < i; j++) {
        unique &= values[j] != candidate;
      }
      if (unique) {
        values[i] = candidate;
      } else {
        i--;
      }
    }
    return values;
  }
}
