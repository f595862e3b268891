package dev.sluice.planner.snapshot;

import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The partition reassignments in progress.
 *
 * @param byServer sample partition names for each node involved in a reassignment
 */
public record Reassignments(SortedMap<Integer, String> byServer) {

  public static final Reassignments NONE = new Reassignments(new TreeMap<>());

  public Reassignments {
    byServer = Collections.unmodifiableSortedMap(new TreeMap<>(byServer));
  }

  public static Reassignments of(Map<Integer, String> byServer) {
    return new Reassignments(new TreeMap<>(byServer));
  }
}
