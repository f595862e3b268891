package dev.sluice.planner.batching;

import dev.sluice.planner.batching.BatchAssigner.Filled;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;

/** Heuristically divides nodes into as few batches as the constraints allow. */
public final class BatchSolver {

  /** The maximum number of steps spent improving an assignment. A step takes a few nanoseconds. */
  static final long WORK_MAX = 20_000_000;

  static final int ROUNDS_WITHOUT_GAIN_MAX = 200;

  private BatchSolver() {}

  /**
   * Returns batches that contain each node once and satisfy all limits. They are ordered by
   * descending size, then by lowest node, and no later node could join the first batch. The result
   * is deterministic.
   */
  public static List<int[]> of(BatchConstraints puzzle) {
    if (puzzle.nodes == 0) {
      return List.of();
    }
    int bound = lowerBound(puzzle);
    Filled best = new BatchAssigner(puzzle).bySaturation();
    if (best.batches() > bound && puzzle.limits > 0) {
      Filled grouped = byGroups(puzzle);
      best = grouped.batches() < best.batches() ? grouped : best;
    }
    if (best.batches() > bound) {
      best = improve(puzzle, best, bound);
    }
    List<int[]> batches =
        new ArrayList<>(lists(new BatchAssigner(puzzle).inOrder(order(best, largestFirst(best)))));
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
  private static Filled byGroups(BatchConstraints puzzle) {
    Filled groups = new BatchAssigner(puzzle.strict()).bySaturation();
    BatchConstraints between = puzzle.between(groups.batchOf(), groups.batches());
    Filled together = new BatchAssigner(between).bySaturation();
    int[] batchOf = new int[puzzle.nodes];
    Arrays.setAll(batchOf, node -> together.batchOf()[groups.batchOf()[node]]);
    return new Filled(batchOf, together.batches(), groups.work() + together.work());
  }

  /**
   * Applies iterated greedy coloring, which reorders whole batches and never increases their
   * number.
   */
  private static Filled improve(BatchConstraints puzzle, Filled start, int bound) {
    SplittableRandom chance = new SplittableRandom(puzzle.nodes);
    Filled best = start;
    Filled current = start;
    long work = 0;
    for (int idle = 0; idle < ROUNDS_WITHOUT_GAIN_MAX && work < WORK_MAX; idle++) {
      Integer[] batches = idle % 2 == 0 ? shuffled(current, chance) : backwards(current);
      current = new BatchAssigner(puzzle).inOrder(order(current, batches));
      work += current.work();
      if (current.batches() < best.batches()) {
        best = current;
        idle = 0;
        if (best.batches() <= bound) {
          break;
        }
      }
    }
    return best;
  }

  /** Returns a lower bound on the number of batches, which may not be achievable. */
  private static int lowerBound(BatchConstraints puzzle) {
    int total = Arrays.stream(puzzle.weights).sum();
    int bound = Math.ceilDiv(total, puzzle.sizeMax);
    for (int limit = 0; limit < puzzle.limits; limit++) {
      int members = puzzle.offsets[limit + 1] - puzzle.offsets[limit];
      bound = Math.max(bound, Math.ceilDiv(members, puzzle.slacks[limit]));
    }
    return Math.max(bound, clique(puzzle.conflicts, puzzle.nodes));
  }

  /** Returns the size of a set of mutually conflicting nodes, not necessarily the largest. */
  private static int clique(BitMatrix conflicts, int nodes) {
    List<Integer> members = new ArrayList<>();
    Integer[] order = new Integer[nodes];
    Arrays.setAll(order, i -> i);
    Arrays.sort(order, Comparator.comparingInt(node -> -conflicts.count(node)));
    for (int node : order) {
      if (members.stream().allMatch(member -> conflicts.get(member, node))) {
        members.add(node);
      }
    }
    return members.size();
  }

  private static Integer[] largestFirst(Filled filled) {
    List<int[]> lists = lists(filled);
    Integer[] batches = numbers(filled.batches());
    Arrays.sort(
        batches,
        Comparator.<Integer>comparingInt(batch -> -lists.get(batch).length)
            .thenComparingInt(batch -> lists.get(batch)[0]));
    return batches;
  }

  private static Integer[] backwards(Filled filled) {
    Integer[] batches = new Integer[filled.batches()];
    Arrays.setAll(batches, i -> filled.batches() - 1 - i);
    return batches;
  }

  private static Integer[] shuffled(Filled filled, SplittableRandom chance) {
    Integer[] batches = numbers(filled.batches());
    for (int i = batches.length - 1; i > 0; i--) {
      int j = chance.nextInt(i + 1);
      Integer kept = batches[i];
      batches[i] = batches[j];
      batches[j] = kept;
    }
    return batches;
  }

  private static Integer[] numbers(int count) {
    Integer[] numbers = new Integer[count];
    Arrays.setAll(numbers, i -> i);
    return numbers;
  }

  private static int[] order(Filled filled, Integer[] batches) {
    List<int[]> lists = lists(filled);
    return Arrays.stream(batches).flatMapToInt(batch -> Arrays.stream(lists.get(batch))).toArray();
  }

  private static List<int[]> lists(Filled filled) {
    List<List<Integer>> lists = new ArrayList<>();
    for (int batch = 0; batch < filled.batches(); batch++) {
      lists.add(new ArrayList<>());
    }
    for (int node = 0; node < filled.batchOf().length; node++) {
      lists.get(filled.batchOf()[node]).add(node);
    }
    return lists.stream().map(list -> list.stream().mapToInt(Integer::intValue).toArray()).toList();
  }
}
