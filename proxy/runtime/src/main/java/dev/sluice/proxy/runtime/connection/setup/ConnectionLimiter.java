// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.setup;

import dev.sluice.proxy.runtime.config.LimitsConfig;
import dev.sluice.proxy.runtime.memory.EvictionOrder;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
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

    private boolean open;
    private boolean authenticated;
    private boolean countedForAddress;

    /** The callback must close the connection. It runs on any event loop. */
    Slot(InetAddress address, Runnable onEvicted) {
      this.address = address;
      this.onEvicted = onEvicted;
    }
  }

  /**
   * The limits at which new connections are refused now.
   *
   * @param maxConnections whether the virtual cluster is full
   * @param addresses the client addresses that have reached {@code maxConnectionsPerAddress}
   */
  public record ReachedLimits(boolean maxConnections, List<InetAddress> addresses) {}

  private final Map<InetAddress, Integer> countByAddress = new HashMap<>();
  private final EvictionOrder<Slot> unauthenticated = new EvictionOrder<>();

  private int openCount;
  private int authenticatedCount;

  /** Adds an unauthenticated connection, unless authenticated ones fill the limit. */
  synchronized boolean tryOpen(Slot slot, int maxConnections) {
    if (authenticatedCount >= maxConnections) {
      return false;
    }
    slot.open = true;
    openCount++;
    unauthenticated.put(slot, slot.address, 1);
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
    if (openCount - UNAUTHENTICATED_HEADROOM <= maxConnections || unauthenticated.isEmpty()) {
      return null;
    }
    var oldest = unauthenticated.first();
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
    slot.address = address;
    if (!slot.authenticated) {
      unauthenticated.put(slot, slot.address, 1);
    }
    return true;
  }

  /** Counts a connection as authenticated, unless it was evicted or is too many. Idempotent. */
  synchronized boolean tryAuthenticate(Slot slot, int maxConnections) {
    if (slot.open && !slot.authenticated && authenticatedCount < maxConnections) {
      unauthenticated.remove(slot);
      slot.authenticated = true;
      authenticatedCount++;
    }
    return slot.authenticated;
  }

  public synchronized ReachedLimits findReachedLimits(LimitsConfig limits) {
    var addresses = new ArrayList<InetAddress>();
    // The scan holds up the event loops, so skip it if no address can be at the limit.
    if (openCount >= limits.maxConnectionsPerAddress()) {
      for (var entry : countByAddress.entrySet()) {
        if (entry.getValue() >= limits.maxConnectionsPerAddress()) {
          addresses.add(entry.getKey());
        }
      }
    }
    return new ReachedLimits(authenticatedCount >= limits.maxConnections(), addresses);
  }

  /** Removes a connection. Idempotent. */
  public synchronized void release(Slot slot) {
    if (!slot.open) {
      return;
    }
    slot.open = false;
    openCount--;
    if (slot.authenticated) {
      authenticatedCount--;
    } else {
      unauthenticated.remove(slot);
    }
    if (slot.countedForAddress) {
      countByAddress.computeIfPresent(slot.address, (_, count) -> count == 1 ? null : count - 1);
    }
  }
}
