// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.plan;

import dev.sluice.roller.planner.change.Check;
import dev.sluice.roller.planner.change.Failure;
import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.change.Steps;
import dev.sluice.roller.planner.classify.ClusterAssessment;
import dev.sluice.roller.planner.health.ReadinessCheck;
import dev.sluice.roller.planner.health.RegressionDetector;
import dev.sluice.roller.planner.host.HostChecks;
import dev.sluice.roller.planner.host.HostGroups;
import dev.sluice.roller.planner.host.HostRestartInProgress;
import dev.sluice.roller.planner.journal.HookDigests;
import dev.sluice.roller.planner.journal.NodeHistory;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.journal.StoppedServices;
import dev.sluice.roller.planner.model.BlockReason;
import dev.sluice.roller.planner.model.BlockedNode;
import dev.sluice.roller.planner.model.HaltReason;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.Remedy;
import dev.sluice.roller.planner.model.RequiredAction;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.RollStage;
import dev.sluice.roller.planner.model.WaitReason;
import dev.sluice.roller.planner.pod.PodChecks;
import dev.sluice.roller.planner.policy.MaintenanceWindow;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.policy.RollTimeouts;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.Obstacles;
import dev.sluice.roller.planner.snapshot.Pause;
import dev.sluice.roller.planner.verify.CheckRunner;
import dev.sluice.roller.planner.verify.Neighbors;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/** Decides the next step of a roll from one cluster snapshot. {@link #decide} lists the rules. */
public final class NextStepPlanner {

  private final ClusterAssessment cluster;
  private final ClusterSnapshot snapshot;
  private final RollHistory history;
  private final RollPolicy policy;
  private final List<NodeAssessment> nodes;
  private final Obstacles obstacles;
  private final BatchFinder batches;
  private final BlockerDetector blockers;
  private final ConfigApprovalChecks configChecks;

  public NextStepPlanner(ClusterSnapshot observed, RollHistory history, RollPolicy configured) {
    this.cluster = ClusterAssessment.of(observed, history, configured);
    this.snapshot = cluster.snapshot();
    this.history = history;
    this.policy = cluster.policy();
    this.nodes = cluster.nodes();
    this.obstacles = snapshot.obstacles();
    this.batches = BatchFinder.of(cluster);
    this.blockers = new BlockerDetector(cluster);
    this.configChecks = new ConfigApprovalChecks(cluster);
  }

  BatchFinder batches() {
    return batches;
  }

  public ClusterSnapshot snapshot() {
    return snapshot;
  }

  public List<NodeAssessment> nodes() {
    return nodes;
  }

  public HostChecks hostChecks() {
    return batches.hostChecks();
  }

  public HostGroups groups() {
    return cluster.groups();
  }

  /** Returns whether a broker may be about to stop, or a changed node is being verified. */
  public boolean needsPartitions() {
    boolean mayStopHost = batches.hostChecks().appliesToRoll() && !batches.stages().isEmpty();
    boolean mayStopNeighbor =
        batches.actionChecks().neighborSafety().appliesTo(batches.stages().nodesToStop());
    return batches.stages().restartsBrokers()
        || mayStopHost
        || mayStopNeighbor
        || !nodesToWaitFor().isEmpty();
  }

  /** Returns why the desired configuration forbids every action, or empty if it is acceptable. */
  public Optional<HaltReason> configRejection() {
    return configChecks.findRejection();
  }

  /** Applies the rules in order of priority. The first rule that returns a decision wins. */
  public RollDecision decide() {
    return waitForRunningSteps()
        .or(this::haltOnNodeFailure)
        .or(this::haltOnExpiredCertificates)
        .or(this::waitForChangedNodes)
        .or(this::repairOrHaltAfterIncident)
        .or(this::haltOnRejectedConfig)
        .or(this::waitForPodsThatAreAway)
        .or(this::waitOrHaltForStoppedServices)
        .or(this::finishIfNoActionRemains)
        .or(this::waitWhilePaused)
        .or(this::waitForConcurrentRoll)
        .or(this::haltIfHostsRefuse)
        .or(this::haltIfRollCannotFinish)
        .orElseGet(this::startNextBatchOrWait);
  }

