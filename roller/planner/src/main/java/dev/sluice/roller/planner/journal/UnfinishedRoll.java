// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.journal;

import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.change.NodeChange;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * A roll that can be resumed.
 *
 * @param updatedAt the time of its last entry
 * @param halt the message of its latest halt, unless a batch has begun since
 */
public record UnfinishedRoll(
    RollRequest request, RollHistory history, Instant updatedAt, Optional<String> halt) {

  /**
   * Returns the nodes whose restart has begun, for example with the beforeStop hook, but which have
   * not been stopped. {@code --no-resume} may cancel these restarts, because no node stays down.
   */
  public Set<Integer> preparedNodes() {
    Set<Integer> nodeIds = new TreeSet<>();
    for (var node : history.inMaintenance().entrySet()) {
      NodeChange state = node.getValue();
      // If a node's stop command failed, resuming the roll runs the command again, so that restart
      // may not be cancelled. A rollback restarts only the nodes whose change it undoes, and never
      // retries the command. During a rollback, cancelling is therefore the only way out.
      boolean resumingRetriesStop = state.isRetryingStop() && history.direction().isForward();
      if (state.steps().awaitsBatch() && !resumingRetriesStop) {
        nodeIds.add(node.getKey());
      }
    }
    return nodeIds;
  }

  /**
   * Explains why a different roll would leave a node in the middle of its steps, if it would.
   *
   * @param abandonedIds the nodes whose remaining steps the operator has given up
   */
  public Optional<String> findConflictWithNewRoll(Set<Integer> abandonedIds) {
    for (var node : history.inMaintenance().entrySet()) {
      NodeChange state = node.getValue();
      boolean hasHookLeft = state.steps().remaining().stream().anyMatch(MaintenanceStep::isHook);
      boolean hasRebootLeft =
          state.expectsDowntime() && state.steps().remaining().contains(MaintenanceStep.REBOOT);
      boolean mustFinish =
          state.steps().isRunning() || hasHookLeft || hasRebootLeft || state.startedDuringHook();
      if (mustFinish && !abandonedIds.contains(node.getKey())) {
        return Optional.of(describe(node.getKey(), state) + ", so a new roll cannot start");
      }
    }
    return Optional.empty();
  }

  /** Returns a copy with only the history that a new roll would inherit from this roll. */
  public UnfinishedRoll replaced() {
    return new UnfinishedRoll(request, history.forNextRoll(), updatedAt, halt);
  }

  /** Returns whether the operator may discard the roll. */
  public boolean canBeAbandoned() {
    return findConflictWithNewRoll(preparedNodes()).isEmpty();
  }

  /**
   * Explains why a run could not finish the steps of a node, if it could not.
   *
   * @param steps the steps that the run's platform has
   * @param includedIds the nodes that the run may act on
   */
  public Optional<String> findConflictWithRun(
      List<MaintenanceStep> steps, Set<Integer> includedIds) {
    for (var node : history.inMaintenance().entrySet()) {
      String prefix = describe(node.getKey(), node.getValue());
      if (!includedIds.contains(node.getKey())) {
        return Optional.of(prefix + ", but the node is now skipped or unknown");
      }
      for (MaintenanceStep step : node.getValue().owedSteps()) {
        if (!steps.contains(step) && !isReplaced(step, node.getValue(), steps)) {
          return Optional.of(
              prefix + ", but the " + step.description() + " is no longer configured");
        }
      }
    }
    boolean hasRebooted =
        history.nodes().values().stream().anyMatch(node -> node.host() == HostMaintenance.REBOOTED);
    if (hasRebooted && !steps.contains(MaintenanceStep.REBOOT)) {
      return Optional.of(
          "The unfinished roll reboots hosts, so it would skip the remaining reboots without --reboot");
    }
    return Optional.empty();
  }

  /** Returns whether another of a run's steps takes the place of a step that a node still needs. */
  private static boolean isReplaced(
      MaintenanceStep step, NodeChange state, List<MaintenanceStep> steps) {
    if (step == MaintenanceStep.START) {
      return steps.contains(MaintenanceStep.RESTART); // That command also starts a stopped node.
    }
    // An operator whose hook rebooted the host has switched to --reboot.
    return step == MaintenanceStep.WHILE_STOPPED
        && steps.contains(MaintenanceStep.REBOOT)
        && !state.owedSteps().contains(MaintenanceStep.REBOOT);
  }

  private static String describe(int nodeId, NodeChange state) {
    return "The maintenance of node %d is unfinished at the %s"
        .formatted(nodeId, state.owedSteps().getFirst().description());
  }
}
