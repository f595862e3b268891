// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.model;

import dev.sluice.roller.planner.snapshot.PartitionCursor;
import dev.sluice.roller.planner.snapshot.PartitionTable;
import java.util.Collections;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A set of partitions that takes bounded memory.
 *
 * @param names the first {@link #MAX_NAMES} partitions
 * @param count the number of all partitions
 */
public record PartitionSet(Set<String> names, int count) {
  public static final PartitionSet EMPTY = new PartitionSet(Set.of(), 0);

  public static final int MAX_NAMES = 1_000;
  private static final int MAX_NAMES_IN_MESSAGE = 5;

  public PartitionSet {
    names = Collections.unmodifiableSet(new TreeSet<>(names));
  }

  public static PartitionSet of(PartitionTable table, Predicate<PartitionCursor> filter) {
    Set<String> names = new TreeSet<>();
    int[] count = {0};
    table.forEach(
        partition -> {
          if (filter.test(partition) && ++count[0] <= MAX_NAMES) {
            names.add(partition.name());
          }
        });
    return count[0] == 0 ? EMPTY : new PartitionSet(names, count[0]);
  }

  /** Returns whether the set knows the name of each of its partitions. */
  public boolean isComplete() {
    return count == names.size();
  }

  /** Returns whether the partition is among those whose names the set knows. */
  public boolean contains(PartitionCursor partition) {
    return !names.isEmpty() && names.contains(partition.name());
  }

  public boolean isEmpty() {
    return count == 0;
  }

  /**
   * Returns the partitions that have newly got the problem which this set records.
   *
   * <p>If this set is too large to know all its names, it can only tell by how many the partitions
   * with the problem have grown. That count must include the irrelevant ones, as this set does.
   */
  public PartitionSet findNew(
      PartitionTable table,
      Predicate<PartitionCursor> hasProblem,
      Predicate<PartitionCursor> isRelevant) {
    PartitionSet found = of(table, hasProblem.and(isRelevant).and(Predicate.not(this::contains)));
    if (isComplete()) {
      return found;
    }
    int growth = of(table, hasProblem).count - count;
    return new PartitionSet(Set.of(), Math.clamp(growth, 0, found.count));
  }

  /** Adds partitions that are not in this set. */
  public PartitionSet plus(PartitionSet other) {
    if (other.isEmpty()) {
      return this;
    }
    Set<String> all =
        Stream.concat(names.stream(), other.names.stream())
            .limit(MAX_NAMES)
            .collect(Collectors.toSet());
    return new PartitionSet(all, count + other.count);
  }

  /**
   * Returns the partitions of this set that match a filter. If this set is too large to know all
   * its names, the result is only the smaller of the counts.
   */
  public PartitionSet retain(PartitionTable table, Predicate<PartitionCursor> filter) {
    if (isEmpty()) {
      return this;
    }
    if (!isComplete()) {
      return new PartitionSet(Set.of(), Math.min(count, of(table, filter).count));
    }
    return of(table, filter.and(this::contains));
  }

  /** Returns the number of partitions and a few examples. */
  public String describe() {
    String examples = names.stream().limit(MAX_NAMES_IN_MESSAGE).collect(Collectors.joining(", "));
    return PlannerMessageFormat.count(count, "partition")
        + (examples.isEmpty()
            ? ""
            : " (" + examples + (count > MAX_NAMES_IN_MESSAGE ? ", ...)" : ")"));
  }
}
