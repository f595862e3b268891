// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.batching;

import java.util.Arrays;
import java.util.BitSet;

/** Assigns nodes to batches by greedy graph coloring. Each instance produces one assignment. */
final class BatchAssigner {

  private final BatchConstraints constraints;
  private final int[] batchOf;
  private final BitSet[] forbiddenBatches;
  private final int[] batchSizes;
  private int batchCount;
  private long cost;

  BatchAssigner(BatchConstraints constraints) {
    this.constraints = constraints;
    this.batchOf = new int[constraints.nodeCount];
    this.forbiddenBatches = new BitSet[constraints.nodeCount];
    this.batchSizes = new int[constraints.nodeCount];
    Arrays.fill(batchOf, -1);
    Arrays.setAll(forbiddenBatches, _ -> new BitSet());
  }

  /** Assigns the node with the most forbidden batches first, breaking ties by degree (DSatur). */
  Assignment assignBySaturation() {
    int[] degree = new int[constraints.nodeCount];
    Arrays.setAll(degree, constraints.neighbors::cardinality);
    for (int step = 0; step < constraints.nodeCount; step++) {
      int best = -1;
      int bestSaturation = -1;
      for (int node = 0; node < constraints.nodeCount; node++) {
        if (batchOf[node] >= 0) {
          continue;
        }
        int saturation = forbiddenBatches[node].cardinality();
        if (saturation > bestSaturation
            || (saturation == bestSaturation && degree[node] > degree[best])) {
          best = node;
          bestSaturation = saturation;
        }
      }
      assign(best);
    }
    return toAssignment();
  }

  /**
   * Assigns nodes in the given order. If they are grouped by a previous assignment, the batch count
   * cannot grow.
   */
  Assignment assignInOrder(int[] order) {
    for (int node : order) {
      assign(node);
    }
    return toAssignment();
  }

  private Assignment toAssignment() {
    return new Assignment(batchOf, batchCount, cost);
  }

  private void assign(int node) {
    int batch = forbiddenBatches[node].nextClearBit(0);
    while (batch < batchCount
        && batchSizes[batch] + constraints.weights[node] > constraints.maxBatchSize) {
      batch = forbiddenBatches[node].nextClearBit(batch + 1);
    }
    batchCount = Math.max(batchCount, batch + 1);
    batchSizes[batch] += constraints.weights[node];
    batchOf[node] = batch;
    BitMatrix conflicts = constraints.conflicts;
    for (int other = conflicts.nextSetBit(node, 0);
        other >= 0;
        other = conflicts.nextSetBit(node, other + 1)) {
      forbid(other, batch);
    }
    int end = constraints.incidentOffsets[node + 1];
    for (int i = constraints.incidentOffsets[node]; i < end; i++) {
      enforceLimit(constraints.incident[i], batch);
    }
    cost += conflicts.wordsPerRow + (end - constraints.incidentOffsets[node]);
  }

  private void enforceLimit(int limit, int batch) {
    int from = constraints.offsets[limit];
    int to = constraints.offsets[limit + 1];
    int membersInBatch = 0;
    for (int i = from; i < to; i++) {
      membersInBatch += batchOf[constraints.members[i]] == batch ? 1 : 0;
    }
    if (membersInBatch >= constraints.slacks[limit]) {
      for (int i = from; i < to; i++) {
        forbid(constraints.members[i], batch);
      }
    }
    cost += to - from;
  }

  private void forbid(int node, int batch) {
    if (batchOf[node] < 0) {
      forbiddenBatches[node].set(batch);
    }
  }

  /** The batch of each node. */
  static final class Assignment {
    private final int[] batchOf;
    private final int batchCount;
    private final long cost;

    Assignment(int[] batchOf, int batchCount, long cost) {
      this.batchOf = batchOf;
      this.batchCount = batchCount;
      this.cost = cost;
    }

    int[] batchOf() {
      return batchOf;
    }

    int batchCount() {
      return batchCount;
    }

    /** Returns the number of steps that the assignment took, which is used to limit the search. */
    long cost() {
      return cost;
    }
  }
}
