package dev.sluice.planner.plan;

import dev.sluice.planner.batching.BatchSolver;
import dev.sluice.planner.change.Change;
import dev.sluice.planner.change.Check;
import dev.sluice.planner.change.Failure;
import dev.sluice.planner.change.MaintenanceStep;
import dev.sluice.planner.change.NodeChange;
import dev.sluice.planner.change.Restart;
import dev.sluice.planner.classify.NodeClassifier;
import dev.sluice.planner.journal.NodeHistory;
import dev.sluice.planner.journal.RollHistory;
import dev.sluice.planner.model.AvailabilityWarning;
import dev.sluice.planner.model.BlockReason;
import dev.sluice.planner.model.BlockedNode;
import dev.sluice.planner.model.HaltReason;
import dev.sluice.planner.model.NodeAssessment;
import dev.sluice.planner.model.PartitionSet;
import dev.sluice.planner.model.RequiredAction;
import dev.sluice.planner.model.RollDecision;
import dev.sluice.planner.model.RollStage;
import dev.sluice.planner.model.SafetyRule;
import dev.sluice.planner.model.StopCheckResult;
import dev.sluice.planner.model.WaitReason;
import dev.sluice.planner.observe.ClusterSnapshot;
import dev.sluice.planner.observe.Observed;
import dev.sluice.planner.observe.Obstacles;
import dev.sluice.planner.observe.PartitionTable;
import dev.sluice.planner.observe.PlatformStatus;
import dev.sluice.planner.policy.MaintenanceWindow;
import dev.sluice.planner.policy.RollPolicy;
import dev.sluice.planner.safety.PartitionSafety;
import dev.sluice.planner.safety.QuorumSafety;
import dev.sluice.planner.safety.SafetyChecks;
import dev.sluice.planner.verify.ChangeVerifier;
import dev.sluice.planner.verify.ClientChecks;
import dev.sluice.planner.verify.HealthTracker;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** Makes one decision from one cluster snapshot. Instances are not reused. */
public final class NextStepPlanner {

  private final ClusterSnapshot snapshot;
  private final RollHistory history;
  private final RollPolicy policy;
  private final List<NodeAssessment> nodes;
  private final QuorumSafety quorum;
  private final SafetyChecks safety;
  private final StageAssigner stages;
  private final ConfigApprovalChecks configChecks;
  private final HealthTracker health;
  private final Obstacles obstacles;

  private final List<BlockedNode> blocked = new ArrayList<>();

