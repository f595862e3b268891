// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.journal;

import dev.sluice.roller.planner.change.Baseline;
import dev.sluice.roller.planner.change.Change;
import dev.sluice.roller.planner.change.Check;
import dev.sluice.roller.planner.change.Failure;
import dev.sluice.roller.planner.change.HookCommands;
import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.change.NodeEvent;
import dev.sluice.roller.planner.change.Progress;
import dev.sluice.roller.planner.change.Restart;
import dev.sluice.roller.planner.change.RestartReason;
import dev.sluice.roller.planner.config.ConfigOperation;
import dev.sluice.roller.planner.config.ConfigUpdateMode;
import dev.sluice.roller.planner.config.OriginalConfig;
import dev.sluice.roller.planner.model.HaltReason;
import dev.sluice.roller.planner.model.Incident;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.RequiredAction;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.snapshot.NodeStatus;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The immutable state that the planner carries between decisions. What the journal stores of it
 * depends only on the number of nodes. After a crash, it is rebuilt from the journal.
 *
 * @param nodes the history by node ID, omitting nodes that have none
 * @param lastActionAt the time of the last action; earlier observations are stale
 * @param blockedSince when all actions became blocked; empty if the roll can proceed
 * @param managedConfigs the dynamic configs that Sluice set in this roll or an earlier one
 * @param steps the steps of a restart that the platform has; not journaled
 * @param hookCommands which nodes have the same command for a hook; not journaled
 * @param waivers describes what the operator has accepted, for the summary
 * @param actionFailures the last error of each node that is not up to date yet, by node ID
 * @param markId the ID of the mark that this journal's runs may have left in Kafka
 * @param rolledBackIds the nodes of the latest rollback, unless the operator has waived its mark
 */
