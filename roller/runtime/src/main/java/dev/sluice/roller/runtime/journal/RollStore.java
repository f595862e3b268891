// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.journal;

import dev.sluice.roller.planner.journal.JournalEntry;
import dev.sluice.roller.planner.journal.JournalReplay;
import dev.sluice.roller.planner.journal.ManagedConfigs;
import dev.sluice.roller.planner.journal.UnfinishedRoll;
import dev.sluice.roller.runtime.RollJournal;
import java.io.Closeable;
import java.io.IOException;
import java.util.Optional;
import java.util.function.Consumer;

/** Holds the lock and the journal that all rollers of one Kafka cluster share. */
public interface RollStore {

  /**
   * Acquires the exclusive right to this store.
   *
   * @param onLost called with the reason, on any thread, if the lock is lost before it is released
   * @return a handle that releases the lock when closed
   * @throws IOException if another roller holds the lock or the platform forbids restarts
   */
  Closeable lock(Consumer<String> onLost) throws IOException, InterruptedException;

  /**
   * Returns the name under which this store's rollers take the lock in Kafka, which excludes the
   * rollers of other stores. The name is stable, so a successor does not wait for its predecessor's
   * lock to expire. The caller must hold the store's lock.
   *
   * @throws IOException if the name cannot be read or saved
   */
  String kafkaLockOwner() throws IOException;

  /** Returns false if the lock that the caller acquired may have passed to another roller. */
  default boolean isStillLocked() {
    return true;
  }

  /** Tells another operator where the journal is, in words that can follow "in". */
  String describeJournal();

  /**
   * Opens the journal for writing. The caller must hold the lock.
   *
   * @throws IOException if the journal cannot be read, or its unfinished roll is damaged or newer
   */
  RollJournal openJournal() throws IOException;

  /**
   * Passes all journal entries to the consumer, oldest first. Does not require the lock.
   *
   * @throws IOException if the journal cannot be read, or its unfinished roll is damaged or newer
   */
  void readJournal(Consumer<JournalEntry> consumer) throws IOException;

  /**
   * Replays the journal. Does not require the lock.
   *
   * @throws IOException if the journal cannot be read, or its unfinished roll is damaged or newer
   */
  default JournalReplay readReplay() throws IOException {
    var replay = new JournalReplay();
    readJournal(replay);
    return replay;
  }

  /**
   * Returns the latest roll unless it finished. Does not require the lock.
   *
   * @throws IOException if the journal cannot be read, or its unfinished roll is damaged or newer
   */
  default Optional<UnfinishedRoll> readUnfinishedRoll() throws IOException {
    return readReplay().unfinishedRoll();
  }

  /**
   * Returns the dynamic configs that earlier rolls set. Does not require the lock.
   *
   * @throws IOException if they exist, but cannot be read or parsed
   */
  ManagedConfigs readManagedConfigs() throws IOException;
}
