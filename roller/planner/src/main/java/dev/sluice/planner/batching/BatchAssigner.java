package dev.sluice.planner.batching;

import java.util.Arrays;
import java.util.BitSet;

/** Assigns nodes to batches by greedy graph coloring. Each instance produces one assignment. */
final class BatchAssigner {

  private final BatchConstraints puzzle;
  private final int[] batchOf;
  private final BitSet[] forbidden;
  private final int[] sizes;
  private int batches;
  private long work;

  BatchAssigner(BatchConstraints puzzle) {
    this.puzzle = puzzle;
    this.batchOf = new int[puzzle.nodes];
    this.forbidden = new BitSet[puzzle.nodes];
    this.sizes = new int[puzzle.nodes];
    Arrays.fill(batchOf, -1);
    Arrays.setAll(forbidden, _ -> new BitSet());
  }

  /** Assigns the node with the most forbidden batches first, breaking ties by degree (DSatur). */
  Filled bySaturation() {
    int[] degree = new int[puzzle.nodes];
    Arrays.setAll(degree, puzzle.sharing::count);
    for (int step = 0; step < puzzle.nodes; step++) {
      int best = -1;
      int bestSaturation = -1;
      for (int node = 0; node < puzzle.nodes; node++) {
        if (batchOf[node] >= 0) {
          continue;
        }
        int saturation = forbidden[node].cardinality();
        if (saturation > bestSaturation
            || (saturation == bestSaturation && degree[node] > degree[best])) {
          best = node;
          bestSaturation = saturation;
        }
      }
      put(best);
    }
    return filled();
  }

  /**
   * Assigns nodes in the given order. If they are grouped by a previous assignment, the batch count
   * cannot grow.
   */
  Filled inOrder(int[] order) {
    for (int node : order) {
      put(node);
    }
    return filled();
  }

  private Filled filled() {
    return new Filled(batchOf, batches, work);
  }

  private void put(int node) {
    int batch = forbidden[node].nextClearBit(0);
    while (batch < batches && sizes[batch] + puzzle.weights[node] > puzzle.sizeMax) {
      batch = forbidden[node].nextClearBit(batch + 1);
    }
    batches = Math.max(batches, batch + 1);
    sizes[batch] += puzzle.weights[node];
    batchOf[node] = batch;
    BitMatrix conflicts = puzzle.conflicts;
    for (int other = conflicts.next(node, 0); other >= 0; other = conflicts.next(node, other + 1)) {
      forbid(other, batch);
    }
    int end = puzzle.incidentOffsets[node + 1];
    for (int at = puzzle.incidentOffsets[node]; at < end; at++) {
      fillLimit(puzzle.incident[at], batch);
    }
    work += conflicts.width + (end - puzzle.incidentOffsets[node]);
  }

  private void fillLimit(int limit, int batch) {
    int from = puzzle.offsets[limit];
    int to = puzzle.offsets[limit + 1];
    int together = 0;
    for (int at = from; at < to; at++) {
      together += batchOf[puzzle.members[at]] == batch ? 1 : 0;
    }
    if (together >= puzzle.slacks[limit]) {
      for (int at = from; at < to; at++) {
        forbid(puzzle.members[at], batch);
      }
    }
    work += to - from;
  }

  private void forbid(int node, int batch) {
    if (batchOf[node] < 0) {
      forbidden[node].set(batch);
    }
  }

  /** The batch of each node. */
  static final class Filled {
    private final int[] batchOf;
    private final int batches;
    private final long work;

    Filled(int[] batchOf, int batches, long work) {
      this.batchOf = batchOf;
      this.batches = batches;
      this.work = work;
    }

    int[] batchOf() {
      return batchOf;
    }

    int batches() {
      return batches;
    }

    /** Returns the number of steps that the assignment took, which is used to limit the search. */
    long work() {
      return work;
    }
  }
}
