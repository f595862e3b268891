package dev.sluice.planner;

import dev.sluice.planner.batching.BatchSolver;
import dev.sluice.planner.history.RollHistory;
import dev.sluice.planner.model.BlockReason;
import dev.sluice.planner.model.BlockedNode;
import dev.sluice.planner.model.NodeAssessment;
import dev.sluice.planner.model.NodeState;
import dev.sluice.planner.model.Outage;
import dev.sluice.planner.model.RequiredAction;
import dev.sluice.planner.model.RollDecision;
import dev.sluice.planner.model.RollPlan;
import dev.sluice.planner.model.RollPlan.BatchConflict;
import dev.sluice.planner.model.RollPlan.Step;
import dev.sluice.planner.model.RollStage;
import dev.sluice.planner.policy.RollPolicy;
import dev.sluice.planner.safety.PartitionSafety;
import dev.sluice.planner.safety.SafetyChecks;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Builds a {@link RollPlan}, assuming that each restarted node rejoins the ISR before the next
 * step.
 */
final class RollPlanBuilder {

  private final NextStepPlanner planner;
  private final RollHistory history;
  private final RollPolicy policy;
  private final SafetyChecks safety;
  private final List<Step> steps = new ArrayList<>();
  private final List<BlockedNode> blocked = new ArrayList<>();

  RollPlanBuilder(NextStepPlanner planner, RollHistory history, RollPolicy policy) {
    this.planner = planner;
    this.history = history;
    this.policy = policy;
    this.safety = projectedSafetyChecks(planner, policy);
  }

  RollPlan build() {
    RollDecision nextDecision = planner.decide();
    StageAssigner stages = planner.stages();
    blocked.addAll(stages.skippedNodes());
    blocked.addAll(stages.blocked());
    blocked.addAll(planner.unmanagedNodes());

    addStartSteps(RollStage.NOT_RUNNING);
    addSingleNodeSteps(RollStage.NOT_READY);
    stages
        .candidatesFor(RollStage.RECONFIGURE)
        .forEach(node -> addStep(RollStage.RECONFIGURE, List.of(node)));
    addSingleNodeSteps(RollStage.CONTROLLER);
    addSingleNodeSteps(RollStage.COMBINED);
    addSingleNodeSteps(RollStage.ACTIVE_CONTROLLER);
    addBrokerSteps();
    Duration estimate =
        steps.stream().map(Step::estimatedDuration).reduce(Duration.ZERO, Duration::plus);
    return new RollPlan(nextDecision, steps, estimate, blocked);
  }

  /** Estimates the time until the slowest of the nodes is ready. */
  static Duration estimateRestartTime(
      List<NodeAssessment> nodes, RollHistory history, RollPolicy policy) {
    return nodes.stream()
        .map(
            node ->
                history
                    .averageRestartTime(node.nodeId())
                    .orElseGet(
                        () ->
                            policy
                                .estimates()
                                .forNode(node)
                                .plus(policy.timeouts().minReadyTime())))
        .max(Duration::compareTo)
        .orElse(Duration.ZERO);
  }

  private static SafetyChecks projectedSafetyChecks(NextStepPlanner planner, RollPolicy policy) {
    Set<Integer> assumedInSync = new TreeSet<>();
    Map<Integer, NodeAssessment> nodes = new HashMap<>();
    for (NodeAssessment node : planner.nodes()) {
      nodes.put(node.nodeId(), node);
      boolean expectedToRecover =
          switch (node.state()) {
            case NodeState.NotRunning _, NodeState.NotReady _ ->
                node.requiredAction() instanceof RequiredAction.Restart;
            case NodeState.Starting _, NodeState.CatchingUp _ -> true;
            case NodeState.Recovering(_, _, Optional<Duration> stalled) -> stalled.isEmpty();
            case NodeState.Unknown _, NodeState.Ready _ -> false;
          };
      if (expectedToRecover) {
        assumedInSync.add(node.nodeId());
      }
    }
    if (assumedInSync.isEmpty()) {
      return planner.safety();
    }
    return new SafetyChecks(planner.snapshot(), nodes, planner.quorum(), policy, assumedInSync);
  }

