package dev.sluice.planner.journal;

import dev.sluice.planner.model.BlockedNode;
import dev.sluice.planner.model.Incident;
import dev.sluice.planner.model.RollDecision;
import dev.sluice.planner.model.RollStage;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/** One line of a roll's journal. {@code JournalCodec} stores the components under their names. */
public sealed interface JournalEntry {
  Instant time();

  /**
   * The start of a roll.
   *
   * @param nodeIds empty for all nodes
   * @param inherited what the roll takes over from the earlier ones; see {@link
   *     RollHistory#forNextRoll}
   */
  record Request(
      Instant time, Optional<String> reason, Set<Integer> nodeIds, Optional<Checkpoint> inherited)
      implements JournalEntry {
    public static Request of(RollRequest request, RollHistory history) {
      return new Request(
          request.requestedAt(),
          request.reason(),
          request.nodeIds(),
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
      batch.nodes().stream()
          .filter(node -> !actions.containsKey(node.nodeId()))
          .forEach(
              node ->
                  otherNodes
                      .computeIfAbsent(node.state().label(), _ -> new ArrayList<>())
                      .add(node.nodeId()));
      return new Batch(
          batch.time(),
          batch.stage(),
          actions,
          batch.exempted().stream().map(BlockedNode::message).toList(),
          otherNodes);
    }
  }

  /** Something that happened to a node, for the operator to read: a step, or a rejected action. */
  record Event(Instant time, int nodeId, String message) implements JournalEntry {}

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
      List<String> waivers)
      implements JournalEntry {
    /** Returns the checkpoint that turns one history into the other, or empty if none is needed. */
    public static Optional<Checkpoint> between(
        RollHistory before, RollHistory after, Instant time) {
      Map<Integer, NodeHistory> changed = new TreeMap<>();
      Stream.concat(before.nodes().keySet().stream(), after.nodes().keySet().stream())
          .forEach(id -> changed.put(id, after.forNode(id).withoutProgress()));
      changed
          .entrySet()
          .removeIf(
              node -> node.getValue().equals(before.forNode(node.getKey()).withoutProgress()));
      // Until the first action, the baseline follows the cluster.
      Optional<ClusterHealth> baseline = after.health().baseline();
      if (after.lastActionAt().isEmpty() || baseline.equals(before.health().baseline())) {
        baseline = Optional.empty();
      }
      return changed.isEmpty()
              && baseline.isEmpty()
              && after.lastActionAt().equals(before.lastActionAt())
              && after.waivers().equals(before.waivers())
              && after.direction().equals(before.direction())
              && after.actionFailures().equals(before.actionFailures())
              && after.health().incidents().equals(before.health().incidents())
          ? Optional.empty()
          : Optional.of(
              new Checkpoint(
                  time,
                  changed,
                  after.lastActionAt(),
                  baseline,
                  after.health().incidents(),
                  after.direction(),
                  after.actionFailures(),
                  after.waivers()));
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
              direction,
              actionFailures,
              health,
              waivers)
          .withNodes(nodes, lastActionAt);
    }
  }
}
