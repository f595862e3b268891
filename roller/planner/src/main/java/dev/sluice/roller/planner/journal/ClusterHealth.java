// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.journal;

import dev.sluice.roller.planner.model.PartitionSet;
import dev.sluice.roller.planner.snapshot.PartitionCursor;
import dev.sluice.roller.planner.snapshot.PartitionTable;
import dev.sluice.roller.planner.snapshot.Reassignments;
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
   * offline partitions, replicas that a reassignment is adding, and what the filter rejects.
   */
  public static Map<Integer, PartitionSet> findOutOfSync(
      PartitionTable table,
      Reassignments reassignments,
      Set<Integer> nodeIds,
      Predicate<PartitionCursor> filter) {
    Map<Integer, PartitionSet> sets = new TreeMap<>();
    int names = 0;
    for (int id : new TreeSet<>(nodeIds)) {
      if (table.outOfSyncCount(id) == 0) {
        continue;
      }
      PartitionSet set = PartitionSet.of(table, lags(reassignments, id).and(filter));
      names += set.names().size();
      if (!set.isEmpty()) {
        sets.put(
            id, names <= MAX_OUT_OF_SYNC_NAMES ? set : new PartitionSet(Set.of(), set.count()));
      }
    }
    return sets;
  }

  private static Predicate<PartitionCursor> lags(Reassignments reassignments, int nodeId) {
    return partition -> partition.lags(nodeId) && !reassignments.isAdding(partition, nodeId);
  }

  public PartitionSet outOfSync(int nodeId) {
    return outOfSync.getOrDefault(nodeId, PartitionSet.EMPTY);
  }

  public ClusterHealth withQuorum(Set<Integer> newVoters, Set<Integer> newLaggingVoters) {
    return new ClusterHealth(
        activeNodes, newVoters, newLaggingVoters, outOfSync, offline, underMinIsr);
  }

  /**
   * Returns the partitions whose ISR lacks the node in the table, but did not lack it when this
   * health was observed. A replica that a reassignment is adding does not count.
   */
  public PartitionSet newlyOutOfSync(
      PartitionTable table, Reassignments reassignments, int nodeId) {
    if (table.outOfSyncCount(nodeId) == 0) {
      return PartitionSet.EMPTY;
    }
    return outOfSync(nodeId).findNew(table, lags(reassignments, nodeId), _ -> true);
  }

  /**
   * Returns a copy without the out-of-sync replicas and unavailable partitions that have since
   * recovered. If such a problem returns, it counts as a new problem.
   */
  public ClusterHealth withoutRecovered(PartitionTable table, Reassignments reassignments) {
    Map<Integer, PartitionSet> stillLagging = new TreeMap<>();
    for (int nodeId : outOfSync.keySet()) {
      stillLagging.put(nodeId, outOfSync(nodeId).retain(table, lags(reassignments, nodeId)));
    }
    stillLagging.values().removeIf(PartitionSet::isEmpty);
    return new ClusterHealth(
        activeNodes,
        voters,
        laggingVoters,
        stillLagging,
        offline.retain(table, PartitionCursor::isOffline),
        underMinIsr.retain(table, PartitionCursor::isUnderMinIsr));
  }

  /**
   * Returns a copy in which the given nodes serve, and the given partitions are unavailable too.
   */
  public ClusterHealth with(
      Set<Integer> newActiveNodes, PartitionSet moreOffline, PartitionSet moreUnderMinIsr) {
    return new ClusterHealth(
        newActiveNodes,
        voters,
        laggingVoters,
        outOfSync,
        offline.plus(moreOffline),
        underMinIsr.plus(moreUnderMinIsr));
  }
}
