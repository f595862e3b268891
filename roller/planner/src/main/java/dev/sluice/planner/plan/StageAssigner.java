package dev.sluice.planner.plan;

import dev.sluice.planner.change.NodeChange;
import dev.sluice.planner.change.Restart;
import dev.sluice.planner.config.ConfigOperation;
import dev.sluice.planner.config.ConfigUpdateMode;
import dev.sluice.planner.journal.RollHistory;
import dev.sluice.planner.model.BlockReason;
import dev.sluice.planner.model.BlockedNode;
import dev.sluice.planner.model.NodeAssessment;
import dev.sluice.planner.model.NodeState;
import dev.sluice.planner.model.RequiredAction;
import dev.sluice.planner.model.RollStage;
import dev.sluice.planner.model.SafetyRule;
import dev.sluice.planner.policy.RollPolicy;
import dev.sluice.planner.safety.QuorumSafety;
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
  private final RollHistory history;
  private final RollPolicy policy;
  private final QuorumSafety quorum;
  private final Optional<NodeAssessment> brokerWithUnknownConfig;
  private final Map<RollStage, List<NodeAssessment>> candidates = new EnumMap<>(RollStage.class);
  private final List<BlockedNode> blocked = new ArrayList<>();
  private final List<BlockedNode> skippedNodes = new ArrayList<>();

  StageAssigner(
      Instant now,
      List<NodeAssessment> nodes,
      RollHistory history,
      RollPolicy policy,
      QuorumSafety quorum) {
    this.now = now;
    this.history = history;
    this.policy = policy;
    this.quorum = quorum;
    this.brokerWithUnknownConfig =
        nodes.stream().filter(node -> node.isBroker() && node.configDiff().isEmpty()).findFirst();
    nodes.forEach(this::assign);
    candidates
        .values()
        .forEach(
            list ->
                list.sort(
                    Comparator.comparingInt(StageAssigner::roleOrder)
                        .thenComparingInt(NodeAssessment::nodeId)));
    // A node may have failed only because of another one, so the repairs must take turns.
    if (candidates.containsKey(RollStage.NOT_READY)) {
      candidatesFor(RollStage.NOT_READY).sort(Comparator.comparing(this::failedRestartTime));
    }
  }

  private Instant failedRestartTime(NodeAssessment node) {
    if (!node.needsRepair()) {
      return Instant.MIN;
    }
    return history
        .forNode(node.nodeId())
        .pendingRestart()
        .map(Restart::startedAt)
        .orElse(Instant.MIN);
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
    return !brokersToStop().isEmpty();
  }

  /** Returns the running brokers that are candidates for a restart. */
  private List<NodeAssessment> brokersToStop() {
    return nodesToStop().stream().filter(NodeAssessment::isBroker).toList();
  }

  /** Returns the running nodes that are candidates for a restart. */
  List<NodeAssessment> nodesToStop() {
    return candidates.entrySet().stream()
        .filter(
            entry ->
                entry.getKey() != RollStage.RECONFIGURE && entry.getKey() != RollStage.NOT_RUNNING)
        .flatMap(entry -> entry.getValue().stream())
        .toList();
  }

  private void assign(NodeAssessment node) {
    boolean reconfigurable = canReconfigure(node);
    if (node.requiredAction() instanceof RequiredAction.None && !reconfigurable) {
      // An unknown node may turn out to need a restart, so the roll is not complete.
      if (node.selected()
          && node.state() instanceof NodeState.Unknown
          && !policy.isExempt(node.nodeId(), SafetyRule.UNKNOWN)) {
        block(node, stateBlockReason(node));
      }
      return;
    }
    if (policy.skippedNodes().contains(node.nodeId())) {
      skippedNodes.add(new BlockedNode(node.nodeId(), new BlockReason.Skipped()));
      return;
    }
    if (reconfigurable) {
      assignReconfiguration(node);
    }
    switch (node.requiredAction()) {
      case RequiredAction.Restart _ -> assignRestart(node);
      case RequiredAction.Undetermined _ when node.state() instanceof NodeState.Unknown ->
          block(node, stateBlockReason(node));
      case RequiredAction.Undetermined(String reason) ->
          block(node, new BlockReason.RequiredActionUnknown(reason));
      case RequiredAction.Reconfigure _ when !reconfigurable -> assignReconfiguration(node);
      case RequiredAction.Reconfigure _, RequiredAction.None _ -> {}
    }
  }

  private boolean canReconfigure(NodeAssessment node) {
    List<ConfigOperation> operations = node.operations().orElse(List.of());
    // A node whose restart has begun gets its update afterward.
    boolean restartBegan =
        node.change() instanceof NodeChange.Preparing
            && node.requiredAction() instanceof RequiredAction.Restart;
    return !operations.isEmpty()
        && !restartBegan
        && node.state().isServing()
        && history.forNode(node.nodeId()).attemptsAt(node).updates() < RollPolicy.MAX_ATTEMPTS;
  }

  private void assignReconfiguration(NodeAssessment node) {
    Optional<Instant> reconfiguredAt = history.forNode(node.nodeId()).attemptsAt(node).updatedAt();
    Duration timeout = policy.timeouts().reconfigurationTimeout();
    if (!node.state().isServing()) {
      block(node, stateBlockReason(node));
    } else if (reconfiguredAt.isPresent() && now.isBefore(reconfiguredAt.get().plus(timeout))) {
      block(node, new BlockReason.ReconfigurationInProgress());
    } else if (brokerWithUnknownConfig.isPresent()
        && node.operations().orElseThrow().stream()
            .anyMatch(operation -> operation.scope() == ConfigUpdateMode.CLUSTER_WIDE)) {
      block(
          node,
          new BlockReason.ConfigUnknown(
              brokerWithUnknownConfig.get().nodeId(),
              "a cluster-wide change affects every broker"));
    } else {
      add(RollStage.RECONFIGURE, node);
    }
  }

  private void assignRestart(NodeAssessment node) {
    Optional<BlockReason> unsafe =
        BlockReason.UnsafeState.of(node)
            .filter(reason -> !policy.isExempt(node.nodeId(), reason.rule()));
    if (unsafe.isPresent()) {
      block(node, unsafe.get());
    } else if (node.state() instanceof NodeState.NotRunning) {
      add(RollStage.NOT_RUNNING, node);
    } else {
      add(
          node.isReady() && !node.needsRepair() ? stageForReadyNode(node) : RollStage.NOT_READY,
          node);
    }
  }

  private static BlockReason stateBlockReason(NodeAssessment node) {
    return new BlockReason.UnsafeState(node.state());
  }

  private RollStage stageForReadyNode(NodeAssessment node) {
    if (!node.isController()) {
      return RollStage.BROKER;
    }
    if (quorum.leader().isPresent() && quorum.leader().getAsInt() == node.nodeId()) {
      return RollStage.ACTIVE_CONTROLLER;
    }
    return node.isBroker() ? RollStage.COMBINED : RollStage.CONTROLLER;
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
