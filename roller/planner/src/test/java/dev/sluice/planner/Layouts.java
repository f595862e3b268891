package dev.sluice.planner;

import dev.sluice.planner.config.ConfigDiff;
import dev.sluice.planner.snapshot.ClusterSnapshot;
import dev.sluice.planner.snapshot.NodeStatus;
import dev.sluice.planner.snapshot.Observed;
import dev.sluice.planner.snapshot.PartitionTable;
import dev.sluice.planner.snapshot.PlatformStatus;
import dev.sluice.planner.snapshot.ProcessState;
import dev.sluice.planner.snapshot.QuorumStatus;
import dev.sluice.planner.snapshot.QuorumStatus.Replica;
import dev.sluice.planner.snapshot.Reassignments;
import dev.sluice.planner.snapshot.RecoveryStatus;
import dev.sluice.planner.snapshot.Role;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;

/**
 * Generates large clusters in which all brokers are ready and outdated and all replicas are in
 * sync.
 */
final class Layouts {

  static final int PARTITIONS_PER_TOPIC = 100;
  static final String UNAWARE_TOPIC = "placed-by-hand";

  private static final Instant NOW = Instant.parse("2026-03-01T00:00:00Z");

  private final SplittableRandom chance;
  private final int servers;

  Layouts(int servers, long seed) {
    this.servers = servers;
    this.chance = new SplittableRandom(seed);
  }

  /**
   * Places each replica in a different random rack. Broker {@code b} is in rack {@code b % racks}.
   */
  PartitionTable rackAware(int partitions, int racks, int replication, int minimum, int unaware) {
    PartitionTable.Builder builder = PartitionTable.builder();
    for (int i = 0; i < partitions; i++) {
      begin(builder, i, "topic-", minimum);
      int[] chosen = distinct(racks, replication);
      for (int r = 0; r < replication; r++) {
        chosen[r] += racks * chance.nextInt((servers - chosen[r] + racks - 1) / racks);
      }
      builder.partition(i % PARTITIONS_PER_TOPIC, chosen, chosen);
    }
    builder.topic(UNAWARE_TOPIC, minimum);
    for (int i = 0; i < unaware; i++) {
      int[] chosen = distinct(servers, replication);
      builder.partition(i, chosen, chosen);
    }
    return builder.build();
  }

  PartitionTable random(int partitions, int replication, int minimum) {
    PartitionTable.Builder builder = PartitionTable.builder();
    for (int i = 0; i < partitions; i++) {
      begin(builder, i, "topic-", minimum);
      int[] chosen = distinct(servers, replication);
      builder.partition(i % PARTITIONS_PER_TOPIC, chosen, chosen);
    }
    return builder.build();
  }

  ClusterSnapshot view(PartitionTable partitions) {
    TreeMap<Integer, NodeStatus> readings = new TreeMap<>();
    PlatformStatus platform =
        new PlatformStatus(
            ProcessState.RUNNING, NOW.minus(Duration.ofDays(1)), true, "", "1", "2", List.of());
    for (int id = 0; id < servers; id++) {
      readings.put(
          id,
          new NodeStatus(
              id,
              Set.of(Role.BROKER),
              Observed.known(platform, NOW),
              Observed.known(RecoveryStatus.NOT_RECOVERING, NOW),
              Observed.known(true, NOW),
              Observed.known(false, NOW),
              Observed.known(ConfigDiff.NONE, NOW)));
    }
    Replica voter = new Replica(100_000, QuorumStatus.ANY_DIRECTORY, NOW.toEpochMilli());
    return new ClusterSnapshot(
        NOW,
        readings,
        Observed.known(
            new QuorumStatus(
                OptionalInt.of(voter.id()), List.of(voter), List.of(), Duration.ofSeconds(2)),
            NOW),
        Observed.known(partitions, NOW),
        Observed.known(Reassignments.NONE, NOW),
        Optional.empty());
  }

  private static void begin(
      PartitionTable.Builder builder, int partition, String prefix, int minimum) {
    if (partition % PARTITIONS_PER_TOPIC == 0) {
      builder.topic(prefix + partition / PARTITIONS_PER_TOPIC, minimum);
    }
  }

  private int[] distinct(int bound, int count) {
    int[] chosen = new int[count];
    for (int i = 0; i < count; i++) {
      int candidate = chance.nextInt(bound);
      boolean fresh = true;
      for (int j = 0; j < i; j++) {
        fresh &= chosen[j] != candidate;
      }
      if (fresh) {
        chosen[i] = candidate;
      } else {
        i--;
      }
    }
    return chosen;
  }
}
