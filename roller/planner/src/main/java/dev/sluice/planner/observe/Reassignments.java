package dev.sluice.planner.observe;

import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The partition reassignments in progress.
 *
 * @param byNode sample partition names for each node involved in a reassignment
 */
public record Reassignments(SortedMap<Integer, String> byNode) {

  public Reassignments {
    byNode = Collections.unmodifiableSortedMap(new TreeMap<>(byNode));
  }

  public static Reassignments of(Map<Integer, String> byNode) {
    return new Reassignments(new TreeMap<>(byNode));
  }
}
