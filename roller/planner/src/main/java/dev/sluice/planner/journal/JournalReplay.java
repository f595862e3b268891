package dev.sluice.planner.journal;

import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/** Rebuilds the latest roll from journal entries, oldest first. Not thread-safe. */
public final class JournalReplay implements Consumer<JournalEntry> {
  private Optional<UnfinishedRoll> roll = Optional.empty();
  private Set<Integer> revertedNodes = Set.of();

  /** Returns the latest roll unless it finished or was rolled back. */
  public Optional<UnfinishedRoll> unfinishedRoll() {
    return roll;
  }

  /** Returns the nodes that the latest roll rolled back, if it ended that way. */
  public Set<Integer> revertedNodes() {
    return revertedNodes;
  }

  @Override
  public void accept(JournalEntry entry) {
    revertedNodes =
        entry instanceof JournalEntry.Outcome outcome
                && outcome.result().equals(JournalEntry.Outcome.ROLLED_BACK)
            ? roll.map(ended -> ended.history().direction().rollbackCauses().keySet())
                .orElse(Set.of())
            : Set.of();
    roll =
        switch (entry) {
          case JournalEntry.Request(var time, var reason, var nodeIds, var inherited) ->
              Optional.of(
                  new UnfinishedRoll(
                      new RollRequest(time, reason, nodeIds),
                      RollHistory.EMPTY.withNodes(inherited, Optional.empty()),
                      time));
          case JournalEntry.Outcome outcome
              when outcome.result().equals(JournalEntry.Outcome.FINISHED)
                  || outcome.result().equals(JournalEntry.Outcome.ROLLED_BACK) ->
              Optional.empty();
          default ->
              roll.map(
                  before ->
                      new UnfinishedRoll(
                          before.request(), apply(entry, before.history()), entry.time()));
        };
  }

  private static RollHistory apply(JournalEntry entry, RollHistory history) {
    return switch (entry) {
      case JournalEntry.Checkpoint checkpoint -> checkpoint.applyTo(history);
      case JournalEntry.Outcome outcome when outcome.result().equals(JournalEntry.Outcome.HALTED) ->
          history.afterHalt();
      case JournalEntry.Request _,
          JournalEntry.Batch _,
          JournalEntry.Event _,
          JournalEntry.Outcome _,
          JournalEntry.Halt _ ->
          history;
    };
  }
}
