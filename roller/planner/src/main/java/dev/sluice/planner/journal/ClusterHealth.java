package dev.sluice.planner.journal;

import dev.sluice.planner.model.PartitionSet;
import dev.sluice.planner.observe.PartitionTable;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The health of a cluster at one moment, for comparison with a later one.
 *
 * @param activeNodes the nodes that serve
 * @param laggingVoters the voters that are not caught up
 * @param outOfSyncCounts the number of out-of-sync replicas of each active node that has any
 * @param underMinIsr includes the offline partitions
 */
public record ClusterHealth(
    Set<Integer> activeNodes,
    Set<Integer> laggingVoters,
    Map<Integer, Integer> outOfSyncCounts,
    PartitionSet offline,
    PartitionSet underMinIsr) {
  /** Tolerates no problem. Stands in for a health that was never observed. */
  public static final ClusterHealth PERFECT =
      new ClusterHealth(Set.of(), Set.of(), Map.of(), PartitionSet.EMPTY, PartitionSet.EMPTY);

  public ClusterHealth {
    activeNodes = Collections.unmodifiableSet(new TreeSet<>(activeNodes));
    laggingVoters = Collections.unmodifiableSet(new TreeSet<>(laggingVoters));
    outOfSyncCounts = Collections.unmodifiableMap(new TreeMap<>(outOfSyncCounts));
  }

  public int outOfSyncCount(int nodeId) {
    return outOfSyncCounts.getOrDefault(nodeId, 0);
  }

  /** Returns a copy that no longer tolerates the replicas that have caught up since. */
  public ClusterHealth withCaughtUp(PartitionTable table) {
    Map<Integer, Integer> counts = new TreeMap<>(outOfSyncCounts);
    counts.replaceAll((id, count) -> Math.min(count, table.outOfSyncCount(id)));
    counts.values().removeIf(count -> count == 0);
    return new ClusterHealth(activeNodes, laggingVoters, counts, offline, underMinIsr);
  }
}
