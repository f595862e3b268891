// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.plan;

import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.change.Restart;
import dev.sluice.roller.planner.change.RestartReason;
import dev.sluice.roller.planner.classify.ClusterAssessment;
import dev.sluice.roller.planner.config.ConfigOperation;
import dev.sluice.roller.planner.config.ConfigUpdateMode;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.BlockReason;
import dev.sluice.roller.planner.model.BlockedNode;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.NodeState;
import dev.sluice.roller.planner.model.RequiredAction;
import dev.sluice.roller.planner.model.RollStage;
import dev.sluice.roller.planner.model.SafetyRule;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.safety.QuorumSafety;
import dev.sluice.roller.planner.verify.TrialRules;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Assigns the nodes that require an action to the stages of a roll. */
final class StageAssigner {

  private final Instant now;
  private final List<NodeAssessment> allNodes;
  private final RollHistory history;
  private final RollPolicy policy;
  private final QuorumSafety quorum;
  private final TrialRules trials;
  private final Optional<NodeAssessment> brokerWithUnknownConfig;
  private final Map<RollStage, List<NodeAssessment>> candidates = new EnumMap<>(RollStage.class);
  private final List<BlockedNode> blocked = new ArrayList<>();
  private final List<BlockedNode> skippedNodes = new ArrayList<>();

  StageAssigner(ClusterAssessment cluster, QuorumSafety quorum, TrialRules trials) {
    this.now = cluster.snapshot().now();
    this.allNodes = cluster.nodes();
    this.history = cluster.history();
    this.policy = cluster.policy();
    this.quorum = quorum;
    this.trials = trials;
    this.brokerWithUnknownConfig =
        allNodes.stream()
            .filter(node -> node.isBroker() && node.configDiff().isEmpty())
            .findFirst();
    allNodes.forEach(this::assign);
    candidates.forEach((stage, stageNodes) -> stageNodes.sort(orderWithin(stage)));
  }

  private Comparator<NodeAssessment> orderWithin(RollStage stage) {
    Comparator<NodeAssessment> byRole = Comparator.comparingInt(StageAssigner::roleOrder);
    Comparator<NodeAssessment> order =
        switch (stage) {
          case NOT_RUNNING -> byRole;
          // A node may have failed only because another node is broken. Repairing the least
          // recently restarted node first gives every broken node a turn.
          case NOT_READY -> Comparator.comparing(this::failedRestartTime).thenComparing(byRole);
          // The brokers that lead nothing go last, because a bad change could pass on them.
          case RECONFIGURE, CONTROLLER, COMBINED, ACTIVE_CONTROLLER, BROKER ->
              byRole.thenComparing(node -> !trials.wouldBeTrial(node.nodeId()));
        };
    return order.thenComparingInt(NodeAssessment::nodeId);
  }

  /**
   * Returns when the restart began that the node failed, or the earliest time if it failed none.
   */
  private Instant failedRestartTime(NodeAssessment node) {
    Optional<Restart> restart = history.forNode(node.nodeId()).pendingRestart();
    return node.needsRepair() && restart.isPresent() ? restart.get().startedAt() : Instant.MIN;
  }

  /** Returns the nodes of a stage whose own state allows the action. */
  List<NodeAssessment> candidatesFor(RollStage stage) {
    return candidates.getOrDefault(stage, List.of());
  }

  /** Returns the nodes whose own state blocks their required action. */
  List<BlockedNode> blocked() {
    return blocked;
  }

  List<BlockedNode> skippedNodes() {
    return skippedNodes;
  }

  boolean isEmpty() {
    return candidates.isEmpty() && blocked.isEmpty();
  }

  /**
   * Returns whether a running broker is a candidate for a restart, regardless of the safety checks.
   */
  boolean restartsBrokers() {
    return nodesToStop().stream().anyMatch(NodeAssessment::isBroker);
  }

  /** Returns the running nodes that are candidates for a restart. */
  List<NodeAssessment> nodesToStop() {
    List<NodeAssessment> nodes = new ArrayList<>();
    for (RollStage stage : RollStage.values()) {
      if (stage != RollStage.RECONFIGURE && stage != RollStage.NOT_RUNNING) {
        nodes.addAll(candidatesFor(stage));
      }
    }
    return nodes;
  }

