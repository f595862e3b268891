// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.roll;

import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Producers that write with {@code acks=all}, and the cause of each failure that they see. The
 * causes come from the faults that the simulation has injected, and from no rule of the planner.
 */
final class SimProducers {

  private final SimKafkaCluster cluster;

  /** Since when writes to a partition fail because of the change that the roll gave its leader. */
  private final Map<SimPartition, Instant> harmedSince = new HashMap<>();

  SimProducers(SimKafkaCluster cluster) {
    this.cluster = cluster;
  }

  void afterEvent() {
    for (SimPartition partition : cluster.partitions) {
      if (partition.hasWrites && isHarmedByChange(partition)) {
        harmedSince.putIfAbsent(partition, cluster.time.now());
      } else {
        harmedSince.remove(partition);
      }
    }
  }

  /** Returns a partition whose writes a leader's change has made fail for at least some time. */
  Optional<SimPartition> findHarmedBy(SimNode leader, Duration duration) {
    Instant cutoff = cluster.time.now().minus(duration);
    for (SimPartition partition : cluster.partitions) {
      Instant since = harmedSince.getOrDefault(partition, Instant.MAX);
      if (partition.leader == leader.id && since.isBefore(cutoff) && isVisible(partition)) {
        return Optional.of(partition);
      }
    }
    return Optional.empty();
  }

  /** Returns a partition that rejects writes, and would accept them without its leader's change. */
  Optional<SimPartition> findRejectingBecauseOfChange() {
    for (SimPartition partition : cluster.partitions) {
      boolean rejects = partition.rejectsWrites() && harmedSince.containsKey(partition);
      if (rejects && isVisible(partition)) {
        return Optional.of(partition);
      }
    }
    return Optional.empty();
  }

  /** Returns whether a partition rejects writes, and lacks a replica because of the roll. */
  boolean rejectsWritesBecauseOfRoll(SimPartition partition) {
    if (!partition.rejectsWrites()) {
      return false;
    }
    return (partition.stoppedByRoll & partition.missingReplicas()) != 0
        || isHarmedByChange(partition);
  }

  private boolean isVisible(SimPartition partition) {
    return !partition.isHidden(cluster.time.now());
  }

  /** Returns whether a write fails or hangs, and would succeed without the leader's change. */
  private boolean isHarmedByChange(SimPartition partition) {
    if (partition.isOffline()) {
      return false;
    }
    SimNode leader = cluster.nodes.get(partition.leader);
    if (leader.defect == SimNode.Defect.NONE || !leader.startedByRoll || !leader.isServing()) {
      return false;
    }
    int heldBack = 0;
    for (SimNode follower : cluster.nodes) {
      if (follower.id != leader.id && isHeldBack(partition, leader, follower)) {
        heldBack |= follower.bit();
      }
    }
    if (!partition.rejectsWrites()) {
      return (heldBack & partition.isr) != 0; // The write waits for that follower.
    }
    return Integer.bitCount(partition.isr | heldBack) >= partition.requiredReplicas();
  }

  /** Returns whether nothing but the leader's defect keeps a follower from being in sync. */
  private boolean isHeldBack(SimPartition partition, SimNode leader, SimNode follower) {
    Instant now = cluster.time.now();
    boolean healthy =
        partition.hasReplica(follower.id)
            && partition.adding != follower.bit()
            && follower.isServing()
            && !follower.hasLost(partition)
            && !now.isBefore(follower.stalledUntil)
            && !now.isBefore(follower.catchesUpAt);
    return healthy
        && (leader.locksOut(follower, now) || cluster.replication.fallsBehind(partition));
  }
}
