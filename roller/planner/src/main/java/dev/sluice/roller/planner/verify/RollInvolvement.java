// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.verify;

import dev.sluice.roller.planner.journal.NodeHistory;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.Hosts;
import dev.sluice.roller.planner.snapshot.NodeStatus;
import dev.sluice.roller.planner.snapshot.PartitionCursor;
import dev.sluice.roller.planner.snapshot.QuorumStatus;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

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
  private final FollowerTracker followers;
  private final Set<Integer> involvedIds = new HashSet<>();

  /**
   * While a voter is being changed, the controller may be slow to elect leaders or to grow ISRs.
   */
  private final boolean changesVoter;

  /** Whether the roll has a part in an outage. */
  enum Part {
    YES,
    NO,

    /** A changed leader may have cut off its followers, which {@link FollowerTracker} will show. */
    UNDECIDED
  }

  RollInvolvement(
      ClusterSnapshot snapshot, RollHistory history, FollowerTracker followers, Hosts hosts) {
    this.snapshot = snapshot;
    this.history = history;
    this.followers = followers;

    boolean voterPending = false;
    for (NodeStatus node : snapshot.nodes().values()) {
      NodeHistory nodeHistory = history.forNode(node.id());
      if (nodeHistory.isChangedByRoll()) {
        involvedIds.add(node.id());
        // On a single machine, the host tells no nodes apart.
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

  /** Judges a partition that is offline or below min ISR. */
  Part inOutageOf(PartitionCursor partition) {
    List<Integer> missingIds = missingReplicas(partition);
    if (missingIds.isEmpty()) {
      return Part.NO;
    }
    if (changesVoter || missingIds.stream().anyMatch(this::involves)) {
      return Part.YES;
    }
    if (partition.isOffline()) {
      return Part.NO;
    }
    int leaderId = partition.replica(partition.leaderPosition());
    boolean leaderMayBeCause =
        history.forNode(leaderId).isChangedByRoll()
            && !Collections.disjoint(missingIds, followers.report(leaderId).silentIds());
    return leaderMayBeCause ? Part.UNDECIDED : Part.NO;
  }

  /**
   * Returns the replicas that a partition lacks, apart from those that a reassignment is adding.
   */
  List<Integer> missingReplicas(PartitionCursor partition) {
    List<Integer> missingIds = new ArrayList<>();
    for (int i = 0; i < partition.replicaCount(); i++) {
      int nodeId = partition.replica(i);
      boolean available = partition.isInSync(i) && !partition.isOffline();
      if (!available && !snapshot.knownReassignments().isAdding(partition, nodeId)) {
        missingIds.add(nodeId);
      }
    }
    return missingIds;
  }

  /** Returns whether the roll has a part in the loss of the quorum's leader, or may have one. */
  boolean inLossOf(QuorumStatus quorum) {
    List<Integer> downIds = new ArrayList<>();
    for (QuorumStatus.Replica voter : quorum.voters()) {
      if (!snapshot.servesRequests(voter.id())) {
        downIds.add(voter.id());
      }
    }
    boolean explainedByDownVoters = 2 * downIds.size() >= quorum.voters().size();
    return changesVoter || !explainedByDownVoters || downIds.stream().anyMatch(this::involves);
  }
}
