package dev.sluice.roller.cluster;

import dev.sluice.roller.LockHeldException;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Excludes the rollers on all machines, with an entry in the Kafka cluster's metadata.
 *
 * <p>A roller writes an entry with its name and an expiry, and reads until it sees that entry. The
 * metadata log is totally ordered, so the same response has every entry that was written earlier.
 * The roller holds the lock if none of those is current, and otherwise withdraws its own. Expiries
 * are by the active controller's clock.
 *
 * <p>Not thread-safe, except for {@link #failure}.
 */
final class KafkaRollLock implements AutoCloseable {
  static final Duration LEASE = Duration.ofMinutes(2);

  /** Allows for clocks that run at different rates, or differ between controllers. */
  private static final Duration SAFETY_MARGIN = Duration.ofSeconds(15);

  /**
   * How long another roller's expired entry is kept. Its owner is likely to write it again soon,
   * and a delayed removal would then delete a lock that is held.
   */
  private static final Duration RETENTION = Duration.ofDays(1);

  private static final Duration RENEW_INTERVAL = Duration.ofSeconds(15);
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);
  private static final int MAX_READS = 50;
  private static final Duration READ_INTERVAL = Duration.ofMillis(100);
  private static final int MAX_TIES = 3;

  /** The lock entries in the cluster. */
  interface Entries {
    /** Returns the cluster's time in epoch milliseconds. */
    long now() throws IOException, InterruptedException;

    /** Returns the expiry of each owner's entry, as of some point in the metadata log. */
    Map<String, Long> read() throws IOException, InterruptedException;

    /** Sets or, without an expiry, removes an owner's entry. */
    void write(String owner, OptionalLong expiry) throws IOException, InterruptedException;
  }

  /** Waits between attempts. */
  interface Sleeper {
    void sleep(Duration duration) throws InterruptedException;
  }

  private final Entries entries;
  private final String owner;
  private final LongSupplier nanoTime;
  private final Sleeper sleeper;
  private volatile OptionalLong renewedAtNanos = OptionalLong.empty();
  private volatile IOException lastFailure = new IOException("it has not been renewed in time");
  private Optional<Thread> renewer = Optional.empty();
  private volatile boolean written;
  private boolean kept;

  KafkaRollLock(Entries entries, String owner, LongSupplier nanoTime, Sleeper sleeper) {
    this.entries = entries;
    this.owner = owner;
    this.nanoTime = nanoTime;
    this.sleeper = sleeper;
  }

  /**
   * Tries to take the lock, and keeps taking or renewing it in the background. An unavailable lock
   * is no error; see {@link #failure}.
   *
   * @param onLost called on another thread if another roller takes the lock later
   */
  void start(Consumer<String> onLost) throws LockHeldException, InterruptedException {
    tryRenew();
    renewer =
        Optional.of(
            Thread.ofPlatform().daemon().name("roll-lock").start(() -> keepRenewing(onLost)));
  }

  /** Returns why the lock is not held for at least another half lease, or empty if it is. */
  Optional<IOException> failure() {
    return wasRenewedWithin(LEASE.dividedBy(2)) ? Optional.empty() : Optional.of(lastFailure);
  }

  private boolean wasRenewedWithin(Duration duration) {
    OptionalLong renewedAt = renewedAtNanos;
    return renewedAt.isPresent()
        && nanoTime.getAsLong() - renewedAt.getAsLong() < duration.toNanos();
  }

  private void keepRenewing(Consumer<String> onLost) {
    try {
      while (true) {
        sleeper.sleep(wasRenewedWithin(RENEW_INTERVAL) ? RENEW_INTERVAL : RETRY_INTERVAL);
        tryRenew();
      }
    } catch (LockHeldException e) {
      onLost.accept("lost the lock. " + e.getMessage());
    } catch (InterruptedException _) {
      // The lock was closed.
    }
  }

  /** Takes or renews the lock once. */
  void tryRenew() throws LockHeldException, InterruptedException {
    try {
      for (int ties = 0; ; ties++) {
        Optional<String> rival = renew();
        if (rival.isEmpty()) {
          return;
        }
        if (ties == MAX_TIES) {
          throw new LockHeldException(rival.get());
        }
        // Both rollers may have withdrawn.
        sleeper.sleep(
            RETRY_INTERVAL.plusMillis(
                ThreadLocalRandom.current().nextLong(RETRY_INTERVAL.toMillis())));
      }
    } catch (LockHeldException e) {
      renewedAtNanos = OptionalLong.empty();
      lastFailure = e;
      throw e;
    } catch (IOException e) {
      lastFailure = e;
    }
  }

  /** Returns the roller that tried to take the lock at the same time, if there was one. */
  private Optional<String> renew() throws IOException, InterruptedException {
    long startNanos = nanoTime.getAsLong();
    long now = entries.now();
    Map<String, Long> before = entries.read();
    Optional<String> holder = findRival(before, now);
    if (holder.isPresent() && !isHolding(before)) {
      throw new LockHeldException(holder.get());
    }
    Map<String, Long> after = writeAndAwait(now + LEASE.toMillis());
    Optional<String> rival = findRival(after, now).filter(_ -> !isHolding(before));
    if (rival.isPresent()) {
      renewedAtNanos = OptionalLong.empty();
      entries.write(owner, OptionalLong.empty());
      return rival;
    }
    renewedAtNanos = OptionalLong.of(startNanos);
    for (var entry : after.entrySet()) {
      if (entry.getValue() <= now - RETENTION.toMillis()) {
        entries.write(entry.getKey(), OptionalLong.empty());
      }
    }
    return Optional.empty();
  }

  /**
   * While this roller's entry has been current without a gap, every rival sees it and withdraws.
   */
  private boolean isHolding(Map<String, Long> expiries) {
    return expiries.containsKey(owner) && wasRenewedWithin(LEASE.minus(SAFETY_MARGIN));
  }

  private Optional<String> findRival(Map<String, Long> expiries, long now) {
    return expiries.entrySet().stream()
        .filter(entry -> !entry.getKey().equals(owner) && entry.getValue() > now)
        .findFirst()
        .map(
            entry ->
                entry.getKey()
                    + ", until "
                    + Instant.ofEpochSecond(entry.getValue() / 1_000)
                    + " unless it renews it");
  }

  private Map<String, Long> writeAndAwait(long expiry) throws IOException, InterruptedException {
    written = true;
    entries.write(owner, OptionalLong.of(expiry));
    for (int i = 0; i < MAX_READS; i++) {
      Map<String, Long> expiries = entries.read();
      if (expiries.getOrDefault(owner, 0L) == expiry) {
        return expiries;
      }
      sleeper.sleep(READ_INTERVAL);
    }
    throw new IOException("the brokers do not report the entry that was written");
  }

  /** Makes {@link #close} leave the entry to expire, because a command outlives this roller. */
  void keepUntilExpiry() {
    kept = true;
  }

  /** Releases the lock. If that fails, it expires. */
  @Override
  public void close() {
    try {
      if (renewer.isPresent()) {
        renewer.get().interrupt();
        renewer.get().join();
      }
      renewedAtNanos = OptionalLong.empty();
      if (written && !kept) {
        entries.write(owner, OptionalLong.empty());
      }
    } catch (IOException _) {
      // The same state directory can take it again at once.
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
