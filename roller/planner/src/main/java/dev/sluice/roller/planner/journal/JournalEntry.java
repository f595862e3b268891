// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.journal;

import dev.sluice.roller.planner.model.BlockedNode;
import dev.sluice.roller.planner.model.Incident;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.RollProgress;
import dev.sluice.roller.planner.model.RollStage;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** One line of a roll's journal. {@code JournalCodec} stores the components under their names. */
public sealed interface JournalEntry {
  Instant time();

  /**
   * The start of a roll.
   *
   * @param nodeIds empty for all nodes
   * @param selection see {@link RollRequest#selection}
   * @param inherited what the roll takes over from the earlier ones; see {@link
   *     RollHistory#forNextRoll}
   */
  record Request(
      Instant time,
      Optional<String> reason,
      Set<Integer> nodeIds,
      Optional<Set<Integer>> selection,
      Optional<Checkpoint> inherited)
      implements JournalEntry {
    public static Request of(RollRequest request, RollHistory history) {
      return new Request(
          request.requestedAt(),
          request.reason(),
          request.nodeIds(),
          request.selection(),
          Checkpoint.between(RollHistory.EMPTY, history, request.requestedAt()));
    }
  }

  /**
   * A batch that is about to be executed.
   *
   * @param actions a description of the action on each node
   * @param otherNodes the IDs of the nodes outside the batch, by the label of their state
   */
  record Batch(
      Instant time,
      RollStage stage,
      Map<Integer, String> actions,
      List<String> exemptions,
      Map<String, List<Integer>> otherNodes)
      implements JournalEntry {
    public static Batch of(RollDecision.Execute batch) {
      Map<Integer, String> actions = new TreeMap<>();
      batch.targets().forEach((id, action) -> actions.put(id, action.message()));
      Map<String, List<Integer>> otherNodes = new TreeMap<>();
      for (NodeAssessment node : batch.nodes()) {
        if (!actions.containsKey(node.nodeId())) {
          String state = node.state().label();
          otherNodes.computeIfAbsent(state, _ -> new ArrayList<>()).add(node.nodeId());
        }
      }
      List<String> exemptions = batch.exempted().stream().map(BlockedNode::message).toList();
      return new Batch(batch.time(), batch.stage(), actions, exemptions, otherNodes);
    }
  }

  /** Something that happened to a node, for the operator to read: a step, or a rejected action. */
  record Event(Instant time, int nodeId, String message) implements JournalEntry {}

  /**
   * How far the roll has come, for {@code roll status}. No decision depends on it.
   *
   * @param secondsLeft the estimate at the time of the entry, if there is an estimate yet
   */
  record Forecast(Instant time, RollProgress nodes, Optional<Long> secondsLeft)
      implements JournalEntry {}

  /**
   * The end of a run.
   *
   * @param result one of the constants
   */
  record Outcome(Instant time, String result, String message) implements JournalEntry {
    public static final String FINISHED = "finished";
    public static final String HALTED = "halted";
    public static final String STOPPED = "stopped";

    /** A halt that ends the roll, because its change was rolled back. */
    public static final String ROLLED_BACK = "rolled_back";

    /** Returns whether the roll is over, so that no later run resumes it. */
    public boolean endsRoll() {
      return result.equals(FINISHED) || result.equals(ROLLED_BACK);
    }
  }

  /**
   * The changes to the history that a later run needs.
   *
   * @param baseline empty if it has not changed
   */
  record Checkpoint(
      Instant time,
      Map<Integer, NodeHistory> nodes,
      Optional<Instant> lastActionAt,
      Optional<ClusterHealth> baseline,
      List<Incident> incidents,
      RollDirection direction,
      Map<Integer, String> actionFailures,
      List<String> waivers,
      Optional<String> markId,
      Set<Integer> rolledBackIds)
      implements JournalEntry {
    /** Returns the checkpoint that turns one history into the other, or empty if none is needed. */
    public static Optional<Checkpoint> between(
        RollHistory before, RollHistory after, Instant time) {
      Map<Integer, NodeHistory> changedNodes = changedNodes(before, after);
      // Until the first action, the cluster's "health before the roll" is replaced at every poll,
      // so it is not worth journaling yet.
      Optional<ClusterHealth> newBaseline = after.health().baseline();
      if (after.lastActionAt().isEmpty() || newBaseline.equals(before.health().baseline())) {
        newBaseline = Optional.empty();
      }
      if (changedNodes.isEmpty() && newBaseline.isEmpty() && haveSameRollState(before, after)) {
        return Optional.empty();
      }
      return Optional.of(
          new Checkpoint(
              time,
              changedNodes,
              after.lastActionAt(),
              newBaseline,
              after.health().incidents(),
              after.direction(),
              after.actionFailures(),
              after.waivers(),
              after.markId(),
              after.rolledBackIds()));
    }

    private static Map<Integer, NodeHistory> changedNodes(RollHistory before, RollHistory after) {
      Set<Integer> nodeIds = new TreeSet<>(before.nodes().keySet());
      nodeIds.addAll(after.nodes().keySet());
      Map<Integer, NodeHistory> changed = new TreeMap<>();
      for (int nodeId : nodeIds) {
        NodeHistory node = after.forNode(nodeId).withoutProgress();
        if (!node.equals(before.forNode(nodeId).withoutProgress())) {
          changed.put(nodeId, node);
        }
      }
      return changed;
    }

    /** Compares the values that every checkpoint stores in full. */
    private static boolean haveSameRollState(RollHistory before, RollHistory after) {
      return after.lastActionAt().equals(before.lastActionAt())
          && after.waivers().equals(before.waivers())
          && after.markId().equals(before.markId())
          && after.rolledBackIds().equals(before.rolledBackIds())
          && after.direction().equals(before.direction())
          && after.actionFailures().equals(before.actionFailures())
          && after.health().incidents().equals(before.health().incidents());
    }

    RollHistory applyTo(RollHistory before) {
      var health =
          new HealthHistory(baseline.or(before.health()::baseline), Optional.empty(), incidents);
      return new RollHistory(
              before.nodes(),
              lastActionAt,
              Optional.empty(),
              before.managedConfigs(),
              before.steps(),
              before.hookCommands(),
              direction,
              actionFailures,
              health,
              waivers,
              markId,
              rolledBackIds)
          .withNodes(nodes, lastActionAt);
    }
  }
}
