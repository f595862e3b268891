// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.memory;

import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Limits a resource of all connections that have been accepted but have not authenticated. One pool
 * counts bytes of memory, and another the local ports of broker connections.
 *
 * <p>Anyone can open such connections, so making newcomers wait would let an attacker lock them
 * out. Instead, the owner that holds the most loses connections, in {@link EvictionOrder}. An owner
 * is a virtual cluster, or a port until the virtual cluster is known. Thread-safe.
 */
public final class SetupPool {

  private final long capacity;
  private final Map<Object, EvictionOrder<Claim>> claimsByOwner = new HashMap<>();
  private long heldBytes;

  /** The bytes of evicted connections that their event loops have not closed yet. */
  private long closingBytes;

  public SetupPool(long capacity) {
    this.capacity = capacity;
  }

  /**
   * Returns an empty claim.
   *
   * @param onEvicted called at most once, on any thread; must close the connection and then release
   *     the claim
   */
  public Claim newClaim(Object owner, InetAddress address, Runnable onEvicted) {
    return new Claim(owner, address, onEvicted);
  }

  private EvictionOrder<Claim> largestOwner() {
    return Collections.max(
        claimsByOwner.values(), Comparator.comparingLong(EvictionOrder::totalWeight));
  }

  /** The memory of one connection. Its fields are guarded by the pool. */
  public final class Claim {
    private final Runnable onEvicted;
    private Object owner;
    private InetAddress address;
    private long bytes;
    private boolean released;
    private volatile boolean evicted;

    private Claim(Object owner, InetAddress address, Runnable onEvicted) {
      this.owner = owner;
      this.address = address;
      this.onEvicted = onEvicted;
    }

    public boolean isEvicted() {
      return evicted;
    }

    /** Sets the size, and evicts connections to make room. That may include this one. */
    public void resize(long newBytes) {
      List<Claim> victims = new ArrayList<>(0);
      synchronized (SetupPool.this) {
        if (!isHeld() || newBytes == bytes) {
          return;
        }
        heldBytes += newBytes - bytes;
        bytes = newBytes;
        link();
        while (heldBytes > capacity) {
          victims.add(largestOwner().first().evict());
        }
      }
      victims.forEach(victim -> victim.onEvicted.run());
    }

    /**
     * Like {@link #resize}, for further input. An event loop can read much faster than it closes
     * connections, so while many are closing, the largest owner cannot replace them with new input.
     */
    public void grow(long newBytes) {
      boolean refused;
      synchronized (SetupPool.this) {
        if (!isHeld() || newBytes <= bytes) {
          return;
        }
        refused =
            closingBytes > capacity / 2
                && heldBytes > 0
                && largestOwner().equals(claimsByOwner.get(owner));
        if (refused) {
          evict();
        }
      }
      if (refused) {
        onEvicted.run();
      } else {
        resize(newBytes);
      }
    }

    /** Attributes the connection anew, and makes it the last of its address to be evicted. */
    public void renew(Object newOwner, InetAddress newAddress) {
      synchronized (SetupPool.this) {
        if (isHeld()) {
          unlink();
          owner = newOwner;
          address = newAddress;
          link();
        }
      }
    }

    /** Releases the memory of a connection that stays open, unless it has been evicted. */
    public boolean tryComplete() {
      synchronized (SetupPool.this) {
        if (!evicted) {
          release();
        }
        return !evicted;
      }
    }

    /** Releases the memory of a closed connection. Idempotent. */
    public void release() {
      synchronized (SetupPool.this) {
        if (isHeld()) {
          unlink();
          heldBytes -= bytes;
        } else if (!released) {
          closingBytes -= bytes;
        }
        released = true;
      }
    }

    private boolean isHeld() {
      return !evicted && !released;
    }

    private Claim evict() {
      unlink();
      evicted = true;
      heldBytes -= bytes;
      closingBytes += bytes;
      return this;
    }

    private void link() {
      claimsByOwner.computeIfAbsent(owner, _ -> new EvictionOrder<>()).put(this, address, bytes);
    }

    private void unlink() {
      var claims = claimsByOwner.get(owner);
      if (claims != null) {
        claims.remove(this);
        if (claims.isEmpty()) {
          claimsByOwner.remove(owner);
        }
      }
    }
  }
}
