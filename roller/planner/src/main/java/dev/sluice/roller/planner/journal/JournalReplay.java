// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.journal;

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
   * Returns the history of the unfinished roll, or else what the last roll has left to the next.
   */
  public RollHistory latestHistory() {
    return roll.map(UnfinishedRoll::history).orElse(afterEnd);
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
    // Retry only after a halt. If the last run was interrupted instead, the operator has not seen
    // its failure yet, so keep the failure and the counts of attempts.
    if (resolution.retry() && roll.get().halt().isPresent()) {
      history = history.afterRetry();
    }
    return resumes ? history : history.forNextRoll();
  }

  @Override
  public void accept(JournalEntry entry) {
    if (entry instanceof JournalEntry.Request request) {
      roll = Optional.of(begin(request));
      return;
    }
    if (roll.isEmpty()) {
      return;
    }
    if (entry instanceof JournalEntry.Outcome outcome && outcome.endsRoll()) {
      afterEnd = historyForNextRoll(roll.get(), outcome);
      roll = Optional.empty();
    } else {
      roll = Optional.of(apply(entry, roll.get()));
    }
  }

  private static UnfinishedRoll begin(JournalEntry.Request entry) {
    RollHistory history = RollHistory.EMPTY;
    if (entry.inherited().isPresent()) {
      history = entry.inherited().get().applyTo(history);
    }
    var request = new RollRequest(entry.time(), entry.reason(), entry.nodeIds(), entry.selection());
    return new UnfinishedRoll(request, history, entry.time(), Optional.empty());
  }

  private static UnfinishedRoll apply(JournalEntry entry, UnfinishedRoll before) {
    RollHistory history = before.history();
    Optional<String> halt = before.halt();
    if (entry instanceof JournalEntry.Checkpoint checkpoint) {
      history = checkpoint.applyTo(history);
    } else if (entry instanceof JournalEntry.Batch) {
      halt = Optional.empty();
    } else if (entry instanceof JournalEntry.Outcome outcome
        && outcome.result().equals(JournalEntry.Outcome.HALTED)) {
      halt = Optional.of(outcome.message());
    }
    return new UnfinishedRoll(before.request(), history, entry.time(), halt);
  }

  /**
   * Returns what the next roll inherits from a roll that has ended: the changes that a rollback has
   * left unverified, and which nodes were rolled back.
   */
  private static RollHistory historyForNextRoll(
      UnfinishedRoll ended, JournalEntry.Outcome outcome) {
    boolean finished = outcome.result().equals(JournalEntry.Outcome.FINISHED);
    boolean rolledAllNodes = finished && ended.request().includesAll();
    Map<Integer, NodeHistory> inherited = new TreeMap<>();
    for (var entry : ended.history().nodes().entrySet()) {
      NodeHistory node = entry.getValue();
      NodeHistory kept = node.forNextRoll();
      if (rolledAllNodes && node.lastRestart().isPresent()) {
        // A roll of all nodes has succeeded, so no node's files still hold the change that was
        // rolled back. Forget that this node was rolled back.
        kept = kept.withReverted(false);
      }
      inherited.put(entry.getKey(), kept);
    }
    RollHistory next =
        RollHistory.EMPTY
            .withNodes(inherited, Optional.empty())
            .withMarkId(ended.history().markId());
    if (next.revertedIds().isEmpty()) {
      return next;
    }
    return next.withRolledBackIds(ended.history().rolledBackIds());
  }
}
