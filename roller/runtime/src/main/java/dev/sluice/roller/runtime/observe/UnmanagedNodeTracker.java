// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe;

import dev.sluice.roller.planner.journal.RollRequest;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.Observed.Known;
import dev.sluice.roller.planner.snapshot.PartitionTable;
import dev.sluice.roller.planner.snapshot.QuorumStatus;
import dev.sluice.roller.runtime.model.RollNode;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Finds the nodes that Kafka reports but that are not part of the roll. Use only on the roll
 * thread.
 */
final class UnmanagedNodeTracker {
  private final Set<Integer> managedIds;
  private final Optional<RollRequest> request;

  /** Only grows, so that a failed observation cannot hide a node. */
  private final Map<Integer, String> reasons;

  UnmanagedNodeTracker(
      List<RollNode> nodes, Map<Integer, String> unmanaged, Optional<RollRequest> request) {
    this.managedIds = nodes.stream().map(RollNode::id).collect(Collectors.toSet());
    this.reasons = new TreeMap<>(unmanaged);
    this.request = request;
  }

  /** Returns a copy of the snapshot with the unmanaged nodes that the request includes. */
  ClusterSnapshot track(ClusterSnapshot snapshot, Set<Integer> brokerIds) {
    Set<Integer> ids = new TreeSet<>(brokerIds);
    if (snapshot.quorum() instanceof Known<QuorumStatus>(var quorum, _)) {
      quorum.voters().forEach(voter -> ids.add(voter.id()));
      for (QuorumStatus.Replica observer : quorum.observers()) {
        // The leader goes on listing an observer for five minutes after it has left
        // (LeaderState.observerStates).
        if (observer.id() >= 0 && quorum.isCaughtUp(observer.id())) {
          ids.add(observer.id());
        }
      }
    }
    if (snapshot.partitions() instanceof Known<PartitionTable>(var table, _)) {
      Arrays.stream(table.nodeIds()).forEach(ids::add);
    }
    ids.removeAll(managedIds);
    ids.forEach(
        id ->
            reasons.putIfAbsent(
                id, "Kafka reports it, but it was not among the nodes when the roll began"));
    Map<Integer, String> included = new TreeMap<>(reasons);
    request.ifPresent(selection -> included.keySet().removeIf(id -> !selection.includes(id)));
    return snapshot.withObstacles(snapshot.obstacles().withUnmanagedNodes(included));
  }
}
