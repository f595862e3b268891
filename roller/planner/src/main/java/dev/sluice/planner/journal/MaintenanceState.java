package dev.sluice.planner.journal;

import dev.sluice.planner.change.MaintenanceStep;
import dev.sluice.planner.model.HaltReason;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The maintenance progress of a roll. It survives a halt, because the cluster does not reveal which
 * hooks have run.
 *
 * @param steps the configured steps in order; empty if the platform restarts a node in one action
 * @param nodes the nodes whose maintenance has begun in this roll, by node ID
 */
public record MaintenanceState(
    List<MaintenanceStep> steps, SortedMap<Integer, NodeMaintenance> nodes) {
  public static final MaintenanceState NONE = new MaintenanceState(List.of(), new TreeMap<>());

  public MaintenanceState {
    steps = List.copyOf(steps);
    nodes = Collections.unmodifiableSortedMap(new TreeMap<>(nodes));
  }

  public Optional<NodeMaintenance> forNode(int nodeId) {
    return Optional.ofNullable(nodes.get(nodeId));
  }

  public List<NodeMaintenance> unfinished() {
    return nodes.isEmpty()
        ? List.of()
        : nodes.values().stream().filter(node -> !node.isComplete()).toList();
  }

  public boolean awaitsBatch(int nodeId) {
    return forNode(nodeId).filter(NodeMaintenance::awaitsBatch).isPresent();
  }

  public boolean awaitsRollback(int nodeId) {
    return forNode(nodeId).filter(NodeMaintenance::awaitsRollback).isPresent();
  }

  /** Returns how each node failed that was or is being rolled back, by node ID. */
  public SortedMap<Integer, String> rollbackCauses() {
    SortedMap<Integer, String> causes = new TreeMap<>();
    nodes.forEach((id, node) -> node.rollbackCause().ifPresent(cause -> causes.put(id, cause)));
    return causes;
  }

  /** Returns whether the roll has given up its change, and only restores the cluster. */
  public boolean isRollingBack() {
    return nodes.values().stream().anyMatch(node -> node.rollbackCause().isPresent());
  }

  /** Adds to the reason for a halt that it leaves a rollback unfinished, if it does. */
  public HaltReason explain(HaltReason reason) {
    return isRollingBack() ? new HaltReason.RollbackIncomplete(rollbackCauses(), reason) : reason;
  }

  /** Returns the state that still matters after the operator has asked to discard the roll. */
  public MaintenanceState withoutAbandonableNodes() {
    var kept = new TreeMap<>(nodes);
    kept.values().removeIf(NodeMaintenance::canBeAbandoned);
    return new MaintenanceState(steps, kept);
  }

  /** Returns whether the operator may discard the roll. */
  public boolean canBeAbandoned() {
    return withoutAbandonableNodes().findConflict(false, Set.of()).isEmpty();
  }

  public MaintenanceState with(NodeMaintenance node) {
    var updated = new TreeMap<>(nodes);
    updated.put(node.nodeId(), node);
    return new MaintenanceState(steps, updated);
  }

  /**
   * Explains why a roll would abandon a node in the middle of its maintenance, if it would.
   *
   * @param resuming whether the roll continues the one that this state belongs to
   * @param includedIds the nodes that the roll may act on
   */
  public Optional<String> findConflict(boolean resuming, Set<Integer> includedIds) {
    for (NodeMaintenance node : unfinished()) {
      String prefix =
          "The maintenance of node %d is unfinished at the %s"
              .formatted(node.nodeId(), node.step().description());
      if (!resuming) {
        if (node.isRunning() || node.remaining().stream().anyMatch(MaintenanceStep::isHook)) {
          return Optional.of(prefix + ", so a new roll cannot start");
        }
        continue;
      }
      if (!includedIds.contains(node.nodeId())) {
        return Optional.of(prefix + ", but the node is now skipped or unknown");
      }
      for (MaintenanceStep step : node.remaining()) {
        // A restart command also starts a stopped node.
        boolean substituted =
            step == MaintenanceStep.START && steps.contains(MaintenanceStep.RESTART);
        if (!steps.contains(step) && !substituted) {
          return Optional.of(
              prefix + ", but the " + step.description() + " is no longer configured");
        }
      }
    }
    return Optional.empty();
  }
}
