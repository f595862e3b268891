// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.roll;

import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;

/**
 * Simulates how far the followers have fetched, and how a leader drops those that lag.
 *
 * <p>A position in a log is the time at which the record was written. A partition with writes gets
 * them all the time, some with {@code acks=1}, so its log end is the current time.
 */
final class SimReplication {

  /** A follower of a slow leader copies the records of one second in this many seconds. */
  private static final int SLOWDOWN = 4;

  private final SimKafkaCluster cluster;
  private Instant advancedAt;

  SimReplication(SimKafkaCluster cluster) {
    this.cluster = cluster;
    this.advancedAt = cluster.time.now();
  }

  /**
   * Kafka looks for lagging followers at intervals of half the lag time (ReplicaManager.startup).
   */
  void start() {
    cluster.time.schedule(
        SimKafkaCluster.REPLICA_LAG_TIME.dividedBy(2),
        () -> {
          advance();
          if (cluster.leader >= 0) { // Only the active controller can change an ISR.
            cluster.partitions.forEach(this::dropLaggingFollowers);
          }
          start();
        });
  }

  /** Returns whether a follower gets records from the partition's leader, however slowly. */
  boolean canFetch(SimPartition partition, SimNode follower) {
    if (partition.isOffline() || follower.hasLost(partition)) {
      return false;
    }
    Instant now = cluster.time.now();
    SimNode leader = cluster.nodes.get(partition.leader);
    return follower.isServing()
        && !now.isBefore(follower.stalledUntil)
        && leader.isServing()
        && !leader.locksOut(follower, now);
  }

  /** Returns whether the followers fetch more slowly than the producers write. */
  boolean fallsBehind(SimPartition partition) {
    return partition.hasWrites
        && !partition.isOffline()
        && cluster.nodes.get(partition.leader).defect == SimNode.Defect.SLOW_FETCHES;
  }

  /** A new leader knows nothing of a follower until its first fetch (Replica.resetReplicaState). */
  void onNewLeader(SimPartition partition) {
    Arrays.fill(partition.caughtUpAt, cluster.time.now());
    partition.fetchedFromLeader = 0;
    for (SimNode node : cluster.nodes) {
      partition.fetchedFromLeader |= canFetch(partition, node) ? node.bit() : 0;
    }
  }

  /** Lets the followers fetch what was written since the last call. */
  void advance() {
    Instant now = cluster.time.now();
    Duration elapsed = Duration.between(advancedAt, now);
    advancedAt = now;
    for (SimPartition partition : cluster.partitions) {
      Instant replicatedUpTo = now;
      for (SimNode node : cluster.nodes) {
        if (partition.isInSync(node.id) && partition.leader != node.id) {
          fetch(partition, node, elapsed);
          if (partition.caughtUpAt[node.id].isBefore(replicatedUpTo)) {
            replicatedUpTo = partition.caughtUpAt[node.id];
          }
        }
      }
      // Below min ISR, the high watermark stands still (Partition.maybeIncrementLeaderHW).
      if (!partition.rejectsWrites()) {
        partition.highWatermark = replicatedUpTo;
      }
    }
  }

  private void fetch(SimPartition partition, SimNode follower, Duration elapsed) {
    Instant now = cluster.time.now();
    if (canFetch(partition, follower)) {
      partition.fetchedFromLeader |= follower.bit();
      Instant slowly = partition.caughtUpAt[follower.id].plus(elapsed.dividedBy(SLOWDOWN));
      boolean behind = fallsBehind(partition) && slowly.isBefore(now);
      partition.caughtUpAt[follower.id] = behind ? slowly : now;
    } else if (!partition.hasWrites && (partition.fetchedFromLeader & follower.bit()) != 0) {
      // Equal end offsets keep a follower in the ISR without any fetch (ReplicaState.isCaughtUp).
      partition.caughtUpAt[follower.id] = now;
    }
  }

  private void dropLaggingFollowers(SimPartition partition) {
    if (partition.isOffline() || !cluster.nodes.get(partition.leader).isServing()) {
      return;
    }
    Instant now = cluster.time.now();
    Instant cutoff = now.minus(SimKafkaCluster.REPLICA_LAG_TIME);
    for (SimNode node : cluster.nodes) {
      boolean follows = partition.isInSync(node.id) && partition.leader != node.id;
      if (follows && partition.caughtUpAt[node.id].isBefore(cutoff)) {
        cluster.trace.append(now + " node " + node.id + " drops out of " + partition);
        partition.leaveIsr(node.id, now);
        partition.isolatedAt = now;
        cluster.scheduleReplicaCatchUp(node, node.epoch);
      }
    }
  }
}
