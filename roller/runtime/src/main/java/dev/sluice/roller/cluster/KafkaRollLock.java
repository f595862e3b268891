package dev.sluice.roller.cluster;

import dev.sluice.roller.LockHeldException;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Excludes the rollers on all machines, with an entry in the Kafka cluster's metadata.
 *
 * <p>Every second, a roller rewrites its entry and reads until it sees that write. The metadata log
 * is totally ordered, so the same response has every entry that was written earlier. A rival is an
 * entry that has not expired by the active controller's clock, or that has changed since the last
 * renewal.
 *
 * <p>One renewal without a rival proves little, because a tool may have deleted the holder's entry,
 * or the controller's clock may have jumped past its expiry. A roller therefore holds the lock only
 * after an unbroken series of renewals has lasted for {@link #VALIDITY}, in which time a holder has
 * either shown itself or stopped trusting its lock. A rival, a missing entry or a gap of that
 * length breaks the series.
 *
 * <p>A renewal would hide a deletion just before it, so a roller also writes a marker, once.
 *
 * <p>A roller that has never held the lock withdraws when it sees a rival. One that has held it may
 * be in the middle of a restart, so it keeps its entry until it is closed.
 *
 * <p>Not thread-safe, except for {@link #failure}.
 */
final class KafkaRollLock implements AutoCloseable {
  /** How long a renewal entitles a roller to act, and therefore how long a new owner must wait. */
  static final Duration VALIDITY = Duration.ofSeconds(5);

  /** How long the entry of a holder that was killed protects the command that it left running. */
  static final Duration LEASE = Duration.ofMinutes(2);

  static final Duration RENEW_INTERVAL = Duration.ofSeconds(1);

  /** A roller that has never held the lock leaves no command running. */
  private static final Duration CONTENDER_LEASE = Duration.ofSeconds(15);

  /** A rival that stays for this long is no contender, which would have withdrawn. */
  private static final Duration MAX_CONTENTION = Duration.ofSeconds(10);

  /** After this long, the roll begins without the lock, and reports what it is blocked by. */
  private static final Duration ACQUIRE_TIMEOUT = Duration.ofSeconds(30);

  /**
   * How long another roller's expired entry is kept. Its owner is likely to write it again soon,
   * and a delayed removal would then delete a lock that is held.
   */
  private static final Duration RETENTION = Duration.ofDays(1);

  /** A marker expired this long ago, so that no roller takes it for a claim. */
  private static final Duration MARKER_AGE = Duration.ofHours(12);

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
  private final String marker;
  private final LongSupplier nanoTime;
  private final Sleeper sleeper;
  private final Consumer<String> notices;
  private volatile OptionalLong heldUntilNanos = OptionalLong.empty();
  private volatile IOException lastFailure = new IOException("it has not been requested yet");
  private Optional<Thread> renewer = Optional.empty();
  private volatile boolean written;
  private boolean kept;

  /** The entries as of the last renewal. */
  private Map<String, Long> lastSeen = new TreeMap<>();

  private long lastWriteNanos;
  private OptionalLong seriesStartNanos = OptionalLong.empty();
  private OptionalLong rivalSinceNanos = OptionalLong.empty();
  private boolean hasHeld;

  /** Whether the entry has been deleted or has expired since the lock was last held. */
  private boolean lapsed;

  private int ties;

  /**
   * Creates a lock that is not held yet.
   *
   * @param notices receives messages for the operator, on any thread
   */
  KafkaRollLock(
      Entries entries,
      String owner,
      LongSupplier nanoTime,
      Sleeper sleeper,
      Consumer<String> notices) {
    this.entries = entries;
    this.owner = owner;
    this.marker = owner + "/marker";
    this.nanoTime = nanoTime;
    this.sleeper = sleeper;
    this.notices = notices;
  }

  /**
   * Tries to take the lock, and keeps taking or renewing it in the background. An unavailable lock
   * is no error; see {@link #failure}.
   *
   * @param onLost called on another thread if another roller takes the lock later
   */
  void start(Consumer<String> onLost) throws LockHeldException, InterruptedException {
    acquire();
    renewer =
        Optional.of(
            Thread.ofPlatform().daemon().name("roll-lock").start(() -> keepRenewing(onLost)));
  }

  /** Renews until the lock is held, unless Kafka fails or is too slow. */
  void acquire() throws LockHeldException, InterruptedException {
    long startNanos = nanoTime.getAsLong();
    if (!tryRenew()) {
      return;
    }
    notices.accept(
        "Taking the lock: waiting %ds for any other roller to show itself"
            .formatted(VALIDITY.toSeconds()));
    do {
      sleeper.sleep(RENEW_INTERVAL);
    } while (tryRenew() && failure().isPresent() && !hasElapsed(startNanos, ACQUIRE_TIMEOUT));
  }

  /** Returns why this roller must not act now, or empty if it holds the lock. */
  Optional<IOException> failure() {
    OptionalLong heldUntil = heldUntilNanos;
    return heldUntil.isPresent() && nanoTime.getAsLong() - heldUntil.getAsLong() < 0
        ? Optional.empty()
        : Optional.of(lastFailure);
  }

  private void keepRenewing(Consumer<String> onLost) {
    try {
      while (true) {
        sleeper.sleep(RENEW_INTERVAL);
        try {
          boolean _ = tryRenew();
        } catch (LockHeldException e) {
          onLost.accept("lost the lock. " + e.getMessage());
          if (!hasHeld) {
            return;
          }
        }
      }
    } catch (InterruptedException _) {
      // The lock was closed.
    }
  }

  /** Renews the entry once, and returns whether Kafka allowed that. */
  boolean tryRenew() throws LockHeldException, InterruptedException {
    try {
      renew();
      return true;
    } catch (LockHeldException e) {
      breakSeries(e);
      throw e;
    } catch (IOException e) {
      lastFailure = e;
      return false;
    }
  }

  private void renew() throws IOException, InterruptedException {
    long now = entries.now();
    Map<String, Long> before = entries.read();
    checkOwnEntry(before, now);
    if (!hasHeld) {
      Optional<String> holder = findRival(before, before, now);
      if (holder.isPresent() && !lastSeen.containsKey(owner)) {
        throw heldBy(holder.get());
      }
    }
    if (!lastSeen.containsKey(marker)) {
      written = true;
      entries.write(marker, OptionalLong.of(now - MARKER_AGE.toMillis()));
    }
    long writeNanos = nanoTime.getAsLong();
    boolean waited = seriesStartNanos.stream().anyMatch(start -> hasElapsed(start, VALIDITY));
    long expiry = now + (hasHeld || waited ? LEASE : CONTENDER_LEASE).toMillis();
    // Only a new value tells a fresh read from a stale one, and a live roller from a dead one.
    Map<String, Long> after =
        writeAndAwait(expiry == lastSeen.getOrDefault(owner, 0L) ? expiry + 1 : expiry);
    Optional<String> rival = findRival(after, lastSeen.isEmpty() ? before : lastSeen, now);
    if (!after.containsKey(marker)) {
      onDeleted();
    }
    lastSeen = new TreeMap<>(after);
    if (rival.isPresent()) {
      onRival(rival.get());
      return;
    }
    extendSeries(writeNanos);
    for (var entry : after.entrySet()) {
      if (!isOwn(entry.getKey()) && entry.getValue() <= now - RETENTION.toMillis()) {
        entries.write(entry.getKey(), OptionalLong.empty());
      }
    }
  }

  private void checkOwnEntry(Map<String, Long> current, long now) {
    Long expiry = lastSeen.get(owner);
    if (expiry == null) {
      return;
    }
    if (!current.containsKey(owner)) {
      onDeleted();
    } else if (expiry <= now) {
      onLapsed("its entry in Kafka has expired");
    }
  }

  private void onDeleted() {
    notices.accept(
        "Warning: the lock was deleted from Kafka, and is being taken again. Keep tools that manage quotas away from the user "
            + QuotaLockEntries.USER
            + ".");
    lastSeen.remove(marker);
    onLapsed("its entry in Kafka was deleted");
  }

  private void onLapsed(String reason) {
    lapsed = true;
    lastSeen.remove(owner);
    breakSeries(new IOException(reason));
  }

  private boolean isOwn(String name) {
    return name.equals(owner) || name.equals(marker);
  }

  private void extendSeries(long writeNanos) {
    rivalSinceNanos = OptionalLong.empty();
    if (seriesStartNanos.isEmpty() || hasElapsed(lastWriteNanos, VALIDITY)) {
      breakSeries(
          new IOException(
              "it must be renewed for %ds without a gap, so that any other roller can show itself"
                  .formatted(VALIDITY.toSeconds())));
      seriesStartNanos = OptionalLong.of(nanoTime.getAsLong());
    } else if (writeNanos - seriesStartNanos.getAsLong() >= VALIDITY.toNanos()) {
      hasHeld = true;
      lapsed = false;
      heldUntilNanos = OptionalLong.of(writeNanos + VALIDITY.toNanos());
      lastFailure = new IOException("it has not been renewed in time");
    }
    lastWriteNanos = writeNanos;
  }

  private void breakSeries(IOException reason) {
    lastFailure = reason;
    heldUntilNanos = OptionalLong.empty();
    seriesStartNanos = OptionalLong.empty();
  }

  private void onRival(String rival) throws IOException, InterruptedException {
    breakSeries(new IOException("another roller also claims it (" + rival + ")"));
    if (hasHeld) {
      long sinceNanos = rivalSinceNanos.orElseGet(nanoTime);
      rivalSinceNanos = OptionalLong.of(sinceNanos);
      if (lapsed && hasElapsed(sinceNanos, MAX_CONTENTION)) {
        throw heldBy(rival);
      }
      return;
    }
    lastSeen.remove(owner);
    entries.write(owner, OptionalLong.empty());
    ties++;
    if (ties > MAX_TIES) {
      throw heldBy(rival);
    }
    // Both rollers may have withdrawn.
    sleeper.sleep(
        Duration.ofMillis(ThreadLocalRandom.current().nextLong(2 * RENEW_INTERVAL.toMillis())));
  }

  private Optional<String> findRival(
      Map<String, Long> expiries, Map<String, Long> earlier, long now) {
    return expiries.entrySet().stream()
        .filter(entry -> !isOwn(entry.getKey()))
        .filter(
            entry ->
                entry.getValue() > now || !entry.getValue().equals(earlier.get(entry.getKey())))
        .findFirst()
        .map(
            entry ->
                entry.getKey()
                    + ", until "
                    + Instant.ofEpochSecond(entry.getValue() / 1_000)
                    + " unless it renews it");
  }

  private static LockHeldException heldBy(String rival) {
    return new LockHeldException(
        rival, "Wait for it to finish, or run 'sluice roll unlock' if it was killed.");
  }

  private boolean hasElapsed(long sinceNanos, Duration duration) {
    return nanoTime.getAsLong() - sinceNanos >= duration.toNanos();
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
      heldUntilNanos = OptionalLong.empty();
      if (written) {
        if (!kept) {
          entries.write(owner, OptionalLong.empty());
        }
        entries.write(marker, OptionalLong.empty());
      }
    } catch (IOException _) {
      // The same state directory can take it again at once.
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