  /** Lets commands and hooks finish, even before a halt, so that no node is left stopped. */
  private Optional<RollDecision> waitForRunningSteps() {
    SortedMap<Integer, MaintenanceStep> steps = new TreeMap<>();
    for (NodeAssessment node : nodes) {
      // Another node's failed hook or reboot must halt the roll, although this node is stopped too.
      if (node.change().isBusy() && !HostRestartInProgress.waitsForOtherNode(node, nodes)) {
        steps.put(node.nodeId(), node.change().steps().current());
      }
    }
    if (steps.isEmpty()) {
      return Optional.empty();
    }
    List<BlockedNode> unsafe = new StopChecker(cluster, batches.safety()).findUnsafeStops();
    return Optional.of(
        waitFor(new WaitReason.MaintenanceInProgress(steps, unsafe, findHeldStarts())));
  }

  private List<BlockedNode> findHeldStarts() {
    List<BlockedNode> held = new ArrayList<>();
    for (NodeAssessment node : nodes) {
      Steps steps = node.change().steps();
      if (!steps.isEmpty()
          && steps.status() == Steps.Status.PENDING
          && steps.current().isStartCommand()) {
        batches
            .actionChecks()
            .checkStart(node)
            .ifPresent(reason -> held.add(new BlockedNode(node.nodeId(), reason)));
      }
    }
    return policy.withoutExempt(held);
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
      List<BlockedNode> controllers = batches.findControllersThatKeepQuorumDown();
      if (!controllers.isEmpty()) {
        return Optional.of(waitOrHaltWhileBlocked(controllers));
      }
    }
    return Optional.of(halt(failure.get()));
  }

  /** Halts if a restarted node cannot rejoin the cluster. Repairs and rollbacks go first. */
  private Optional<RollDecision> haltOnExpiredCertificates() {
    return blockers.findExpiredCertificates().filter(_ -> !repairsGoFirst()).map(this::halt);
  }

  /** Waits until the nodes of the last batch pass their checks, unless Kafka denies access. */
  private Optional<RollDecision> waitForChangedNodes() {
    List<NodeAssessment> changing = nodesToWaitFor();
    if (changing.isEmpty()) {
      return Optional.empty();
    }
    if (!obstacles.permanentErrors().isEmpty() && !blockers.brokenNodeMayCauseAccessErrors()) {
      return Optional.of(halt(blockers.findAccessError().orElseThrow()));
    }
    if (changing.stream().anyMatch(PodChecks::isAway)) {
      return Optional.of(waitFor(PodChecks.describeWait(podsThatAreAway(), List.of())));
    }
    return Optional.of(waitFor(new WaitReason.RestartInProgress(changing)));
  }

  /**
   * Keeps the roll from continuing or finishing while it waits for Kubernetes to bring a pod back,
   * as after a drain. Broken nodes are still restarted, because the pod may be waiting for one of
   * them.
   */
  private Optional<RollDecision> waitForPodsThatAreAway() {
    if (!mustWaitForPods()) {
      return Optional.empty();
    }
    if (nextBatchChangesOnlyBrokenNodes()) {
      return Optional.empty();
    }
    return Optional.of(waitFor(PodChecks.describeWait(podsThatAreAway(), List.of())));
  }

  private boolean mustWaitForPods() {
    // Do not wait if all of these pods are missing until pods with lower ordinals are replaced.
    // Only the roll replaces those, so it must go on as far as the safety checks allow.
    return !policy.continueWithNodesDown()
        && !podsThatAreAway().stream().allMatch(PodChecks::awaitsLowerPod);
  }

  private List<NodeAssessment> podsThatAreAway() {
    return nodes.stream().filter(PodChecks::isAway).toList();
  }

  private boolean nextBatchChangesOnlyBrokenNodes() {
    Optional<RollDecision.Execute> batch = batches.findNextBatch().batch();
    return batch.isPresent()
        && nodes.stream()
            .filter(node -> batch.get().targets().containsKey(node.nodeId()))
            .allMatch(CandidateFilter::isBroken);
  }

  /**
   * Neither goes on nor ends while a service that stopped with a node is still down. Repairs and
   * rollbacks go first.
   */
  private Optional<RollDecision> waitOrHaltForStoppedServices() {
    List<BlockedNode> waiting = new ArrayList<>();
    List<String> waiverIds = new ArrayList<>();
    boolean allStarting = true;
    for (NodeAssessment node : nodes) {
      Optional<StoppedServices> stopped =
          history
              .forNode(node.nodeId())
              .services()
              .flatMap(services -> services.withoutRunning(node));
      // A reboot or a hook that is still due may be what starts the services.
      boolean isDone =
          node.change().isSettled()
              && !(node.selected() && node.hasPassed() && node.needsRestart());
      if (stopped.isPresent() && isDone) {
        waiting.add(
            new BlockedNode(
                node.nodeId(), new BlockReason.ServicesStopped(stopped.get().describe())));
        waiverIds.add(stopped.get().waiverId(node.nodeId()));
        allStarting &= stopped.get().areStarting(node);
      }
    }
    if (waiting.isEmpty() || repairsGoFirst()) {
      return Optional.empty();
    }
    RollTimeouts timeouts = policy.timeouts();
    if (hasBeenBlockedFor(
        allStarting ? timeouts.restartProgressTimeout() : timeouts.checkTimeout())) {
      return Optional.of(halt(new HaltReason.ServicesStopped(waiting, waiverIds)));
    }
    return Optional.of(waitFor(new WaitReason.AllBlocked(waiting)));
  }

  private boolean repairsGoFirst() {
    Optional<RollDecision.Execute> batch = batches.findNextBatch().batch();
    if (batch.isEmpty()) {
      return false;
    }
    RollStage stage = batch.get().stage();
    return stage == RollStage.NOT_RUNNING
        || stage == RollStage.NOT_READY
        || !history.direction().isForward();
  }

  /**
   * Halts before the first stop if any host refuses its restart. Repairs and rollbacks go first.
   */
  private Optional<RollDecision> haltIfHostsRefuse() {
    List<String> refusals = batches.describeRefusals();
    if (refusals.isEmpty() || repairsGoFirst()) {
      return Optional.empty();
    }
    return Optional.of(halt(new HaltReason.CannotStopHost(refusals)));
  }

  /** After an incident, such as an offline partition, repairs broken nodes and then halts. */
  private Optional<RollDecision> repairOrHaltAfterIncident() {
    if (!hasIncidents()) {
      return Optional.empty();
    }
    if (configRejection().isEmpty() && obstacles.concurrentRoll().isEmpty()) {
      // While there are incidents, CandidateFilter lets only broken nodes into a batch.
      BatchFinder.BatchSearch search = batches.findNextBatch();
      // The incident may last until the repair, so wait for the replicas that the repair needs.
      if (search.batch().isPresent() || search.blocked().stream().anyMatch(this::awaitsReplicas)) {
        return Optional.of(startNextBatchOrWait());
      }
    }
    return Optional.of(halt(new HaltReason.Incidents(history.blockingIncidents())));
  }

  private boolean awaitsReplicas(BlockedNode blocked) {
    return blocked.reason() instanceof BlockReason.InsufficientIsr
        && nodes.stream().anyMatch(node -> node.nodeId() == blocked.nodeId() && node.needsRepair());
  }

  /** Halts if the desired configuration is invalid, or needs an approval that is missing. */
  private Optional<RollDecision> haltOnRejectedConfig() {
    return configRejection().map(this::halt);
  }

  /**
   * Ends the roll once the whole change is applied, the cluster is as healthy as before, and every
   * selected node is ready.
   */
  private Optional<RollDecision> finishIfNoActionRemains() {
    if (!batches.stages().isEmpty()) {
      return Optional.empty();
    }
    Optional<HaltReason> unapplied = findUnappliedChange();
    if (unapplied.isPresent()) {
      return Optional.of(halt(unapplied.get()));
    }
    RollTimeouts timeouts = policy.timeouts();
    List<String> regressions = new RegressionDetector(cluster).findAll();
    if (!regressions.isEmpty()) {
      Duration timeout =
          Collections.min(List.of(timeouts.restartProgressTimeout(), timeouts.blockedTimeout()));
      return Optional.of(waitOrHaltWhileDegraded(regressions, timeout));
    }
    List<String> unready = ReadinessCheck.of(cluster).findAwaitedNodes();
    if (!unready.isEmpty()) {
      return Optional.of(waitOrHaltWhileDegraded(unready, timeouts.blockedTimeout()));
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
    if (!batches.stages().candidatesFor(RollStage.NOT_RUNNING).isEmpty()) {
      return Optional.empty(); // Start the stopped nodes first, which costs no availability.
    }
    List<String> impossible = hostChecks().findImpossibleHosts(batches.stages().nodesToStop());
    if (!impossible.isEmpty()) {
      return Optional.of(halt(new HaltReason.CannotStopHost(impossible)));
    }
    List<BlockedNode> blocked =
        policy.withoutExempt(batches.safety().checkEach(batches.stages().nodesToStop()));
    return blockers.findPermanentBlocker(blocked).map(this::halt);
  }

  private RollDecision startNextBatchOrWait() {
    BatchFinder.BatchSearch search = batches.findNextBatch();
    if (search.batch().isPresent()) {
      return startOrWaitForWindow(search.batch().get());
    }
    return waitOrHaltWhileBlocked(search.blocked());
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
    List<NodeAssessment> candidates = new ArrayList<>(batches.stages().candidatesFor(stage));
    candidates.removeIf(node -> !decision.targets().containsKey(node.nodeId()));

    boolean mayBePaused = !(pause() instanceof Pause.None) && !decision.isRepair();
    if (mayBePaused || mustWaitOrHaltBefore(candidates)) {
      return blockAsStale(decision.targets().keySet(), stage);
    }

    List<NodeAssessment> batch = hostChecks().withHosts(stage, candidates);
    Set<Integer> changedIds = new TreeSet<>(decision.targets().keySet());
    for (var target : batches.targets(stage, batch).entrySet()) {
      RequiredAction planned = decision.targets().get(target.getKey());
      if (planned != null && isSameAction(planned, target.getValue())) {
        changedIds.remove(target.getKey());
      }
    }
    if (!changedIds.isEmpty()) {
      return blockAsStale(changedIds, stage);
    }
    List<BlockedNode> blocked =
        policy.withoutExempt(batches.actionChecks().checkBatch(stage, batch));
    if (!blocked.isEmpty()) {
      return blocked;
    }
    boolean causesUnannouncedOutage =
        stage != RollStage.RECONFIGURE
            && !decision.outages().containsAll(batches.safety().outages(batch));
    if (causesUnannouncedOutage) {
      return blockAsStale(NodeAssessment.ids(batch), stage);
    }
    return List.of();
  }

  /** Returns whether two actions are the same update, or restarts that stop the same nodes. */
  private static boolean isSameAction(RequiredAction planned, RequiredAction current) {
    if (planned instanceof RequiredAction.Reconfigure) {
      return planned.equals(current);
    }
    return planned.hostRestart().equals(current.hostRestart());
  }

  /** Returns whether something has happened that takes priority over starting the batch. */
  private boolean mustWaitOrHaltBefore(List<NodeAssessment> batch) {
    boolean changesHealthyNode = !batch.stream().allMatch(CandidateFilter::isBroken);
    return configRejection().isPresent()
        || ((hasIncidents() || mustWaitForPods()) && changesHealthyNode)
        || !nodesToWaitFor().isEmpty()
        || haltOnExpiredCertificates().isPresent()
        || new HaltDetector(nodes, history, policy).detect().isPresent();
  }

  private static List<BlockedNode> blockAsStale(Collection<Integer> nodeIds, RollStage stage) {
    var reason = new BlockReason.StaleDecision(stage);
    return nodeIds.stream().map(nodeId -> new BlockedNode(nodeId, reason)).toList();
  }

  /** Returns the changed nodes that have yet to pass their checks. */
  private List<NodeAssessment> nodesToWaitFor() {
    List<NodeAssessment> changing = new ArrayList<>();
    for (NodeAssessment node : nodes) {
      // After an incident, such as an offline partition, the roll must halt. Do not delay the halt
      // for a node that is healthy and is only being watched.
      boolean atLastChecks = node.awaits(Check.IMPACT) || node.isSoaking();
      boolean wouldDelayHalt = atLastChecks && hasIncidents();
      if (node.isChanging() && !wouldDelayHalt && !waitsForRestartOfNeighbor(node)) {
        changing.add(node);
      }
    }
    return changing;
  }

  /**
   * Returns whether the node's canary or verify hook waits for another node on its host to restart.
   * The roll must not wait for this node then, or each would wait for the other.
   */
  private boolean waitsForRestartOfNeighbor(NodeAssessment node) {
    var neighbors = new Neighbors(node.nodeId(), snapshot, history, cluster.hosts());
    boolean atClientChecks = node.awaits(Check.CANARY) || node.awaits(Check.HOOK);
    return atClientChecks && neighbors.findAwaitingRestart().isPresent();
  }

  /** Waits for blocked nodes, unless waiting cannot help or has lasted for the blocked timeout. */
  private RollDecision waitOrHaltWhileBlocked(List<BlockedNode> blocked) {
    Optional<HaltReason> accessError = blockers.findAccessError();
    if (accessError.isPresent() && !blockers.brokenNodeMayCauseAccessErrors()) {
      return halt(accessError.get());
    }
    Optional<HaltReason> permanentBlocker = blockers.findPermanentBlocker(blocked);
    if (permanentBlocker.isPresent()) {
      return halt(permanentBlocker.get());
    }
    Optional<String> checkFailure = blockers.findUnusableCanary(blocked);
    if (checkFailure.isPresent()) {
      return halt(new HaltReason.CheckFailsBeforeChange(checkFailure.get()));
    }
    boolean uncheckedPodFails =
        blocked.stream()
            .anyMatch(
                node -> node.reason() instanceof BlockReason.UncheckedPod pod && pod.failed());
    if (uncheckedPodFails && hasBeenBlockedFor(policy.timeouts().checkTimeout())) {
      return halt(new HaltReason.BlockedTimeout(blockedDuration(), blocked));
    }
    boolean repairIsStuck =
        nodes.stream().anyMatch(new RemedyFinder(cluster, blocked)::needsExemption);
    boolean waitsForKubernetes =
        !podsThatAreAway().isEmpty()
            || blocked.stream()
                .anyMatch(node -> node.reason() instanceof BlockReason.WaitsForKubernetes);
    if (waitsForKubernetes && !repairIsStuck) {
      return waitFor(PodChecks.describeWait(podsThatAreAway(), blocked));
    }
    if (repairIsStuck || hasBeenBlockedFor(policy.timeouts().blockedTimeout())) {
      return halt(new HaltReason.BlockedTimeout(blockedDuration(), blocked));
    }
    return waitFor(new WaitReason.AllBlocked(blocked));
  }

  /** When no action remains, gives the cluster a limited time to get over its problems. */
  private RollDecision waitOrHaltWhileDegraded(List<String> problems, Duration timeout) {
    Optional<HaltReason> accessError = blockers.findAccessError();
    if (accessError.isPresent()) {
      return halt(accessError.get());
    }
    if (hasBeenBlockedFor(timeout)) {
      return halt(new HaltReason.ClusterDegraded(problems));
    }
    return waitFor(new WaitReason.ClusterDegraded(problems));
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
    List<BlockedNode> unmanaged = batches.unmanagedNodes();
    if (!unmanaged.isEmpty()) {
      return Optional.of(new HaltReason.UnmanagedNodes(unmanaged));
    }
    for (NodeAssessment node : nodes) {
      var wrongVersion = CheckRunner.findWrongVersion(snapshot.node(node.nodeId()), policy);
      if (node.selected() && wrongVersion.isPresent()) {
        String problem = "node " + node.nodeId() + " is faulty: " + wrongVersion.get();
        return Optional.of(new HaltReason.ClusterDegraded(List.of(problem)));
      }
    }
    return Optional.empty();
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
    List<BlockedNode> skipped = new ArrayList<>(batches.stages().skippedNodes());
    for (int nodeId : obstacles.unmanagedNodes().keySet()) {
      skipped.add(new BlockedNode(nodeId, new BlockReason.Skipped()));
    }
    List<String> otherHooks = HookDigests.describe(HookDigests.findDifferences(history), history);
    return new RollDecision.Done(snapshot.now(), nodes, skipped, history.waivers(), otherHooks);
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
    List<Remedy> remedies =
        history.markId().stream().<Remedy>map(Remedy.GiveUpChange::new).toList();
    return new RollDecision.Halt(snapshot.now(), nodes, reason, remedies);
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
    reason = history.direction().explain(reason);
    var remedies = new RemedyFinder(cluster, batches.findNextBatch().blocked());
    List<Remedy> waysOut = new ArrayList<>(remedies.find(reason));
    List<String> risks = batches.describeUnsafeManualStarts();
    if (!risks.isEmpty()) {
      waysOut.addFirst(new Remedy.StartInOrder(risks));
    }
    return new RollDecision.Halt(snapshot.now(), nodes, reason, waysOut);
  }
}
