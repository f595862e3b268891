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
  public static final int REPLICAS_MAX = 127;

  String topic = "";
  int number;
  int minimum;
  int size;
  final int[] indexes = new int[REPLICAS_MAX];
  final byte[] marks = new byte[REPLICAS_MAX];

  private final int[] servers;

  PartitionCursor(int[] servers) {
    this.servers = servers;
  }

  public String topic() {
    return topic;
  }

  public int number() {
    return number;
  }

  /** Returns the topic's {@code min.insync.replicas}. */
  public int minimum() {
    return minimum;
  }

  public int size() {
    return size;
  }

  /** Returns the node ID of the replica at the given position. */
  public int replica(int position) {
    return servers[indexes[position]];
  }

  /** Returns the index of the replica's node in {@link PartitionTable#servers()}. */
  public int index(int position) {
    return indexes[position];
  }

  public boolean inSync(int position) {
    return (marks[position] & IN_SYNC) != 0;
  }

  /** Returns whether the replica is an eligible leader outside the ISR (KIP-966). */
  public boolean eligible(int position) {
    return (marks[position] & ELIGIBLE) != 0;
  }

  /**
   * Returns whether the replication factor exceeds min ISR. Otherwise every restart takes the
   * partition below min ISR and waiting cannot help, so it does not block restarts.
   */
  public boolean constrains() {
    return size > minimum;
  }

  /** Returns the name in the form {@code topic-partition}. */
  public String name() {
    return topic + "-" + number;
  }

  public List<Integer> replicas() {
    List<Integer> copy = new ArrayList<>(size);
    for (int i = 0; i < size; i++) {
      copy.add(replica(i));
    }
    return copy;
  }

  public List<Integer> inSync() {
    List<Integer> copy = new ArrayList<>(size);
    for (int i = 0; i < size; i++) {
      if (inSync(i)) {
        copy.add(replica(i));
      }
    }
    return copy;
  }
}
