// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime;

import dev.sluice.roller.planner.Planner;
import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.change.NodeEvent;
import dev.sluice.roller.planner.change.Restart;
import dev.sluice.roller.planner.change.StepResult;
import dev.sluice.roller.planner.change.Steps;
import dev.sluice.roller.planner.journal.JournalEntry;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.PlannerMessageFormat;
import dev.sluice.roller.planner.model.StepDecision;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Drives the steps of each restart, such as the stop command, the hooks and the start command.
 *
 * <p>A step is marked as running in the journal before it starts. If the roller is killed, the next
 * roller therefore knows which step may still be running. Use only on the roll thread.
 */
final class StepRunner {

  private static final int MAX_FAILURE_CHARS = 1_000;

  private final StepExecutor executor;
  private final RollJournal journal;
  private final RollListener listener;

  /**
   * The results that {@link #poll} has yet to return, by node ID. They are kept here because the
   * executor reports a command's timeout only once.
   */
  private final SortedMap<Integer, StepResult> pendingResults = new TreeMap<>();

  StepRunner(StepExecutor executor, RollJournal journal, RollListener listener) {
    this.executor = executor;
    this.journal = journal;
    this.listener = listener;
  }

  /** Returns the results of the running steps that have ended, by node ID. */
  SortedMap<Integer, StepResult> poll(RollHistory history) throws InterruptedException {
    collectResults(history);
    SortedMap<Integer, StepResult> ended = new TreeMap<>(pendingResults);
    pendingResults.clear();
    return ended;
  }

  /** Returns whether the next {@link #poll} will have a result. */
  boolean hasEndedStep(RollHistory history) throws InterruptedException {
    collectResults(history);
    return !pendingResults.isEmpty();
  }

  private void collectResults(RollHistory history) throws InterruptedException {
    for (var node : history.inMaintenance().entrySet()) {
      int nodeId = node.getKey();
      Steps steps = node.getValue().steps();
      if (steps.isRunning() && !pendingResults.containsKey(nodeId)) {
        pollStep(nodeId, steps).ifPresent(result -> pendingResults.put(nodeId, result));
      }
    }
  }

  private Optional<StepResult> pollStep(int nodeId, Steps steps) throws InterruptedException {
    try {
      return executor.poll(nodeId, steps);
    } catch (IOException e) {
      String step = steps.current().description();
      throw new UncheckedIOException(
          "Cannot read the result of the %s of node %d: %s".formatted(step, nodeId, e), e);
    }
  }

  /**
   * Records the steps that have ended, and then takes every further step that the planner allows.
   *
   * @param results the return value of {@link #poll}
   * @param snapshot must have been taken after that poll, so that it shows the steps' effects
   */
  RollHistory advance(
      Map<Integer, StepResult> results,
      ClusterSnapshot snapshot,
      RollHistory before,
      RollPolicy policy) {
    Instant now = snapshot.now();
    RollHistory history = before;
    for (var result : results.entrySet()) {
      var stepEnded = new NodeEvent.StepEnded(now, result.getValue());
      history = apply(history, result.getKey(), stepEnded, now);
    }
    while (true) {
      Optional<StepDecision> next = Planner.nextStep(snapshot, history, policy);
      if (next.isEmpty()) {
        return history;
      }
      NodeAssessment node = next.get().node();
      history = history.afterObservation(next.get().observed(), now);
      history = apply(history, node.nodeId(), next.get().event(), now);
    }
  }

  /**
   * Applies an event to a node, journals the new state, and starts the node's next step if one is
   * due.
   */
  RollHistory apply(RollHistory before, int nodeId, NodeEvent event, Instant now) {
    RollHistory history = before.after(nodeId, event);
    journal.checkpoint(history, now);
    Steps previousSteps = before.forNode(nodeId).change().steps();
    if (event instanceof NodeEvent.StepEnded(_, StepResult result)) {
      if (result instanceof StepResult.Failed(String reason)
          && previousSteps.current() == MaintenanceStep.REPLACE_POD) {
        // Unlike a failed command, a rejected eviction or deletion is tried again.
        history = recordFailure(history, nodeId, reason, now);
      } else if (result instanceof StepResult.Postponed) {
        reportOnHost(nodeId, previousSteps.describe(nodeId, result.message()), now);
      } else {
        report(nodeId, previousSteps.describe(nodeId, result.message()), now);
      }
    } else if (event instanceof NodeEvent.FoundRunning(_, StepResult result)) {
      report(nodeId, previousSteps.describe(nodeId, result.message()), now);
    } else if (event instanceof NodeEvent.StartedDuringHook) {
      reportOnHost(
          nodeId,
          "node %d was started before the whileStopped hook had ended, so it will be restarted once more"
              .formatted(nodeId),
          now);
    } else if (event instanceof NodeEvent.HostRebooted) {
      reportReboot(nodeId, before.forNode(nodeId).pendingRestart().orElseThrow(), now);
    }
    return start(history, nodeId, now);
  }

  /** Reports a reboot once, for the node that ran the command. */
  private void reportReboot(int nodeId, Restart restart, Instant now) {
    if (restart.rebootRequest().isPresent()) {
      // The host may have come back earlier, while no roller was running.
      Duration elapsed = Duration.between(restart.rebootRequest().get().time(), now);
      String host = restart.hostRestart().orElseThrow().host();
      reportOnHost(
          nodeId,
          "%s has rebooted, and was away for at most %s"
              .formatted(host, PlannerMessageFormat.duration(elapsed)),
          now);
    }
  }

  /**
   * Launches the step that the history marks as running on this node, if any. The caller must
   * already have journaled that history.
   */
  RollHistory start(RollHistory history, int nodeId, Instant now) {
    NodeChange state = history.forNode(nodeId).change();
    if (!state.steps().isRunning()) {
      return history;
    }
    report(nodeId, state.steps().describe(nodeId, "started"), now);
    try {
      executor.start(nodeId, state);
      return history;
    } catch (IOException e) {
      var result = new StepResult.Failed("cannot run: " + e.getMessage());
      return apply(history, nodeId, new NodeEvent.StepEnded(now, result), now);
    }
  }

  /** Records that Kubernetes or Kafka rejected an action, which the planner then tries again. */
  RollHistory recordFailure(RollHistory before, int nodeId, String cause, Instant now) {
    String reason = cause.substring(0, Math.min(cause.length(), MAX_FAILURE_CHARS));
    String message = "action on node " + nodeId + " failed: " + reason;
    RollHistory history = before.withActionFailure(nodeId, message);
    journal.checkpoint(history, now);
    journal.append(new JournalEntry.Event(now, nodeId, message));
    listener.onActionFailed(nodeId, reason);
    return history;
  }

  private void report(int nodeId, String message, Instant now) {
    journal.append(new JournalEntry.Event(now, nodeId, message));
    listener.onNodeEvent(now, message);
  }

  private void reportOnHost(int nodeId, String message, Instant now) {
    journal.append(new JournalEntry.Event(now, nodeId, message));
    listener.onHostEvent(now, message);
  }
}
