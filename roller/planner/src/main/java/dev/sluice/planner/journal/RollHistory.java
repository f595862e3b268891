package dev.sluice.planner.journal;

import dev.sluice.planner.change.Baseline;
import dev.sluice.planner.change.Change;
import dev.sluice.planner.change.Check;
import dev.sluice.planner.change.Failure;
import dev.sluice.planner.change.MaintenanceStep;
import dev.sluice.planner.change.NodeChange;
import dev.sluice.planner.change.NodeEvent;
import dev.sluice.planner.change.Progress;
import dev.sluice.planner.change.Restart;
import dev.sluice.planner.change.RestartReason;
import dev.sluice.planner.config.ConfigOperation;
import dev.sluice.planner.config.ConfigUpdateMode;
import dev.sluice.planner.model.HaltReason;
import dev.sluice.planner.model.Incident;
import dev.sluice.planner.model.NodeAssessment;
import dev.sluice.planner.model.NodeState;
import dev.sluice.planner.model.RequiredAction;
import dev.sluice.planner.model.RollDecision;
import dev.sluice.planner.observe.NodeStatus;
import dev.sluice.planner.observe.PlatformStatus;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The immutable state that the planner carries between decisions. Its size depends only on the
 * number of nodes. After a crash, it is rebuilt from the journal.
 *
 * @param nodes the history by node ID, omitting nodes that have none
 * @param lastActionAt the time of the last action; earlier observations are stale
 * @param blockedSince when all actions became blocked; empty if the roll can proceed
 * @param managedConfigs the dynamic configs that Sluice set in this roll or an earlier one
 * @param steps the steps of a restart that the platform has; not journaled
 * @param waivers describes what the operator has accepted, for the summary
 * @param actionFailures the last error of each node that is not up to date yet, by node ID
 */
