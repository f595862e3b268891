// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.plan;

import dev.sluice.roller.planner.change.Check;
import dev.sluice.roller.planner.change.Failure;
import dev.sluice.roller.planner.classify.ClusterAssessment;
import dev.sluice.roller.planner.model.BlockReason;
import dev.sluice.roller.planner.model.BlockedNode;
import dev.sluice.roller.planner.model.HaltReason;
import dev.sluice.roller.planner.model.Incident;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.NodeState;
import dev.sluice.roller.planner.model.PartitionSet;
import dev.sluice.roller.planner.model.Remedy;
import dev.sluice.roller.planner.model.UpdateInForce;
import dev.sluice.roller.planner.snapshot.PartitionCursor;
import dev.sluice.roller.planner.snapshot.PartitionTable;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import java.util.function.Predicate;

/** Finds the ways out of a halt, including those that depend on more than its reason. */
record RemedyFinder(ClusterAssessment cluster, List<BlockedNode> blocked) {

  /** Returns the remedies with all waivers last and in one, so that one run can pass them all. */
  List<Remedy> find(HaltReason reason) {
    List<Remedy> remedies = new ArrayList<>();
    List<String> waiverIds = new ArrayList<>();
    for (Remedy remedy : reason.remedies()) {
      if (remedy instanceof Remedy.Waive(List<String> ids)) {
        waiverIds.addAll(ids);
      } else {
        remedies.add(remedy);
      }
    }
    Optional<UpdateInForce> update = findUpdateInForce(reason.condition());
    if (update.isPresent()) {
      remedies.removeIf(Remedy.Correct.class::isInstance);
      remedies.addFirst(new Remedy.Correct(update));
    }
    for (Incident incident : cluster.history().blockingIncidents()) {
      if (!(reason.condition() instanceof HaltReason.RestartFailed failed
          && failed.explains(incident))) {
        waiverIds.add(incident.id());
      }
    }
    List<Integer> leaderIds = new ArrayList<>();
    boolean timedOut = reason.condition() instanceof HaltReason.BlockedTimeout;
    for (NodeAssessment node : cluster.nodes()) {
      if (needsExemption(node) || (timedOut && findIsrBlock(node).isPresent())) {
        remedies.add(new Remedy.Exempt(node.nodeId(), describeOutage(node.nodeId())));
      }
      if (mayHoldBackFollowers(node, reason.condition())) {
        leaderIds.add(node.nodeId());
      }
    }
    if (!leaderIds.isEmpty()) {
      remedies.add(new Remedy.RepairLeaders(leaderIds));
    }
    if (!waiverIds.isEmpty()) {
      remedies.add(new Remedy.Waive(waiverIds));
    }
    return remedies;
  }

  /** Returns the roll's dynamic configs on a failed node, if they may be why it has failed. */
  private Optional<UpdateInForce> findUpdateInForce(HaltReason reason) {
    // A rollback restores the dynamic configs by itself, and ignores the desired configuration.
    if (!cluster.history().direction().isForward()
        || !(reason instanceof HaltReason.RestartFailed failed)) {
      return Optional.empty();
    }
    NodeAssessment node = cluster.nodesById().get(failed.nodeId());
    boolean updateMayBeCause =
        failed.type() == Failure.Type.DEFECT || failed.type() == Failure.Type.UNCONFIRMED;
    if (node == null || !node.selected() || !updateMayBeCause) {
      return Optional.empty();
    }
    return UpdateInForce.of(node, cluster.history().forNode(node.nodeId()).originalConfigs());
  }

  private boolean mayHoldBackFollowers(NodeAssessment leader, HaltReason reason) {
    if (!cluster.history().forNode(leader.nodeId()).isChangedByRoll()) {
      return false;
    }
    return switch (reason) {
      // A node that fails an earlier check is often still catching up, whatever its leaders do.
      case HaltReason.RestartFailed failed ->
          failed.state() instanceof NodeState.CatchingUp(Check check, _, _)
              && check == Check.ISR
              && leader.checks().followerLag().containsKey(failed.nodeId());
      case HaltReason.BlockedTimeout _, HaltReason.Incidents _, HaltReason.ClusterDegraded _ ->
          leader.hasLostFollowersSincePassing()
              || (leader.hasPassed() && !leader.followers().stalledIds().isEmpty());
      default -> false;
    };
  }

  /** Returns whether a repair waits only for followers that are stalled behind the node itself. */
  boolean needsExemption(NodeAssessment node) {
    Optional<BlockReason> reason = findIsrBlock(node);
    if (reason.isEmpty()) {
      return false;
    }
    Set<Integer> stalledIds = node.followers().stalledIds();
    return reason.get().examples().stream()
        .allMatch(partition -> stalledIds.containsAll(partition.unavailableReplicas().keySet()));
  }

  /** Returns how min ISR blocks the node's repair, unless an exemption could lose records. */
  private Optional<BlockReason> findIsrBlock(NodeAssessment node) {
    int id = node.nodeId();
    Predicate<PartitionCursor> losesRecords =
        partition ->
            partition.isLedBy(id)
                && partition.replicaCount() > 1
                && partition.risksUncleanElection();
    for (BlockedNode other : blocked) {
      if (node.needsRepair()
          && other.nodeId() == id
          && other.reason() instanceof BlockReason.InsufficientIsr
          && PartitionSet.of(cluster.snapshot().knownPartitions(), losesRecords).isEmpty()) {
        return Optional.of(other.reason());
      }
    }
    return Optional.empty();
  }

  private String describeOutage(int nodeId) {
    PartitionTable table = cluster.snapshot().knownPartitions();
    PartitionSet offline =
        PartitionSet.of(table, partition -> partition.isLedBy(nodeId) && partition.isrSize() == 1);
    PartitionSet readOnly =
        PartitionSet.of(
            table,
            partition ->
                partition.isrSize() > 1
                    && partition.needsWholeIsr()
                    && partition.isr().contains(nodeId));
    var outage =
        new StringJoiner(", and ")
            .setEmptyValue("leave fewer spare in-sync replicas than policy.minIsrMargin requires");
    if (!offline.isEmpty()) {
      outage.add("take " + offline.describe() + " offline");
    }
    if (!readOnly.isEmpty()) {
      outage.add("take " + readOnly.describe() + " below min ISR, where acks=all writes fail");
    }
    return outage.toString();
  }
}
