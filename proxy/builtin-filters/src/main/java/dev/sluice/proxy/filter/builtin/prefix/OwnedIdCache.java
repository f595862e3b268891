// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.builtin.prefix;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;

/**
 * The IDs that a broker has recently confirmed as the tenant's. Thread-safe.
 *
 * <p>IDs are added to the newer of two sets. When it is full or {@link #PERIOD} old, it replaces
 * the older one. An ID that is not confirmed again therefore expires within two periods, and the
 * most recent IDs are never evicted.
 */
final class OwnedIdCache<T> {

  /** Longer than a transaction, which confirms its producer ID only when it adds offsets. */
  static final Duration PERIOD = Duration.ofHours(1);

  private static final long PERIOD_NANOS = PERIOD.toNanos();
  private static final int MAX_IDS_PER_SET = 50_000;

  private record Sets<T>(Set<T> newer, Set<T> older, long startNanos) {
    Sets(Set<T> older, long startNanos) {
      this(ConcurrentHashMap.newKeySet(), older, startNanos);
    }
  }

  private final LongSupplier nanoClock;
  private volatile Sets<T> sets;

  OwnedIdCache(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.sets = new Sets<>(Set.of(), nanoClock.getAsLong());
  }

  boolean contains(T id) {
    var current = current();
    return current.newer().contains(id) || current.older().contains(id);
  }

  void add(T id) {
    current().newer().add(id);
  }

  private Sets<T> current() {
    var current = sets;
    long now = nanoClock.getAsLong();
    long age = now - current.startNanos();
    if (age >= 2 * PERIOD_NANOS) {
      return replace(current, new Sets<>(Set.of(), now));
    }
    if (age >= PERIOD_NANOS) {
      return replace(current, new Sets<>(current.newer(), current.startNanos() + PERIOD_NANOS));
    }
    return current.newer().size() < MAX_IDS_PER_SET
        ? current
        : replace(current, new Sets<>(current.newer(), now));
  }

  @SuppressWarnings("ReferenceEquality") // Another thread may have replaced the sets already.
  private synchronized Sets<T> replace(Sets<T> expected, Sets<T> next) {
    if (sets == expected) {
      sets = next;
    }
    return sets;
  }
}
