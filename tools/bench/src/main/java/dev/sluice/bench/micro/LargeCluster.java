package dev.sluice.bench.micro;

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
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;

/**
 * Generates a healthy cluster in which every broker needs a restart. Each partition has one replica
 * in each of three racks and a minimum ISR of two.
 *
 * @param servers the number of brokers, at least 3; the rack is the node ID modulo 3
 * @param partitions the total number of partitions, 100 per topic
 * @param seed the seed for replica placement
 */
record LargeCluster(int servers, int partitions, long seed) {

  private static final int RACKS = 3;
  private static final int MINIMUM_IN_SYNC = 2;
  private static final int PARTITIONS_PER_TOPIC = 100;
  private static final int CONTROLLER = 100_000;
  private static final Instant NOW = Instant.parse("2026-03-01T00:00:00Z");

  ClusterSnapshot view() {
    SortedMap<Integer, NodeStatus> readings = new TreeMap<>();
    for (int id = 0; id < servers; id++) {
      readings.put(id, outdated(id));
    }
    Replica voter = new Replica(CONTROLLER, QuorumStatus.ANY_DIRECTORY, NOW.toEpochMilli());
    QuorumStatus quorum =
        new QuorumStatus(
            OptionalInt.of(CONTROLLER), List.of(voter), List.of(), Duration.ofSeconds(2));
    return new ClusterSnapshot(
        NOW,
        readings,
        Observed.known(quorum, NOW),
        Observed.known(placed(), NOW),
        Observed.known(Reassignments.NONE, NOW),
        Optional.empty());
  }

  private static NodeStatus outdated(int id) {
    PlatformStatus running =
        new PlatformStatus(
            ProcessState.RUNNING,
            NOW.minus(Duration.ofDays(1)),
            true,
            "",
            "as it runs",
            "as it should be",
            List.of());
    return new NodeStatus(
        id,
        Set.of(Role.BROKER),
        Observed.known(running, NOW),
        Observed.known(RecoveryStatus.NOT_RECOVERING, NOW),
        Observed.known(true, NOW),
        Observed.known(false, NOW),
        Observed.known(ConfigDiff.NONE, NOW));
  }

  private PartitionTable placed() {
    SplittableRandom chance = new SplittableRandom(seed);
    PartitionTable.Builder builder = PartitionTable.builder();
    int[] replicas = new int[RACKS];
    for (int i = 0; i < partitions; i++) {
      if (i % PARTITIONS_PER_TOPIC == 0) {
        builder.topic("topic-" + i / PARTITIONS_PER_TOPIC, MINIMUM_IN_SYNC);
      }
      int leading = chance.nextInt(RACKS);
      for (int r = 0; r < RACKS; r++) {
        int rack = (leading + r) % RACKS;
        int serversOfRack = (servers - rack + RACKS - 1) / RACKS;
        replicas[r] = rack + RACKS * chance.nextInt(serversOfRack);
      }
      builder.partition(i % PARTITIONS_PER_TOPIC, replicas, replicas);
    }
    return builder.build();
  }
}
