package dev.sluice.planner.journal;

import dev.sluice.planner.model.PartitionSet;
import dev.sluice.planner.observe.PartitionCursor;
import dev.sluice.planner.observe.PartitionTable;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * The health of a cluster at one moment, for comparison with a later one.
 *
 * @param activeNodes the nodes that serve
 * @param laggingVoters the voters that are not caught up
 * @param outOfSync the partitions whose ISR an active node is missing from, by node ID
 * @param underMinIsr includes the offline partitions
 */
public record ClusterHealth(
    Set<Integer> activeNodes,
    Set<Integer> voters,
    Set<Integer> laggingVoters,
    Map<Integer, PartitionSet> outOfSync,
    PartitionSet offline,
    PartitionSet underMinIsr) {

  /**
   * A cluster without problems. If the health before the roll is unknown, this is assumed, so that
   * no problem is excused as having existed before.
   */
  public static final ClusterHealth PERFECT =
      new ClusterHealth(
          Set.of(), Set.of(), Set.of(), Map.of(), PartitionSet.EMPTY, PartitionSet.EMPTY);

  /**
   * The most names of out-of-sync partitions to store, so that the journal fits in a ConfigMap.
   * With more partitions, only their number is compared.
   */
  private static final int MAX_OUT_OF_SYNC_NAMES = 5 * PartitionSet.MAX_NAMES;

  public ClusterHealth {
    activeNodes = Collections.unmodifiableSet(new TreeSet<>(activeNodes));
    voters = Collections.unmodifiableSet(new TreeSet<>(voters));
    laggingVoters = Collections.unmodifiableSet(new TreeSet<>(laggingVoters));
    outOfSync = Collections.unmodifiableMap(new TreeMap<>(outOfSync));
  }

  /**
   * Returns, for each node that lags, the partitions whose ISR it is missing from. Leaves out
   * offline partitions and those that the filter rejects.
   */
  public static Map<Integer, PartitionSet> findOutOfSync(
      PartitionTable table, Set<Integer> nodeIds, Predicate<PartitionCursor> filter) {
    Map<Integer, PartitionSet> sets = new TreeMap<>();
    int names = 0;
    for (int id : new TreeSet<>(nodeIds)) {
      PartitionSet set = findOutOfSync(table, id, filter);
      names += set.names().size();
      if (!set.isEmpty()) {
        sets.put(
            id, names <= MAX_OUT_OF_SYNC_NAMES ? set : new PartitionSet(Set.of(), set.count()));
      }
    }
    return sets;
  }

  private static PartitionSet findOutOfSync(
      PartitionTable table, int nodeId, Predicate<PartitionCursor> filter) {
    return table.outOfSyncCount(nodeId) == 0
        ? PartitionSet.EMPTY
        : PartitionSet.of(table, partition -> partition.lags(nodeId) && filter.test(partition));
  }

  public PartitionSet outOfSync(int nodeId) {
    return outOfSync.getOrDefault(nodeId, PartitionSet.EMPTY);
  }

  public ClusterHealth withQuorum(Set<Integer> newVoters, Set<Integer> newLaggingVoters) {
    return new ClusterHealth(
        activeNodes, newVoters, newLaggingVoters, outOfSync, offline, underMinIsr);
  }

  /**
   * Returns the number of partitions whose ISR lacks the node in the table, but did not lack it
   * when this health was observed. If only counts can be compared, the result may be negative.
   */
  public int newlyOutOfSync(PartitionTable table, int nodeId) {
    PartitionSet before = outOfSync(nodeId);
    if (before.isEmpty() || !before.isComplete()) {
      return table.outOfSyncCount(nodeId) - before.count();
    }
    return findOutOfSync(table, nodeId, partition -> !before.contains(partition)).count();
  }

  /**
   * Returns a copy without the out-of-sync replicas that have since caught up. If such a replica
   * falls behind again, that counts as a new problem.
   */
  public ClusterHealth withCaughtUp(PartitionTable table) {
    Map<Integer, PartitionSet> stillLagging = new TreeMap<>();
    for (int nodeId : outOfSync.keySet()) {
      PartitionSet before = outOfSync(nodeId);
      if (before.isComplete()) {
        stillLagging.put(nodeId, findOutOfSync(table, nodeId, before::contains));
      } else {
        int count = Math.min(before.count(), table.outOfSyncCount(nodeId));
        stillLagging.put(nodeId, new PartitionSet(Set.of(), count));
      }
    }
    stillLagging.values().removeIf(PartitionSet::isEmpty);
    return new ClusterHealth(
        activeNodes, voters, laggingVoters, stillLagging, offline, underMinIsr);
  }
}