  private void addStartSteps(RollStage stage) {
    List<NodeAssessment> down = planner.stages().candidatesFor(stage);
    List<NodeAssessment> controllers = down.stream().filter(NodeAssessment::isController).toList();
    List<NodeAssessment> brokers = down.stream().filter(node -> !node.isController()).toList();
    if (planner.quorum().isLost() && !controllers.isEmpty()) {
      addStep(stage, controllers);
    } else {
      controllers.forEach(node -> addStep(stage, List.of(node)));
    }
    for (int from = 0; from < brokers.size(); from += policy.maxParallel()) {
      addStep(stage, brokers.subList(from, Math.min(from + policy.maxParallel(), brokers.size())));
    }
  }

  private void addSingleNodeSteps(RollStage stage) {
    filterAllowed(stage).forEach(node -> addStep(stage, List.of(node)));
  }

  private void addBrokerSteps() {
    List<NodeAssessment> allowed = filterAllowed(RollStage.BROKER);
    if (allowed.isEmpty() || safety.partitions().isEmpty()) {
      // Only exempt brokers are allowed while the partitions are unknown.
      allowed.forEach(node -> addStep(RollStage.BROKER, List.of(node)));
      return;
    }
    PartitionSafety partitions = safety.partitions().get();
    List<Integer> ids = allowed.stream().map(NodeAssessment::nodeId).toList();
    List<int[]> batches = BatchSolver.solve(partitions.batchConstraints(ids, policy.maxParallel()));
    List<List<BatchConflict>> conflicts =
        new BatchLimitAnalyzer(partitions, ids, batches, policy.maxParallel()).analyze();
    for (int i = 0; i < batches.size(); i++) {
      List<NodeAssessment> batch = new ArrayList<>();
      for (int index : batches.get(i)) {
        batch.add(allowed.get(index));
      }
      addStep(RollStage.BROKER, batch, conflicts.get(i));
    }
  }

  private List<NodeAssessment> filterAllowed(RollStage stage) {
    List<NodeAssessment> candidates = planner.stages().candidatesFor(stage);
    SortedMap<Integer, List<BlockReason>> blockReasons = safety.blockReasons(candidates);
    List<NodeAssessment> allowed = new ArrayList<>();
    for (NodeAssessment node : candidates) {
      List<BlockReason> reasons =
          blockReasons.getOrDefault(node.nodeId(), List.of()).stream()
              .filter(blockReason -> !policy.isExempt(node.nodeId(), blockReason.rule()))
              .toList();
      reasons.forEach(blockReason -> blocked.add(new BlockedNode(node.nodeId(), blockReason)));
      if (reasons.isEmpty()) {
        allowed.add(node);
      }
    }
    return allowed;
  }

  private void addStep(RollStage stage, List<NodeAssessment> nodes) {
    addStep(stage, nodes, List.of());
  }

  private void addStep(RollStage stage, List<NodeAssessment> nodes, List<BatchConflict> conflicts) {
    SortedMap<Integer, RequiredAction> targets = new TreeMap<>();
    for (NodeAssessment node : nodes) {
      targets.put(
          node.nodeId(),
          stage == RollStage.RECONFIGURE
              ? new RequiredAction.Reconfigure(node.operations().orElseThrow())
              : node.requiredAction());
    }
    Duration estimate =
        stage == RollStage.RECONFIGURE
            ? policy.estimates().reconfiguration()
            : estimateRestartTime(nodes, history, policy);
    List<Outage> outages = stage == RollStage.RECONFIGURE ? List.of() : safety.outages(nodes);
    steps.add(new Step(stage, targets, estimate, conflicts, outages));
  }
}
