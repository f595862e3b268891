// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.lock;

import java.io.IOException;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;

/**
 * Writes lock entries only while this roller holds the lock of its journal.
 *
 * <p>All rollers of one journal take the lock in Kafka under one name. A roller that was cut off
 * and replaced would otherwise overwrite its successor's entry, and remove the entry when it stops.
 */
public record GuardedLockEntries(KafkaRollLock.Entries entries, BooleanSupplier holdsJournal)
    implements KafkaRollLock.Entries {
  @Override
  public long now() throws IOException, InterruptedException {
    checkHoldsJournal(); // Ends a renewal before it takes its successor's writes for a deletion.
    return entries.now();
  }

  @Override
  public Map<String, Long> read() throws IOException, InterruptedException {
    return entries.read();
  }

  @Override
  public void write(String owner, OptionalLong expiry) throws IOException, InterruptedException {
    checkHoldsJournal();
    entries.write(owner, expiry);
  }

  private void checkHoldsJournal() throws IOException {
    if (!holdsJournal.getAsBoolean()) {
      throw new IOException("another roller may have taken over the journal");
    }
  }
}
