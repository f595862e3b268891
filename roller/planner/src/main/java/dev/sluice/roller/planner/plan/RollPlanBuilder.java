// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.plan;

import dev.sluice.roller.planner.batching.BatchSolver;
import dev.sluice.roller.planner.health.RegressionDetector;
import dev.sluice.roller.planner.journal.HookDigests;
import dev.sluice.roller.planner.journal.RollHistory;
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
import dev.sluice.roller.planner.model.SafetyRule;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.safety.PartitionSafety;
import dev.sluice.roller.planner.safety.SafetyChecks;
import dev.sluice.roller.planner.safety.StartOrder;
import dev.sluice.roller.planner.snapshot.PodStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Builds a {@link RollPlan}, assuming that each restarted node rejoins the ISR before the next
 * step. It takes each step through the checks of a roll, in {@link BatchFinder}, and differs only
 * in what those checks assume about the earlier steps.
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
  private SafetyChecks safety;

  /** The nodes that the steps so far restart, or that are coming back without another step. */
  private final Set<Integer> readyIds = new HashSet<>();

  /** The nodes whose restarts are planned ahead of their stages. */
  private final Set<Integer> plannedEarlyIds = new HashSet<>();

  private final List<Step> steps = new ArrayList<>();
  private final List<BlockedNode> blocked = new ArrayList<>();

  public RollPlanBuilder(NextStepPlanner planner, RollPolicy policy) {
    this.planner = planner;
    this.finder = planner.batches();
    this.policy = policy;
    this.safety = projectedSafetyChecks(Set.of());
  }

  public RollPlan build() {
    RollDecision nextDecision = planner.decide();
    StageAssigner stages = finder.stages();
    blocked.addAll(stages.skippedNodes());
    blocked.addAll(stages.blocked());
    blocked.addAll(finder.unmanagedNodes());
    addStepsForUnhealthyNodes();
    addAllowedSteps(RollStage.RECONFIGURE);
    addStepsInClaimOrder();
    addAllowedSteps(RollStage.CONTROLLER);
    addAllowedSteps(RollStage.COMBINED);
    addAllowedSteps(RollStage.ACTIVE_CONTROLLER);
    Optional<ParallelismHint> hint = addBrokerSteps();
    if (nextDecision instanceof RollDecision.Execute next) {
      moveToFront(next);
    }
    List<String> warnings = new ArrayList<>(new RegressionDetector(finder.cluster()).warnings());
    warnings.addAll(finder.hostChecks().warnings(stages.nodesToStop()));
    warnings.addAll(finder.describeUnsafeManualStarts());
    RollHistory history = finder.cluster().history();
    if (history.direction().isForward()) {
      var otherHooks = HookDigests.findUnexpectedDifferences(history, finder.cluster().hosts());
      warnings.addAll(HookDigests.describe(otherHooks, history));
    }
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

  /**
   * Returns safety checks that count the nodes that are expected to recover as in sync.
   *
   * @param stuckIds the nodes that would recover in a restart, which is blocked
   */
  private SafetyChecks projectedSafetyChecks(Set<Integer> stuckIds) {
    // A repair is expected to bring the followers of the failed node back in sync too.
    boolean repairIsDue = planner.nodes().stream().anyMatch(NodeAssessment::needsRepair);
    Set<Integer> assumedInSync = new TreeSet<>();
    for (NodeAssessment node : planner.nodes()) {
      boolean recovers = isExpectedToRecover(node) && !stuckIds.contains(node.nodeId());
      if (recovers || (repairIsDue && node.isActive())) {
        assumedInSync.add(node.nodeId());
      }
    }
    if (assumedInSync.isEmpty()) {
      return finder.safety();
    }
    return new SafetyChecks(
        planner.snapshot(), finder.cluster().nodesById(), finder.quorum(), policy, assumedInSync);
  }

  private BatchFinder finderForNextStep() {
    return finder.assuming(safety, readyIds);
  }

  private static boolean isExpectedToRecover(NodeAssessment node) {
    return switch (node.state()) {
      case NodeState.NotRunning _, NodeState.NotReady _, NodeState.Faulty _ -> node.needsRestart();
      case NodeState.Stopping _, NodeState.Starting _, NodeState.CatchingUp _ -> true;
      case NodeState.Recovering(_, Optional<Duration> stalledFor) -> stalledFor.isEmpty();
      case NodeState.Unknown _, NodeState.Ready _ -> false;
    };
  }

  /**
   * Adds the starts of stopped nodes and the restarts of unready nodes. Like a roll, checks the
   * remaining nodes again after each step, because one broker may have to start before another.
   */
  private void addStepsForUnhealthyNodes() {
    var stopped = new ArrayList<>(finder.stages().candidatesFor(RollStage.NOT_RUNNING));
    var unready = new ArrayList<>(finder.stages().candidatesFor(RollStage.NOT_READY));
    for (NodeAssessment node : planner.nodes()) {
      if (isComingBack(node) && !stopped.contains(node)) {
        readyIds.add(node.nodeId());
      }
    }
    boolean addedStep = true;
    while (addedStep) {
      addedStep =
          addNextStep(RollStage.NOT_RUNNING, stopped) || addNextStep(RollStage.NOT_READY, unready);
    }
    BatchFinder.addNew(blocked, findBlocked(RollStage.NOT_RUNNING, stopped));
    BatchFinder.addNew(blocked, findBlocked(RollStage.NOT_READY, unready));

    Set<Integer> stuckIds = new HashSet<>(NodeAssessment.ids(stopped));
    stuckIds.addAll(NodeAssessment.ids(unready));
    stuckIds.removeAll(readyIds);
    safety = projectedSafetyChecks(stuckIds);
  }

  private List<BlockedNode> findBlocked(RollStage stage, List<NodeAssessment> candidates) {
    List<BlockedNode> found = new ArrayList<>(finderForNextStep().findBlocked(stage, candidates));
    if (stage == RollStage.NOT_RUNNING) {
      // A node that the roll has stopped needs no other batch, so only its start is still checked.
      List<Integer> restartingIds =
          NodeAssessment.ids(candidates.stream().filter(NodeAssessment::isChanging).toList());
      found.removeIf(
          node ->
              restartingIds.contains(node.nodeId())
                  && node.reason().rule() != SafetyRule.ELIGIBLE_LEADER);
    }
    return found;
  }

  /** Nothing shows that a node which has stopped outside the roll will be started again. */
  private static boolean isComingBack(NodeAssessment node) {
    boolean startsByItself = StartOrder.isStarting(node) && !node.needsRepair();
    return node.isChanging() || (startsByItself && isExpectedToRecover(node));
  }

  /** Moves a batch of the remaining nodes into a step. Returns false if all of them are blocked. */
  private boolean addNextStep(RollStage stage, List<NodeAssessment> remaining) {
    List<BlockedNode> blockedNow = findBlocked(stage, remaining);
    List<NodeAssessment> allowed = BatchFinder.withoutBlocked(remaining, blockedNow);
    if (allowed.isEmpty() || BatchFinder.mustWaitForControllers(allowed.getFirst(), blockedNow)) {
      return false;
    }
    List<NodeAssessment> batch = finderForNextStep().chooseBatch(stage, allowed);
    addStep(stage, batch);
    remaining.removeAll(batch);
    return true;
  }

  /**
   * Plans the restarts step by step while some pods lack a volume claim. Those pods must be
   * replaced in the order of their ordinals, so each restart can unblock a node of any stage.
   */
  private void addStepsInClaimOrder() {
    boolean addedStep =
        planner.nodes().stream()
            .anyMatch(node -> node.pod().flatMap(PodStatus::claimOrder).isPresent());
    while (addedStep) {
      addedStep = false;
      for (RollStage stage : RollStage.values()) {
        if (!addedStep && stage.stopsHealthyNodes()) {
          addedStep = addNextStep(stage, unplannedCandidates(stage));
        }
      }
      if (addedStep) {
        plannedEarlyIds.addAll(steps.getLast().targets().keySet());
      }
    }
  }

  private List<NodeAssessment> unplannedCandidates(RollStage stage) {
    List<NodeAssessment> candidates = new ArrayList<>(finder.stages().candidatesFor(stage));
    candidates.removeIf(node -> plannedEarlyIds.contains(node.nodeId()));
    return candidates;
  }

  private void addSteps(RollStage stage, List<NodeAssessment> nodes) {
    List<NodeAssessment> remaining = new ArrayList<>(nodes);
    while (!remaining.isEmpty()) {
      List<NodeAssessment> batch = finderForNextStep().chooseBatch(stage, remaining);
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
    int trialCount = countTrialBrokers(brokers);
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

  /**
   * Returns how many of the brokers restart alone. They do so up to and including the first broker
   * on which a bad change would show, as {@code TrialRules} decides.
   */
  private int countTrialBrokers(List<NodeAssessment> brokers) {
    BatchSelector selector = finder.batchSelector();
    boolean needsTrial = selector.needsTrialBroker();
    int count = 0;
    while (needsTrial && count < brokers.size()) {
      needsTrial = !selector.trials().wouldBeTrial(brokers.get(count).nodeId());
      count++;
    }
    return count;
  }

  private void addParallelSteps(PartitionSafety partitions, List<NodeAssessment> brokers) {
    List<Integer> ids = NodeAssessment.ids(brokers);
    int limit = finder.batchSelector().batchLimit();
    boolean sharesHosts = finder.actionChecks().neighborSafety().appliesTo(brokers);
    List<int[]> batches = predictBatches(partitions, ids, limit);
    List<List<BatchConflict>> conflicts =
        new BatchLimitAnalyzer(partitions, ids, batches, limit).analyze();
    for (int i = 0; i < batches.size(); i++) {
      List<NodeAssessment> remaining =
          new ArrayList<>(Arrays.stream(batches.get(i)).mapToObj(brokers::get).toList());
      while (!remaining.isEmpty()) {
        // The solver knows only the brokers' own partitions, and not what their hosts hold besides.
        List<NodeAssessment> batch = List.copyOf(remaining);
        if (sharesHosts) {
          batch = finderForNextStep().keepSafeTogether(RollStage.BROKER, batch);
        }
        addStep(RollStage.BROKER, batch, conflicts.get(i));
        remaining.removeAll(batch);
      }
    }
  }

  /**
   * Returns a value for {@code maxParallel} that at least halves the brokers' batches, if any does.
   *
   * @param trialCount the number of other brokers that restart alone before these brokers
   */
  private Optional<ParallelismHint> suggestParallelism(
      PartitionSafety partitions, List<Integer> ids, int trialCount) {
    int brokerCount = (int) planner.nodes().stream().filter(NodeAssessment::isBroker).count();
    int rackSize = Math.ceilDiv(brokerCount, TYPICAL_RACK_COUNT);
    int[] largestBatch = BatchSolver.solve(partitions.batchConstraints(ids, rackSize)).getFirst();
    int batchCount = predictBatches(partitions, ids, largestBatch.length).size();
    if (2 * (trialCount + batchCount) > trialCount + ids.size()) {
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
   * Returns the stage's candidates that may be changed, and adds the rest to the blocked nodes. One
   * node stands for each host that restarts as a whole.
   */
  private List<NodeAssessment> setAsideBlocked(RollStage stage) {
    List<NodeAssessment> candidates = unplannedCandidates(stage);
    List<BlockedNode> blockedInStage = findBlocked(stage, candidates);
    BatchFinder.addNew(blocked, blockedInStage);
    return finder
        .hostChecks()
        .onePerHost(stage, BatchFinder.withoutBlocked(candidates, blockedInStage));
  }

  private void addStep(RollStage stage, List<NodeAssessment> nodes) {
    addStep(stage, nodes, List.of());
  }

  private void addStep(
      RollStage stage, List<NodeAssessment> selected, List<BatchConflict> conflicts) {
    List<NodeAssessment> nodes = finder.hostChecks().withHosts(stage, selected);
    List<Outage> outages = stage == RollStage.RECONFIGURE ? List.of() : safety.outages(nodes);
    steps.add(new Step(stage, finder.targets(stage, nodes), conflicts, outages));
    if (stage != RollStage.RECONFIGURE) {
      readyIds.addAll(NodeAssessment.ids(nodes));
    }
  }
}
