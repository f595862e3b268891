// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime;

import dev.sluice.roller.planner.journal.JournalEntry;
import dev.sluice.roller.planner.journal.JournalReplay;
import dev.sluice.roller.planner.journal.ManagedConfigs;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.journal.UnfinishedRoll;
import dev.sluice.roller.planner.pod.RevisionHistory;
import dev.sluice.roller.planner.snapshot.Pause;
import java.io.Closeable;
import java.time.Instant;
import java.util.Optional;

/**
 * A write-ahead log that allows a roll to resume after the roller exits.
 *
 * <p>Writes are durable on return. A failed write throws {@link java.io.UncheckedIOException}, and
 * the caller must then not act.
 */
public interface RollJournal extends Closeable {

  /** Returns the replay of all entries so far. Only the journal may add to it. */
  JournalReplay replay();

  /** Returns the latest roll unless it finished. */
  default Optional<UnfinishedRoll> unfinishedRoll() {
    return replay().unfinishedRoll();
  }

  /** Returns the dynamic configs that Sluice set in any roll of this cluster. */
  ManagedConfigs managedConfigs();

  /** Atomically replaces the result of {@link #managedConfigs}. */
  void saveManagedConfigs(ManagedConfigs configs);

  /** Returns what the rolls have seen of the pods' revisions. Only Kubernetes has pods. */
  default RevisionHistory revisions() {
    return RevisionHistory.NONE;
  }

  /** Atomically replaces the result of {@link #revisions}. */
  default void saveRevisions(RevisionHistory revisions) {}

  /**
   * Reads whether the operator has paused the roll. The request is stored with the journal, so that
   * it outlives the roller. Only a journal on Kubernetes can hold such a request.
   */
  default Pause readPause() {
    return Pause.NONE;
  }

  void append(JournalEntry entry);

  /** Appends the parts of the history that differ from what the journal already holds, if any. */
  default void checkpoint(RollHistory history, Instant time) {
    RollHistory journaled = unfinishedRoll().map(UnfinishedRoll::history).orElse(RollHistory.EMPTY);
    JournalEntry.Checkpoint.between(journaled, history, time).ifPresent(this::append);
  }
}
