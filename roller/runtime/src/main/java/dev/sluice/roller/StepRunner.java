package dev.sluice.roller;

import dev.sluice.planner.Planner;
import dev.sluice.planner.change.MaintenanceStep;
import dev.sluice.planner.change.NodeChange;
import dev.sluice.planner.change.NodeEvent;
import dev.sluice.planner.change.StepResult;
import dev.sluice.planner.change.Steps;
import dev.sluice.planner.journal.JournalEntry;
import dev.sluice.planner.journal.RollHistory;
import dev.sluice.planner.model.NodeAssessment;
import dev.sluice.planner.model.StepDecision;
import dev.sluice.planner.observe.ClusterSnapshot;
import dev.sluice.planner.policy.RollPolicy;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Journals each event of a node's steps, and then starts the step that is due. Use on one thread.
 */
final class StepRunner {

  private static final int MAX_FAILURE_CHARS = 1_000;

  private final StepExecutor executor;
  private final RollJournal journal;
  private final RollListener listener;

  StepRunner(StepExecutor executor, RollJournal journal, RollListener listener) {
    this.executor = executor;
    this.journal = journal;
    this.listener = listener;
  }

  /** Returns the results of the running steps that have ended, by node ID. */
  SortedMap<Integer, StepResult> poll(RollHistory history) throws InterruptedException {
    SortedMap<Integer, StepResult> results = new TreeMap<>();
    for (var node : history.inMaintenance().entrySet()) {
      Steps steps = node.getValue().steps();
      try {
        if (steps.isRunning()) {
          executor
              .poll(node.getKey(), steps)
              .ifPresent(result -> results.put(node.getKey(), result));
        }
      } catch (IOException e) {
        throw new UncheckedIOException(
            "Cannot read the result of the %s of node %d: %s"
                .formatted(steps.current().description(), node.getKey(), e),
            e);
      }
    }
    return results;
  }

  /** Applies the results, and then takes every step that a snapshot taken after them allows. */
  RollHistory advance(
      Map<Integer, StepResult> results,
      ClusterSnapshot snapshot,
      RollHistory before,
      RollPolicy policy) {
    Instant now = snapshot.now();
    RollHistory history = before;
    for (var result : results.entrySet()) {
      history =
          apply(history, result.getKey(), new NodeEvent.StepEnded(now, result.getValue()), now);
    }
    while (true) {
      Optional<StepDecision> next = Planner.nextStep(snapshot, history, policy);
      if (next.isEmpty()) {
        return history;
      }
      NodeAssessment node = next.get().node();
      history =
          apply(
              history.afterObservation(List.of(node), now), node.nodeId(), next.get().event(), now);
    }
  }

  /** Journals an event, and starts the step that it makes the running one. */
  RollHistory apply(RollHistory before, int nodeId, NodeEvent event, Instant now) {
    RollHistory history = before.after(nodeId, event);
    journal.checkpoint(history, now);
    Steps ended = before.forNode(nodeId).change().steps();
    switch (event) {
      case NodeEvent.StepEnded(_, StepResult.Failed(String reason))
          when ended.current() == MaintenanceStep.REPLACE_POD ->
          history = recordFailure(history, nodeId, reason, now);
      case NodeEvent.StepEnded(_, StepResult result) ->
          report(nodeId, ended.describe(nodeId, result.message()), now);
      case NodeEvent.FoundRunning(_, StepResult result) ->
          report(nodeId, ended.describe(nodeId, result.message()), now);
      default -> {}
    }
    return start(history, nodeId, now);
  }

  /** Starts the node's step if the history, which must be journaled, says that it is running. */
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
}
