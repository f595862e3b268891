package dev.sluice.planner.plan;

import dev.sluice.planner.batching.BatchSolver;
import dev.sluice.planner.model.BlockedNode;
import dev.sluice.planner.model.NodeAssessment;
import dev.sluice.planner.model.NodeState;
import dev.sluice.planner.model.Outage;
import dev.sluice.planner.model.RequiredAction;
import dev.sluice.planner.model.RollDecision;
import dev.sluice.planner.model.RollPlan;
import dev.sluice.planner.model.RollPlan.BatchConflict;
import dev.sluice.planner.model.RollPlan.ParallelismHint;
import dev.sluice.planner.model.RollPlan.Step;
import dev.sluice.planner.model.RollStage;
import dev.sluice.planner.policy.RollPolicy;
import dev.sluice.planner.safety.PartitionSafety;
import dev.sluice.planner.safety.SafetyChecks;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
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
public final class RollPlanBuilder {

  /** Bounds the time spent on batching brokers, in units of one partition scanned. */
  private static final long MAX_BATCHING_COST = 20_000_000;

  private static final long COST_PER_BROKER_PAIR = 10;

  /**
   * A hint suggests at most one rack of a typical cluster, because the rest must carry the load.
   */
  private static final int TYPICAL_RACK_COUNT = 3;

  private final NextStepPlanner planner;

  private final RollPolicy policy;
  private final SafetyChecks safety;
  private final List<Step> steps = new ArrayList<>();
  private final List<BlockedNode> blocked = new ArrayList<>();

  public RollPlanBuilder(NextStepPlanner planner, RollPolicy policy) {
    this.planner = planner;
    this.policy = policy;
    this.safety = projectedSafetyChecks(planner, policy);
  }

  public RollPlan build() {
    RollDecision nextDecision = planner.decide();
    StageAssigner stages = planner.stages();
    blocked.addAll(stages.skippedNodes());
    blocked.addAll(stages.blocked());
    blocked.addAll(planner.unmanagedNodes());
    addSteps(RollStage.NOT_RUNNING, stages.candidatesFor(RollStage.NOT_RUNNING));
    addAllowedSteps(RollStage.NOT_READY);
    stages
        .candidatesFor(RollStage.RECONFIGURE)
        .forEach(node -> addStep(RollStage.RECONFIGURE, List.of(node)));
    addAllowedSteps(RollStage.CONTROLLER);
    addAllowedSteps(RollStage.COMBINED);
    addAllowedSteps(RollStage.ACTIVE_CONTROLLER);
    Optional<ParallelismHint> hint = addBrokerSteps();
    if (nextDecision instanceof RollDecision.Execute next) {
      moveToFront(next);
    }
    return new RollPlan(nextDecision, steps, blocked, hint, planner.health().warnings());
  }

  /** The steps assume that nodes recover, whereas the next batch is one that is safe right now. */
  private void moveToFront(RollDecision.Execute next) {
    if (next.stage() != RollStage.RECONFIGURE) {
      blocked.removeIf(node -> next.targets().containsKey(node.nodeId()));
    }
    if (!steps.isEmpty() && steps.getFirst().targets().equals(next.targets())) {
      steps.set(
          0, new Step(next.stage(), next.targets(), steps.getFirst().conflicts(), next.outages()));
      return;
    }
    steps.replaceAll(
        step -> {
          SortedMap<Integer, RequiredAction> rest = new TreeMap<>(step.targets());
          return step.stage() == next.stage() && rest.keySet().removeAll(next.targets().keySet())
              ? new Step(step.stage(), rest, List.of(), step.outages())
              : step;
        });
    steps.removeIf(step -> step.targets().isEmpty());
    steps.addFirst(new Step(next.stage(), next.targets(), List.of(), next.outages()));
  }

  private static SafetyChecks projectedSafetyChecks(NextStepPlanner planner, RollPolicy policy) {
    Set<Integer> assumedInSync = new TreeSet<>();
    Map<Integer, NodeAssessment> nodes = new HashMap<>();
    for (NodeAssessment node : planner.nodes()) {
      nodes.put(node.nodeId(), node);
      boolean expectedToRecover =
          switch (node.state()) {
            case NodeState.NotRunning _, NodeState.NotReady _, NodeState.Faulty _ ->
                node.requiredAction() instanceof RequiredAction.Restart;
            case NodeState.Stopping _, NodeState.Starting _, NodeState.CatchingUp _ -> true;
            case NodeState.Recovering(_, Optional<Duration> stalled) -> stalled.isEmpty();
            case NodeState.Unknown _, NodeState.Ready _ -> false;
          };
      if (expectedToRecover) {
        assumedInSync.add(node.nodeId());
      }
    }
    if (planner.nodes().stream().anyMatch(NodeAssessment::needsRepair)) {
      // The repair is expected to bring the followers of the failed node back in sync.
      planner.nodes().stream()
          .filter(NodeAssessment::isActive)
          .forEach(node -> assumedInSync.add(node.nodeId()));
    }
    if (assumedInSync.isEmpty()) {
      return planner.safety();
    }
    return new SafetyChecks(planner.snapshot(), nodes, planner.quorum(), policy, assumedInSync);
  }

