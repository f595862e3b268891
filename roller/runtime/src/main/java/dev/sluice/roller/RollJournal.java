package dev.sluice.roller;

import dev.sluice.planner.journal.JournalEntry;
import dev.sluice.planner.journal.ManagedConfigs;
import dev.sluice.planner.journal.RollHistory;
import dev.sluice.planner.journal.UnfinishedRoll;
import java.io.Closeable;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;

/**
 * A write-ahead log that allows a roll to resume after the roller exits.
 *
 * <p>Writes are durable on return. A failed write throws {@link java.io.UncheckedIOException}, and
 * the caller must then not act.
 */
public interface RollJournal extends Closeable {

  /** Returns the latest roll unless it finished. */
  Optional<UnfinishedRoll> unfinishedRoll();

  /** Returns the nodes that the latest roll rolled back, if it ended that way. */
  default Set<Integer> revertedNodes() {
    return Set.of();
  }

  /** Returns the dynamic configs that Sluice set in any roll of this cluster. */
  ManagedConfigs managedConfigs();

  /** Atomically replaces the result of {@link #managedConfigs}. */
  void saveManagedConfigs(ManagedConfigs configs);

  void append(JournalEntry entry);

  /** Records whatever a later run could not rebuild of the history from the entries so far. */
  default void checkpoint(RollHistory history, Instant time) {
    JournalEntry.Checkpoint.between(
            unfinishedRoll().map(UnfinishedRoll::history).orElse(RollHistory.EMPTY), history, time)
        .ifPresent(this::append);
  }
}
