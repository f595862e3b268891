// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.memory;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.SequencedSet;
import org.jspecify.annotations.Nullable;

/**
 * Grants reservations up to a capacity. It only counts bytes and allocates nothing.
 *
 * <p>A reservation is granted whole or not at all, and each budget's reservations in order. One
 * that is larger than the capacity is granted when the pool is empty.
 *
 * <p>In a pool that budgets share, they take turns, and each holds one reservation at a time. Two
 * budgets may always hold one, so that a single virtual cluster cannot delay another. Thread-safe.
 */
final class MemoryPool {

  private final boolean shared;
  private final SequencedMap<MemoryBudget, SequencedSet<MemoryReservation>> waiters =
      new LinkedHashMap<>();

  /** The bytes held by each budget that holds any. */
  private final Map<MemoryBudget, Long> holders = new HashMap<>();

  private volatile long capacity;
  private long used;

  MemoryPool(boolean shared) {
    this.shared = shared;
  }

  long capacity() {
    return capacity;
  }

  void setCapacity(long bytes) {
    update(() -> capacity = bytes);
  }

  /** Returns whether a reservation is waiting for memory that the given budget holds. */
  synchronized boolean hasWaitersFor(MemoryBudget holder) {
    return waiters.containsKey(holder) || nextInTurn() != null;
  }

  void enqueue(MemoryReservation reservation) {
    if (tryGrantWithoutQueuing(reservation)) {
      reservation.onGranted();
      return;
    }
    update(
        () ->
            waiters
                .computeIfAbsent(reservation.budget(), _ -> new LinkedHashSet<>())
                .add(reservation));
  }

  private synchronized boolean tryGrantWithoutQueuing(MemoryReservation reservation) {
    if (shared || !waiters.isEmpty() || !fits(reservation)) {
      return false;
    }
    setCharged(reservation, reservation.requestedBytes());
    return true;
  }

  /** Grants a waiting reservation regardless of the capacity. */
  void forceGrant(MemoryReservation reservation) {
    update(
        () -> {
          if (dequeue(reservation)) {
            setCharged(reservation, reservation.requestedBytes());
          }
        });
    reservation.onGranted();
  }

  /** Changes the size of a granted reservation regardless of the capacity. */
  void resize(MemoryReservation reservation, long bytes) {
    update(
        () -> {
          if (reservation.chargedBytes > 0) {
            setCharged(reservation, bytes);
          }
        });
  }

  void release(MemoryReservation reservation) {
    update(
        () -> {
          if (!dequeue(reservation)) {
            setCharged(reservation, 0);
          }
        });
  }

  /** Applies a change and grants what fits afterwards. Callbacks run outside the lock. */
  private void update(Runnable change) {
    List<MemoryReservation> granted;
    synchronized (this) {
      change.run();
      granted = waiters.isEmpty() ? List.of() : grantWaiters();
    }
    granted.forEach(MemoryReservation::onGranted);
  }

  private List<MemoryReservation> grantWaiters() {
    var granted = new ArrayList<MemoryReservation>(1);
    for (var next = nextInTurn(); next != null && fits(next); next = nextInTurn()) {
      dequeue(next);
      var rest = waiters.get(next.budget());
      if (rest != null) {
        waiters.putLast(next.budget(), rest);
      }
      setCharged(next, next.requestedBytes());
      granted.add(next);
    }
    return granted;
  }

  private @Nullable MemoryReservation nextInTurn() {
    for (var entry : waiters.entrySet()) {
      if (!shared || !holders.containsKey(entry.getKey())) {
        return entry.getValue().getFirst();
      }
    }
    return null;
  }

  private boolean fits(MemoryReservation reservation) {
    return holders.size() < (shared ? 2 : 1) || reservation.requestedBytes() <= capacity - used;
  }

  private boolean dequeue(MemoryReservation reservation) {
    var queue = waiters.get(reservation.budget());
    boolean removed = queue != null && queue.remove(reservation);
    if (queue != null && queue.isEmpty()) {
      waiters.remove(reservation.budget());
    }
    return removed;
  }

  private void setCharged(MemoryReservation reservation, long bytes) {
    long delta = bytes - reservation.chargedBytes;
    reservation.chargedBytes = bytes;
    used += delta;
    if (delta != 0) {
      holders.merge(
          reservation.budget(), delta, (held, more) -> held + more == 0 ? null : held + more);
    }
    reservation.budget().addReserved(delta);
  }
}
