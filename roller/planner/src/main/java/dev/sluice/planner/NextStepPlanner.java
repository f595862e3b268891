package dev.sluice.planner;

import dev.sluice.planner.batching.BatchSolver;
import dev.sluice.planner.history.NodeMaintenance;
import dev.sluice.planner.history.RollHistory;
import dev.sluice.planner.model.AvailabilityWarning;
import dev.sluice.planner.model.BlockReason;
import dev.sluice.planner.model.BlockedNode;
import dev.sluice.planner.model.HaltReason;
import dev.sluice.planner.model.MaintenanceStep;
import dev.sluice.planner.model.NodeAssessment;
import dev.sluice.planner.model.NodeAssessment.RestartStatus;
import dev.sluice.planner.model.NodeState;
import dev.sluice.planner.model.RequiredAction;
import dev.sluice.planner.model.RollDecision;
import dev.sluice.planner.model.RollStage;
import dev.sluice.planner.model.SafetyRule;
import dev.sluice.planner.model.WaitReason;
import dev.sluice.planner.policy.MaintenanceWindow;
import dev.sluice.planner.policy.RollPolicy;
import dev.sluice.planner.safety.PartitionSafety;
import dev.sluice.planner.safety.QuorumSafety;
import dev.sluice.planner.safety.SafetyChecks;
import dev.sluice.planner.snapshot.ClusterSnapshot;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/** Makes one decision from one cluster snapshot. Instances are not reused. */
final class NextStepPlanner {

  private final ClusterSnapshot snapshot;
  private final RollHistory history;
  private final RollPolicy policy;
  private final List<NodeAssessment> nodes;
  private final QuorumSafety quorum;
  private final SafetyChecks safety;
  private final StageAssigner stages;
  private final ConfigApprovalChecks configChecks;
  private final List<BlockedNode> blocked = new ArrayList<>();

  NextStepPlanner(ClusterSnapshot observed, RollHistory history, RollPolicy policy) {
    this.snapshot = discardStale(observed, history, policy);
    this.history = history;
    this.policy = policy;
    this.nodes = new NodeClassifier(snapshot, history, policy).assess();
    Map<Integer, NodeAssessment> byId = new HashMap<>();
    nodes.forEach(node -> byId.put(node.nodeId(), node));
    this.quorum = new QuorumSafety(snapshot.quorum(), byId);
    this.safety = new SafetyChecks(snapshot, byId, quorum, policy, Set.of());
    this.stages = new StageAssigner(snapshot.now(), nodes, history, policy, quorum);
    this.configChecks = new ConfigApprovalChecks(nodes, snapshot.estimatedChanges(), policy);
  }

  /** Discards observations that are too old or that predate the last action. */
  private static ClusterSnapshot discardStale(
      ClusterSnapshot observed, RollHistory history, RollPolicy policy) {
    Instant ageCutoff = observed.now().minus(policy.timeouts().maxObservationAge());
    Instant cutoff =
        history
            .lastActionAt()
            .map(lastActionAt -> lastActionAt.plusNanos(1))
            .filter(lastActionAt -> lastActionAt.isAfter(ageCutoff))
            .orElse(ageCutoff);
    return observed.expireBefore(cutoff);
  }

  ClusterSnapshot snapshot() {
    return snapshot;
  }

  List<NodeAssessment> nodes() {
    return nodes;
  }

  StageAssigner stages() {
    return stages;
  }

  SafetyChecks safety() {
    return safety;
  }

  QuorumSafety quorum() {
    return quorum;
  }

  boolean needsPartitions() {
    return stages.restartsBrokers() || !restartingNodes().isEmpty();
  }

  Optional<HaltReason> configRejection() {
    return configChecks.beforeAction();
  }

