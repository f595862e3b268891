package dev.sluice.planner.journal;

import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;

/** Rebuilds the latest roll from journal entries, oldest first. Not thread-safe. */
public final class JournalReplay implements Consumer<JournalEntry> {

  private Optional<UnfinishedRoll> roll = Optional.empty();

  /** What the latest roll leaves to the next one, if it has ended. */
  private RollHistory afterEnd = RollHistory.EMPTY;

  /** Creates the replay of an empty journal. */
  public JournalReplay() {}

  /** Returns the latest roll unless it finished or was rolled back. */
  public Optional<UnfinishedRoll> unfinishedRoll() {
    return roll;
  }

  /**
   * Returns the history that a run begins with.
   *
   * @param resumes whether the run continues the unfinished roll, or else begins a different one
   * @param skippedIds the nodes that the configuration excludes from every roll
   */
  public RollHistory historyFor(boolean resumes, Resolution resolution, Set<Integer> skippedIds) {
    if (roll.isEmpty()) {
      return afterEnd;
    }
    RollHistory history =
        roll.get().history().afterWaivers(resolution.waivers()).withoutNodes(skippedIds);
    // A run that was interrupted keeps its attempts, and reports a failure before it is retried.
    if (resolution.retry() && roll.get().halt().isPresent()) {
      history = history.afterRetry();
    }
    return resumes ? history : history.forNextRoll();
  }

  @Override
  public void accept(JournalEntry entry) {
    if (entry instanceof JournalEntry.Request(var time, var reason, var nodeIds, var inherited)) {
      RollHistory history =
          inherited
              .map(checkpoint -> checkpoint.applyTo(RollHistory.EMPTY))
              .orElse(RollHistory.EMPTY);
      roll =
          Optional.of(
              new UnfinishedRoll(
                  new RollRequest(time, reason, nodeIds), history, time, Optional.empty()));
    } else if (roll.isPresent()
        && entry instanceof JournalEntry.Outcome outcome
        && outcome.endsRoll()) {
      afterEnd = leftOver(roll.get(), outcome.result().equals(JournalEntry.Outcome.FINISHED));
      roll = Optional.empty();
    } else {
      roll = roll.map(before -> apply(entry, before));
    }
  }

  private static UnfinishedRoll apply(JournalEntry entry, UnfinishedRoll before) {
    Optional<String> halt =
        switch (entry) {
          case JournalEntry.Outcome(_, String result, String message)
              when result.equals(JournalEntry.Outcome.HALTED) ->
              Optional.of(message);
          case JournalEntry.Batch _ -> Optional.empty();
          default -> before.halt();
        };
    RollHistory history =
        entry instanceof JournalEntry.Checkpoint checkpoint
            ? checkpoint.applyTo(before.history())
            : before.history();
    return new UnfinishedRoll(before.request(), history, entry.time(), halt);
  }

  /**
   * The next roll inherits each change that a rollback has left unverified, and which nodes were
   * reverted. Once a roll has restarted every node, no node can still hold the reverted change.
   */
  private static RollHistory leftOver(UnfinishedRoll ended, boolean finished) {
    boolean coveredAll = finished && ended.request().nodeIds().isEmpty();
    Map<Integer, NodeHistory> nodes = new TreeMap<>(ended.history().nodes());
    nodes.replaceAll(
        (_, node) ->
            node.forNextRoll()
                .withReverted(node.reverted() && !(coveredAll && node.lastRestart().isPresent())));
    return RollHistory.EMPTY.withNodes(nodes, Optional.empty());
  }
}
