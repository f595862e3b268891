// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.plan;

import dev.sluice.roller.planner.change.Restart;
import dev.sluice.roller.planner.change.Steps;
import dev.sluice.roller.planner.classify.ClusterAssessment;
import dev.sluice.roller.planner.host.NeighborSafety;
import dev.sluice.roller.planner.model.BlockReason;
import dev.sluice.roller.planner.model.BlockedNode;
import dev.sluice.roller.planner.model.HaltReason;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.StopCheckResult;
import dev.sluice.roller.planner.safety.SafetyChecks;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Applies the safety rules to stops that are not the start of a batch. */
public record StopChecker(ClusterAssessment cluster, SafetyChecks safety) {

  public static StopChecker of(ClusterAssessment cluster) {
    return new StopChecker(cluster, cluster.safetyChecks());
  }

  /** Decides whether the nodes can be stopped together now, by someone other than the roller. */
  public StopCheckResult check(Set<Integer> nodeIds) {
    List<NodeAssessment> batch =
        cluster.nodes().stream().filter(node -> nodeIds.contains(node.nodeId())).toList();
    List<BlockedNode> exempted = new ArrayList<>(safety.checkStop(List.of(batch)));
    exempted.addAll(
        new NeighborSafety(cluster.groups(), cluster.nodesById(), safety).check(List.of(batch)));
    List<BlockedNode> blocked = cluster.policy().withoutExempt(exempted);
    exempted.removeAll(blocked);
    Optional<HaltReason> permanentError = Optional.empty();
    if (!blocked.isEmpty()) {
      var blockers = new BlockerDetector(cluster);
      permanentError = blockers.findAccessError().or(() -> blockers.findPermanentBlocker(blocked));
    }
    return new StopCheckResult(batch, blocked, exempted, safety.outages(batch), permanentError);
  }

  /**
   * Returns the serving nodes whose stop command is running although the stop is no longer safe. An
   * operator's command may take long to stop its node, and the cluster can change meanwhile.
   */
  List<BlockedNode> findUnsafeStops() {
    List<NodeAssessment> stopping = new ArrayList<>();
    for (NodeAssessment node : cluster.nodes()) {
      Steps steps = node.change().steps();
      boolean isStopping = steps.isRunning() && steps.current().stopsNode();
      if (node.state().isServing() && isStopping && !isRepairWithAnnouncedOutage(node)) {
        stopping.add(node);
      }
    }
    if (stopping.isEmpty()) {
      return List.of();
    }
    List<BlockedNode> unsafe = new ArrayList<>();
    for (BlockedNode node : cluster.policy().withoutExempt(safety.checkStop(List.of(stopping)))) {
      // Only the ISR and quorum rules count here. The other rules also block when a node cannot be
      // observed, which is normal while it shuts down.
      if (node.reason() instanceof BlockReason.InsufficientIsr
          || node.reason() instanceof BlockReason.InsufficientVoters) {
        unsafe.add(node);
      }
    }
    return unsafe;
  }

  /**
   * Returns whether the restart repairs a broken node, and the roll has announced an outage for it.
   * Such a stop was known to break min ISR. A warning could lead the operator to kill the stop
   * command, which would leave the node broken.
   */
  private boolean isRepairWithAnnouncedOutage(NodeAssessment node) {
    Optional<Restart> restart = cluster.history().forNode(node.nodeId()).pendingRestart();
    return restart.isPresent() && restart.get().isRepair() && restart.get().causesOutage();
  }
}