  RollDecision decide() {
    // Even a halt waits, so that the other nodes of the batch are not left stopped.
    SortedMap<Integer, MaintenanceStep> activeSteps = new TreeMap<>();
    for (NodeMaintenance node : history.maintenance().unfinished()) {
      if (node.isActive()) {
        activeSteps.put(node.nodeId(), node.step());
      }
    }
    if (!activeSteps.isEmpty()) {
      return waitFor(new WaitReason.MaintenanceInProgress(activeSteps));
    }
    Optional<HaltReason> halt = new HaltDetector(snapshot.now(), nodes, history, policy).detect();
    if (halt.isPresent()) {
      return halt(halt.get());
    }
    List<NodeAssessment> restarting = restartingNodes();
    if (!restarting.isEmpty()) {
      return snapshot.permanentErrors().isEmpty()
          ? waitFor(new WaitReason.RestartInProgress(restarting))
          : haltForPermanentErrors();
    }
    Optional<HaltReason> rejected = configChecks.beforeAction();
    if (rejected.isPresent()) {
      return halt(rejected.get());
    }
    if (stages.isEmpty()) {
      return configChecks.beforeCompletion().map(this::halt).orElseGet(this::complete);
    }
    if (snapshot.concurrentRoll().isPresent()) {
      return waitFor(new WaitReason.ConcurrentRoll(snapshot.concurrentRoll().get()));
    }
    // Do not begin a roll that cannot finish, but start stopped nodes first: that is always safe.
    if (stages.candidatesFor(RollStage.NOT_RUNNING).isEmpty() && !aclsBlockingBrokers().isEmpty()) {
      return haltForMissingAcls();
    }
    List<BlockedNode> outages = forbiddenOutages();
    if (stages.candidatesFor(RollStage.NOT_RUNNING).isEmpty() && !outages.isEmpty()) {
      return halt(new HaltReason.OutageForbidden(outages));
    }
    return nextAction().map(this::applyMaintenanceWindows).orElseGet(this::waitOrHalt);
  }

  private RollDecision complete() {
    List<BlockedNode> unmanaged = unmanagedNodes();
    if (!unmanaged.isEmpty()) {
      return halt(new HaltReason.UnmanagedNodes(unmanaged));
    }
    List<BlockedNode> skipped = new ArrayList<>(stages.skippedNodes());
    snapshot
        .unmanagedNodes()
        .keySet()
        .forEach(id -> skipped.add(new BlockedNode(id, new BlockReason.Skipped())));
    return new RollDecision.Done(snapshot.now(), nodes, skipped);
  }

  /** Returns the unmanaged nodes that the operator has not excluded. */
  List<BlockedNode> unmanagedNodes() {
    return snapshot.unmanagedNodes().entrySet().stream()
        .filter(node -> !policy.skippedNodes().contains(node.getKey()))
        .map(
            node ->
                new BlockedNode(
                    node.getKey(), new BlockReason.ForbiddenByPlatform(node.getValue())))
        .toList();
  }

  private List<BlockedNode> forbiddenOutages() {
    return stages.nodesToStop().stream()
        .filter(node -> !policy.isExempt(node.nodeId(), SafetyRule.OUTAGE))
        .flatMap(
            node ->
                safety.checkOutages(node).stream()
                    .map(reason -> new BlockedNode(node.nodeId(), reason)))
        .toList();
  }

  private RollDecision haltForPermanentErrors() {
    return snapshot.missingAcls().isEmpty()
        ? halt(new HaltReason.PermanentErrors(snapshot.permanentErrors()))
        : haltForMissingAcls();
  }

  private List<String> aclsBlockingBrokers() {
    boolean exempt =
        stages.brokersToStop().stream()
            .allMatch(broker -> policy.isExempt(broker.nodeId(), SafetyRule.VISIBILITY));
    return exempt
        ? List.of()
        : safety
            .partitions()
            .map(partitionSafety -> partitionSafety.table().visibility().missingAcls())
            .orElse(List.of());
  }

  private RollDecision haltForMissingAcls() {
    Set<String> acls = new TreeSet<>(snapshot.missingAcls());
    acls.addAll(aclsBlockingBrokers());
    return halt(new HaltReason.MissingAcls(List.copyOf(acls)));
  }

  List<BlockedNode> recheck(RollDecision.Execute action) {
    List<NodeAssessment> candidates =
        stages.candidatesFor(action.stage()).stream()
            .filter(node -> action.targets().containsKey(node.nodeId()))
            .filter(node -> hasPlannedOperations(node, action))
            .toList();
    List<BlockedNode> staleTargets = new ArrayList<>();
    boolean rejected = configChecks.beforeAction().isPresent();
    for (int id : action.targets().keySet()) {
      if (rejected || candidates.stream().noneMatch(node -> node.nodeId() == id)) {
        staleTargets.add(new BlockedNode(id, new BlockReason.StaleDecision(action.stage())));
      }
    }
    if (!staleTargets.isEmpty() || action.stage() == RollStage.RECONFIGURE) {
      return staleTargets;
    }
    List<NodeAssessment> allowed = filterAllowed(action.stage(), candidates, new ArrayList<>());
    boolean batchSafe =
        action.stage() != RollStage.BROKER
            || selectBrokerBatch(allowed).size() == action.targets().size();
    if (allowed.size() == candidates.size() && !batchSafe) {
      blocked.add(new BlockedNode(action.targets().firstKey(), new BlockReason.UnsafeBatch()));
    }
    return List.copyOf(blocked);
  }