  public NextStepPlanner(ClusterSnapshot observed, RollHistory history, RollPolicy configured) {
    this.history = history;
    this.policy = history.direction().adjust(configured);
    this.snapshot = discardStale(observed, history, policy);
    this.nodes = new NodeClassifier(snapshot, history, policy).assess();
    Map<Integer, NodeAssessment> byId = new HashMap<>();
    nodes.forEach(node -> byId.put(node.nodeId(), node));
    this.quorum = new QuorumSafety(snapshot.quorum(), byId);
    this.safety = new SafetyChecks(snapshot, byId, quorum, policy, Set.of());
    this.stages = new StageAssigner(snapshot.now(), nodes, history, policy, quorum);
    this.configChecks = new ConfigApprovalChecks(nodes, snapshot, policy, history.direction());
    this.health = new HealthTracker(snapshot, nodes, history, policy);
    this.obstacles = snapshot.obstacles();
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

  public ClusterSnapshot snapshot() {
    return snapshot;
  }

  public List<NodeAssessment> nodes() {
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

  public HealthTracker health() {
    return health;
  }

  public boolean needsPartitions() {
    return stages.restartsBrokers() || !restartingNodes().isEmpty();
  }

  public Optional<HaltReason> configRejection() {
    return configChecks.beforeAction();
  }

  public RollDecision decide() {
    // Even a halt waits, so that the other nodes of the batch are not left stopped.
    SortedMap<Integer, MaintenanceStep> activeSteps = new TreeMap<>();
    for (NodeAssessment node : nodes) {
      if (node.change().isBusy()) {
        activeSteps.put(node.nodeId(), node.change().steps().current());
      }
    }
    if (!activeSteps.isEmpty()) {
      return waitFor(new WaitReason.MaintenanceInProgress(activeSteps, findUnsafeStops()));
    }
    Optional<HaltReason> halt = new HaltDetector(nodes, history, policy).detect();
    if (halt.isPresent()) {
      // No node can be confirmed while the quorum is down, so report what keeps it down.
      if (halt.get() instanceof HaltReason.RestartFailed failed
          && failed.type() == Failure.Type.UNCONFIRMED) {
        blocked.addAll(votersThatBlockQuorum());
      }
      return blocked.isEmpty() ? halt(halt.get()) : waitOrHalt();
    }
    List<NodeAssessment> restarting = restartingNodes();
    if (!restarting.isEmpty()) {
      return obstacles.permanentErrors().isEmpty() || mayBeFailingNode()
          ? waitFor(new WaitReason.RestartInProgress(restarting))
          : halt(findAccessError().orElseThrow());
    }
    Optional<HaltReason> rejected = configChecks.beforeAction();
    if (hasIncidents()) {
      // Harm keeps the roll from healthy nodes, but not from repairing a broken one.
      Optional<RollDecision> repair =
          rejected.isEmpty() && obstacles.concurrentRoll().isEmpty()
              ? nextAction()
              : Optional.empty();
      return repair
          .map(this::applyMaintenanceWindows)
          .orElseGet(() -> halt(new HaltReason.Incidents(history.blockingIncidents())));
    }
    if (rejected.isPresent()) {
      return halt(rejected.get());
    }
    if (stages.isEmpty()) {
      return configChecks.beforeCompletion().map(this::halt).orElseGet(this::complete);
    }
    if (obstacles.concurrentRoll().isPresent()) {
      return waitFor(new WaitReason.ConcurrentRoll(obstacles.concurrentRoll().get()));
    }
    // Do not begin a roll that cannot finish, but start stopped nodes first: that is always safe.
    if (stages.candidatesFor(RollStage.NOT_RUNNING).isEmpty()) {
      Optional<HaltReason> refusal =
          findRefusal(withoutExempt(safety.checkEach(stages.nodesToStop())));
      if (refusal.isPresent()) {
        return halt(refusal.get());
      }
    }
    return nextAction().map(this::applyMaintenanceWindows).orElseGet(this::waitOrHalt);
  }

  /** An operator's command may take long to stop its node, and the cluster can change meanwhile. */
  private List<BlockedNode> findUnsafeStops() {
    List<NodeAssessment> stopping =
        nodes.stream()
            .filter(node -> node.state().isServing())
            .filter(
                node ->
                    node.change().steps().isRunning()
                        && node.change().steps().current().stopsNode())
            .toList();
    if (stopping.isEmpty()) {
      return List.of();
    }
    // A shutdown itself makes observations fail, so only evidence of harm counts.
    return withoutExempt(safety.checkStop(List.of(stopping))).stream()
        .filter(
            node ->
                node.reason() instanceof BlockReason.InsufficientIsr
                    || node.reason() instanceof BlockReason.InsufficientVoters)
        .toList();
  }

  private List<BlockedNode> votersThatBlockQuorum() {
    List<BlockedNode> voters = new ArrayList<>();
    if (quorum.isUnknown() || quorum.isLost() || quorum.hasMajorityDown()) {
      for (RollStage stage : List.of(RollStage.NOT_RUNNING, RollStage.NOT_READY)) {
        var candidates = stages.candidatesFor(stage).stream().filter(NodeAssessment::isController);
        voters.addAll(withoutExempt(check(stage, candidates.map(List::of).toList())));
      }
    }
    return voters;
  }

  private boolean hasIncidents() {
    return !history.blockingIncidents().isEmpty();
  }

  /**
   * Returns whether access errors may come from a broken node rather than from the roller's
   * credentials. The Admin client sends requests to any broker.
   */
  private boolean mayBeFailingNode() {
    Instant cutoff = snapshot.now().minus(policy.timeouts().checkTimeout().multipliedBy(2));
    return nodes.stream()
        .anyMatch(
            node ->
                history.awaitsRollback(node.nodeId())
                    || history
                        .forNode(node.nodeId())
                        .progress()
                        .failingSince()
                        .filter(cutoff::isBefore)
                        .isPresent());
  }

  /** Returns why the change cannot be called complete although no action remains. */
  private Optional<HaltReason> findOmission() {
    List<BlockedNode> unmanaged = unmanagedNodes();
    if (!unmanaged.isEmpty()) {
      return Optional.of(new HaltReason.UnmanagedNodes(unmanaged));
    }
    for (NodeAssessment node : nodes) {
      Optional<String> mismatch =
          ChangeVerifier.findWrongVersion(snapshot.node(node.nodeId()), policy);
      if (node.selected() && mismatch.isPresent()) {
        return Optional.of(
            new HaltReason.ClusterDegraded(
                List.of("node " + node.nodeId() + " is faulty: " + mismatch.get())));
      }
    }
    return Optional.empty();
  }

  private RollDecision complete() {
    boolean forward = history.direction().isForward();
    Optional<HaltReason> omission = forward ? findOmission() : Optional.empty();
    if (omission.isPresent()) {
      return halt(omission.get());
    }
    List<String> regressions = health.findRegressions();
    if (!regressions.isEmpty()) {
      Duration timeout =
          Collections.min(
              List.of(
                  policy.timeouts().restartProgressTimeout(), policy.timeouts().blockedTimeout()));
      Optional<HaltReason> accessError = findAccessError();
      if (accessError.isPresent()) {
        return halt(accessError.get());
      }
      return blockedFor().compareTo(timeout) >= 0
          ? halt(new HaltReason.ClusterDegraded(regressions))
          : waitFor(new WaitReason.ClusterDegraded(regressions));
    }
    if (!forward) {
      return new RollDecision.Halt(snapshot.now(), nodes, rolledBack());
    }
    List<BlockedNode> skipped = new ArrayList<>(stages.skippedNodes());
    obstacles
        .unmanagedNodes()
        .keySet()
        .forEach(id -> skipped.add(new BlockedNode(id, new BlockReason.Skipped())));
    return new RollDecision.Done(snapshot.now(), nodes, skipped, history.waivers());
  }

  private HaltReason rolledBack() {
    SortedMap<Integer, String> causes = history.direction().rollbackCauses();
    return new HaltReason.RolledBack(
        causes,
        history.nodes().values().stream().anyMatch(node -> !node.originalConfigs().isEmpty()),
        nodes.stream()
            .filter(node -> !causes.containsKey(node.nodeId()))
            .filter(
                node ->
                    history.forNode(node.nodeId()).pendingRestart().isPresent()
                        || history.forNode(node.nodeId()).lastRestart().isPresent()
                        || node.change() instanceof NodeChange.Preparing)
            .map(NodeAssessment::nodeId)
            .toList());
  }

  /** Returns the unmanaged nodes that the operator has not excluded. */
  List<BlockedNode> unmanagedNodes() {
    return obstacles.unmanagedNodes().entrySet().stream()
        .filter(node -> !policy.skippedNodes().contains(node.getKey()))
        .map(
            node ->
                new BlockedNode(
                    node.getKey(), new BlockReason.ForbiddenByPlatform(node.getValue())))
        .toList();
  }

  /** Implements {@link Planner#checkStop}. */
  public StopCheckResult checkStop(Set<Integer> nodeIds) {
    List<NodeAssessment> batch =
        nodes.stream().filter(node -> nodeIds.contains(node.nodeId())).toList();
    List<BlockedNode> violations = safety.checkStop(List.of(batch));
    List<BlockedNode> blocking = withoutExempt(violations);
    return new StopCheckResult(
        batch,
        blocking,
        violations.stream().filter(this::isExempt).toList(),
        safety.outages(batch),
        blocking.isEmpty() ? Optional.empty() : findAccessError().or(() -> findRefusal(blocking)));
  }

  private boolean isExempt(BlockedNode violation) {
    return policy.isExempt(violation.nodeId(), violation.reason().rule());
  }

  List<BlockedNode> withoutExempt(List<BlockedNode> violations) {
    return violations.stream().filter(violation -> !isExempt(violation)).toList();
  }

  /** Returns why waiting cannot resolve the violations, if that is so. */
  private Optional<HaltReason> findRefusal(List<BlockedNode> violations) {
    List<String> acls =
        snapshot
            .partitions()
            .toOptional()
            .map(table -> table.visibility().missingAcls())
            .orElse(List.of());
    if (!acls.isEmpty()
        && !mayBeFailingNode()
        && violations.stream().anyMatch(node -> node.reason().rule() == SafetyRule.VISIBILITY)) {
      Set<String> all = new TreeSet<>(obstacles.missingAcls());
      all.addAll(acls);
      return Optional.of(new HaltReason.MissingAcls(List.copyOf(all)));
    }
    List<BlockedNode> outages =
        violations.stream().filter(node -> node.reason().rule() == SafetyRule.OUTAGE).toList();
    return outages.isEmpty()
        ? violations.stream()
            .filter(node -> node.reason() instanceof BlockReason.UnsafeVoterChange)
            .findFirst()
            .map(node -> new HaltReason.ConfigRejected(node.message() + "."))
        : Optional.of(new HaltReason.OutageForbidden(outages));
  }

  /** Returns the missing ACLs or persistent errors that hide the cluster, if there are any. */
  private Optional<HaltReason> findAccessError() {
    if (!obstacles.missingAcls().isEmpty()) {
      Set<String> acls = new TreeSet<>(obstacles.missingAcls());
      snapshot
          .partitions()
          .toOptional()
          .ifPresent(table -> acls.addAll(table.visibility().missingAcls()));
      return Optional.of(new HaltReason.MissingAcls(List.copyOf(acls)));
    }
    return obstacles.permanentErrors().isEmpty()
        ? Optional.empty()
        : Optional.of(new HaltReason.PermanentErrors(obstacles.permanentErrors()));
  }

  public List<BlockedNode> recheck(RollDecision.Execute action) {
    List<NodeAssessment> candidates =
        stages.candidatesFor(action.stage()).stream()
            .filter(node -> action.targets().containsKey(node.nodeId()))
            .filter(node -> hasPlannedOperations(node, action))
            .toList();
    List<BlockedNode> staleTargets = new ArrayList<>();
    boolean rejected =
        configChecks.beforeAction().isPresent()
            || (hasIncidents() && !candidates.stream().allMatch(NextStepPlanner::isBroken))
            || !restartingNodes().isEmpty()
            || new HaltDetector(nodes, history, policy).detect().isPresent();
    for (int id : action.targets().keySet()) {
      if (rejected || candidates.stream().noneMatch(node -> node.nodeId() == id)) {
        staleTargets.add(new BlockedNode(id, new BlockReason.StaleDecision(action.stage())));
      }
    }
    if (!staleTargets.isEmpty()) {
      return staleTargets;
    }
    List<BlockedNode> blocking = withoutExempt(check(action.stage(), List.of(candidates)));
    // An outage that the decision did not announce needs a new decision.
    return blocking.isEmpty()
            && action.stage() != RollStage.RECONFIGURE
            && !action.outages().containsAll(safety.outages(candidates))
        ? candidates.stream()
            .map(
                node ->
                    new BlockedNode(node.nodeId(), new BlockReason.StaleDecision(action.stage())))
            .toList()
        : blocking;
  }

  private static boolean hasPlannedOperations(NodeAssessment node, RollDecision.Execute action) {
    return !(action.actionFor(node.nodeId()) instanceof RequiredAction.Reconfigure(var planned))
        || node.operations().equals(Optional.of(planned));
  }

  /** Harm that is already known must not wait for the end of a soak. */
  private List<NodeAssessment> restartingNodes() {
    return nodes.stream()
        .filter(NodeAssessment::isChanging)
        .filter(node -> !(hasIncidents() && (node.isSoaking() || node.awaits(Check.IMPACT))))
        .toList();
  }

  private static boolean isBroken(NodeAssessment node) {
    return node.needsRepair()
        || node.isConfirmedDown()
        || node.change()
            .pending()
            .filter(Change::isUpdate)
            .filter(Change::allowsRepair)
            .isPresent();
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

  /** Repairs failed nodes, and finishes begun maintenance, before acting on other healthy nodes. */
  private List<NodeAssessment> nextCandidates(RollStage stage) {
    List<NodeAssessment> candidates =
        stages.candidatesFor(stage).stream()
            .filter(node -> !hasIncidents() || (isBroken(node) && !node.isChanging()))
            .toList();
    if (nodes.stream().anyMatch(NodeAssessment::needsRepair)) {
      return candidates.stream()
          .filter(node -> node.needsRepair() || node.isConfirmedDown())
          .toList();
    }
    // If several updates are incomplete, only the latest can have broken its node unnoticed.
    Optional<NodeAssessment> retrying =
        nodes.stream()
            .filter(this::isRetryingUpdate)
            .max(
                Comparator.comparing(
                    node ->
                        history.forNode(node.nodeId()).change().pending().orElseThrow().since()));
    if (retrying.isPresent()) {
      return candidates.stream()
          .filter(
              node ->
                  node.isConfirmedDown()
                      || (stage == RollStage.RECONFIGURE
                          && node.nodeId() == retrying.get().nodeId()))
          .toList();
    }
    // An update that is no longer retried is still unverified, so its node restarts first. The
    // active controller has to wait for the other voters.
    List<NodeAssessment> unverified =
        nodes.stream()
            .filter(
                node ->
                    node.selected() && (hasIncompleteUpdate(node) || isPreparingAfterUpdate(node)))
            .toList();
    if (!unverified.isEmpty()) {
      boolean includesVoter =
          stage != RollStage.RECONFIGURE
              && unverified.stream().anyMatch(NodeAssessment::isController);
      candidates =
          candidates.stream()
              .filter(
                  node ->
                      unverified.contains(node)
                          || !node.isReady()
                          || (includesVoter && node.isController()))
              .toList();
    }
    // A node whose stop was tried may already run with the change, and has not been verified.
    boolean stopWasTried =
        history.direction().isForward()
            && nodes.stream()
                .anyMatch(
                    node ->
                        node.change() instanceof NodeChange.Preparing(_, var attempt)
                            && attempt.flatMap(Change::restart).isPresent());
    if ((stage == RollStage.RECONFIGURE && !stopWasTried)
        || nodes.stream().allMatch(node -> node.change().steps().isEmpty())) {
      return candidates;
    }
    return candidates.stream()
        .filter(node -> !node.isReady() || node.change().steps().awaitsBatch())
        .toList();
  }

  /** An update may take effect at any time, so no other node is changed until it is verified. */
  private boolean isRetryingUpdate(NodeAssessment node) {
    int attempts = history.forNode(node.nodeId()).attemptsAt(node).updates();
    return hasIncompleteUpdate(node)
        && (node.failedCheck().isPresent()
            || (node.selected() && attempts < RollPolicy.MAX_ATTEMPTS));
  }

  private static boolean isPreparingAfterUpdate(NodeAssessment node) {
    return node.change() instanceof NodeChange.Preparing(_, var attempt)
        && attempt.filter(Change::isUpdate).isPresent();
  }

  private boolean hasIncompleteUpdate(NodeAssessment node) {
    return history.forNode(node.nodeId()).hasPendingUpdate()
        && node.change() instanceof NodeChange.Applying
        && !node.isChanging();
  }

  private Optional<RollDecision> actionForStage(RollStage stage, List<NodeAssessment> candidates) {
    List<BlockedNode> blocking =
        withoutExempt(check(stage, candidates.stream().map(List::of).toList()));
    blocked.addAll(blocking);
    List<NodeAssessment> allowed = without(candidates, blocking);
    // A broker cannot become ready until the controllers have started.
    if (allowed.isEmpty()
        || (!allowed.getFirst().isController()
            && blocking.stream()
                .anyMatch(node -> node.reason().rule() == SafetyRule.METADATA_LOG))) {
      return Optional.empty();
    }
    // The batch is only a proposal until the same check has accepted it as a whole.
    List<NodeAssessment> batch = selectBatch(stage, allowed);
    List<BlockedNode> violations = check(stage, List.of(batch));
    if (!withoutExempt(violations).isEmpty()) {
      batch = List.of(batch.getFirst());
      violations = check(stage, List.of(batch));
    }
    return Optional.of(createAction(stage, targets(stage, batch), violations));
  }

  static SortedMap<Integer, RequiredAction> targets(RollStage stage, List<NodeAssessment> batch) {
    SortedMap<Integer, RequiredAction> targets = new TreeMap<>();
    for (NodeAssessment node : batch) {
      targets.put(
          node.nodeId(),
          stage == RollStage.RECONFIGURE
              ? new RequiredAction.Reconfigure(node.operations().orElseThrow())
              : node.requiredAction());
    }
    return targets;
  }

  static List<NodeAssessment> without(List<NodeAssessment> candidates, List<BlockedNode> blocking) {
    Set<Integer> blockedIds =
        blocking.stream().map(BlockedNode::nodeId).collect(Collectors.toSet());
    return candidates.stream().filter(node -> !blockedIds.contains(node.nodeId())).toList();
  }

  /** Adds the rules that bind only the roller to those of {@link SafetyChecks#checkStop}. */
  private List<BlockedNode> check(RollStage stage, List<List<NodeAssessment>> batches) {
    List<BlockedNode> violations = new ArrayList<>();
    for (NodeAssessment node : batches.stream().flatMap(List::stream).toList()) {
      List<BlockReason> reasons = new ArrayList<>();
      // A node that is down harms nobody by starting, and the lock may depend on it.
      if (!node.isConfirmedDown()) {
        obstacles.lockFailure().map(BlockReason.LockNotHeld::new).ifPresent(reasons::add);
      }
      // A node that became the active controller during its beforeStop hook keeps its turn.
      if (stage == RollStage.ACTIVE_CONTROLLER && !node.change().steps().awaitsBatch()) {
        checkOtherControllers().ifPresent(reasons::add);
      }
      if (stage != RollStage.RECONFIGURE) {
        checkPlatform(node).ifPresent(reasons::add);
      }
      // A node that this roll has stopped is compared with its baseline instead.
      if (stage != RollStage.RECONFIGURE
          && node.isController()
          && node.isConfirmedDown()
          && node.change().pending().isEmpty()
          && quorum.hasMajorityDown()) {
        reasons.add(new BlockReason.MetadataLogUnknown());
      }
      checkVerifiable(node).ifPresent(reasons::add);
      reasons.forEach(reason -> violations.add(new BlockedNode(node.nodeId(), reason)));
    }
    if (stage != RollStage.RECONFIGURE) {
      violations.addAll(0, safety.checkStop(batches));
    }
    return violations;
  }

  /** A healthy node is changed only if a check that fails afterward can be blamed on the change. */
  private Optional<BlockReason> checkVerifiable(NodeAssessment node) {
    if (!history.direction().isForward()
        || !node.state().isServing()
        || node.needsRepair()
        || history.forNode(node.nodeId()).hasPendingUpdate()) {
      return Optional.empty();
    }
    if (node.checks().listeners() instanceof Observed.Missing<?>(String reason)) {
      return Optional.of(new BlockReason.Unverifiable("its listeners cannot be listed: " + reason));
    }
    if (node.checks().storage() instanceof Observed.Missing<?>(String reason)) {
      return Optional.of(new BlockReason.Unverifiable("its storage cannot be read: " + reason));
    }
    return ClientChecks.findCanaryFailure(snapshot, Duration.ZERO)
        .or(this::findHookFailure)
        .map(BlockReason.Unverifiable::new);
  }

  private Optional<String> findHookFailure() {
    return nodes.stream()
        .filter(node -> node.change().pending().isEmpty())
        .flatMap(
            node ->
                node.checks().hookFailure().stream()
                    .map(
                        failure ->
                            "the verify hook already fails for node %d: %s"
                                .formatted(node.nodeId(), failure)))
        .findFirst();
  }

  private boolean holdsOnlyCopy(int nodeId) {
    PartitionTable table = snapshot.partitions().toOptional().orElse(PartitionTable.EMPTY);
    return quorum.isOnlyVoter(nodeId)
        || !PartitionSet.of(
                table, partition -> partition.isLedBy(nodeId) && partition.isrSize() == 1)
            .isEmpty();
  }

  Optional<BlockReason> checkPlatform(NodeAssessment node) {
    if (policy.verify().ephemeralStorage() && node.isActive() && holdsOnlyCopy(node.nodeId())) {
      return Optional.of(new BlockReason.OnlyCopy());
    }
    return snapshot
        .node(node.nodeId())
        .platform()
        .toOptional()
        .flatMap(PlatformStatus::forbiddenReason)
        .map(BlockReason.ForbiddenByPlatform::new);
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
      case BROKER -> needsTrialBroker() ? List.of(allowed.getFirst()) : selectBrokerBatch(allowed);
      case RECONFIGURE, CONTROLLER, COMBINED, ACTIVE_CONTROLLER -> List.of(allowed.getFirst());
    };
  }

  /** Returns whether no dedicated broker has tried the change, so that the next one goes alone. */
  boolean needsTrialBroker() {
    return nodes.stream().filter(node -> !node.isController()).noneMatch(this::hasTriedChange);
  }

  /** A node that needs another restart has tried an earlier change. */
  private boolean hasTriedChange(NodeAssessment node) {
    NodeHistory nodeHistory = history.forNode(node.nodeId());
    boolean onTrial =
        !nodeHistory.reverted()
            && !nodeHistory.attempts().restarts().isEmpty()
            && nodeHistory.pendingRestart().filter(Restart::replacesHealthyProcess).isPresent();
    if (onTrial && node.isChanging()) {
      return true; // No batch starts now, but a plan assumes that the restart succeeds.
    }
    return node.requiredAction() instanceof RequiredAction.None
        && (history.hasProvenRestart(node.nodeId())
            || (onTrial && node.change() instanceof NodeChange.Accepted));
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

    safety
        .outages(targetNodes)
        .forEach(outage -> warnings.add(new AvailabilityWarning.ExpectedOutage(outage)));
    if (targetNodes.stream().anyMatch(NodeAssessment::isBroker)) {
      int count = safety.partitions().map(PartitionSafety::reducedMarginCount).orElse(0);
      if (count > 0) {
        warnings.add(new AvailabilityWarning.MarginReduced(count, policy.minIsrMargin()));
      }
    }
    return warnings;
  }

  private RollDecision applyMaintenanceWindows(RollDecision action) {
    List<MaintenanceWindow> windows = policy.maintenanceWindows();
    boolean repair = action instanceof RollDecision.Execute batch && batch.isRepair();
    if (repair || MaintenanceWindow.permits(windows, snapshot.now())) {
      return action;
    }
    Instant opening =
        windows.stream()
            .map(window -> window.nextOpening(snapshot.now()))
            .min(Instant::compareTo)
            .orElseThrow();
    return waitFor(new WaitReason.OutOfWindow(opening));
  }

  private Optional<HaltReason> findFailingCheck() {
    if (blocked.stream().noneMatch(node -> node.reason() instanceof BlockReason.Unverifiable)) {
      return Optional.empty();
    }
    Duration timeout = policy.timeouts().checkTimeout();
    var failure = ClientChecks.findCanaryFailure(snapshot, timeout);
    if (failure.isEmpty() && blockedFor().compareTo(timeout) >= 0) {
      failure = findHookFailure();
    }
    return failure.map(HaltReason.CheckFailsBeforeChange::new);
  }

  private RollDecision waitOrHalt() {
    Optional<HaltReason> accessError = findAccessError();
    if (accessError.isPresent() && !mayBeFailingNode()) {
      return halt(accessError.get());
    }
    Optional<HaltReason> futile = findRefusal(blocked).or(this::findFailingCheck);
    if (futile.isPresent()) {
      return halt(futile.get());
    }
    return blockedFor().compareTo(policy.timeouts().blockedTimeout()) >= 0
        ? halt(new HaltReason.BlockedTimeout(blockedFor(), blocked))
        : waitFor(new WaitReason.AllBlocked(blocked));
  }

  private Duration blockedFor() {
    return Duration.between(history.blockedSince().orElse(snapshot.now()), snapshot.now());
  }

  private RollDecision waitFor(WaitReason reason) {
    return new RollDecision.Wait(snapshot.now(), nodes, reason);
  }

  private RollDecision halt(HaltReason condition) {
    HaltReason reason =
        history.actionFailures().isEmpty()
            ? condition
            : new HaltReason.ActionsFailed(condition, new TreeMap<>(history.actionFailures()));
    return new RollDecision.Halt(snapshot.now(), nodes, history.direction().explain(reason));
  }
}
