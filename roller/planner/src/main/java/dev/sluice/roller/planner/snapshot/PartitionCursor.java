// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.snapshot;

import java.util.ArrayList;
import java.util.List;
import java.util.function.IntPredicate;

/**
 * A view of the current partition in {@link PartitionTable#forEach}. The instance is reused, so
 * callers must copy any values that they keep.
 */
public final class PartitionCursor {

  static final int IN_SYNC = 1;
  static final int ELIGIBLE = 2;

  /** The maximum number of replicas that the encoding supports. */
  public static final int MAX_REPLICAS = 127;

  String topic = "";
  int partition;
  int[] minIsrs = {1};
  boolean uncleanElection;
  int replicaCount;
  int leaderPosition;
  int lastLeaderPosition;
  final int[] nodeIndexes = new int[MAX_REPLICAS];
  final byte[] flags = new byte[MAX_REPLICAS];

  private final int[] nodeIds;

  PartitionCursor(int[] nodeIds) {
    this.nodeIds = nodeIds;
  }

  public String topic() {
    return topic;
  }

  public int partition() {
    return partition;
  }

  /**
   * Returns the {@code min.insync.replicas} that restarts must maintain. Each leader applies its
   * own default (Partition.effectiveMinIsr), so if the brokers disagree, this is the highest value
   * that leaves a spare replica.
   */
  public int minIsr() {
    for (int i = minIsrs.length - 1; i >= 0; i--) {
      if (minIsrs[i] < replicaCount) {
        return minIsrs[i];
      }
    }
    return minIsrs[0];
  }

  /** Returns whether any restart of a replica can cause an outage, even in a healthy cluster. */
  public boolean isFragile() {
    return replicaCount <= minIsrs[minIsrs.length - 1];
  }

  /** Returns the position of the leader among the replicas, or -1 if the partition is offline. */
  public int leaderPosition() {
    return leaderPosition;
  }

  public boolean isOffline() {
    return leaderPosition < 0;
  }

  public boolean isLedBy(int nodeId) {
    return !isOffline() && replica(leaderPosition) == nodeId;
  }

  /** Returns whether the node is the preferred leader and in sync, but does not lead. */
  public boolean awaitsPreferredLeader(int nodeId) {
    return replica(0) == nodeId && isInSync(0) && leaderPosition > 0;
  }

  /**
   * Returns whether the partition is offline, or has fewer in-sync replicas than writes may need. A
   * leader needs no more replicas than the partition has, including those that a reassignment is
   * adding (Partition.effectiveMinIsr). Kafka 3.6 lacks that limit, but there such a partition
   * never accepts {@code acks=all}.
   */
  public boolean isUnderMinIsr() {
    return isOffline() || isrSize() < Math.min(minIsrs[minIsrs.length - 1], replicaCount);
  }

  /** Returns whether the partition may be below min ISR without any one of its ISR members. */
  public boolean needsWholeIsr() {
    return isrSize() <= minIsrs[minIsrs.length - 1];
  }

  /**
   * Returns whether the leader refuses {@code acks=all}, even under the lowest min ISR that it may
   * have.
   */
  public boolean rejectsWrites() {
    return isOffline() || isrSize() < Math.min(minIsrs[0], replicaCount);
  }

  /** Returns whether the partition is below min ISR, or has followers of which none is in sync. */
  public boolean isShort() {
    return isUnderMinIsr() || (isrSize() == 1 && replicaCount > 1);
  }

  /**
   * Returns the IDs of the replicas that are out of sync, or of all if the partition is offline.
   */
  public List<Integer> missingReplicas() {
    List<Integer> missingIds = replicas();
    if (!isOffline()) {
      missingIds.removeAll(isr());
    }
    return missingIds;
  }

  /** Returns the node ID of the leader. The partition must not be offline. */
  public int leaderId() {
    return replica(leaderPosition);
  }

  /**
   * Returns whether Kafka may replace the leader with an out-of-sync replica when the leader stops,
   * and so discard acknowledged records (PartitionChangeBuilder.electAnyLeader).
   */
  public boolean risksUncleanElection() {
    return uncleanElection && isrSize() == 1;
  }

  /**
   * Returns whether Kafka may elect an out-of-sync replica. The setting is read only for a topic
   * that has a partition with at most one in-sync replica, or with none that responds.
   */
  public boolean allowsUncleanElection() {
    return uncleanElection;
  }

  /**
   * Returns the IDs of the brokers that had the longest log when the partition lost its leader, or
   * none if that is unknown. When a partition goes offline, its last leader stays in the ISR. With
   * eligible leader replicas, the ISR is emptied, and Kafka notes that leader instead
   * (PartitionChangeBuilder.build and maybeUpdateLastKnownLeader). The other eligible replicas may
   * lack its {@code acks=1} writes.
   */
  public List<Integer> bestCopyIds() {
    if (isrSize() == 0 && lastLeaderPosition >= 0) {
      return List.of(replica(lastLeaderPosition));
    }
    return isr();
  }

  public boolean allReplicasMatch(IntPredicate nodeIdMatches) {
    return !hasReplica(nodeIdMatches.negate());
  }

  public boolean hasReplica(IntPredicate nodeIdMatches) {
    for (int i = 0; i < replicaCount; i++) {
      if (nodeIdMatches.test(replica(i))) {
        return true;
      }
    }
    return false;
  }

  public int isrSize() {
    int size = 0;
    for (int i = 0; i < replicaCount; i++) {
      size += isInSync(i) ? 1 : 0;
    }
    return size;
  }

  public int replicaCount() {
    return replicaCount;
  }

  /** Returns the node ID of the replica at the given position. */
  public int replica(int position) {
    return nodeIds[nodeIndexes[position]];
  }

  /** Returns the index of the replica's node in {@link PartitionTable#nodeIds()}. */
  public int nodeIndex(int position) {
    return nodeIndexes[position];
  }

  public boolean isInSync(int position) {
    return (flags[position] & IN_SYNC) != 0;
  }

  /** Returns whether the replica is an eligible leader outside the ISR (KIP-966). */
  public boolean isEligibleLeader(int position) {
    return (flags[position] & ELIGIBLE) != 0;
  }

  /**
   * Returns whether the replication factor exceeds min ISR. Otherwise every restart takes the
   * partition below min ISR and waiting cannot help, so min ISR does not block restarts.
   */
  public boolean hasSpareReplica() {
    return replicaCount > minIsr();
  }

  /** Returns the name in the form {@code topic-partition}. */
  public String name() {
    return topic + "-" + partition;
  }

  public List<Integer> replicas() {
    List<Integer> copy = new ArrayList<>(replicaCount);
    for (int i = 0; i < replicaCount; i++) {
      copy.add(replica(i));
    }
    return copy;
  }

  public List<Integer> isr() {
    List<Integer> copy = new ArrayList<>(replicaCount);
    for (int i = 0; i < replicaCount; i++) {
      if (isInSync(i)) {
        copy.add(replica(i));
      }
    }
    return copy;
  }

  public List<Integer> eligibleLeaders() {
    List<Integer> copy = new ArrayList<>(replicaCount);
    for (int i = 0; i < replicaCount; i++) {
      if (isEligibleLeader(i)) {
        copy.add(replica(i));
      }
    }
    return copy;
  }

  /** Returns whether the partition has a leader, and a replica on the node that is not in sync. */
  public boolean lags(int nodeId) {
    for (int i = 0; i < replicaCount(); i++) {
      if (replica(i) == nodeId) {
        return !isInSync(i) && !isOffline();
      }
    }
    return false;
  }
}