  private static boolean hasPlannedOperations(NodeAssessment node, RollDecision.Execute action) {
    return !(action.actionFor(node.nodeId()) instanceof RequiredAction.Reconfigure(var planned))
        || node.operations().equals(Optional.of(planned));
  }

  private List<NodeAssessment> restartingNodes() {
    return nodes.stream()
        .filter(node -> node.restartStatus() == RestartStatus.IN_PROGRESS)
        .toList();
  }

  /**
   * Returns the action of the first stage that has a safe one. A blocked stage does not delay later
   * stages.
   */
  private Optional<RollDecision> nextAction() {
    blocked.addAll(stages.blocked());
    blocked.addAll(unmanagedNodes());
    for (RollStage stage : RollStage.values()) {
      Optional<RollDecision> action = actionForStage(stage, nextCandidates(stage));
      if (action.isPresent()) {
        return action;
      }
    }
    return Optional.empty();
  }

  /** Finishes the nodes whose maintenance has begun before restarting other healthy nodes. */
  private List<NodeAssessment> nextCandidates(RollStage stage) {
    List<NodeAssessment> candidates = stages.candidatesFor(stage);
    if (stage == RollStage.RECONFIGURE || history.maintenance().unfinished().isEmpty()) {
      return candidates;
    }
    return candidates.stream()
        .filter(node -> !node.isReady() || history.maintenance().awaitsBatch(node.nodeId()))
        .toList();
  }

  private Optional<RollDecision> actionForStage(RollStage stage, List<NodeAssessment> candidates) {
    if (candidates.isEmpty()) {
      return Optional.empty();
    }
    if (stage == RollStage.RECONFIGURE) {
      NodeAssessment first = candidates.getFirst();
      RequiredAction change = new RequiredAction.Reconfigure(first.operations().orElseThrow());
      return Optional.of(
          createAction(stage, new TreeMap<>(Map.of(first.nodeId(), change)), List.of()));
    }
    List<BlockedNode> exempted = new ArrayList<>();
    List<NodeAssessment> allowed = filterAllowed(stage, candidates, exempted);
    if (allowed.isEmpty()) {
      return Optional.empty();
    }
    SortedMap<Integer, RequiredAction> targets = new TreeMap<>();
    selectBatch(stage, allowed).forEach(node -> targets.put(node.nodeId(), node.requiredAction()));
    exempted.removeIf(exemption -> !targets.containsKey(exemption.nodeId()));
    return Optional.of(createAction(stage, targets, exempted));
  }

  private List<NodeAssessment> filterAllowed(
      RollStage stage, List<NodeAssessment> candidates, List<BlockedNode> exempted) {
    SortedMap<Integer, List<BlockReason>> blockReasons = safety.blockReasons(candidates);
    List<NodeAssessment> allowed = new ArrayList<>();
    for (NodeAssessment node : candidates) {
      List<BlockReason> reasons =
          new ArrayList<>(blockReasons.getOrDefault(node.nodeId(), List.of()));
      // A node that became the active controller during its beforeStop hook keeps its turn.
      if (stage == RollStage.ACTIVE_CONTROLLER
          && !history.maintenance().awaitsBatch(node.nodeId())) {
        checkOtherControllers().ifPresent(reasons::add);
      }
      if (stage == RollStage.NOT_READY && !(node.state() instanceof NodeState.NotReady)) {
        // Only an exemption puts the node in this stage, so record its use.
        reasons.add(StageAssigner.stateBlockReason(node));
      }
      boolean unblocked = true;
      for (BlockReason blockReason : reasons) {
        boolean exempt = policy.isExempt(node.nodeId(), blockReason.rule());
        (exempt ? exempted : blocked).add(new BlockedNode(node.nodeId(), blockReason));
        unblocked &= exempt;
      }
      if (unblocked) {
        allowed.add(node);
      }
    }
    return allowed;
  }

  private Optional<BlockReason> checkOtherControllers() {
    List<Integer> controllerIds = new ArrayList<>();
    stages.candidatesFor(RollStage.CONTROLLER).forEach(node -> controllerIds.add(node.nodeId()));
    stages.candidatesFor(RollStage.COMBINED).forEach(node -> controllerIds.add(node.nodeId()));
    return controllerIds.isEmpty()
        ? Optional.empty()
        : Optional.of(new BlockReason.OtherControllersPending(controllerIds));
  }

  List<NodeAssessment> selectBatch(RollStage stage, List<NodeAssessment> allowed) {
    return switch (stage) {
      case NOT_RUNNING -> selectStartBatch(allowed);
      case NOT_READY ->
          quorum.isConfirmedLeaderless() ? selectAllVoters(allowed) : List.of(allowed.getFirst());
      case BROKER -> selectBrokerBatch(allowed);
      case RECONFIGURE, CONTROLLER, COMBINED, ACTIVE_CONTROLLER -> List.of(allowed.getFirst());
    };
  }

