// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.batching;

import dev.sluice.roller.planner.batching.BatchAssigner.Assignment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;

/** Heuristically divides nodes into as few batches as the constraints allow. */
public final class BatchSolver {

  /** The maximum number of steps spent improving an assignment. A step takes a few nanoseconds. */
  static final long MAX_COST = 20_000_000;

  static final int MAX_ROUNDS_WITHOUT_IMPROVEMENT = 200;

  private BatchSolver() {}

  /**
   * Returns batches that contain each node once and satisfy all limits. They are ordered by
   * descending size, then by lowest node, and no later node could join the first batch. The result
   * is deterministic.
   */
  public static List<int[]> solve(BatchConstraints constraints) {
    if (constraints.nodeCount == 0) {
      return List.of();
    }
    int minBatches = lowerBound(constraints);
    Assignment best = new BatchAssigner(constraints).assignBySaturation();
    if (best.batchCount() > minBatches && constraints.limitCount > 0) {
      Assignment grouped = assignByGroups(constraints);
      best = grouped.batchCount() < best.batchCount() ? grouped : best;
    }
    if (best.batchCount() > minBatches) {
      best = improve(constraints, best, minBatches);
    }
    List<int[]> batches =
        new ArrayList<>(
            toBatches(
                new BatchAssigner(constraints).assignInOrder(nodeOrder(best, largestFirst(best)))));
    batches
        .subList(1, batches.size())
        .sort(
            Comparator.<int[]>comparingInt(batch -> -batch.length)
                .thenComparingInt(batch -> batch[0]));
    return batches;
  }

  /**
   * Groups nodes that share no limit, such as the brokers of a rack, then merges groups as slack
   * allows. This finds structure that assigning single nodes misses.
   */
  private static Assignment assignByGroups(BatchConstraints constraints) {
    Assignment groups = new BatchAssigner(constraints.withoutSlack()).assignBySaturation();
    BatchConstraints contracted = constraints.contract(groups.batchOf(), groups.batchCount());
    Assignment groupAssignment = new BatchAssigner(contracted).assignBySaturation();
    int[] batchOf = new int[constraints.nodeCount];
    Arrays.setAll(batchOf, node -> groupAssignment.batchOf()[groups.batchOf()[node]]);
    return new Assignment(
        batchOf, groupAssignment.batchCount(), groups.cost() + groupAssignment.cost());
  }

  /**
   * Applies iterated greedy coloring, which reorders whole batches and never increases their
   * number.
   */
  private static Assignment improve(
      BatchConstraints constraints, Assignment initial, int minBatches) {
    SplittableRandom random = new SplittableRandom(constraints.nodeCount);
    Assignment best = initial;
    Assignment current = initial;
    long cost = 0;
    for (int idleRounds = 0;
        idleRounds < MAX_ROUNDS_WITHOUT_IMPROVEMENT && cost < MAX_COST;
        idleRounds++) {
      Integer[] batches = idleRounds % 2 == 0 ? shuffled(current, random) : reversed(current);
      current = new BatchAssigner(constraints).assignInOrder(nodeOrder(current, batches));
      cost += current.cost();
      if (current.batchCount() < best.batchCount()) {
        best = current;
        idleRounds = 0;
        if (best.batchCount() <= minBatches) {
          break;
        }
      }
    }
    return best;
  }

  /** Returns a lower bound on the number of batches, which may not be achievable. */
  private static int lowerBound(BatchConstraints constraints) {
    int total = Arrays.stream(constraints.weights).sum();
    int minBatches = Math.ceilDiv(total, constraints.maxBatchSize);
    for (int limit = 0; limit < constraints.limitCount; limit++) {
      int members = constraints.offsets[limit + 1] - constraints.offsets[limit];
      minBatches = Math.max(minBatches, Math.ceilDiv(members, constraints.slacks[limit]));
    }
    return Math.max(minBatches, greedyCliqueSize(constraints.conflicts, constraints.nodeCount));
  }

  /** Returns the size of a set of mutually conflicting nodes, not necessarily the largest. */
  private static int greedyCliqueSize(BitMatrix conflicts, int nodeCount) {
    List<Integer> members = new ArrayList<>();
    Integer[] order = new Integer[nodeCount];
    Arrays.setAll(order, i -> i);
    Arrays.sort(order, Comparator.comparingInt(node -> -conflicts.cardinality(node)));
    for (int node : order) {
      if (members.stream().allMatch(member -> conflicts.get(member, node))) {
        members.add(node);
      }
    }
    return members.size();
  }

  private static Integer[] largestFirst(Assignment assignment) {
    List<int[]> nodesByBatch = toBatches(assignment);
    Integer[] batches = range(assignment.batchCount());
    Arrays.sort(
        batches,
        Comparator.<Integer>comparingInt(batch -> -nodesByBatch.get(batch).length)
            .thenComparingInt(batch -> nodesByBatch.get(batch)[0]));
    return batches;
  }

  private static Integer[] reversed(Assignment assignment) {
    Integer[] batches = new Integer[assignment.batchCount()];
    Arrays.setAll(batches, i -> assignment.batchCount() - 1 - i);
    return batches;
  }

  private static Integer[] shuffled(Assignment assignment, SplittableRandom random) {
    Integer[] batches = range(assignment.batchCount());
    for (int i = batches.length - 1; i > 0; i--) {
      int j = random.nextInt(i + 1);
      Integer swapped = batches[i];
      batches[i] = batches[j];
      batches[j] = swapped;
    }
    return batches;
  }

  private static Integer[] range(int count) {
    Integer[] numbers = new Integer[count];
    Arrays.setAll(numbers, i -> i);
    return numbers;
  }

  private static int[] nodeOrder(Assignment assignment, Integer[] batches) {
    List<int[]> nodesByBatch = toBatches(assignment);
    return Arrays.stream(batches)
        .flatMapToInt(batch -> Arrays.stream(nodesByBatch.get(batch)))
        .toArray();
  }

  private static List<int[]> toBatches(Assignment assignment) {
    List<List<Integer>> nodesByBatch = new ArrayList<>();
    for (int batch = 0; batch < assignment.batchCount(); batch++) {
      nodesByBatch.add(new ArrayList<>());
    }
    for (int node = 0; node < assignment.batchOf().length; node++) {
      nodesByBatch.get(assignment.batchOf()[node]).add(node);
    }
    return nodesByBatch.stream()
        .map(list -> list.stream().mapToInt(Integer::intValue).toArray())
        .toList();
  }
}