public record RollHistory(
    SortedMap<Integer, NodeHistory> nodes,
    Optional<Instant> lastActionAt,
    Optional<Instant> blockedSince,
    ManagedConfigs managedConfigs,
    List<MaintenanceStep> steps,
    RollDirection direction,
    Map<Integer, String> actionFailures,
    HealthHistory health,
    List<String> waivers) {
  public static final RollHistory EMPTY =
      new RollHistory(
          new TreeMap<>(),
          Optional.empty(),
          Optional.empty(),
          ManagedConfigs.NONE,
          List.of(),
          RollDirection.FORWARD,
          Map.of(),
          HealthHistory.NONE,
          List.of());

  public RollHistory {
    actionFailures = Map.copyOf(actionFailures);
    nodes = Collections.unmodifiableSortedMap(new TreeMap<>(nodes));
  }

  public RollHistory withHealth(HealthHistory newHealth) {
    return new RollHistory(
        nodes,
        lastActionAt,
        blockedSince,
        managedConfigs,
        steps,
        direction,
        actionFailures,
        newHealth,
        waivers);
  }

  /** Returns a copy in which the given nodes have the given histories. */
  public RollHistory withNodes(
      Map<Integer, NodeHistory> changed, Optional<Instant> newLastActionAt) {
    var next = new TreeMap<>(nodes);
    next.putAll(changed);
    next.values().removeIf(NodeHistory.EMPTY::equals);
    return new RollHistory(
        next,
        newLastActionAt,
        blockedSince,
        managedConfigs,
        steps,
        direction,
        actionFailures,
        health,
        waivers);
  }

  public RollHistory withManagedConfigs(ManagedConfigs configs) {
    return new RollHistory(
        nodes,
        lastActionAt,
        blockedSince,
        configs,
        steps,
        direction,
        actionFailures,
        health,
        waivers);
  }

  public RollHistory withSteps(List<MaintenanceStep> newSteps) {
    return new RollHistory(
        nodes,
        lastActionAt,
        blockedSince,
        managedConfigs,
        newSteps,
        direction,
        actionFailures,
        health,
        waivers);
  }

  public RollHistory withActionFailure(int nodeId, String message) {
    var failures = new HashMap<>(actionFailures);
    failures.put(nodeId, message);
    return new RollHistory(
        nodes,
        lastActionAt,
        blockedSince,
        managedConfigs,
        steps,
        direction,
        failures,
        health,
        waivers);
  }

  /**
   * Gives every node new attempts and timeouts, and allows the repair of those that have failed.
   */
  public RollHistory afterRetry() {
    var next = new TreeMap<>(nodes);
    next.replaceAll(
        (_, node) ->
            node.withoutProgress().with(NodeHistory.Attempts.NONE).after(new NodeEvent.Retried()));
    var unwatched = new HealthHistory(health.baseline(), Optional.empty(), health.incidents());
    return new RollHistory(
        next,
        lastActionAt,
        Optional.empty(),
        managedConfigs,
        steps,
        direction,
        actionFailures,
        unwatched,
        waivers);
  }

  /** Returns a description of each failure and incident that the operator can waive, by its ID. */
  public SortedMap<String, String> waivable() {
    SortedMap<String, String> descriptions = new TreeMap<>();
    nodes.forEach(
        (id, node) ->
            node.waivableChange()
                .ifPresent(
                    change ->
                        descriptions.put(
                            change.failureId(id),
                            "node " + id + " " + change.failure().orElseThrow().cause())));
    health.incidents().forEach(incident -> descriptions.put(incident.id(), incident.message()));
    return descriptions;
  }

  /** Accepts the failures and incidents that have the given IDs. Other IDs have no effect. */
  public RollHistory afterWaivers(Set<String> ids) {
    List<String> accepted = new ArrayList<>(waivers);
    waivable()
        .forEach(
            (id, description) -> {
              if (ids.contains(id)) {
                accepted.add(description);
              }
            });
    var next = new TreeMap<>(nodes);
    next.replaceAll(
        (id, node) ->
            node.waivableChange().filter(change -> ids.contains(change.failureId(id))).isPresent()
                ? node.after(new NodeEvent.Waived())
                : node);
    HealthHistory rest = health.without(incident -> ids.contains(incident.id()));
    return new RollHistory(
        next,
        lastActionAt,
        blockedSince,
        managedConfigs,
        steps,
        direction,
        actionFailures,
        rest,
        accepted);
  }

  /**
   * Returns the history that a different roll starts with. Starting anew accepts nothing: the roll
   * inherits every change that was never accepted, and all harm that was never waived.
   */
  public RollHistory forNextRoll() {
    var inherited = new TreeMap<>(nodes);
    inherited.replaceAll((_, node) -> node.forNextRoll());
    var harm = new HealthHistory(Optional.empty(), Optional.empty(), health.incidents());
    return new RollHistory(
            new TreeMap<>(),
            Optional.empty(),
            Optional.empty(),
            managedConfigs,
            List.of(),
            RollDirection.FORWARD,
            Map.of(),
            harm,
            waivers)
        .withNodes(inherited, Optional.empty());
  }

  /**
   * Returns a copy that no longer verifies the given nodes, unless they have lost their storage.
   */
  public RollHistory withoutNodes(Set<Integer> nodeIds) {
    Map<Integer, NodeHistory> forgotten = new TreeMap<>();
    for (int id : nodeIds) {
      if (forNode(id).change().pending().filter(Change::hasLostStorage).isEmpty()) {
        forgotten.put(id, NodeHistory.EMPTY.withReverted(forNode(id).reverted()));
      }
    }
    return withNodes(forgotten, lastActionAt);
  }

  /** Returns the history that includes an event of one node. */
  public RollHistory after(int nodeId, NodeEvent event) {
    // Restoring a config gets as many attempts as changing it.
    boolean turnsBack = event instanceof NodeEvent.RollbackBegan && direction.isForward();
    var next = new TreeMap<>((turnsBack ? withoutUpdateAttempts() : this).nodes());
    NodeHistory node = next.getOrDefault(nodeId, NodeHistory.EMPTY).after(event);
    next.put(nodeId, node);
    RollDirection newDirection = direction;
    if (event instanceof NodeEvent.RollbackBegan rollback) {
      newDirection = direction.rollingBack(nodeId, rollback.cause());
      next.put(nodeId, node.withReverted(true));
    }
    return new RollHistory(
        next,
        lastActionAt,
        blockedSince,
        managedConfigs,
        steps,
        newDirection,
        actionFailures,
        health,
        waivers);
  }

  /** Returns a copy in which no dynamic update counts against any node. */
  public RollHistory withoutUpdateAttempts() {
    var next = new TreeMap<>(nodes);
    next.replaceAll((_, node) -> node.withUpdates(0, Optional.empty()));
    return withNodes(next, lastActionAt);
  }

  /** Returns the state of each node that is owed a step, by node ID. */
  public SortedMap<Integer, NodeChange> inMaintenance() {
    SortedMap<Integer, NodeChange> states = new TreeMap<>();
    nodes.forEach((id, node) -> states.put(id, node.change()));
    states.values().removeIf(state -> state.owedSteps().isEmpty());
    return states;
  }

  /**
   * Returns the node's pending change, compared with the desired state that an observation shows. A
   * rollback is never superseded, nor is a change whose steps have yet to end: a hook may be
   * working on the node's disk.
   */
  public Optional<Change> pendingChange(NodeStatus node) {
    NodeChange state = forNode(node.id()).change();
    return direction.isForward() && state.steps().isEmpty()
        ? state.pending().map(change -> change.withDesiredStateOf(node))
        : state.pending();
  }

  /** Returns whether the node is being rolled back and has yet to be stopped for that. */
  public boolean awaitsRollback(int nodeId) {
    NodeChange state = forNode(nodeId).change();
    return direction.rollsBack(nodeId)
        && state instanceof NodeChange.AwaitingRepair
        && !state.steps().isEmpty();
  }

  /** Returns the harm that keeps the roll from changing another healthy node. */
  public List<Incident> blockingIncidents() {
    return direction.blocking(health.incidents());
  }

  /** Returns the steps of a rollback after its hook. The other hooks may apply the change. */
  public List<MaintenanceStep> rollbackSteps() {
    return steps.stream().filter(step -> !step.isHook()).toList();
  }

  private List<MaintenanceStep> restartSteps(NodeAssessment node) {
    if (node.change().steps().awaitsBatch()) {
      return node.change().steps().remaining();
    }
    // A node that exited during its startup has had its hooks, and needs only another start.
    // A correction may depend on the hooks to reach it.
    List<MaintenanceStep> failedSteps =
        node.change().pending().map(Change::steps).orElse(List.of());
    if (node.state() instanceof NodeState.NotRunning
        && node.change().pending().filter(Change::isSuperseded).isEmpty()
        && failedSteps.stream().anyMatch(MaintenanceStep::isStartCommand)) {
      return List.of(MaintenanceStep.START);
    }
    return direction.rollsBack(node.nodeId())
        ? rollbackSteps()
        : steps.stream().filter(step -> step != MaintenanceStep.ROLLBACK).toList();
  }

  /**
   * Returns the beforeStop hooks that a batch must run first, by node ID. If there are any, the
   * caller must begin them instead of the batch, which is decided again after them.
   */
  public SortedMap<Integer, NodeEvent> hooksBefore(RollDecision.Execute batch) {
    SortedMap<Integer, NodeEvent> hooks = new TreeMap<>();
    for (NodeAssessment node : batch.nodes()) {
      if (batch.targets().get(node.nodeId()) instanceof RequiredAction.Restart
          && restartSteps(node).contains(MaintenanceStep.BEFORE_STOP)) {
        hooks.put(node.nodeId(), new NodeEvent.HookBegan(batch.time(), restartSteps(node)));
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
    SortedMap<Integer, NodeHistory> next = new TreeMap<>();
    Map<Integer, String> failures = new HashMap<>(actionFailures);
    boolean progressed = false;
    for (NodeAssessment node : decision.nodes()) {
      NodeHistory before = forNode(node.nodeId());
      NodeHistory after = before.after(node, decision.time());
      progressed |= hasProgressed(before, after);
      if (decision instanceof RollDecision.Execute batch
          && batch.targets().containsKey(node.nodeId())) {
        after = afterAction(after, node, batch);
      }
      if (decision instanceof RollDecision.Halt halt && isAccessError(halt.reason())) {
        after = after.after(new NodeEvent.AccessLost(unconfirmed(node)));
      }
      if (node.isReady() && node.requiredAction() instanceof RequiredAction.None) {
        failures.remove(node.nodeId());
      }
      if (!after.equals(NodeHistory.EMPTY)) {
        next.put(node.nodeId(), after);
      }
    }
    Optional<Instant> newLastActionAt =
        decision instanceof RollDecision.Execute ? Optional.of(decision.time()) : lastActionAt;
    boolean blocked =
        decision instanceof RollDecision.Wait wait && wait.reason().isBlocked() && !progressed;

    // A baseline that is first observed after a serving node was changed could include the damage.
    boolean changesBlindly =
        health.baseline().isEmpty()
            && decision instanceof RollDecision.Execute batch
            && batch.nodes().stream()
                .anyMatch(node -> node.isActive() && batch.targets().containsKey(node.nodeId()));
    return new RollHistory(
        next,
        newLastActionAt,
        blocked ? blockedSince.or(() -> Optional.of(decision.time())) : Optional.empty(),
        managedConfigs.after(decision, direction.isForward()),
        steps,
        direction,
        failures,
        changesBlindly
            ? new HealthHistory(
                Optional.of(ClusterHealth.PERFECT), health.latest(), health.incidents())
            : health.without(incident -> isExplained(incident, decision)),
        waivers);
  }

  /**
   * Harm during the restart of a node that has failed needs no waiver of its own, because that
   * failure already keeps the change from spreading. A kill says something about the stop command.
   */
  private static boolean isExplained(Incident incident, RollDecision decision) {
    return decision instanceof RollDecision.Halt(_, _, HaltReason reason)
        && reason.condition() instanceof HaltReason.RestartFailed failed
        && (failed.type() == Failure.Type.DEFECT || failed.type() == Failure.Type.STORAGE_LOST)
        && incident.nodeIds().contains(failed.nodeId())
        && incident.type() != Incident.Type.UNCLEAN_SHUTDOWN;
  }

  /** Progress resets the blocked timeout. */
  private static boolean hasProgressed(NodeHistory before, NodeHistory after) {
    return (after.change() instanceof NodeChange.Accepted
            && !after.change().equals(before.change()))
        || (!after.progress().equals(Progress.NONE)
            && !after.progress().progressAt().equals(before.progress().progressAt()));
  }

  private NodeHistory afterAction(
      NodeHistory before, NodeAssessment node, RollDecision.Execute batch) {
    boolean voter =
        health.latest().filter(latest -> latest.voters().contains(node.nodeId())).isPresent();
    Baseline baseline = Baseline.of(node.checks(), voter);
    return switch (batch.actionFor(node.nodeId())) {
      case RequiredAction.Restart(List<RestartReason> reasons) ->
          before.afterRestart(
              new Restart(
                  batch.time(),
                  node.processStartedAt(),
                  reasons,
                  node.isActive(),
                  !batch.outages().isEmpty(),
                  restartSteps(node)),
              baseline);
      case RequiredAction.Reconfigure(List<ConfigOperation> operations) ->
          before.afterUpdate(
              batch.time(),
              baseline,
              operations.stream()
                  .filter(operation -> !hasOriginal(node.nodeId(), operation))
                  .map(node.configDiff().orElseThrow()::originalOf)
                  .toList());
      case RequiredAction.None _, RequiredAction.Undetermined _ -> before;
    };
  }

  /** Any node may hold the original of a cluster-wide config. */
  private boolean hasOriginal(int nodeId, ConfigOperation operation) {
    return (operation.scope() == ConfigUpdateMode.CLUSTER_WIDE
            ? nodes.values()
            : List.of(forNode(nodeId)))
        .stream()
            .flatMap(node -> node.originalConfigs().stream())
            .anyMatch(original -> original.isChangedBy(operation));
  }

  private static boolean isAccessError(HaltReason reason) {
    return reason.condition() instanceof HaltReason.PermanentErrors
        || reason.condition() instanceof HaltReason.MissingAcls;
  }

  private static Failure unconfirmed(NodeAssessment node) {
    return new Failure(
        Failure.Type.UNCONFIRMED,
        Check.REGISTRATION,
        "is " + node.state().message(),
        node.processStartedAt().orElse(PlatformStatus.UNKNOWN_SINCE),
        Optional.empty());
  }

  /**
   * Returns whether a node has passed verification after a restart by this roll. A retry voids that
   * proof, because the operator may have altered the change.
   */
  public boolean hasProvenRestart(int nodeId) {
    NodeHistory node = forNode(nodeId);
    return !node.reverted()
        && !node.attempts().restarts().isEmpty()
        && node.pendingRestart().isEmpty()
        && node.lastRestart().filter(Restart::replacesHealthyProcess).isPresent();
  }

  /** Like {@link #hasProvenRestart}, for a dynamic config update. */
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
}
