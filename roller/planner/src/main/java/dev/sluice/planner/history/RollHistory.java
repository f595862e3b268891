package dev.sluice.planner.history;

import dev.sluice.planner.model.MaintenanceStep;
import dev.sluice.planner.model.NodeAssessment;
import dev.sluice.planner.model.NodeAssessment.RestartStatus;
import dev.sluice.planner.model.RequiredAction;
import dev.sluice.planner.model.RollDecision;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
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
 * @param actionFailures the last error of each node that is not up to date yet, by node ID
 */
public record RollHistory(
    SortedMap<Integer, NodeHistory> nodes,
    Optional<Instant> lastActionAt,
    Optional<Instant> blockedSince,
    ManagedConfigs managedConfigs,
    MaintenanceState maintenance,
    Map<Integer, String> actionFailures) {

  public static final RollHistory EMPTY =
      new RollHistory(new TreeMap<>(), Optional.empty(), Optional.empty());

  public RollHistory {
    actionFailures = Map.copyOf(actionFailures);
    nodes = Collections.unmodifiableSortedMap(new TreeMap<>(nodes));
  }

  public RollHistory(
      SortedMap<Integer, NodeHistory> nodes,
      Optional<Instant> lastActionAt,
      Optional<Instant> blockedSince) {
    this(nodes, lastActionAt, blockedSince, ManagedConfigs.NONE, MaintenanceState.NONE, Map.of());
  }

  public RollHistory withManagedConfigs(ManagedConfigs configs) {
    return new RollHistory(nodes, lastActionAt, blockedSince, configs, maintenance, actionFailures);
  }

  public RollHistory withMaintenanceSteps(List<MaintenanceStep> steps) {
    return new RollHistory(
        nodes,
        lastActionAt,
        blockedSince,
        managedConfigs,
        new MaintenanceState(steps, maintenance.nodes()),
        actionFailures);
  }

  public RollHistory withActionFailure(int nodeId, String message) {
    var failures = new HashMap<>(actionFailures);
    failures.put(nodeId, message);
    return new RollHistory(
        nodes, lastActionAt, blockedSince, managedConfigs, maintenance, failures);
  }

  /** Resets the attempt counts and timeouts, because the operator is expected to intervene. */
  public RollHistory afterHalt() {
    return new RollHistory(
        new TreeMap<>(),
        Optional.empty(),
        Optional.empty(),
        managedConfigs,
        maintenance,
        actionFailures);
  }

  /** Returns the history that includes a transition. Restart timeouts count from the latest one. */
  public RollHistory afterStep(NodeMaintenance node) {
    var next = new TreeMap<>(nodes);
    if (node.remaining().contains(MaintenanceStep.AWAIT_READY)) {
      next.put(
          node.nodeId(),
          forNode(node.nodeId())
              .withPendingRestart(node.restart().filter(_ -> !node.awaitsBatch()), node.since()));
    }
    return new RollHistory(
        next, lastActionAt, blockedSince, managedConfigs, maintenance.with(node), actionFailures);
  }

  public NodeHistory forNode(int nodeId) {
    return nodes.getOrDefault(nodeId, NodeHistory.EMPTY);
  }

  /** Returns the history that includes the decision. Call this before executing the decision. */
  public RollHistory after(RollDecision decision) {
    SortedMap<Integer, NodeHistory> next = new TreeMap<>();
    Map<Integer, String> failures = new HashMap<>(actionFailures);
    boolean progressed = false;
    for (NodeAssessment node : decision.nodes()) {
      NodeHistory before = forNode(node.nodeId());
      NodeHistory after = before.after(node, decision.time());
      progressed |=
          after.hasProgressedSince(before) || node.restartStatus() == RestartStatus.COMPLETED;
      if (decision instanceof RollDecision.Execute action
          && action.targets().containsKey(node.nodeId())) {
        after = after.afterAction(node, action.actionFor(node.nodeId()), decision.time());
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
    boolean halted = decision instanceof RollDecision.Halt;
    return new RollHistory(
        next,
        newLastActionAt,
        blocked || halted ? blockedSince.or(() -> Optional.of(decision.time())) : Optional.empty(),
        managedConfigs.after(decision),
        maintenance,
        failures);
  }

  /** Returns the node's average restart time, or empty if no restart has completed. */
  public Optional<Duration> averageRestartTime(int nodeId) {
    return forNode(nodeId).averageRestartTime();
  }

  /**
   * Returns when this roll restarted a node that now runs the given process. After the restart has
   * completed, this is an upper bound.
   */
  public Optional<Instant> restartedAt(int nodeId, Instant processStartedAt) {
    NodeHistory node = forNode(nodeId);
    if (node.isReplacing(Optional.of(processStartedAt))) {
      return Optional.empty();
    }
    return node.pendingRestart()
        .map(NodeHistory.PendingRestart::startedAt)
        .or(() -> lastActionAt.filter(_ -> node.completedRestarts() > 0));
  }
}
