package dev.sluice.roller;

import dev.sluice.planner.act.MaintenancePlanner;
import dev.sluice.planner.change.MaintenanceStep;
import dev.sluice.planner.change.StepResult;
import dev.sluice.planner.journal.JournalEntry;
import dev.sluice.planner.journal.NodeMaintenance;
import dev.sluice.planner.journal.RollHistory;
import dev.sluice.planner.observe.ClusterSnapshot;
import dev.sluice.planner.policy.RollPolicy;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Journals and executes the transitions of {@link MaintenancePlanner} on the roll thread. */
final class MaintenanceRunner {
  private final Optional<StepExecutor> executor;
  private final RollJournal journal;
  private final RollListener listener;
  private boolean resumed;

  MaintenanceRunner(Optional<StepExecutor> executor, RollJournal journal, RollListener listener) {
    this.executor = executor;
    this.journal = journal;
    this.listener = listener;
  }

  List<MaintenanceStep> steps() {
    return executor.map(StepExecutor::steps).orElse(List.of());
  }

  /** Returns the results of the commands that have ended. */
  Map<NodeMaintenance, StepResult> poll(RollHistory history) throws InterruptedException {
    Map<NodeMaintenance, StepResult> results = new LinkedHashMap<>();
    for (NodeMaintenance node : history.maintenance().unfinished()) {
      if (node.isRunning()) {
        try {
          executor.orElseThrow().poll(node).ifPresent(result -> results.put(node, result));
        } catch (IOException e) {
          throw new UncheckedIOException(
              "Cannot read the result of the %s of node %d: %s"
                  .formatted(node.step().description(), node.nodeId(), e),
              e);
        }
      }
    }
    return results;
  }

  /** Applies the results, and then every transition that a snapshot taken after them allows. */
  RollHistory advance(
      Map<NodeMaintenance, StepResult> results,
      ClusterSnapshot snapshot,
      RollHistory before,
      RollPolicy policy) {
    List<NodeMaintenance> transitions = new ArrayList<>();
    if (!resumed) {
      resumed = true;
      transitions.addAll(MaintenancePlanner.resume(before, snapshot.now()));
    }
    results.forEach(
        (node, result) ->
            transitions.add(MaintenancePlanner.onResult(node, result, snapshot.now())));
    RollHistory history = apply(transitions, before);
    while (true) {
      Optional<NodeMaintenance> next = MaintenancePlanner.next(snapshot, history, policy);
      if (next.isEmpty()) {
        return history;
      }
      history = apply(List.of(next.get()), history);
    }
  }

  RollHistory apply(List<NodeMaintenance> transitions, RollHistory before) {
    RollHistory history = before;
    for (NodeMaintenance node : transitions) {
      journal.append(JournalEntry.Step.of(node));
      history = history.afterStep(node);
      listener.onNodeEvent(node.since(), node.message());
      if (node.isRunning()) {
        try {
          executor.orElseThrow().start(node);
        } catch (IOException e) {
          history =
              apply(List.of(node.failed(node.since(), "cannot run: " + e.getMessage())), history);
        }
      }
    }
    return history;
  }
}
