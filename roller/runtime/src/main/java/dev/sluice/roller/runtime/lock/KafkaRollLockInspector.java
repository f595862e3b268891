// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.lock;

import dev.sluice.roller.runtime.client.AdminClients;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/** Shows the {@link KafkaRollLock} of other rollers, and releases one that was left behind. */
public final class KafkaRollLockInspector {
  /** Outlasts a renewal that hangs until its request times out, by default after ten seconds. */
  private static final Duration WATCH_TIME = Duration.ofSeconds(15);

  private final KafkaRollLock.Entries entries;
  private final KafkaRollLock.Sleeper sleeper;

  public KafkaRollLockInspector(AdminClients clients, Duration timeout) {
    this(new QuotaLockEntries(clients, timeout), Thread::sleep);
  }

  KafkaRollLockInspector(KafkaRollLock.Entries entries, KafkaRollLock.Sleeper sleeper) {
    this.entries = entries;
    this.sleeper = sleeper;
  }

  /**
   * Returns the expiry of each owner's entry that has not expired.
   *
   * @throws IOException if Kafka does not respond in time, or refuses the request
   */
  public SortedMap<String, Instant> owners() throws IOException, InterruptedException {
    return unexpired(entries.read());
  }

  /** Says who holds the lock, or why that is unknown. Returns empty if only ignored owners do. */
  public Optional<String> describeHolder(String ignoredOwnerPrefix) throws InterruptedException {
    try {
      return owners().keySet().stream()
          .filter(owner -> !owner.startsWith(ignoredOwnerPrefix))
          .findFirst()
          .map(owner -> owner + " holds the lock in Kafka");
    } catch (IOException e) {
      return Optional.of("the lock in Kafka cannot be read: " + e.getMessage());
    }
  }

  /**
   * Deletes the entries that have not expired, and returns their owners.
   *
   * @throws IOException if any entry is renewed meanwhile, or if Kafka could not have renewed it
   */
  public Set<String> release(Consumer<String> progress) throws IOException, InterruptedException {
    Map<String, Long> initial = entries.read();
    Set<String> owners = unexpired(initial).keySet();
    if (owners.isEmpty()) {
      return owners;
    }
    progress.accept(
        "Waiting %ds to see whether %s still renews the lock"
            .formatted(WATCH_TIME.toSeconds(), String.join(" or ", owners)));
    for (long i = 0; i < WATCH_TIME.dividedBy(KafkaRollLock.RENEW_INTERVAL); i++) {
      sleeper.sleep(KafkaRollLock.RENEW_INTERVAL);
      // This call fails without a leader. A live roller could not renew then, and would look dead.
      // On Kafka 3.6, a leader without a majority still answers (it lacks
      // LeaderState.timeUntilCheckQuorumExpires), but cannot commit the removal.
      long _ = entries.now();
      for (var entry : entries.read().entrySet()) {
        if (!entry.getValue().equals(initial.get(entry.getKey()))) {
          throw new IOException(
              "The lock was not released, because %s is still renewing it. Wait for that roller to finish, or stop it."
                  .formatted(entry.getKey()));
        }
      }
    }
    for (String owner : owners) {
      entries.write(owner, OptionalLong.empty());
    }
    return owners;
  }

  private SortedMap<String, Instant> unexpired(Map<String, Long> expiries)
      throws IOException, InterruptedException {
    SortedMap<String, Instant> owners = new TreeMap<>();
    // The cluster's time needs a quorum, and brokers list the entries without one.
    long now = expiries.isEmpty() ? 0 : entries.now();
    expiries.forEach(
        (owner, expiry) -> {
          if (expiry > now) {
            owners.put(owner, Instant.ofEpochMilli(expiry));
          }
        });
    return owners;
  }
}
