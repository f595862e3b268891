// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.roll;

import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.journal.NodeHistory;
import dev.sluice.roller.planner.journal.RollHistory;

/**
 * Which of the cluster's actual problems a roll has a part in. Every node has its own host.
 *
 * @param changedNodes the bit mask of the nodes that the roll has begun to change
 */
record SimRollImpact(SimKafkaCluster cluster, int changedNodes, boolean changesVoter) {

  static SimRollImpact of(SimKafkaCluster cluster, RollHistory history) {
    int changedNodes = 0;
    boolean changesVoter = false;
    for (SimNode node : cluster.nodes) {
      NodeHistory nodeHistory = history.forNode(node.id);
      boolean untouched = nodeHistory.change() instanceof NodeChange.Untouched;
      if (!untouched || nodeHistory.lastRestart().isPresent()) {
        changedNodes |= node.bit();
      }
      changesVoter |= node.controller && nodeHistory.change().unaccepted().isPresent();
    }
    return new SimRollImpact(cluster, changedNodes, changesVoter);
  }

  boolean hasChanged(SimNode node) {
    return (changedNodes & node.bit()) != 0;
  }

  boolean hasPartInOutageOf(SimPartition partition) {
    int available = partition.isOffline() ? 0 : partition.isr;
    int missing = partition.replicas & ~available & ~partition.adding;
    return partition.isUnderMinIsr(SimKafkaCluster.ALL_NODES)
        && missing != 0
        && (changesVoter || (missing & changedNodes) != 0);
  }

  /** Returns whether the quorum has no leader, and the roll is known to have a part in that. */
  boolean hasPartInQuorumLoss() {
    boolean changedVoterIsDown =
        cluster.nodes.stream()
            .anyMatch(node -> node.controller && hasChanged(node) && !node.canVote());
    return cluster.leader < 0 && (changesVoter || changedVoterIsDown);
  }

  /** Also counts a lost quorum that the voters which are down do not explain. */
  boolean mayHavePartInQuorumLoss() {
    long down = cluster.nodes.stream().filter(node -> node.controller && !node.canVote()).count();
    boolean changedVoterIsUnready =
        cluster.nodes.stream()
            .anyMatch(node -> node.controller && hasChanged(node) && !node.isServing());
    boolean unexplained = 2 * down < cluster.voterCount();
    return cluster.leader < 0 && (changesVoter || changedVoterIsUnready || unexplained);
  }
}
