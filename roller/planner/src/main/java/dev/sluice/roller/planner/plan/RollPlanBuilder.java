// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.plan;

import dev.sluice.roller.planner.batching.BatchSolver;
import dev.sluice.roller.planner.health.RegressionDetector;
import dev.sluice.roller.planner.host.HostChecks;
import dev.sluice.roller.planner.model.BlockReason;
import dev.sluice.roller.planner.model.BlockedNode;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.NodeState;
import dev.sluice.roller.planner.model.Outage;
import dev.sluice.roller.planner.model.RequiredAction;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.RollPlan;
import dev.sluice.roller.planner.model.RollPlan.BatchConflict;
import dev.sluice.roller.planner.model.RollPlan.ParallelismHint;
import dev.sluice.roller.planner.model.RollPlan.Step;
import dev.sluice.roller.planner.model.RollStage;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.safety.PartitionSafety;
import dev.sluice.roller.planner.safety.SafetyChecks;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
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
   * The suggested batch size is at most a third of the brokers, like one of three racks, because
   * the other brokers must carry the load.
   */
  private static final int TYPICAL_RACK_COUNT = 3;

  private final NextStepPlanner planner;

  private final BatchFinder finder;
  private final RollPolicy policy;
  private final SafetyChecks safety;
  private final List<Step> steps = new ArrayList<>();
  private final List<BlockedNode> blocked = new ArrayList<>();

  public RollPlanBuilder(NextStepPlanner planner, RollPolicy policy) {
    this.planner = planner;
    this.finder = planner.batches();
    this.policy = policy;
    this.safety = projectedSafetyChecks();
  }

  public RollPlan build() {
    RollDecision nextDecision = planner.decide();
    StageAssigner stages = finder.stages();
    blocked.addAll(stages.skippedNodes());
    blocked.addAll(stages.blocked());
    blocked.addAll(finder.unmanagedNodes());
    List<NodeAssessment> stopped = stages.candidatesFor(RollStage.NOT_RUNNING);
    addSteps(RollStage.NOT_RUNNING, finder.hostChecks().onePerHost(RollStage.NOT_RUNNING, stopped));
    addAllowedSteps(RollStage.NOT_READY);
    addSteps(RollStage.RECONFIGURE, stages.candidatesFor(RollStage.RECONFIGURE));
    addAllowedSteps(RollStage.CONTROLLER);
    addAllowedSteps(RollStage.COMBINED);
    addAllowedSteps(RollStage.ACTIVE_CONTROLLER);
    Optional<ParallelismHint> hint = addBrokerSteps();
    if (nextDecision instanceof RollDecision.Execute next) {
      moveToFront(next);
    }
    List<String> warnings = new ArrayList<>(new RegressionDetector(finder.cluster()).warnings());
    warnings.addAll(finder.hostChecks().warnings(stages.nodesToStop()));
    return new RollPlan(nextDecision, steps, blocked, hint, warnings);
  }

  /**
   * Makes the batch that a roll would start now the first step of the plan. It can differ from the
   * predicted first step, because the prediction assumes that unhealthy nodes recover.
   */
  private void moveToFront(RollDecision.Execute next) {
    Set<Integer> nextIds = next.targets().keySet();
    if (next.stage() != RollStage.RECONFIGURE) {
      blocked.removeIf(node -> nextIds.contains(node.nodeId()));
    }
    List<BatchConflict> conflicts = List.of();
    boolean predicted = !steps.isEmpty() && steps.getFirst().targets().equals(next.targets());
    if (predicted) {
      conflicts = steps.removeFirst().conflicts();
    } else {
      steps.replaceAll(step -> step.stage() == next.stage() ? withoutNodes(step, nextIds) : step);
      steps.removeIf(step -> step.targets().isEmpty());
    }
    steps.addFirst(new Step(next.stage(), next.targets(), conflicts, next.outages()));
  }

  private static Step withoutNodes(Step step, Set<Integer> nodeIds) {
    if (Collections.disjoint(step.targets().keySet(), nodeIds)) {
      return step;
    }
    SortedMap<Integer, RequiredAction> remaining = new TreeMap<>(step.targets());
    remaining.keySet().removeAll(nodeIds);
    return new Step(step.stage(), remaining, List.of(), step.outages());
  }

  /** Returns safety checks that count the nodes that are expected to recover as in sync. */
  private SafetyChecks projectedSafetyChecks() {
    // A repair is expected to bring the followers of the failed node back in sync too.
    boolean repairIsDue = planner.nodes().stream().anyMatch(NodeAssessment::needsRepair);
    Set<Integer> assumedInSync = new TreeSet<>();
    Map<Integer, NodeAssessment> nodes = new HashMap<>();
    for (NodeAssessment node : planner.nodes()) {
      nodes.put(node.nodeId(), node);
      if (isExpectedToRecover(node) || (repairIsDue && node.isActive())) {
        assumedInSync.add(node.nodeId());
      }
    }
    if (assumedInSync.isEmpty()) {
      return finder.safety();
    }
    return new SafetyChecks(planner.snapshot(), nodes, finder.quorum(), policy, assumedInSync);
  }

  private static boolean isExpectedToRecover(NodeAssessment node) {
    return switch (node.state()) {
      case NodeState.NotRunning _, NodeState.NotReady _, NodeState.Faulty _ -> node.needsRestart();
      case NodeState.Stopping _, NodeState.Starting _, NodeState.CatchingUp _ -> true;
      case NodeState.Recovering(_, Optional<Duration> stalledFor) -> stalledFor.isEmpty();
      case NodeState.Unknown _, NodeState.Ready _ -> false;
    };
  }

  private void addSteps(RollStage stage, List<NodeAssessment> nodes) {
    List<NodeAssessment> remaining = new ArrayList<>(nodes);
    while (!remaining.isEmpty()) {
      List<NodeAssessment> batch = List.copyOf(finder.batchSelector().select(stage, remaining));
      addStep(stage, batch);
      remaining.removeAll(batch);
    }
  }

  private void addAllowedSteps(RollStage stage) {
    addSteps(stage, setAsideBlocked(stage));
  }

  /** Adds the restarts of dedicated brokers, and returns a hint if batches would be faster. */
  private Optional<ParallelismHint> addBrokerSteps() {
    List<NodeAssessment> brokers = setAsideBlocked(RollStage.BROKER);
    if (brokers.isEmpty() || safety.partitions().isEmpty()) {
      addSteps(RollStage.BROKER, brokers);
      return Optional.empty();
    }
    int trialCount = finder.batchSelector().needsTrialBroker() ? 1 : 0;
    addSteps(RollStage.BROKER, brokers.subList(0, trialCount));
    List<NodeAssessment> remaining = brokers.subList(trialCount, brokers.size());
    if (remaining.isEmpty()) {
      return Optional.empty();
    }
    PartitionSafety partitions = safety.partitions().get();
    addParallelSteps(partitions, remaining);
    if (policy.maxParallel() > 1 || finder.batchSelector().hasOrderedBrokers()) {
      return Optional.empty();
    }
    return suggestParallelism(partitions, NodeAssessment.ids(remaining), trialCount);
  }

  private void addParallelSteps(PartitionSafety partitions, List<NodeAssessment> brokers) {
    List<Integer> ids = NodeAssessment.ids(brokers);
    int limit = finder.batchSelector().batchLimit();
    List<int[]> batches = predictBatches(partitions, ids, limit);
    List<List<BatchConflict>> conflicts =
        new BatchLimitAnalyzer(partitions, ids, batches, limit).analyze();
    for (int i = 0; i < batches.size(); i++) {
      List<NodeAssessment> batch = Arrays.stream(batches.get(i)).mapToObj(brokers::get).toList();
      addStep(RollStage.BROKER, batch, conflicts.get(i));
    }
  }

  /**
   * Returns a value for {@code maxParallel} that restarts the brokers in fewer batches, if any
   * does.
   *
   * @param trialCount the number of other brokers that restart alone before these brokers
   */
  private Optional<ParallelismHint> suggestParallelism(
      PartitionSafety partitions, List<Integer> ids, int trialCount) {
    int brokerCount = (int) planner.nodes().stream().filter(NodeAssessment::isBroker).count();
    int rackSize = Math.ceilDiv(brokerCount, TYPICAL_RACK_COUNT);
    int[] largestBatch = BatchSolver.solve(partitions.batchConstraints(ids, rackSize)).getFirst();
    int batchCount = predictBatches(partitions, ids, largestBatch.length).size();
    if (batchCount >= ids.size()) {
      return Optional.empty();
    }
    return Optional.of(
        new ParallelismHint(largestBatch.length, trialCount + ids.size(), trialCount + batchCount));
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
      boolean atCostLimit = batches.size() + 1 >= maxSolutions;
      List<int[]> batchesToKeep = atCostLimit ? solution : solution.subList(0, 1);
      for (int[] batch : batchesToKeep) {
        List<Integer> batchIds = Arrays.stream(batch).mapToObj(candidates::get).toList();
        batches.add(batchIds.stream().mapToInt(ids::indexOf).toArray());
        remaining.removeAll(batchIds);
      }
    }
    return batches;
  }

  /**
   * Returns the stage's candidates that may restart, and adds the rest to the blocked nodes. One
   * node stands for each host that restarts as a whole.
   */
  private List<NodeAssessment> setAsideBlocked(RollStage stage) {
    List<NodeAssessment> candidates = finder.stages().candidatesFor(stage);
    HostChecks hosts = finder.hostChecks();
    List<List<NodeAssessment>> batches = hosts.smallestBatches(stage, candidates);
    var blockedInStage = new ArrayList<>(policy.withoutExempt(safety.checkStop(batches)));
    for (NodeAssessment node : candidates) {
      Optional<BlockReason> reason = finder.actionChecks().checkPlatform(node);
      if (reason.isPresent()) {
        blockedInStage.add(new BlockedNode(node.nodeId(), reason.get()));
      }
    }
    blockedInStage.addAll(hosts.blockWholeHosts(stage, candidates, blockedInStage));
    BatchFinder.addNew(blocked, blockedInStage);
    return hosts.onePerHost(stage, BatchFinder.withoutBlocked(candidates, blockedInStage));
  }

  private void addStep(RollStage stage, List<NodeAssessment> nodes) {
    addStep(stage, nodes, List.of());
  }

  private void addStep(
      RollStage stage, List<NodeAssessment> selected, List<BatchConflict> conflicts) {
    List<NodeAssessment> nodes = finder.hostChecks().withHosts(stage, selected);
    List<Outage> outages = stage == RollStage.RECONFIGURE ? List.of() : safety.outages(nodes);
    steps.add(new Step(stage, finder.targets(stage, nodes), conflicts, outages));
  }
}