  /**
   * Records a node as a candidate, as blocked or as skipped. A node that needs both a config update
   * and a restart is a candidate of two stages.
   */
  private void assign(NodeAssessment node) {
    boolean updateIsDue =
        node.requiredAction() instanceof RequiredAction.Reconfigure || canTakeUpdateNow(node);
    boolean stateUnknown = node.state() instanceof NodeState.Unknown;
    if (node.isUpToDate() && !updateIsDue) {
      // An unknown node may turn out to need a restart, so the roll is not complete.
      if (stateUnknown && node.selected() && !policy.isExempt(node.nodeId(), SafetyRule.UNKNOWN)) {
        blockByState(node);
      }
      return;
    }
    if (!node.selected()) {
      skippedNodes.add(new BlockedNode(node.nodeId(), new BlockReason.Skipped()));
      return;
    }
    if (updateIsDue) {
      assignUpdate(node);
    }
    if (node.needsRestart()) {
      assignRestart(node);
    } else if (node.requiredAction() instanceof RequiredAction.Undetermined(String reason)) {
      if (stateUnknown) {
        blockByState(node);
      } else {
        block(node, new BlockReason.RequiredActionUnknown(reason));
      }
    }
  }

  /** Returns whether the node lacks dynamic configs, and can get them ahead of any restart. */
  private boolean canTakeUpdateNow(NodeAssessment node) {
    if (!node.needsConfigUpdate() || !node.state().isServing()) {
      return false;
    }
    // A node whose restart has begun gets its update afterward.
    boolean restartBegan = node.change() instanceof NodeChange.Preparing && node.needsRestart();
    int attempts = history.forNode(node.nodeId()).attemptsAt(node).updates();
    return !restartBegan && attempts < RollPolicy.MAX_ATTEMPTS;
  }

  private void assignUpdate(NodeAssessment node) {
    if (!node.state().isServing()) {
      blockByState(node);
    } else if (lastUpdateMayStillArrive(node)) {
      block(node, new BlockReason.ReconfigurationInProgress());
    } else if (brokerWithUnknownConfig.isPresent() && needsClusterWideUpdate(node)) {
      int brokerId = brokerWithUnknownConfig.get().nodeId();
      String reason = "a cluster-wide change affects every broker";
      block(node, new BlockReason.ConfigUnknown(brokerId, reason));
    } else {
      add(RollStage.RECONFIGURE, node);
    }
  }

  private boolean lastUpdateMayStillArrive(NodeAssessment node) {
    Optional<Instant> updatedAt = history.forNode(node.nodeId()).attemptsAt(node).updatedAt();
    Duration timeout = policy.timeouts().reconfigurationTimeout();
    return updatedAt.isPresent() && now.isBefore(updatedAt.get().plus(timeout));
  }

  private static boolean needsClusterWideUpdate(NodeAssessment node) {
    List<ConfigOperation> updates = node.operations().orElseThrow();
    return updates.stream().anyMatch(update -> update.scope() == ConfigUpdateMode.CLUSTER_WIDE);
  }

  private void assignRestart(NodeAssessment node) {
    Optional<BlockReason> unsafeState = BlockReason.UnsafeState.of(node);
    if (unsafeState.isPresent() && !policy.isExempt(node.nodeId(), unsafeState.get().rule())) {
      block(node, unsafeState.get());
    } else if (node.state() instanceof NodeState.NotRunning) {
      add(RollStage.NOT_RUNNING, node);
    } else if (!node.isReady() || node.needsRepair()) {
      add(RollStage.NOT_READY, node);
    } else {
      add(stageForReadyNode(node), node);
    }
  }

  private void blockByState(NodeAssessment node) {
    block(node, new BlockReason.UnsafeState(node.state()));
  }

  /** All nodes that restart together share one stage, which a controller among them decides. */
  private RollStage stageForReadyNode(NodeAssessment node) {
    List<NodeAssessment> together = List.of(node);
    Optional<RestartReason.HostRestart> host = node.requiredAction().hostRestart();
    if (host.isPresent() && host.get().nodeIds().size() > 1) {
      together =
          allNodes.stream().filter(other -> host.get().nodeIds().contains(other.nodeId())).toList();
    }

    List<NodeAssessment> controllers =
        together.stream().filter(NodeAssessment::isController).toList();
    if (controllers.isEmpty()) {
      return RollStage.BROKER;
    }
    if (quorum.leader().isPresent()
        && NodeAssessment.ids(controllers).contains(quorum.leader().getAsInt())) {
      return RollStage.ACTIVE_CONTROLLER;
    }
    boolean combined = controllers.stream().anyMatch(NodeAssessment::isBroker);
    return combined ? RollStage.COMBINED : RollStage.CONTROLLER;
  }

  private void add(RollStage stage, NodeAssessment node) {
    candidates.computeIfAbsent(stage, _ -> new ArrayList<>()).add(node);
  }

  private void block(NodeAssessment node, BlockReason reason) {
    blocked.add(new BlockedNode(node.nodeId(), reason));
  }

  /** Orders the nodes of a stage: dedicated controllers, combined nodes, then brokers. */
  private static int roleOrder(NodeAssessment node) {
    if (!node.isController()) {
      return 2;
    }
    return node.isBroker() ? 1 : 0;
  }
}
