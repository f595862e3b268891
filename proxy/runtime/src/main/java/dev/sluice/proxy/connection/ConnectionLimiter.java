package dev.sluice.proxy.connection;

import java.net.InetAddress;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.NavigableSet;
import java.util.SequencedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Counts the client connections of all generations of a virtual cluster. Thread-safe.
 *
 * <p>Only authenticated connections can fill {@code maxConnections}. The others may use what is
 * left of it and {@value #UNAUTHENTICATED_HEADROOM} more. Beyond that, each new connection evicts
 * the oldest unauthenticated connection of the address that has the most. Without the headroom, a
 * few clients that reconnect in a loop would evict every real client in the middle of its login.
 */
public final class ConnectionLimiter {

  static final int UNAUTHENTICATED_HEADROOM = 256;

  /** One connection's share of the limits. Guarded by the limiter. */
  static final class Slot {
    private final Runnable onEvicted;
    private InetAddress address;
    private long sequence;
    private boolean open;
    private boolean authenticated;
    private boolean countedForAddress;

    /** The callback must close the connection. It runs on any event loop. */
    Slot(InetAddress address, Runnable onEvicted) {
      this.address = address;
      this.onEvicted = onEvicted;
    }
  }

  private final Map<InetAddress, Integer> countByAddress = new HashMap<>();
  private final Map<InetAddress, SequencedSet<Slot>> unauthenticated = new HashMap<>();

  /** The values of {@link #unauthenticated}. A set is removed from here while it changes. */
  private final NavigableSet<SequencedSet<Slot>> evictionOrder =
      new TreeSet<>(
          Comparator.<SequencedSet<Slot>>comparingInt(slots -> -slots.size())
              .thenComparingLong(slots -> slots.getFirst().sequence));

  private int openCount;
  private int authenticatedCount;
  private long nextSequence;

  /** Adds an unauthenticated connection, unless authenticated ones fill the limit. */
  synchronized boolean tryOpen(Slot slot, int maxConnections) {
    if (authenticatedCount >= maxConnections) {
      return false;
    }
    slot.open = true;
    slot.sequence = nextSequence++;
    openCount++;
    addUnauthenticated(slot);
    return true;
  }

  /** Evicts an unauthenticated connection if there are too many. */
  void evictExcess(int maxConnections) {
    var evicted = releaseExcess(maxConnections);
    if (evicted != null) {
      evicted.onEvicted.run();
    }
  }

  private synchronized @Nullable Slot releaseExcess(int maxConnections) {
    if (openCount - UNAUTHENTICATED_HEADROOM <= maxConnections || evictionOrder.isEmpty()) {
      return null;
    }
    var oldest = evictionOrder.first().getFirst();
    release(oldest);
    return oldest;
  }

  /** Counts a connection for its client's address, unless that is at its limit. Idempotent. */
  synchronized boolean trySetAddress(Slot slot, InetAddress address, int maxPerAddress) {
    if (!slot.open || slot.countedForAddress) {
      return true;
    }
    if (countByAddress.getOrDefault(address, 0) >= maxPerAddress) {
      return false;
    }
    countByAddress.merge(address, 1, Integer::sum);
    slot.countedForAddress = true;
    if (slot.authenticated) {
      slot.address = address;
    } else {
      removeUnauthenticated(slot);
      slot.address = address;
      addUnauthenticated(slot);
    }
    return true;
  }

  /** Counts a connection as authenticated, unless it was evicted or is too many. Idempotent. */
  synchronized boolean tryAuthenticate(Slot slot, int maxConnections) {
    if (slot.open && !slot.authenticated && authenticatedCount < maxConnections) {
      removeUnauthenticated(slot);
      slot.authenticated = true;
      authenticatedCount++;
    }
    return slot.authenticated;
  }

  /** Removes a connection. Idempotent. */
  synchronized void release(Slot slot) {
    if (!slot.open) {
      return;
    }
    slot.open = false;
    openCount--;
    if (slot.authenticated) {
      authenticatedCount--;
    } else {
      removeUnauthenticated(slot);
    }
    if (slot.countedForAddress) {
      countByAddress.computeIfPresent(slot.address, (_, count) -> count == 1 ? null : count - 1);
    }
  }

  private void addUnauthenticated(Slot slot) {
    var slots = takeUnauthenticated(slot.address);
    slots.add(slot);
    putUnauthenticated(slot.address, slots);
  }

  private void removeUnauthenticated(Slot slot) {
    var slots = takeUnauthenticated(slot.address);
    slots.remove(slot);
    putUnauthenticated(slot.address, slots);
  }

  private SequencedSet<Slot> takeUnauthenticated(InetAddress address) {
    var slots = unauthenticated.remove(address);
    if (slots == null) {
      return new LinkedHashSet<>();
    }
    evictionOrder.remove(slots);
    return slots;
  }

  private void putUnauthenticated(InetAddress address, SequencedSet<Slot> slots) {
    if (!slots.isEmpty()) {
      unauthenticated.put(address, slots);
      evictionOrder.add(slots);
    }
  }
}
