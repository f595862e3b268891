package dev.sluice.proxy.memory;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedMap;
import java.util.SequencedSet;

/**
 * Grants reservations up to a capacity. It only counts bytes and allocates nothing.
 *
 * <p>A reservation is granted whole or not at all. Each budget's reservations are granted in order,
 * and budgets that share a pool take turns. A reservation larger than the capacity is granted when
 * the pool is empty. Thread-safe.
 */
final class MemoryPool {

  private final SequencedMap<MemoryBudget, SequencedSet<MemoryReservation>> waiters =
      new LinkedHashMap<>();

  private volatile long capacity;
  private long used;

  long capacity() {
    return capacity;
  }

  void setCapacity(long bytes) {
    update(() -> capacity = bytes);
  }

  synchronized boolean hasWaiters() {
    return !waiters.isEmpty();
  }

  void enqueue(MemoryReservation reservation) {
    update(
        () ->
            waiters
                .computeIfAbsent(reservation.budget(), _ -> new LinkedHashSet<>())
                .add(reservation));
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
    while (!waiters.isEmpty()) {
      var queue = waiters.firstEntry().getValue();
      var next = queue.getFirst();
      if (used > 0 && next.requestedBytes() > capacity - used) {
        break;
      }
      dequeue(next);
      if (!queue.isEmpty()) {
        waiters.putLast(next.budget(), queue);
      }
      setCharged(next, next.requestedBytes());
      granted.add(next);
    }
    return granted;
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
    reservation.budget().addReserved(delta);
  }
}
