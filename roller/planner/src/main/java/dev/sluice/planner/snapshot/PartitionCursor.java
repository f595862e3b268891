package dev.sluice.planner.snapshot;

import java.util.ArrayList;
import java.util.List;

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
  int minIsr;
  int replicaCount;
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

  /** Returns the topic's {@code min.insync.replicas}. */
  public int minIsr() {
    return minIsr;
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
    return replicaCount > minIsr;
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
}
