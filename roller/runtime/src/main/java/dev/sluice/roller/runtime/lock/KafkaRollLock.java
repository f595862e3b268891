// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.lock;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Keeps two rollers from changing a cluster at once, even if they run on different machines.
 *
 * <p>Each roller stores an <em>entry</em> in the cluster's metadata, with its name and an expiry
 * time. Kafka offers no compare-and-set for these entries, so the lock works as follows:
 *
 * <ol>
 *   <li>Every second, the roller <em>renews</em> its entry: it writes a new expiry, and reads all
 *       entries until it sees that write. The metadata log is totally ordered, so that response
 *       also has every entry that was written earlier.
 *   <li>Another roller is a <em>rival</em> if its entry has not expired by the active controller's
 *       clock, or has changed since the last renewal.
 *   <li>The roller holds the lock once it has renewed for {@link #VALIDITY} without a rival. A
 *       rival, a lost entry or a pause of that length ends this <em>streak</em> of renewals, and
 *       the wait starts over.
 * </ol>
 *
 * <p>A single renewal would not be enough, because a tool may have deleted the holder's entry, or
 * the controller's clock may have jumped past its expiry. During the wait, such a holder either
 * writes its entry again or stops acting.
 *
 * <p>A renewal recreates an entry that was deleted a moment earlier, which would hide the deletion.
 * Each roller therefore writes a second entry that it does not renew, the <em>marker</em>. A
 * missing marker reveals the deletion.
 *
 * <p>A roller that has never held the lock removes its entry when it sees a rival. A roller that
 * has held the lock may be in the middle of a restart, so it keeps its entry until it is closed.
 *
 * <p>Not thread-safe, except for {@link #whyNotHeld}.
 */
public final class KafkaRollLock implements AutoCloseable {
  /** How long a renewal entitles a roller to act, and therefore how long a new owner must wait. */
  static final Duration VALIDITY = Duration.ofSeconds(5);

  /**
   * How long a holder's entry lasts. If the holder is killed, its restart command may still be
   * running, and the entry keeps other rollers out meanwhile.
   */
  static final Duration LEASE = Duration.ofMinutes(2);

  static final Duration RENEW_INTERVAL = Duration.ofSeconds(1);

  /** How long the entry lasts before the lock is held. It is short because no command runs yet. */
  private static final Duration CONTENDER_LEASE = Duration.ofSeconds(15);

  /**
   * How long to wait for another roller to remove its entry. A roller that has never held the lock
   * does so at once, so a roller that stays longer must have held the lock.
   */
  private static final Duration MAX_CONTENTION = Duration.ofSeconds(10);

  /**
   * After this long, the roll loop starts without the lock. It then changes nothing, and reports
   * why it waits.
   */
  private static final Duration ACQUIRE_TIMEOUT = Duration.ofSeconds(30);

  /**
   * How long another roller's expired entry is kept. Its owner is likely to write it again soon,
   * and a delayed removal would then delete a lock that is held.
   */
  private static final Duration RETENTION = Duration.ofDays(1);

  /** A marker's expiry lies this far in the past, so that it does not count as a live entry. */
  private static final Duration MARKER_AGE = Duration.ofHours(12);

  private static final int MAX_READS = 50;
  private static final Duration READ_INTERVAL = Duration.ofMillis(100);

  /**
   * How often a new roller backs off from a rival that started at the same time, before it gives
   * up.
   */
  private static final int MAX_TIES = 3;

  /** The lock entries in the cluster. */
  public interface Entries {
    /** Returns the cluster's time in epoch milliseconds. */
    long now() throws IOException, InterruptedException;

    /** Returns the expiry of each owner's entry, as of some point in the metadata log. */
    Map<String, Long> read() throws IOException, InterruptedException;

    /** Sets or, without an expiry, removes an owner's entry. */
    void write(String owner, OptionalLong expiry) throws IOException, InterruptedException;
  }

  /** Waits between attempts. */
  public interface Sleeper {
    void sleep(Duration duration) throws InterruptedException;
  }

  private final Entries entries;
  private final String owner;
  private final String marker;
  private final LongSupplier nanoTime;
  private final Sleeper sleeper;
  private final Consumer<String> notices;
  private final CountDownLatch acquisitionEnded = new CountDownLatch(1);
  private final ReentrantLock writing = new ReentrantLock();
  private volatile Optional<LockHeldException> refusal = Optional.empty();
  private volatile OptionalLong heldUntilNanos = OptionalLong.empty();

  /** The explanation that {@link #whyNotHeld} gives whenever the lock is not held. */
  private volatile IOException lastFailure = new IOException("it has not been requested yet");

  private Optional<Thread> renewer = Optional.empty();
  private volatile boolean hasWrittenEntries;
  private boolean keepEntryOnClose;

  /**
   * The expiry of each entry at the last renewal, by name. This roller's own entries are removed
   * from the map when they are lost or withdrawn.
   */
  private Map<String, Long> lastSeen = new TreeMap<>();

  private long lastWriteNanos;
  private OptionalLong streakStartNanos = OptionalLong.empty();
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
  public KafkaRollLock(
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
   * Writes this roller's entry, and goes on taking and renewing the lock in the background.
   *
   * @param onLost called on another thread if another roller takes the lock later
   * @throws LockHeldException if another roller holds the lock now
   */
  public void start(Consumer<String> onLost) throws LockHeldException, InterruptedException {
    if (tryRenew()) {
      notices.accept(
          "Taking the lock: waiting %ds for any other roller to show itself"
              .formatted(VALIDITY.toSeconds()));
    } else {
      acquisitionEnded.countDown();
    }
    renewer =
        Optional.of(Thread.ofPlatform().daemon().name("roll-lock").start(() -> runRenewer(onLost)));
  }

  /** Returns whether {@link #awaitAcquisition} would block. */
  public boolean isAcquiring() {
    return acquisitionEnded.getCount() > 0;
  }

  /**
   * Waits until the lock is held. If Kafka is unavailable, this returns without the lock; see
   * {@link #whyNotHeld}.
   *
   * @throws LockHeldException if another roller has shown itself since {@link #start}
   */
  public void awaitAcquisition() throws LockHeldException, InterruptedException {
    acquisitionEnded.await();
    if (refusal.isPresent()) {
      throw refusal.get();
    }
  }

  private void runRenewer(Consumer<String> onLost) {
    try {
      if (isAcquiring()) {
        renewUntilHeld();
      }
    } catch (LockHeldException e) {
      refusal = Optional.of(e);
      return;
    } catch (InterruptedException _) {
      return; // The lock was closed.
    } finally {
      acquisitionEnded.countDown();
    }
    keepRenewing(onLost);
  }

  /** Renews until the lock is held, unless Kafka fails or is too slow. */
  void renewUntilHeld() throws LockHeldException, InterruptedException {
    long startNanos = nanoTime.getAsLong();
    while (true) {
      sleeper.sleep(RENEW_INTERVAL);
      boolean kafkaResponded = tryRenew();
      if (!kafkaResponded || isHeld() || hasElapsed(startNanos, ACQUIRE_TIMEOUT)) {
        return;
      }
    }
  }

  /** Returns why this roller must not act now, or empty if it holds the lock. */
  public Optional<IOException> whyNotHeld() {
    return isHeld() ? Optional.empty() : Optional.of(lastFailure);
  }

  private boolean isHeld() {
    OptionalLong heldUntil = heldUntilNanos;
    return heldUntil.isPresent() && nanoTime.getAsLong() - heldUntil.getAsLong() < 0;
  }

  private void keepRenewing(Consumer<String> onLost) {
    try {
      while (true) {
        sleeper.sleep(RENEW_INTERVAL);
        try {
          boolean _ = tryRenew();
        } catch (LockHeldException e) {
          onLost.accept("lost the lock. " + e.getMessage());
          // A former holder goes on renewing, because it may still be restarting a node.
          if (!hasHeld) {
            return;
          }
        }
      }
    } catch (InterruptedException _) {
      // The lock was closed.
    }
  }

  /**
   * Renews the entry once. Returns false if a request to Kafka failed. True does not mean that the
   * lock is held.
   */
  boolean tryRenew() throws LockHeldException, InterruptedException {
    try {
      renew();
      return true;
    } catch (LockHeldException e) {
      endStreak(e);
      throw e;
    } catch (IOException e) {
      lastFailure = e;
      return false;
    }
  }

  /** Writes this roller's entry with a new expiry, and then looks for a rival. */
  private void renew() throws IOException, InterruptedException {
    long now = entries.now();
    Map<String, Long> beforeWrite = entries.read();
    detectLostEntry(beforeWrite, now);
    boolean isNewcomer = !hasHeld && !lastSeen.containsKey(owner);
    if (isNewcomer) {
      // If another roller holds the lock, give up before writing an entry. The holder pauses its
      // roll whenever it sees another unexpired entry.
      failIfOtherEntryIsLive(beforeWrite, now);
    }
    if (!lastSeen.containsKey(marker)) {
      hasWrittenEntries = true;
      write(marker, OptionalLong.of(now - MARKER_AGE.toMillis()));
    }

    long writeNanos = nanoTime.getAsLong();
    Map<String, Long> afterWrite = writeAndAwait(nextExpiry(now));
    Map<String, Long> earlier = lastSeen.isEmpty() ? beforeWrite : lastSeen;
    Optional<String> rival = findRival(afterWrite, earlier, now);
    if (!afterWrite.containsKey(marker)) {
      onDeleted();
    }
    lastSeen = new TreeMap<>(afterWrite);

    if (rival.isPresent()) {
      onRival(rival.get());
    } else {
      extendStreak(writeNanos);
      removeAbandonedEntries(afterWrite, now);
    }
  }

  private void failIfOtherEntryIsLive(Map<String, Long> expiries, long now)
      throws LockHeldException {
    // findRival reports entries that are unexpired or have changed between two reads. There is only
    // one read here, so it is passed twice.
    Optional<String> holder = findRival(expiries, expiries, now);
    if (holder.isPresent()) {
      throw heldBy(holder.get());
    }
  }

  private long nextExpiry(long now) {
    boolean aboutToHold =
        streakStartNanos.isPresent() && hasElapsed(streakStartNanos.getAsLong(), VALIDITY);
    Duration lease = hasHeld || aboutToHold ? LEASE : CONTENDER_LEASE;
    long expiry = now + lease.toMillis();
    // The value must change even if the cluster's clock has not. Otherwise, this roller could not
    // recognize its own write, and other rollers could not see that it is alive.
    long previousExpiry = lastSeen.getOrDefault(owner, 0L);
    return expiry == previousExpiry ? expiry + 1 : expiry;
  }

  private void removeAbandonedEntries(Map<String, Long> expiries, long now)
      throws IOException, InterruptedException {
    for (var entry : expiries.entrySet()) {
      boolean expiredLongAgo = entry.getValue() <= now - RETENTION.toMillis();
      if (expiredLongAgo && !isOwn(entry.getKey())) {
        write(entry.getKey(), OptionalLong.empty());
      }
    }
  }

  /** Ends the streak if this roller's entry was deleted or has expired since the last renewal. */
  private void detectLostEntry(Map<String, Long> current, long now) {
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
    endStreak(new IOException(reason));
  }

  private boolean isOwn(String name) {
    return name.equals(owner) || name.equals(marker);
  }

  /**
   * Counts a renewal that found no rival, and holds the lock if the streak is long enough.
   *
   * @param writeNanos when the renewal's write was sent
   */
  private void extendStreak(long writeNanos) {
    rivalSinceNanos = OptionalLong.empty();
    boolean startsNewStreak = streakStartNanos.isEmpty() || hasElapsed(lastWriteNanos, VALIDITY);
    if (startsNewStreak) {
      endStreak(
          new IOException(
              "it must be renewed for %ds without a gap, so that any other roller can show itself"
                  .formatted(VALIDITY.toSeconds())));
      streakStartNanos = OptionalLong.of(nanoTime.getAsLong());
    } else if (writeNanos - streakStartNanos.getAsLong() >= VALIDITY.toNanos()) {
      hasHeld = true;
      lapsed = false;
      heldUntilNanos = OptionalLong.of(writeNanos + VALIDITY.toNanos());
      // Nothing has failed yet. This is the reason that whyNotHeld gives if the next renewal comes
      // too late.
      lastFailure = new IOException("it has not been renewed in time");
    }
    lastWriteNanos = writeNanos;
  }

  /** Stops holding the lock until a new streak of renewals has lasted for {@link #VALIDITY}. */
  private void endStreak(IOException reason) {
    lastFailure = reason;
    heldUntilNanos = OptionalLong.empty();
    streakStartNanos = OptionalLong.empty();
  }

  private void onRival(String rival) throws IOException, InterruptedException {
    endStreak(new IOException("another roller also claims it (" + rival + ")"));
    if (hasHeld) {
      waitForRivalToWithdraw(rival);
    } else {
      withdrawAndBackOff(rival);
    }
  }

  /**
   * Keeps this roller's entry while another roller also has one, and returns at once. Gives up the
   * lock only if this roller's entry had expired or been deleted, and the other roller has stayed
   * for {@link #MAX_CONTENTION}.
   */
  private void waitForRivalToWithdraw(String rival) throws LockHeldException {
    if (rivalSinceNanos.isEmpty()) {
      rivalSinceNanos = OptionalLong.of(nanoTime.getAsLong());
    }
    if (lapsed && hasElapsed(rivalSinceNanos.getAsLong(), MAX_CONTENTION)) {
      throw heldBy(rival);
    }
  }

  private void withdrawAndBackOff(String rival) throws IOException, InterruptedException {
    lastSeen.remove(owner);
    write(owner, OptionalLong.empty());
    ties++;
    if (ties > MAX_TIES) {
      throw heldBy(rival);
    }
    // The rival may have withdrawn too. A random delay lets one of the two rollers go first.
    long backoffMs = ThreadLocalRandom.current().nextLong(2 * RENEW_INTERVAL.toMillis());
    sleeper.sleep(Duration.ofMillis(backoffMs));
  }

  /**
   * Describes another roller whose entry has not expired or differs from {@code earlier}, if any.
   */
  private Optional<String> findRival(
      Map<String, Long> expiries, Map<String, Long> earlier, long now) {
    for (var entry : expiries.entrySet()) {
      String name = entry.getKey();
      Long expiry = entry.getValue();
      boolean renewed = !expiry.equals(earlier.get(name));
      if (!isOwn(name) && (expiry > now || renewed)) {
        Instant until = Instant.ofEpochSecond(expiry / 1_000);
        return Optional.of(name + ", until " + until + " unless it renews it");
      }
    }
    return Optional.empty();
  }

  private static LockHeldException heldBy(String rival) {
    return new LockHeldException(
        rival, "Wait for it to finish, or run 'sluice roll unlock' if it was killed.");
  }

  private boolean hasElapsed(long sinceNanos, Duration duration) {
    return nanoTime.getAsLong() - sinceNanos >= duration.toNanos();
  }

  /** Writes this roller's entry, and returns all entries once a broker reports that write. */
  private Map<String, Long> writeAndAwait(long expiry) throws IOException, InterruptedException {
    hasWrittenEntries = true;
    write(owner, OptionalLong.of(expiry));
    for (int i = 0; i < MAX_READS; i++) {
      Map<String, Long> expiries = entries.read();
      if (expiries.getOrDefault(owner, 0L) == expiry) {
        return expiries;
      }
      sleeper.sleep(READ_INTERVAL);
    }
    throw new IOException("the brokers do not report the entry that was written");
  }

  private void write(String name, OptionalLong expiry) throws IOException, InterruptedException {
    writing.lockInterruptibly();
    try {
      entries.write(name, expiry);
    } finally {
      writing.unlock();
    }
  }

  /**
   * Ends the renewer between its writes. An interrupt does not recall a request, so Kafka could
   * apply an interrupted renewal after the release, and keep other rollers out for a whole lease.
   */
  private void stopRenewer(Thread thread) throws InterruptedException {
    writing.lock();
    try {
      thread.interrupt();
    } finally {
      writing.unlock();
    }
    thread.join();
  }

  /** Makes {@link #close} leave the entry to expire, because a command outlives this roller. */
  public void keepUntilExpiry() {
    keepEntryOnClose = true;
  }

  /** Releases the lock. If that fails, it expires. */
  @Override
  public void close() {
    try {
      if (renewer.isPresent()) {
        stopRenewer(renewer.get());
      }
      heldUntilNanos = OptionalLong.empty();
      if (hasWrittenEntries) {
        if (!keepEntryOnClose) {
          entries.write(owner, OptionalLong.empty());
        }
        entries.write(marker, OptionalLong.empty());
      }
    } catch (IOException _) {
      // The entry will expire. A roller with the same owner name need not wait for that.
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