  private void addSteps(RollStage stage, List<NodeAssessment> nodes) {
    List<NodeAssessment> remaining = new ArrayList<>(nodes);
    while (!remaining.isEmpty()) {
      List<NodeAssessment> batch = List.copyOf(planner.selectBatch(stage, remaining));
      addStep(stage, batch);
      remaining.removeAll(batch);
    }
  }

  private void addAllowedSteps(RollStage stage) {
    addSteps(stage, filterAllowed(stage));
  }

  private Optional<ParallelismHint> addBrokerSteps() {
    List<NodeAssessment> allowed = filterAllowed(RollStage.BROKER);
    if (allowed.isEmpty() || safety.partitions().isEmpty()) {
      addSteps(RollStage.BROKER, allowed);
      return Optional.empty();
    }
    int trialCount = planner.needsTrialBroker() ? 1 : 0;
    addSteps(RollStage.BROKER, allowed.subList(0, trialCount));
    return allowed.size() == trialCount
        ? Optional.empty()
        : addParallelSteps(allowed.subList(trialCount, allowed.size()))
            .map(
                hint ->
                    new ParallelismHint(
                        hint.maxParallel(),
                        hint.brokerCount() + trialCount,
                        hint.batchCount() + trialCount));
  }

  private Optional<ParallelismHint> addParallelSteps(List<NodeAssessment> allowed) {
    PartitionSafety partitions = safety.partitions().orElseThrow();
    List<Integer> ids = allowed.stream().map(NodeAssessment::nodeId).toList();
    List<int[]> batches = predictBatches(partitions, ids, policy.maxParallel());
    List<List<BatchConflict>> conflicts =
        new BatchLimitAnalyzer(partitions, ids, batches, policy.maxParallel()).analyze();
    for (int i = 0; i < batches.size(); i++) {
      List<NodeAssessment> batch = new ArrayList<>();
      for (int index : batches.get(i)) {
        batch.add(allowed.get(index));
      }
      addStep(RollStage.BROKER, batch, conflicts.get(i));
    }
    return policy.maxParallel() == 1 ? suggestParallelism(partitions, ids) : Optional.empty();
  }

  private Optional<ParallelismHint> suggestParallelism(
      PartitionSafety partitions, List<Integer> ids) {
    int brokerCount = (int) planner.nodes().stream().filter(NodeAssessment::isBroker).count();
    int limit = Math.ceilDiv(brokerCount, TYPICAL_RACK_COUNT);
    int maxParallel = BatchSolver.solve(partitions.batchConstraints(ids, limit)).getFirst().length;
    int batchCount = predictBatches(partitions, ids, maxParallel).size();
    return batchCount < ids.size()
        ? Optional.of(new ParallelismHint(maxParallel, ids.size(), batchCount))
        : Optional.empty();
  }

  /**
   * Returns the batches as indexes into {@code ids}. Like a roll, takes the first batch of a
   * solution and solves again for the other brokers, which can regroup them. At the cost limit, the
   * last solution supplies the remaining batches.
   */
  private static List<int[]> predictBatches(
      PartitionSafety partitions, List<Integer> ids, int maxParallel) {
    long cost = partitions.table().count() + COST_PER_BROKER_PAIR * ids.size() * ids.size();
    long maxSolutions = maxParallel == 1 ? 1 : MAX_BATCHING_COST / cost;
    List<int[]> batches = new ArrayList<>();
    List<Integer> remaining = new ArrayList<>(ids);
    while (!remaining.isEmpty()) {
      List<Integer> candidates = List.copyOf(remaining);
      List<int[]> solution =
          BatchSolver.solve(partitions.batchConstraints(candidates, maxParallel));
      boolean last = batches.size() + 1 >= maxSolutions;
      for (int[] batch : last ? solution : solution.subList(0, 1)) {
        List<Integer> batchIds = Arrays.stream(batch).mapToObj(candidates::get).toList();
        batches.add(batchIds.stream().mapToInt(ids::indexOf).toArray());
        remaining.removeAll(batchIds);
      }
    }
    return batches;
  }

  private List<NodeAssessment> filterAllowed(RollStage stage) {
    List<NodeAssessment> candidates = planner.stages().candidatesFor(stage);
    List<BlockedNode> blocking =
        new ArrayList<>(planner.withoutExempt(safety.checkEach(candidates)));
    candidates.forEach(
        node ->
            planner
                .checkPlatform(node)
                .ifPresent(reason -> blocking.add(new BlockedNode(node.nodeId(), reason))));
    blocked.addAll(blocking);
    return NextStepPlanner.without(candidates, blocking);
  }

  private void addStep(RollStage stage, List<NodeAssessment> nodes) {
    addStep(stage, nodes, List.of());
  }

  private void addStep(RollStage stage, List<NodeAssessment> nodes, List<BatchConflict> conflicts) {
    List<Outage> outages = stage == RollStage.RECONFIGURE ? List.of() : safety.outages(nodes);
    steps.add(new Step(stage, NextStepPlanner.targets(stage, nodes), conflicts, outages));
  }
}