  private List<NodeAssessment> selectStartBatch(List<NodeAssessment> allowed) {
    if (!allowed.getFirst().isController()) {
      return allowed.subList(0, Math.min(policy.maxParallel(), allowed.size()));
    }
    return quorum.isLost() || quorum.isUnknown() || quorum.lacksMajority()
        ? selectAllVoters(allowed)
        : List.of(allowed.getFirst());
  }

  /**
   * Selects all voters, because one alone may not restore the quorum and there is no quorum to
   * lose.
   */
  private List<NodeAssessment> selectAllVoters(List<NodeAssessment> allowed) {
    List<NodeAssessment> voters =
        allowed.stream()
            .filter(node -> node.isController() && quorum.mayBeVoter(node.nodeId()))
            .toList();
    return voters.isEmpty() ? List.of(allowed.getFirst()) : voters;
  }

  private List<NodeAssessment> selectBrokerBatch(List<NodeAssessment> allowed) {
    Optional<PartitionSafety> partitions = safety.partitions();
    if (allowed.isEmpty()) {
      return allowed;
    }
    if (partitions.isEmpty()) {
      return List.of(allowed.getFirst()); // Each of these brokers has an exemption.
    }
    List<Integer> ids = allowed.stream().map(NodeAssessment::nodeId).toList();
    int[] firstBatch =
        BatchSolver.solve(partitions.get().batchConstraints(ids, policy.maxParallel())).getFirst();
    List<NodeAssessment> batch = new ArrayList<>();
    for (int index : firstBatch) {
      batch.add(allowed.get(index));
    }
    return batch;
  }

  private RollDecision createAction(
      RollStage stage, SortedMap<Integer, RequiredAction> targets, List<BlockedNode> exempted) {
    List<AvailabilityWarning> warnings =
        stage == RollStage.RECONFIGURE ? List.of() : warnings(targets.keySet());
    return new RollDecision.Execute(
        snapshot.now(), nodes, stage, targets, warnings, exempted, blocked);
  }

  private List<AvailabilityWarning> warnings(Set<Integer> targets) {
    List<AvailabilityWarning> warnings = new ArrayList<>();
    List<NodeAssessment> targetNodes =
        nodes.stream().filter(node -> targets.contains(node.nodeId())).toList();
    Duration estimatedDuration = RollPlanBuilder.estimateRestartTime(targetNodes, history, policy);
    safety
        .outages(targetNodes)
        .forEach(
            outage ->
                warnings.add(new AvailabilityWarning.ExpectedOutage(outage, estimatedDuration)));
    safety
        .partitions()
        .ifPresent(
            partitionSafety -> {
              if (partitionSafety.reducedMarginCount() > 0) {
                warnings.add(
                    new AvailabilityWarning.MarginReduced(
                        partitionSafety.reducedMarginCount(), policy.minIsrMargin()));
              }
            });
    return warnings;
  }

  private RollDecision applyMaintenanceWindows(RollDecision action) {
    List<MaintenanceWindow> windows = policy.maintenanceWindows();
    if (MaintenanceWindow.permits(windows, snapshot.now())) {
      return action;
    }
    Instant opening =
        windows.stream()
            .map(window -> window.nextOpening(snapshot.now()))
            .min(Instant::compareTo)
            .orElseThrow();
    return waitFor(new WaitReason.OutOfWindow(opening));
  }

  private RollDecision waitOrHalt() {
    if (!snapshot.missingAcls().isEmpty() || !aclsBlockingBrokers().isEmpty()) {
      return haltForMissingAcls();
    }
    if (!snapshot.permanentErrors().isEmpty()) {
      return haltForPermanentErrors();
    }
    Optional<Instant> blockedSince = history.blockedSince();
    Duration blockedFor = Duration.between(blockedSince.orElse(snapshot.now()), snapshot.now());
    return blockedFor.compareTo(policy.timeouts().blockedTimeout()) >= 0
        ? halt(new HaltReason.BlockedTimeout(blockedFor, blocked))
        : waitFor(new WaitReason.AllBlocked(blocked));
  }

  private RollDecision waitFor(WaitReason reason) {
    return new RollDecision.Wait(snapshot.now(), nodes, reason);
  }

  private RollDecision halt(HaltReason reason) {
    return new RollDecision.Halt(
        snapshot.now(),
        nodes,
        history.actionFailures().isEmpty()
            ? reason
            : new HaltReason.ActionsFailed(reason, new TreeMap<>(history.actionFailures())));
  }
}
