// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.health;

import dev.sluice.roller.planner.classify.ClusterAssessment;
import dev.sluice.roller.planner.journal.NodeHistory;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.PartitionSet;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.Hosts;
import dev.sluice.roller.planner.snapshot.NodeStatus;
import dev.sluice.roller.planner.snapshot.PartitionCursor;
import dev.sluice.roller.planner.snapshot.QuorumStatus;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Decides whether the roll has a part in a problem of the cluster. Such a problem halts the roll,
 * whereas any other problem is only reported.
 *
 * <p>The roll is involved with every node on the host of a node that it has begun to change,
 * because a stop command or a hook can take down more than its own node. It stays involved until
 * the roll ends, even after the node has passed its checks, because a change can break a node
 * later.
 */
final class RollInvolvement {

  private final ClusterSnapshot snapshot;
  private final RollHistory history;
  private final Set<Integer> involvedIds = new HashSet<>();

  /**
   * While a voter is being changed, the controller may be slow to elect leaders or to grow ISRs.
   */
  private final boolean changesVoter;

  RollInvolvement(ClusterAssessment cluster) {
    this.snapshot = cluster.snapshot();
    this.history = cluster.history();
    Hosts hosts = cluster.hosts();
    boolean voterPending = false;
    for (NodeStatus node : snapshot.nodes().values()) {
      NodeHistory nodeHistory = history.forNode(node.id());
      if (nodeHistory.isChangedByRoll()) {
        involvedIds.add(node.id());
        // If one machine holds the whole cluster, including the host would involve every node.
        if (!hosts.isSingleMachine()) {
          involvedIds.addAll(hosts.nodesOnHostOf(node.id()));
        }
      }
      voterPending |= node.isController() && nodeHistory.change().unaccepted().isPresent();
    }
    this.changesVoter = voterPending;
  }

  /** A node that the roller does not observe counts too, because its host is unknown. */
  boolean involves(int nodeId) {
    return involvedIds.contains(nodeId) || !snapshot.nodes().containsKey(nodeId);
  }

  /** Returns whether the roll has a part in the outage of a partition, or may have one. */
  boolean inOutageOf(PartitionCursor partition) {
    List<Integer> missingIds = missingReplicas(partition);
    if (missingIds.isEmpty()) {
      return false;
    }
    if (changesVoter || missingIds.stream().anyMatch(this::involves)) {
      return true;
    }
    // A follower that is up may be unable to fetch from a changed leader.
    return !partition.isOffline()
        && history.forNode(partition.leaderId()).isChangedByRoll()
        && missingIds.stream().anyMatch(snapshot::servesAllItsLogs);
  }

  /**
   * Returns the replicas that a partition lacks, apart from those that a reassignment is adding.
   */
  List<Integer> missingReplicas(PartitionCursor partition) {
    List<Integer> missingIds = partition.missingReplicas();
    missingIds.removeIf(id -> snapshot.knownReassignments().isAdding(partition, id));
    return missingIds;
  }

  /** Returns whether the roll has a part in the loss of the quorum's leader, or may have one. */
  boolean inQuorumLoss() {
    QuorumStatus quorum = snapshot.quorum().toOptional().orElseThrow();
    List<Integer> downIds = new ArrayList<>();
    for (QuorumStatus.Replica voter : quorum.voters()) {
      if (!snapshot.servesRequests(voter.id())) {
        downIds.add(voter.id());
      }
    }
    boolean explainedByDownVoters = 2 * downIds.size() >= quorum.voters().size();
    return changesVoter || !explainedByDownVoters || downIds.stream().anyMatch(this::involves);
  }

  /**
   * Returns the partitions that have a problem in which the roll has no part, except known ones.
   */
  PartitionSet findUnrelated(Predicate<PartitionCursor> hasProblem, PartitionSet known) {
    if (!known.isComplete()) {
      // The baseline has too many such partitions to store their names, so it cannot tell new ones
      // from those that it has counted already.
      return PartitionSet.EMPTY;
    }
    return known.findNew(
        snapshot.knownPartitions(), hasProblem, partition -> !inOutageOf(partition));
  }
}