public record RollHistory(
    SortedMap<Integer, NodeHistory> nodes,
    Optional<Instant> lastActionAt,
    Optional<Instant> blockedSince,
    ManagedConfigs managedConfigs,
    List<MaintenanceStep> steps,
    HookCommands hookCommands,
    RollDirection direction,
    Map<Integer, String> actionFailures,
    HealthHistory health,
    List<String> waivers,
    Optional<String> markId,
    Set<Integer> rolledBackIds) {

  public static final RollHistory EMPTY =
      new RollHistory(
          new TreeMap<>(),
          Optional.empty(),
          Optional.empty(),
          ManagedConfigs.NONE,
          List.of(),
          HookCommands.ALL_DIFFERENT,
          RollDirection.FORWARD,
          Map.of(),
          HealthHistory.NONE,
          List.of(),
          Optional.empty(),
          Set.of());

  public RollHistory {
    actionFailures = Map.copyOf(actionFailures);
    rolledBackIds = Collections.unmodifiableSet(new TreeSet<>(rolledBackIds));
    nodes = Collections.unmodifiableSortedMap(new TreeMap<>(nodes));
  }

  public RollHistory withHealth(HealthHistory newHealth) {
    var next = new Builder(this);
    next.health = newHealth;
    return next.build();
  }

  /** Returns a copy in which the given nodes have the given histories. */
  public RollHistory withNodes(
      Map<Integer, NodeHistory> changed, Optional<Instant> newLastActionAt) {
    var next = new Builder(this);
    next.nodes.putAll(changed);
    next.nodes.values().removeIf(NodeHistory.EMPTY::equals);
    next.lastActionAt = newLastActionAt;
    return next.build();
  }

  public RollHistory withManagedConfigs(ManagedConfigs configs) {
    var next = new Builder(this);
    next.managedConfigs = configs;
    return next.build();
  }

  public RollHistory withSteps(List<MaintenanceStep> newSteps) {
    var next = new Builder(this);
    next.steps = newSteps;
    return next.build();
  }

  public RollHistory withHookCommands(HookCommands commands) {
    var next = new Builder(this);
    next.hookCommands = commands;
    return next.build();
  }

  public RollHistory withMarkId(Optional<String> id) {
    var next = new Builder(this);
    next.markId = id;
    return next.build();
  }

  RollHistory withRolledBackIds(Set<Integer> nodeIds) {
    var next = new Builder(this);
    next.rolledBackIds = nodeIds;
    return next.build();
  }

  /**
   * Lets the mark of a rollback go, unless the rollback is unfinished. Its nodes stay {@linkplain
   * NodeHistory#reverted reverted}.
   */
  public RollHistory afterMarkWaived() {
    return withRolledBackIds(direction.rollbackCauses().keySet());
  }

  /** Notes the nodes that a roll with another journal has rolled back. */
  public RollHistory withReverted(Collection<Integer> nodeIds) {
    Map<Integer, NodeHistory> reverted = new TreeMap<>();
    nodeIds.forEach(nodeId -> reverted.put(nodeId, forNode(nodeId).withReverted(true)));
    return withNodes(reverted, lastActionAt);
  }

  public RollHistory withActionFailure(int nodeId, String message) {
    var next = new Builder(this);
    next.actionFailures.put(nodeId, message);
    return next.build();
  }

  /** Gives every node new attempts and timeouts, and allows the repair of the failed nodes. */
  public RollHistory afterRetry() {
    var next = new Builder(this);
    for (int nodeId : nodes.keySet()) {
      NodeHistory reset = forNode(nodeId).withoutProgress().with(NodeHistory.Attempts.NONE);
      next.nodes.put(nodeId, reset.after(new NodeEvent.Retried()));
    }
    next.blockedSince = Optional.empty();
    // Forget the last observed health, so that the roll is not blamed for what happened to the
    // cluster while it was halted.
    next.health = new HealthHistory(health.baseline(), Optional.empty(), health.incidents());
    return next.build();
  }

  /** Returns a description of each failure and incident that the operator can waive, by its ID. */
  public SortedMap<String, String> waivable() {
    SortedMap<String, String> descriptions = new TreeMap<>();
    for (int nodeId : nodes.keySet()) {
      for (Failure.Waiver waiver : forNode(nodeId).waivers()) {
        descriptions.put(waiver.id(), "node " + nodeId + " " + waiver.cause());
      }
      Optional<StoppedServices> services = forNode(nodeId).services();
      if (services.isPresent()) {
        descriptions.put(
            services.get().waiverId(nodeId), "node " + nodeId + " " + services.get().describe());
      }
    }
    for (Incident incident : health.incidents()) {
      descriptions.put(incident.id(), incident.message());
    }
    return descriptions;
  }

  /** Accepts the failures and incidents that have the given IDs. Other IDs have no effect. */
  public RollHistory afterWaivers(Set<String> ids) {
    var next = new Builder(this);
    SortedMap<String, String> waived = waivable();
    waived.keySet().retainAll(ids);
    next.waivers.addAll(waived.values());
    for (int nodeId : nodes.keySet()) {
      for (Failure.Waiver waiver : forNode(nodeId).waivers()) {
        if (ids.contains(waiver.id())) {
          next.nodes.computeIfPresent(
              nodeId, (_, node) -> node.after(new NodeEvent.Waived(waiver)));
        }
      }
      Optional<StoppedServices> services = forNode(nodeId).services();
      if (services.isPresent() && ids.contains(services.get().waiverId(nodeId))) {
        next.nodes.computeIfPresent(nodeId, (_, node) -> node.withServices(Optional.empty()));
      }
    }
    next.health = health.without(incident -> ids.contains(incident.id()));
    return next.build();
  }

  /**
   * Returns the history that a different roll starts with. The new roll inherits every change that
   * has not passed its checks and every incident that was not waived, so that starting a new roll
   * is no way around a failure.
   */
  public RollHistory forNextRoll() {
    var next = new Builder(EMPTY);
    nodes.forEach((nodeId, node) -> next.nodes.put(nodeId, node.forNextRoll()));
    next.nodes.values().removeIf(NodeHistory.EMPTY::equals);
    next.managedConfigs = managedConfigs;
    next.health = new HealthHistory(Optional.empty(), Optional.empty(), health.incidents());
    next.waivers.addAll(waivers);
    next.markId = markId;
    next.rolledBackIds = rolledBackIds;
    return next.build();
  }

  /**
   * Returns a copy that no longer verifies the given nodes, unless they have lost their storage.
   */
  public RollHistory withoutNodes(Set<Integer> nodeIds) {
    Map<Integer, NodeHistory> forgotten = new TreeMap<>();
    for (int nodeId : nodeIds) {
      Optional<Change> pending = forNode(nodeId).change().pending();
      boolean lostStorage = pending.isPresent() && pending.get().hasLostStorage();
      if (!lostStorage) {
        NodeHistory node = forNode(nodeId);
        forgotten.put(
            nodeId, NodeHistory.EMPTY.withReverted(node.reverted()).withHost(node.host()));
      }
    }
    return withNodes(forgotten, lastActionAt);
  }

  /** Returns the history that includes an event of one node. */
  public RollHistory after(int nodeId, NodeEvent event) {
    if (event instanceof NodeEvent.RollbackBegan rollback) {
      return afterRollbackBegan(nodeId, rollback);
    }
    var next = new Builder(this);
    next.nodes.put(
        nodeId,
        forNode(nodeId).after(event).withHookDigests(HookDigests.after(this, nodeId, event)));
    return next.build();
  }

  private RollHistory afterRollbackBegan(int nodeId, NodeEvent.RollbackBegan rollback) {
    // When the roll begins to roll back, reset the counts of config updates. Otherwise, applying
    // the bad value could have used up the attempts that are needed to restore the old value.
    RollHistory before = direction.isForward() ? withoutUpdateAttempts() : this;
    var next = new Builder(before);
    next.nodes.put(nodeId, before.forNode(nodeId).after(rollback).withReverted(true));
    next.direction = direction.rollingBack(nodeId, rollback.cause());
    next.rolledBackIds = next.direction.rollbackCauses().keySet();
    return next.build();
  }

  /** Returns a copy in which no dynamic update counts against any node. */
  public RollHistory withoutUpdateAttempts() {
    var next = new TreeMap<>(nodes);
    next.replaceAll((_, node) -> node.withUpdates(0, Optional.empty()));
    return withNodes(next, lastActionAt);
  }

  /**
   * Returns the nodes that have failed, have yet to pass their checks, have steps left, or have
   * left a service stopped.
   */
  public SortedSet<Integer> unresolvedNodeIds() {
    SortedSet<Integer> ids = new TreeSet<>();
    for (var node : nodes.entrySet()) {
      if (!node.getValue().change().isSettled() || node.getValue().services().isPresent()) {
        ids.add(node.getKey());
      }
    }
    return ids;
  }

  /**
   * Returns the nodes whose change has failed, is unverified or has had a part in an incident. A
   * node that has only run its beforeStop hook is not among them, because it lacks the change.
   */
  public SortedSet<Integer> suspectNodeIds() {
    SortedSet<Integer> ids = new TreeSet<>(direction.rollbackCauses().keySet());
    for (var node : nodes.entrySet()) {
      NodeChange state = node.getValue().change();
      boolean inIncident =
          health.incidents().stream()
              .anyMatch(incident -> incident.nodeIds().contains(node.getKey()));
      boolean restarted = node.getValue().lastRestart().isPresent();
      if (state.unaccepted().isPresent()
          || state instanceof NodeChange.Finishing
          || (inIncident && restarted)) {
        ids.add(node.getKey());
      }
    }
    return ids;
  }

  /** Returns whether a run without this history could spread a failure, or miss one. */
  public boolean hasUnresolved() {
    return !unresolvedNodeIds().isEmpty()
        || !health.incidents().isEmpty()
        || !direction.isForward();
  }

  /**
   * Like {@link #hasUnresolved}, but overlooks the nodes that have only run their beforeStop hook.
   */
  public boolean hasUnresolvedChange() {
    for (int nodeId : unresolvedNodeIds()) {
      if (!forNode(nodeId).change().isOnlyPrepared() || forNode(nodeId).services().isPresent()) {
        return true;
      }
    }
    return !health.incidents().isEmpty() || !direction.isForward();
  }

  /** Returns the nodes whose files may lack a bad change that the other nodes' files still have. */
  public List<Integer> revertedIds() {
    return nodes.keySet().stream().filter(nodeId -> forNode(nodeId).reverted()).toList();
  }

  /** Returns whether a run without this history could take a rolled-back node for a trial. */
  public boolean hasUnwaivedRollback() {
    return !rolledBackIds.isEmpty() && !revertedIds().isEmpty();
  }

  /** Returns the state of each node for which a command or hook must still run, by node ID. */
  public SortedMap<Integer, NodeChange> inMaintenance() {
    SortedMap<Integer, NodeChange> states = new TreeMap<>();
    nodes.forEach((id, node) -> states.put(id, node.change()));
    states.values().removeIf(state -> state.owedSteps().isEmpty());
    return states;
  }

  /**
   * Returns the node's pending change, marked as superseded if the observation shows that the
   * desired state has changed since the change was applied.
   */
  public Optional<Change> pendingChange(NodeStatus node) {
    NodeChange state = forNode(node.id()).change();
    // Ignore edits to the desired state during a rollback, which does not apply that state. Also
    // ignore them until the node's commands and hooks have ended, because a hook may be working on
    // its disk.
    if (!direction.isForward() || !state.steps().isEmpty()) {
      return state.pending();
    }
    return state.pending().map(change -> change.withDesiredStateOf(node));
  }

  /** Returns whether the node is being rolled back and has yet to be stopped for that. */
  public boolean awaitsRollback(int nodeId) {
    NodeChange state = forNode(nodeId).change();
    return direction.rollsBack(nodeId)
        && state instanceof NodeChange.AwaitingRepair
        && !state.steps().isEmpty();
  }

  /** Returns the incidents that keep the roll from changing another healthy node. */
  public List<Incident> blockingIncidents() {
    return direction.blocking(health.incidents());
  }

  /** Returns whether the roll has changed anything since it recorded the cluster's health. */
  public boolean hasActed() {
    return lastActionAt.isPresent() && health.baseline().isPresent();
  }

  /** Returns whether this run reboots each host, instead of only restarting its nodes. */
  public boolean rebootsHosts() {
    return steps.contains(MaintenanceStep.REBOOT);
  }

  public RestartSteps restartSteps() {
    return new RestartSteps(steps, direction);
  }

  /** Returns what a node must return to after a change that begins now. */
  public Baseline baselineOf(NodeAssessment node) {
    Set<Integer> voterIds = health.latest().map(ClusterHealth::voters).orElse(Set.of());
    return Baseline.of(node.checks(), voterIds.contains(node.nodeId()));
  }

  /**
   * Returns the beforeStop hooks that a batch must run first, by node ID. If there are any, the
   * caller must begin them instead of the batch, which is decided again after them.
   */
  public SortedMap<Integer, NodeEvent> hooksBefore(RollDecision.Execute batch) {
    SortedMap<Integer, NodeEvent> hooks = new TreeMap<>();
    boolean repeatsHooks = restartSteps().hasStaleHooks(batch);
    for (NodeAssessment node : batch.nodes()) {
      if (batch.targets().get(node.nodeId()) instanceof RequiredAction.Restart restart) {
        List<MaintenanceStep> nodeSteps = new ArrayList<>(restartSteps().of(node, restart));
        if (repeatsHooks && RestartSteps.hasRunHook(node)) {
          nodeSteps.addFirst(MaintenanceStep.BEFORE_STOP);
        }
        if (nodeSteps.contains(MaintenanceStep.BEFORE_STOP)) {
          hooks.put(node.nodeId(), new NodeEvent.HookBegan(batch.time(), nodeSteps));
        }
      }
    }
    return hooks;
  }

  public NodeHistory forNode(int nodeId) {
    return nodes.getOrDefault(nodeId, NodeHistory.EMPTY);
  }

  /** Returns the history that includes what was seen of some nodes. */
  public RollHistory afterObservation(List<NodeAssessment> observed, Instant time) {
    Map<Integer, NodeHistory> next = new TreeMap<>();
    observed.forEach(node -> next.put(node.nodeId(), forNode(node.nodeId()).after(node, time)));
    return withNodes(next, lastActionAt);
  }

  /** Returns the history that includes the decision. Call this before executing the decision. */
  public RollHistory after(RollDecision decision) {
    var next = new Builder(this);
    next.nodes.clear();
    boolean anyNodeProgressed = false;
    for (NodeAssessment node : decision.nodes()) {
      NodeHistory before = forNode(node.nodeId());
      NodeHistory observed = before.after(node, decision.time());
      anyNodeProgressed |= hasProgressed(before, observed);
      next.nodes.put(node.nodeId(), applyDecision(observed, node, decision));
      if (node.isReady() && node.isUpToDate()) {
        next.actionFailures.remove(node.nodeId());
      }
    }
    next.nodes.values().removeIf(NodeHistory.EMPTY::equals);

    if (decision instanceof RollDecision.Execute) {
      next.lastActionAt = Optional.of(decision.time());
    }
    boolean blocked = decision instanceof RollDecision.Wait wait && wait.reason().isBlocked();
    if (!blocked || anyNodeProgressed || awaitedReplicasHaveFetched(decision)) {
      next.blockedSince = Optional.empty();
    } else if (blockedSince.isEmpty()) {
      next.blockedSince = Optional.of(decision.time());
    }
    next.managedConfigs = managedConfigs.after(decision, direction.isForward());
    next.health = healthAfter(decision);
    return next.build();
  }

  private NodeHistory applyDecision(
      NodeHistory before, NodeAssessment node, RollDecision decision) {
    if (decision instanceof RollDecision.Execute batch
        && batch.targets().containsKey(node.nodeId())) {
      return beginAction(before, node, batch);
    }
    if (decision instanceof RollDecision.Halt halt && isAccessError(halt.reason())) {
      return before.after(new NodeEvent.AccessLost(unconfirmedFailure(node)));
    }
    return before;
  }

  private HealthHistory healthAfter(RollDecision decision) {
    if (health.baseline().isEmpty() && changesServingNode(decision)) {
      // The cluster's health could not be observed before this change. A later baseline could
      // include damage from the change, so the roll must end with a fully healthy cluster.
      return new HealthHistory(
          Optional.of(ClusterHealth.PERFECT), health.latest(), health.incidents(), health.recent());
    }
    if (decision instanceof RollDecision.Halt halt
        && halt.reason().condition() instanceof HaltReason.RestartFailed failure) {
      return health.without(failure::explains);
    }
    return health;
  }

  private static boolean changesServingNode(RollDecision decision) {
    if (!(decision instanceof RollDecision.Execute batch)) {
      return false;
    }
    Set<Integer> targetIds = batch.targets().keySet();
    return batch.nodes().stream()
        .anyMatch(node -> node.isActive() && targetIds.contains(node.nodeId()));
  }

  /** Returns whether a node has just been accepted, or has come closer to being ready. */
  private static boolean hasProgressed(NodeHistory before, NodeHistory after) {
    if (after.change() instanceof NodeChange.Accepted && !after.change().equals(before.change())) {
      return true;
    }
    boolean tracked = !after.progress().equals(Progress.NONE);
    return tracked && !after.progress().progressAt().equals(before.progress().progressAt());
  }

  /** Returns whether a blocked roll waits for replicas that have advanced during the wait. */
  private boolean awaitedReplicasHaveFetched(RollDecision decision) {
    if (blockedSince.isEmpty() || !(decision instanceof RollDecision.Wait wait)) {
      return false;
    }
    return wait.awaitedReplicas().stream().anyMatch(lag -> lag.hasFetchedAfter(blockedSince.get()));
  }

  /** Records the start of a node's restart or update, with the baseline that it must return to. */
  private NodeHistory beginAction(
      NodeHistory before, NodeAssessment node, RollDecision.Execute batch) {
    Baseline baseline = baselineOf(node);
    RequiredAction action = batch.actionFor(node.nodeId());
    Instant now = batch.time();
    if (action instanceof RequiredAction.Restart(List<RestartReason> reasons)) {
      boolean causesOutage = !batch.outages().isEmpty();
      // A node that fails its readiness check may still serve, and must then shut down cleanly.
      boolean serves = node.isActive() || node.servesRequests();
      if (serves) {
        baseline = OlderPods.of(node, batch.nodes(), this).standInFor(baseline);
      }
      var restart =
          new Restart(
              now,
              node.processStartedAt(),
              reasons,
              serves,
              causesOutage,
              restartSteps().of(node, action),
              Optional.empty());
      NodeHistory restarting =
          before
              .afterRestart(restart, baseline)
              .withHookDigests(HookDigests.afterRestartBegan(this, node.nodeId()))
              .withServices(StoppedServices.beforeStop(before.services(), node, now));
      if (restartSteps().postponesHook(node, action) && before.host() == HostMaintenance.NONE) {
        restarting = restarting.withHost(HostMaintenance.POSTPONED);
      }
      if (RestartSteps.stopsAfterBrokers(node, batch)) {
        return restarting.after(new NodeEvent.StopDelayed());
      }
      return restarting;
    }
    if (action instanceof RequiredAction.Reconfigure(List<ConfigOperation> operations)) {
      List<OriginalConfig> originals = new ArrayList<>();
      for (ConfigOperation operation : operations) {
        if (!hasRecordedOriginal(node.nodeId(), operation)) {
          originals.add(node.configDiff().orElseThrow().originalOf(operation));
        }
      }
      return before.afterUpdate(now, baseline, originals);
    }
    return before;
  }

  /**
   * Returns whether an earlier update has recorded the value that the config had before the roll. A
   * cluster-wide config is recorded with whichever node changed it first.
   */
  private boolean hasRecordedOriginal(int nodeId, ConfigOperation operation) {
    List<OriginalConfig> recorded = new ArrayList<>();
    if (operation.scope() == ConfigUpdateMode.CLUSTER_WIDE) {
      nodes.values().forEach(node -> recorded.addAll(node.originalConfigs()));
    } else {
      recorded.addAll(forNode(nodeId).originalConfigs());
    }
    return recorded.stream().anyMatch(original -> original.isChangedBy(operation));
  }

  private static boolean isAccessError(HaltReason reason) {
    return reason.condition() instanceof HaltReason.PermanentErrors
        || reason.condition() instanceof HaltReason.MissingAcls;
  }

  private static Failure unconfirmedFailure(NodeAssessment node) {
    return new Failure(
        Failure.Type.UNCONFIRMED,
        Check.REGISTRATION,
        "is " + node.state().message(),
        node.processStartedAt().orElse(PlatformStatus.UNKNOWN_SINCE),
        Optional.empty(),
        List.of());
  }

  /** Returns whether the node has passed a restart that shows that the change works. */
  public boolean hasProvenRestart(int nodeId) {
    NodeHistory node = forNode(nodeId);
    if (node.hasPendingRestart() || node.lastRestart().isEmpty()) {
      return false;
    }
    HostMaintenance finished = rebootsHosts() ? HostMaintenance.REBOOTED : HostMaintenance.NONE;
    return node.host() == finished && node.isValidTrial(node.lastRestart().get());
  }

  /** Returns whether the node has passed a dynamic config update since the last retry. */
  public boolean hasProvenUpdate(int nodeId) {
    return forNode(nodeId).attempts().updates() > 0
        && forNode(nodeId).change() instanceof NodeChange.Accepted;
  }

  /** Returns when this roll restarted a node that now runs the given process. */
  public Optional<Instant> restartedAt(int nodeId, Instant processStartedAt) {
    NodeHistory node = forNode(nodeId);
    if (node.isReplacing(Optional.of(processStartedAt))) {
      return Optional.empty();
    }
    return node.pendingRestart().or(node::lastRestart).map(Restart::startedAt);
  }

  /** A mutable copy of a history, so that each method above names only what it changes. */
  private static final class Builder {
    final SortedMap<Integer, NodeHistory> nodes;
    final Map<Integer, String> actionFailures;
    final List<String> waivers;
    Optional<Instant> lastActionAt;
    Optional<Instant> blockedSince;
    ManagedConfigs managedConfigs;
    List<MaintenanceStep> steps;
    HookCommands hookCommands;
    RollDirection direction;
    HealthHistory health;
    Optional<String> markId;
    Set<Integer> rolledBackIds;

    Builder(RollHistory history) {
      nodes = new TreeMap<>(history.nodes);
      actionFailures = new HashMap<>(history.actionFailures);
      waivers = new ArrayList<>(history.waivers);
      lastActionAt = history.lastActionAt;
      blockedSince = history.blockedSince;
      managedConfigs = history.managedConfigs;
      steps = history.steps;
      hookCommands = history.hookCommands;
      direction = history.direction;
      health = history.health;
      markId = history.markId;
      rolledBackIds = history.rolledBackIds;
    }

    RollHistory build() {
      return new RollHistory(
          nodes,
          lastActionAt,
          blockedSince,
          managedConfigs,
          steps,
          hookCommands,
          direction,
          actionFailures,
          health,
          List.copyOf(waivers),
          markId,
          rolledBackIds);
    }
  }
}
