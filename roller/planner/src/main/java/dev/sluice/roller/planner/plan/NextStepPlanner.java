// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.plan;

import dev.sluice.roller.planner.change.Check;
import dev.sluice.roller.planner.change.Failure;
import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.change.Restart;
import dev.sluice.roller.planner.change.RestartReason;
import dev.sluice.roller.planner.change.Steps;
import dev.sluice.roller.planner.classify.NodeClassifier;
import dev.sluice.roller.planner.journal.NodeHistory;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.AvailabilityWarning;
import dev.sluice.roller.planner.model.BlockReason;
import dev.sluice.roller.planner.model.BlockedNode;
import dev.sluice.roller.planner.model.HaltReason;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.Outage;
import dev.sluice.roller.planner.model.RequiredAction;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.RollStage;
import dev.sluice.roller.planner.model.SafetyRule;
import dev.sluice.roller.planner.model.StopCheckResult;
import dev.sluice.roller.planner.model.WaitReason;
import dev.sluice.roller.planner.policy.MaintenanceWindow;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.safety.PartitionSafety;
import dev.sluice.roller.planner.safety.QuorumSafety;
import dev.sluice.roller.planner.safety.SafetyChecks;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.Obstacles;
import dev.sluice.roller.planner.snapshot.PartitionTable;
import dev.sluice.roller.planner.snapshot.Pause;
import dev.sluice.roller.planner.verify.ChangeVerifier;
import dev.sluice.roller.planner.verify.ClientChecks;
import dev.sluice.roller.planner.verify.HealthTracker;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Decides the next step of a roll from one cluster snapshot. {@link #decide} lists the rules.
 *
 * <p>A node gets into a batch in four steps: {@link StageAssigner} makes it a candidate of a stage,
 * {@link CandidateFilter} finds that no other node must go first, {@link ActionChecks} finds that
 * its action is safe, and {@link BatchSelector} picks it. For a reboot, {@link HostChecks} adds the
 * other nodes on its host.
 */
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
  private final ActionChecks actionChecks;
  private final HostChecks hostChecks;
  private final BatchSelector batchSelector;

  /**
   * The result of looking for the next batch.
   *
   * @param batch empty if no action is safe now
   * @param blocked the nodes that a rule blocks, in the stages that were searched
   * @param deferred why other nodes must go first, by the ID of the node that has to wait
   */
  record BatchSearch(
      Optional<RollDecision.Execute> batch,
      List<BlockedNode> blocked,
      Map<Integer, String> deferred) {}

  public NextStepPlanner(ClusterSnapshot observed, RollHistory history, RollPolicy configured) {
    this.history = history;
    this.policy = history.direction().adjust(configured);
    this.snapshot = discardStale(observed, history, policy);
    var classifier = new NodeClassifier(snapshot, history, policy);
    this.nodes = classifier.assess();
    SortedMap<Integer, NodeAssessment> byId = new TreeMap<>();
    nodes.forEach(node -> byId.put(node.nodeId(), node));
    this.quorum = new QuorumSafety(snapshot.quorum(), byId);
    this.safety = new SafetyChecks(snapshot, byId, quorum, policy, Set.of());
    this.stages = new StageAssigner(snapshot.now(), nodes, history, policy, quorum);
    this.configChecks = new ConfigApprovalChecks(nodes, snapshot, policy, history.direction());
    this.health =
        new HealthTracker(
            snapshot, nodes, history, policy, classifier.followers(), classifier.hosts());
    this.obstacles = snapshot.obstacles();
    this.hostChecks =
        new HostChecks(snapshot, byId, history, policy, classifier.hosts(), quorum, safety, stages);
    this.actionChecks =
        new ActionChecks(
            snapshot, nodes, history, policy, quorum, safety, stages, hostChecks, health);
    this.batchSelector = new BatchSelector(nodes, history, policy.maxParallel(), quorum, safety);
  }

  /** Discards observations that are too old or that predate the last action. */
  private static ClusterSnapshot discardStale(
      ClusterSnapshot observed, RollHistory history, RollPolicy policy) {
    Instant cutoff = observed.now().minus(policy.timeouts().maxObservationAge());
    if (history.lastActionAt().isPresent()) {
      Instant afterLastAction = history.lastActionAt().get().plusNanos(1);
      cutoff = Collections.max(List.of(cutoff, afterLastAction));
    }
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

  ActionChecks actionChecks() {
    return actionChecks;
  }

  public HostChecks hostChecks() {
    return hostChecks;
  }

  BatchSelector batchSelector() {
    return batchSelector;
  }

  public HealthTracker health() {
    return health;
  }

  /** Returns whether a broker may be about to stop, or a changed node is being verified. */
  public boolean needsPartitions() {
    boolean mayStopHost = hostChecks.appliesToRoll() && !stages.isEmpty();
    return stages.restartsBrokers() || mayStopHost || !nodesToWaitFor().isEmpty();
  }

  /** Returns why the desired configuration forbids every action, or empty if it is acceptable. */
  public Optional<HaltReason> configRejection() {
    return configChecks.findRejection();
  }

  /** Applies the rules in order of priority. The first rule that returns a decision wins. */
  public RollDecision decide() {
    return waitForRunningSteps()
        .or(this::haltOnNodeFailure)
        .or(this::waitForChangedNodes)
        .or(this::repairOrHaltAfterIncident)
        .or(this::haltOnRejectedConfig)
        .or(this::finishIfNoActionRemains)
        .or(this::waitWhilePaused)
        .or(this::waitForConcurrentRoll)
        .or(this::haltIfRollCannotFinish)
        .orElseGet(this::startNextBatchOrWait);
  }

  /** Lets commands and hooks finish, even before a halt, so that no node is left stopped. */
  private Optional<RollDecision> waitForRunningSteps() {
    SortedMap<Integer, MaintenanceStep> steps = new TreeMap<>();
    for (NodeAssessment node : nodes) {
      if (node.change().isBusy() && !waitsForRebootByOtherNode(node)) {
        steps.put(node.nodeId(), node.change().steps().current());
      }
    }
    if (steps.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(waitFor(new WaitReason.MaintenanceInProgress(steps, findUnsafeStops())));
  }

  /** Such a node must not keep the roll from halting if the other node's hook or reboot fails. */
  private static boolean waitsForRebootByOtherNode(NodeAssessment node) {
    Optional<RestartReason.Reboot> reboot = node.change().awaitedReboot();
    return reboot.isPresent()
        && reboot.get().ownerId() != node.nodeId()
        && node.change().steps().current() == MaintenanceStep.REBOOT;
  }

  /** Halts if a node has failed a step or a check, is down, or has used up its attempts. */
  private Optional<RollDecision> haltOnNodeFailure() {
    Optional<HaltReason> failure = new HaltDetector(nodes, history, policy).detect();
    if (failure.isEmpty()) {
      return Optional.empty();
    }
    if (failure.get() instanceof HaltReason.RestartFailed failed
        && failed.type() == Failure.Type.UNCONFIRMED) {
      // No node can be verified while the quorum is down. If that is the case, report the
      // controllers that keep the quorum down instead of blaming the node.
      List<BlockedNode> controllers = findControllersThatKeepQuorumDown();
      if (!controllers.isEmpty()) {
        return Optional.of(waitOrHaltWhileBlocked(controllers));
      }
    }
    return Optional.of(halt(failure.get()));
  }

  /** Waits until the nodes of the last batch pass their checks, unless Kafka denies access. */
  private Optional<RollDecision> waitForChangedNodes() {
    List<NodeAssessment> changing = nodesToWaitFor();
    if (changing.isEmpty()) {
      return Optional.empty();
    }
    if (!obstacles.permanentErrors().isEmpty() && !brokenNodeMayCauseAccessErrors()) {
      return Optional.of(halt(findAccessError().orElseThrow()));
    }
    return Optional.of(waitFor(new WaitReason.RestartInProgress(changing)));
  }

  /** After an incident, such as an offline partition, repairs broken nodes and then halts. */
  private Optional<RollDecision> repairOrHaltAfterIncident() {
    if (!hasIncidents()) {
      return Optional.empty();
    }
    if (configRejection().isEmpty() && obstacles.concurrentRoll().isEmpty()) {
      // While there are incidents, CandidateFilter lets only broken nodes into a batch.
      Optional<RollDecision.Execute> repair = findNextBatch().batch();
      if (repair.isPresent()) {
        return Optional.of(startOrWaitForWindow(repair.get()));
      }
    }
    return Optional.of(halt(new HaltReason.Incidents(history.blockingIncidents())));
  }

  /** Halts if the desired configuration is invalid, or needs an approval that is missing. */
  private Optional<RollDecision> haltOnRejectedConfig() {
    return configRejection().map(this::halt);
  }

  /** Ends the roll once the whole change is applied and the cluster is as healthy as before. */
  private Optional<RollDecision> finishIfNoActionRemains() {
    if (!stages.isEmpty()) {
      return Optional.empty();
    }
    Optional<HaltReason> unapplied = findUnappliedChange();
    if (unapplied.isPresent()) {
      return Optional.of(halt(unapplied.get()));
    }
    List<String> regressions = health.findRegressions();
    if (!regressions.isEmpty()) {
      return Optional.of(waitOrHaltWhileDegraded(regressions));
    }
    return Optional.of(history.direction().isForward() ? done() : rolledBack());
  }

  /**
   * Waits without a timeout while the roll is paused. If a repair is due, the later rules decide,
   * so that a repair that stays blocked still halts the roll and alerts the operator.
   */
  private Optional<RollDecision> waitWhilePaused() {
    boolean repairDue = nodes.stream().anyMatch(NodeAssessment::isDueForRepair);
    if (!repairDue && pause() instanceof Pause.Requested(String howToResume)) {
      return Optional.of(waitFor(new WaitReason.Paused(howToResume)));
    }
    return Optional.empty();
  }

  /** A rollback ignores a pause, because waiting would leave the bad change in place. */
  private Pause pause() {
    return history.direction().isForward() ? obstacles.pause() : Pause.NONE;
  }

  /** Waits while another tool or an operator appears to be restarting nodes. */
  private Optional<RollDecision> waitForConcurrentRoll() {
    return obstacles.concurrentRoll().map(owner -> waitFor(new WaitReason.ConcurrentRoll(owner)));
  }

  /** Halts at once if some node could never be stopped, instead of halting halfway through. */
  private Optional<RollDecision> haltIfRollCannotFinish() {
    if (!stages.candidatesFor(RollStage.NOT_RUNNING).isEmpty()) {
      return Optional.empty(); // Start the stopped nodes first, which costs no availability.
    }
    List<String> impossibleReboots = hostChecks.findImpossibleReboots();
    if (!impossibleReboots.isEmpty()) {
      return Optional.of(halt(new HaltReason.CannotReboot(impossibleReboots)));
    }
    List<BlockedNode> blocked = withoutExempt(safety.checkEach(stages.nodesToStop()));
    return findPermanentBlocker(blocked).map(this::halt);
  }

  private RollDecision startNextBatchOrWait() {
    BatchSearch search = findNextBatch();
    if (search.batch().isPresent()) {
      return startOrWaitForWindow(search.batch().get());
    }
    return waitOrHaltWhileBlocked(search.blocked());
  }

  /** Finds the first stage that has a safe batch. A blocked stage does not delay later stages. */
  BatchSearch findNextBatch() {
    List<BlockedNode> blocked = new ArrayList<>(stages.blocked());
    blocked.addAll(unmanagedNodes());
    var filter = new CandidateFilter(nodes, history);
    Map<Integer, String> deferred = new HashMap<>(filter.reasonsToDefer(stages));
    for (RollStage stage : RollStage.values()) {
      List<NodeAssessment> candidates = new ArrayList<>(stages.candidatesFor(stage));
      candidates.removeIf(node -> filter.findReasonToDefer(stage, node).isPresent());
      List<BlockedNode> blockedInStage = withoutExempt(actionChecks.checkEach(stage, candidates));
      addNew(blocked, blockedInStage);
      List<NodeAssessment> allowed = withoutBlocked(candidates, blockedInStage);
      if (allowed.isEmpty()) {
        continue;
      }
      if (mustWaitForControllers(allowed.getFirst(), blockedInStage)) {
        allowed.forEach(node -> deferred.put(node.nodeId(), "the controllers must start first"));
        continue;
      }
      return new BatchSearch(Optional.of(createBatch(stage, allowed, blocked)), blocked, deferred);
    }
    return new BatchSearch(Optional.empty(), blocked, deferred);
  }

  /** A node on a shared host is checked in the stage of each node on that host, but listed once. */
  static void addNew(List<BlockedNode> blocked, List<BlockedNode> found) {
    Set<BlockedNode> known = new HashSet<>(blocked);
    found.stream().filter(known::add).forEach(blocked::add);
  }

  /** A broker cannot become ready while most controllers are down and not allowed to start. */
  private static boolean mustWaitForControllers(NodeAssessment node, List<BlockedNode> blocked) {
    return !node.isController() && !blockedBy(SafetyRule.METADATA_LOG, blocked).isEmpty();
  }

  /** Builds a batch from nodes that are each safe to change alone. */
  private RollDecision.Execute createBatch(
      RollStage stage, List<NodeAssessment> allowed, List<BlockedNode> blocked) {
    List<NodeAssessment> selected =
        batchSelector.select(stage, hostChecks.onePerAffectedHost(stage, allowed));
    List<NodeAssessment> batch = hostChecks.withRebootedNodes(stage, selected);
    List<BlockedNode> violations = actionChecks.checkBatch(stage, batch);
    boolean safeTogether = withoutExempt(violations).isEmpty();
    if (!safeTogether) {
      batch = hostChecks.withRebootedNodes(stage, List.of(selected.getFirst()));
      violations = actionChecks.checkBatch(stage, batch);
    }
    // The batch violates only rules from which the operator has exempted its nodes. The decision
    // lists those violations, so that they are reported.
    List<AvailabilityWarning> warnings = availabilityWarnings(stage, batch);
    return new RollDecision.Execute(
        snapshot.now(), nodes, stage, targets(stage, batch), warnings, violations, blocked);
  }

  /** Returns the action for each node of a batch, by node ID. */
  static SortedMap<Integer, RequiredAction> targets(RollStage stage, List<NodeAssessment> batch) {
    SortedMap<Integer, RequiredAction> targets = new TreeMap<>();
    for (NodeAssessment node : batch) {
      if (stage == RollStage.RECONFIGURE) {
        // The node may need a restart as well, which it gets in a later stage.
        targets.put(node.nodeId(), new RequiredAction.Reconfigure(node.operations().orElseThrow()));
      } else if (stage.stopsHealthyNodes()) {
        targets.put(node.nodeId(), node.requiredAction());
      } else {
        targets.put(node.nodeId(), withoutReboot(node));
      }
    }
    return targets;
  }

  /** Returns the restart of a stopped or broken node, whose host reboots in a later stage. */
  private static RequiredAction withoutReboot(NodeAssessment node) {
    if (!(node.requiredAction() instanceof RequiredAction.Restart(var allReasons))) {
      return node.requiredAction();
    }
    List<RestartReason> reasons = new ArrayList<>(allReasons);
    reasons.removeIf(RestartReason.Reboot.class::isInstance);
    if (reasons.isEmpty()) {
      reasons.add(new RestartReason.NotServing(node.state().message()));
    }
    return new RequiredAction.Restart(reasons);
  }

  private List<AvailabilityWarning> availabilityWarnings(
      RollStage stage, List<NodeAssessment> batch) {
    if (stage == RollStage.RECONFIGURE) {
      return List.of();
    }
    List<AvailabilityWarning> warnings = new ArrayList<>();
    for (Outage outage : safety.outages(batch)) {
      warnings.add(new AvailabilityWarning.ExpectedOutage(outage));
    }
    if (batch.stream().anyMatch(NodeAssessment::isBroker)) {
      int partitionCount = safety.partitions().map(PartitionSafety::reducedMarginCount).orElse(0);
      if (partitionCount > 0) {
        warnings.add(new AvailabilityWarning.MarginReduced(partitionCount, policy.minIsrMargin()));
      }
    }
    return warnings;
  }

  /** Starts the batch unless the roll is paused or out of its window. A repair starts anyway. */
  private RollDecision startOrWaitForWindow(RollDecision.Execute batch) {
    if (!batch.isRepair() && pause() instanceof Pause.Requested(String howToResume)) {
      return waitFor(new WaitReason.Paused(howToResume));
    }
    List<MaintenanceWindow> windows = policy.maintenanceWindows();
    Instant now = snapshot.now();
    if (batch.isRepair() || MaintenanceWindow.permits(windows, now)) {
      return batch;
    }
    List<Instant> openings = windows.stream().map(window -> window.nextOpening(now)).toList();
    return waitFor(new WaitReason.OutOfWindow(Collections.min(openings)));
  }

  /** Returns the nodes of a batch that must not be changed after all, given this newer snapshot. */
  public List<BlockedNode> recheck(RollDecision.Execute decision) {
    RollStage stage = decision.stage();
    List<NodeAssessment> batch = new ArrayList<>(stages.candidatesFor(stage));
    batch.removeIf(node -> !stillNeedsPlannedAction(node, decision));
    boolean mayBePaused = !(pause() instanceof Pause.None) && !decision.isRepair();
    if (mayBePaused || mustWaitOrHaltBefore(batch)) {
      return blockAsStale(decision.targets().keySet(), stage);
    }
    Set<Integer> changedIds = new TreeSet<>(decision.targets().keySet());
    batch.forEach(node -> changedIds.remove(node.nodeId()));
    if (!changedIds.isEmpty()) {
      return blockAsStale(changedIds, stage);
    }
    List<BlockedNode> blocked = withoutExempt(actionChecks.checkBatch(stage, batch));
    if (!blocked.isEmpty()) {
      return blocked;
    }
    boolean causesUnannouncedOutage =
        stage != RollStage.RECONFIGURE && !decision.outages().containsAll(safety.outages(batch));
    if (causesUnannouncedOutage) {
      return blockAsStale(NodeAssessment.ids(batch), stage);
    }
    return List.of();
  }

  /** Returns whether a candidate is in the batch, and needs the same update or the same reboot. */
  private static boolean stillNeedsPlannedAction(
      NodeAssessment candidate, RollDecision.Execute decision) {
    RequiredAction planned = decision.targets().get(candidate.nodeId());
    if (planned instanceof RequiredAction.Reconfigure(var operations)) {
      return candidate.operations().equals(Optional.of(operations));
    }
    if (planned != null && planned.reboot().isPresent()) {
      return planned.reboot().equals(candidate.requiredAction().reboot());
    }
    return planned != null;
  }

  /** Returns whether something has happened that takes priority over starting the batch. */
  private boolean mustWaitOrHaltBefore(List<NodeAssessment> batch) {
    boolean changesHealthyNode = !batch.stream().allMatch(CandidateFilter::isBroken);
    return configRejection().isPresent()
        || (hasIncidents() && changesHealthyNode)
        || !nodesToWaitFor().isEmpty()
        || new HaltDetector(nodes, history, policy).detect().isPresent();
  }

  private static List<BlockedNode> blockAsStale(Collection<Integer> nodeIds, RollStage stage) {
    var reason = new BlockReason.StaleDecision(stage);
    return nodeIds.stream().map(nodeId -> new BlockedNode(nodeId, reason)).toList();
  }

  /** Decides whether the nodes can be stopped together now, by someone other than the roller. */
  public StopCheckResult checkStop(Set<Integer> nodeIds) {
    List<NodeAssessment> batch =
        nodes.stream().filter(node -> nodeIds.contains(node.nodeId())).toList();
    List<BlockedNode> violations = safety.checkStop(List.of(batch));
    List<BlockedNode> blocked = withoutExempt(violations);
    List<BlockedNode> exempted = violations.stream().filter(this::isExempt).toList();
    Optional<HaltReason> permanentError = Optional.empty();
    if (!blocked.isEmpty()) {
      permanentError = findAccessError().or(() -> findPermanentBlocker(blocked));
    }
    return new StopCheckResult(batch, blocked, exempted, safety.outages(batch), permanentError);
  }

  /** Returns the changed nodes that have yet to pass their checks. */
  private List<NodeAssessment> nodesToWaitFor() {
    List<NodeAssessment> changing = new ArrayList<>();
    for (NodeAssessment node : nodes) {
      // After an incident, such as an offline partition, the roll must halt. Do not delay the halt
      // for a node that is healthy and is only being watched.
      boolean atLastChecks = node.awaits(Check.IMPACT) || node.isSoaking();
      boolean wouldDelayHalt = atLastChecks && hasIncidents();
      if (node.isChanging() && !wouldDelayHalt) {
        changing.add(node);
      }
    }
    return changing;
  }

  /**
   * Returns the serving nodes whose stop command is running although the stop is no longer safe. An
   * operator's command may take long to stop its node, and the cluster can change meanwhile.
   */
  private List<BlockedNode> findUnsafeStops() {
    List<NodeAssessment> stopping = new ArrayList<>();
    for (NodeAssessment node : nodes) {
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
    for (BlockedNode node : withoutExempt(safety.checkStop(List.of(stopping)))) {
      // Only the ISR and quorum rules count here. The other rules also block when a node cannot be
      // observed, which is normal while it shuts down.
      if (node.reason() instanceof BlockReason.InsufficientIsr
          || node.reason() instanceof BlockReason.InsufficientVoters) {
        unsafe.add(node);
      }
    }
    return unsafe;
  }

  /** Such a repair was known to break min ISR, and killing it would leave the node broken. */
  private boolean isRepairWithAnnouncedOutage(NodeAssessment node) {
    Optional<Restart> restart = history.forNode(node.nodeId()).pendingRestart();
    return restart.isPresent() && restart.get().isRepair() && restart.get().causesOutage();
  }

  /** If the quorum may be down, returns the unhealthy controllers whose restart is blocked. */
  private List<BlockedNode> findControllersThatKeepQuorumDown() {
    boolean quorumMayBeDown = quorum.isUnknown() || quorum.isLost() || quorum.hasMajorityDown();
    if (!quorumMayBeDown) {
      return List.of();
    }
    List<BlockedNode> blocked = new ArrayList<>();
    for (RollStage stage : List.of(RollStage.NOT_RUNNING, RollStage.NOT_READY)) {
      List<NodeAssessment> controllers =
          stages.candidatesFor(stage).stream().filter(NodeAssessment::isController).toList();
      blocked.addAll(withoutExempt(actionChecks.checkEach(stage, controllers)));
    }
    return blocked;
  }

  /** Waits for blocked nodes, unless waiting cannot help or has lasted for the blocked timeout. */
  private RollDecision waitOrHaltWhileBlocked(List<BlockedNode> blocked) {
    Optional<HaltReason> accessError = findAccessError();
    if (accessError.isPresent() && !brokenNodeMayCauseAccessErrors()) {
      return halt(accessError.get());
    }
    Optional<HaltReason> permanentBlocker = findPermanentBlocker(blocked);
    if (permanentBlocker.isPresent()) {
      return halt(permanentBlocker.get());
    }
    Optional<String> checkFailure = findUnusableCanary(blocked);
    if (checkFailure.isPresent()) {
      return halt(new HaltReason.CheckFailsBeforeChange(checkFailure.get()));
    }
    if (hasBeenBlockedFor(policy.timeouts().blockedTimeout())) {
      return halt(new HaltReason.BlockedTimeout(blockedDuration(), blocked));
    }
    return waitFor(new WaitReason.AllBlocked(blocked));
  }

  /** After the last action, gives the cluster a limited time to become as healthy as before. */
  private RollDecision waitOrHaltWhileDegraded(List<String> regressions) {
    Optional<HaltReason> accessError = findAccessError();
    if (accessError.isPresent()) {
      return halt(accessError.get());
    }
    if (hasBeenBlockedFor(policy.timeouts().restartProgressTimeout())
        || hasBeenBlockedFor(policy.timeouts().blockedTimeout())) {
      return halt(new HaltReason.ClusterDegraded(regressions));
    }
    return waitFor(new WaitReason.ClusterDegraded(regressions));
  }

  /**
   * Returns a reason to halt if a node is blocked by something that only the operator can change: a
   * missing ACL, a forbidden outage or an unsafe change of the voters.
   */
  private Optional<HaltReason> findPermanentBlocker(List<BlockedNode> blocked) {
    boolean blockedByAcls =
        !aclsThatHidePartitions().isEmpty() && !blockedBy(SafetyRule.VISIBILITY, blocked).isEmpty();
    if (blockedByAcls && !brokenNodeMayCauseAccessErrors()) {
      return Optional.of(allMissingAcls());
    }
    List<BlockedNode> outages = blockedBy(SafetyRule.OUTAGE, blocked);
    if (!outages.isEmpty()) {
      return Optional.of(new HaltReason.OutageForbidden(outages));
    }
    for (BlockedNode node : blocked) {
      if (node.reason() instanceof BlockReason.UnsafeVoterChange) {
        return Optional.of(new HaltReason.ConfigRejected(node.message() + "."));
      }
    }
    return Optional.empty();
  }

  /**
   * Describes a canary that blocks a node and has never worked, so that its settings are probably
   * wrong. A canary that has worked is awaited, because the trouble that stops it may end.
   */
  private Optional<String> findUnusableCanary(List<BlockedNode> blocked) {
    if (blocked.stream().noneMatch(node -> node.reason() instanceof BlockReason.Unverifiable)) {
      return Optional.empty();
    }
    return ClientChecks.findUnusableCanary(snapshot, policy.timeouts().checkTimeout());
  }

  /** Returns the missing ACLs or lasting errors that keep the roller from observing the cluster. */
  private Optional<HaltReason> findAccessError() {
    if (!obstacles.missingAcls().isEmpty()) {
      return Optional.of(allMissingAcls());
    }
    if (!obstacles.permanentErrors().isEmpty()) {
      return Optional.of(new HaltReason.PermanentErrors(obstacles.permanentErrors()));
    }
    return Optional.empty();
  }

  private HaltReason allMissingAcls() {
    Set<String> acls = new TreeSet<>(obstacles.missingAcls());
    acls.addAll(aclsThatHidePartitions());
    return new HaltReason.MissingAcls(List.copyOf(acls));
  }

  private List<String> aclsThatHidePartitions() {
    PartitionTable table = snapshot.partitions().toOptional().orElse(PartitionTable.EMPTY);
    return table.visibility().missingAcls();
  }

  /**
   * Returns whether access errors may come from a node that the roll has broken, rather than from
   * the roller's credentials. The Admin client sends its requests to any broker
   * (KafkaAdminClient.LeastLoadedNodeProvider).
   */
  private boolean brokenNodeMayCauseAccessErrors() {
    // A node fails once a check has kept failing for checkTimeout. Allow twice that time, so that
    // the roll reports the broken node instead of an access error.
    Instant cutoff = snapshot.now().minus(policy.timeouts().checkTimeout().multipliedBy(2));
    for (NodeAssessment node : nodes) {
      Optional<Instant> failingSince = history.forNode(node.nodeId()).progress().failingSince();
      boolean recentlyBeganToFail = failingSince.isPresent() && failingSince.get().isAfter(cutoff);
      if (recentlyBeganToFail || history.awaitsRollback(node.nodeId())) {
        return true;
      }
    }
    return false;
  }

  /** Returns a reason to halt if part of the change is missing although no action remains. */
  private Optional<HaltReason> findUnappliedChange() {
    Optional<HaltReason> unappliedConfig = configChecks.findUnappliedConfig();
    if (unappliedConfig.isPresent()) {
      return unappliedConfig;
    }
    if (!history.direction().isForward()) {
      return Optional.empty(); // A rollback need not reach every node or the new version.
    }
    List<BlockedNode> unmanaged = unmanagedNodes();
    if (!unmanaged.isEmpty()) {
      return Optional.of(new HaltReason.UnmanagedNodes(unmanaged));
    }
    for (NodeAssessment node : nodes) {
      var wrongVersion = ChangeVerifier.findWrongVersion(snapshot.node(node.nodeId()), policy);
      if (node.selected() && wrongVersion.isPresent()) {
        String problem = "node " + node.nodeId() + " is faulty: " + wrongVersion.get();
        return Optional.of(new HaltReason.ClusterDegraded(List.of(problem)));
      }
    }
    return Optional.empty();
  }

  /** Returns the cluster's nodes that the platform cannot manage and the roll does not exclude. */
  List<BlockedNode> unmanagedNodes() {
    List<BlockedNode> unmanaged = new ArrayList<>();
    for (var node : obstacles.unmanagedNodes().entrySet()) {
      if (!policy.skippedNodes().contains(node.getKey())) {
        var reason = new BlockReason.ForbiddenByPlatform(node.getValue());
        unmanaged.add(new BlockedNode(node.getKey(), reason));
      }
    }
    return unmanaged;
  }

  /** Returns the violations for which the operator has given no exemption. */
  List<BlockedNode> withoutExempt(List<BlockedNode> violations) {
    return violations.stream().filter(violation -> !isExempt(violation)).toList();
  }

  private boolean isExempt(BlockedNode violation) {
    return policy.isExempt(violation.nodeId(), violation.reason().rule());
  }

  static List<NodeAssessment> withoutBlocked(
      List<NodeAssessment> candidates, List<BlockedNode> blocked) {
    Set<Integer> blockedIds = blocked.stream().map(BlockedNode::nodeId).collect(Collectors.toSet());
    return candidates.stream().filter(node -> !blockedIds.contains(node.nodeId())).toList();
  }

  private static List<BlockedNode> blockedBy(SafetyRule rule, List<BlockedNode> blocked) {
    return blocked.stream().filter(node -> node.reason().rule() == rule).toList();
  }

  private boolean hasIncidents() {
    return !history.blockingIncidents().isEmpty();
  }

  private boolean hasBeenBlockedFor(Duration timeout) {
    return blockedDuration().compareTo(timeout) >= 0;
  }

  private Duration blockedDuration() {
    return Duration.between(history.blockedSince().orElse(snapshot.now()), snapshot.now());
  }

  private RollDecision done() {
    List<BlockedNode> skipped = new ArrayList<>(stages.skippedNodes());
    for (int nodeId : obstacles.unmanagedNodes().keySet()) {
      skipped.add(new BlockedNode(nodeId, new BlockReason.Skipped()));
    }
    return new RollDecision.Done(snapshot.now(), nodes, skipped, history.waivers());
  }

  /** Ends a completed rollback with a halt, which names the nodes that keep the change. */
  private RollDecision rolledBack() {
    SortedMap<Integer, String> causes = history.direction().rollbackCauses();
    List<Integer> stillChangedIds = new ArrayList<>();
    for (NodeAssessment node : nodes) {
      NodeHistory nodeHistory = history.forNode(node.nodeId());
      boolean restarted = nodeHistory.hasPendingRestart() || nodeHistory.lastRestart().isPresent();
      boolean stepsHaveBegun = node.change() instanceof NodeChange.Preparing;
      if ((restarted || stepsHaveBegun) && !causes.containsKey(node.nodeId())) {
        stillChangedIds.add(node.nodeId());
      }
    }
    boolean restoredConfigs =
        history.nodes().values().stream().anyMatch(node -> !node.originalConfigs().isEmpty());
    var reason = new HaltReason.RolledBack(causes, restoredConfigs, stillChangedIds);
    return new RollDecision.Halt(snapshot.now(), nodes, reason);
  }

  private RollDecision waitFor(WaitReason reason) {
    return new RollDecision.Wait(snapshot.now(), nodes, reason);
  }

  /** Halts, and adds any rejected actions and an unfinished rollback to the reason. */
  private RollDecision halt(HaltReason condition) {
    HaltReason reason = condition;
    if (!history.actionFailures().isEmpty()) {
      reason = new HaltReason.ActionsFailed(condition, new TreeMap<>(history.actionFailures()));
    }
    return new RollDecision.Halt(snapshot.now(), nodes, history.direction().explain(reason));
  }
}
