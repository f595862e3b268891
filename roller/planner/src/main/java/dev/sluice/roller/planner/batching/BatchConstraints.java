// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.batching;

import java.util.Arrays;

/**
 * Immutable constraints on which nodes can share a batch.
 *
 * <p>A limit of one is stored as pairs in a matrix, regardless of the number of partitions. Each
 * distinct larger limit is stored once, as a set of nodes.
 */
public final class BatchConstraints {

  final int nodeCount;
  final int maxBatchSize;
  final int[] weights;
  final BitMatrix conflicts;
  final BitMatrix neighbors;
  final int limitCount;
  final int[] members;
  final int[] offsets;
  final int[] slacks;
  final int[] incident;
  final int[] incidentOffsets;

  private BatchConstraints(Builder builder, int maxBatchSize) {
    if (maxBatchSize < 1) {
      throw new IllegalArgumentException("maxBatchSize must be at least 1: " + maxBatchSize);
    }
    this.maxBatchSize = maxBatchSize;
    nodeCount = builder.nodeCount;
    weights = builder.weights;
    conflicts = builder.conflicts;
    neighbors = builder.neighbors;
    limitCount = builder.limitCount;
    members = Arrays.copyOf(builder.members, builder.offsets[limitCount]);
    offsets = Arrays.copyOf(builder.offsets, limitCount + 1);
    slacks = Arrays.copyOf(builder.slacks, limitCount);
    incidentOffsets = new int[nodeCount + 1];
    for (int member : members) {
      incidentOffsets[member + 1]++;
    }
    for (int i = 0; i < nodeCount; i++) {
      incidentOffsets[i + 1] += incidentOffsets[i];
    }
    incident = new int[members.length];
    int[] next = Arrays.copyOf(incidentOffsets, nodeCount);
    for (int limit = 0; limit < limitCount; limit++) {
      for (int index = offsets[limit]; index < offsets[limit + 1]; index++) {
        incident[next[members[index]]++] = limit;
      }
    }
  }

  /**
   * Creates a builder.
   *
   * @param nodeCount the number of nodes, which are indexed from 0
   */
  public static Builder builder(int nodeCount) {
    int[] ones = new int[nodeCount];
    Arrays.fill(ones, 1);
    return new Builder(nodeCount, ones);
  }

  /** Merges each group into one weighted node. The nodes of a group must not share a limit. */
  BatchConstraints contract(int[] groupOf, int groupCount) {
    int[] sizes = new int[groupCount];
    for (int node = 0; node < nodeCount; node++) {
      sizes[groupOf[node]] += weights[node];
    }
    Builder grouped = new Builder(groupCount, sizes);
    for (int node = 0; node < nodeCount; node++) {
      for (int other = conflicts.nextSetBit(node, 0);
          other >= 0;
          other = conflicts.nextSetBit(node, other + 1)) {
        grouped.addConflict(groupOf[node], groupOf[other]);
      }
    }
    int[] mapped = new int[nodeCount];
    for (int limit = 0; limit < limitCount; limit++) {
      int count = 0;
      for (int index = offsets[limit]; index < offsets[limit + 1]; index++) {
        mapped[count++] = groupOf[members[index]];
      }
      grouped.addLimit(slacks[limit], mapped, count);
    }
    return grouped.build(maxBatchSize);
  }

  /** Returns stricter constraints in which any two nodes that share a limit conflict. */
  BatchConstraints withoutSlack() {
    Builder strict = new Builder(nodeCount, weights);
    strict.conflicts.copyFrom(neighbors);
    strict.neighbors.copyFrom(neighbors);
    return strict.build(maxBatchSize);
  }

  /** Collects and deduplicates limits. */
  public static final class Builder {
    private final int nodeCount;
    private final int[] weights;
    private final BitMatrix conflicts;
    private final BitMatrix neighbors;
    private int[] members = new int[64];
    private int[] offsets = new int[17];
    private int[] slacks = new int[16];
    private int[] hashTable = new int[32];
    private int limitCount;

    private Builder(int nodeCount, int[] weights) {
      this.nodeCount = nodeCount;
      this.weights = weights;
      this.conflicts = new BitMatrix(nodeCount);
      this.neighbors = new BitMatrix(nodeCount);
    }

    /**
     * Allows at most {@code slack} of the first {@code count} nodes in one batch. May reorder the
     * array.
     *
     * @param slack at least 1; a limit that cannot be exceeded is ignored
     */
    public void addLimit(int slack, int[] nodes, int count) {
      if (slack < 1 || count <= slack) {
        return;
      }
      if (slack == 1) {
        setAllPairs(nodes, count, conflicts);
        setAllPairs(nodes, count, neighbors);
        return;
      }
      Arrays.sort(nodes, 0, count);
      if (addIfAbsent(slack, nodes, count)) {
        setAllPairs(nodes, count, neighbors);
      }
    }

    /**
     * Builds the constraints.
     *
     * @param maxBatchSize the maximum number of nodes in a batch, at least 1
     */
    public BatchConstraints build(int maxBatchSize) {
      return new BatchConstraints(this, maxBatchSize);
    }

    private void addConflict(int first, int second) {
      conflicts.set(first, second);
      neighbors.set(first, second);
    }

    private static void setAllPairs(int[] nodes, int count, BitMatrix matrix) {
      for (int i = 1; i < count; i++) {
        for (int j = 0; j < i; j++) {
          matrix.set(nodes[i], nodes[j]);
        }
      }
    }

    private boolean addIfAbsent(int slack, int[] nodes, int count) {
      int index = findSlot(slack, nodes, count);
      if (hashTable[index] != 0) {
        return false;
      }
      int from = offsets[limitCount];
      if (from + count > members.length) {
        members = Arrays.copyOf(members, Math.max(from + count, 2 * members.length));
      }
      if (limitCount == slacks.length) {
        slacks = Arrays.copyOf(slacks, 2 * limitCount);
        offsets = Arrays.copyOf(offsets, 2 * limitCount + 1);
      }
      System.arraycopy(nodes, 0, members, from, count);
      slacks[limitCount] = slack;
      offsets[++limitCount] = from + count;
      hashTable[index] = limitCount;
      if (2 * limitCount > hashTable.length) {
        rehash();
      }
      return true;
    }

    private int findSlot(int slack, int[] nodes, int count) {
      int index = initialSlot(slack, nodes, 0, count);
      while (hashTable[index] != 0 && !matches(hashTable[index] - 1, slack, nodes, count)) {
        index = (index + 1) & (hashTable.length - 1);
      }
      return index;
    }

    private boolean matches(int limit, int slack, int[] nodes, int count) {
      return slacks[limit] == slack
          && Arrays.equals(members, offsets[limit], offsets[limit + 1], nodes, 0, count);
    }

    private int initialSlot(int slack, int[] nodes, int from, int to) {
      int hash = slack;
      for (int i = from; i < to; i++) {
        hash = 31 * hash + nodes[i];
      }
      hash *= 0x9E3779B9;
      return (hash ^ (hash >>> 15)) & (hashTable.length - 1);
    }

    private void rehash() {
      hashTable = new int[2 * hashTable.length];
      for (int limit = 0; limit < limitCount; limit++) {
        int index = initialSlot(slacks[limit], members, offsets[limit], offsets[limit + 1]);
        while (hashTable[index] != 0) {
          index = (index + 1) & (hashTable.length - 1);
        }
        hashTable[index] = limit + 1;
      }
    }
  }
}
