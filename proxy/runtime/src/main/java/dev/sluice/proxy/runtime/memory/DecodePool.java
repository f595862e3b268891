// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.memory;

import java.util.HashMap;
import java.util.Map;
import java.util.function.LongConsumer;

/**
 * Lends heap to messages that need more to be decoded than was reserved for them.
 *
 * <p>Such a message already holds a reservation, so waiting could deadlock. It is refused instead.
 * A virtual cluster gets at most half of what the others leave, so there is always some for the
 * next one. Thread-safe.
 */
public final class DecodePool {

  /** A loan up to this size may use the other half, so that a huge message fails on its own. */
  private static final long SMALL_LOAN_BYTES = 1 << 20;

  private final long capacity;
  private final Map<Object, Long> lentByOwner = new HashMap<>();
  private long lent;

  DecodePool(long capacity) {
    this.capacity = capacity;
  }

  private synchronized boolean tryLend(Object owner, long bytes, boolean small) {
    long own = lentByOwner.getOrDefault(owner, 0L);
    long available = capacity - (lent - own);
    if (own + bytes > (small ? available : available / 2)) {
      return false;
    }
    add(owner, bytes);
    return true;
  }

  private synchronized void add(Object owner, long bytes) {
    lent += bytes;
    lentByOwner.merge(owner, bytes, (held, more) -> held + more == 0 ? null : held + more);
  }

  /** The heap of one message, from decoding until it has been encoded again. */
  public final class Account implements LongConsumer, AutoCloseable {
    private final Object owner;
    private final long reserved;
    private long used;
    private long borrowed;
    private boolean closed;

    Account(Object owner, long reserved) {
      this.owner = owner;
      this.reserved = reserved;
    }

    /**
     * Adds bytes to the account.
     *
     * @throws OutOfMemoryError if they are refused, which closes the connection like any other
     *     failed allocation
     */
    @Override
    public synchronized void accept(long bytes) {
      used += bytes;
      long missing = used - reserved - borrowed;
      if (missing > 0) {
        if (closed || !tryLend(owner, missing, used - reserved <= SMALL_LOAN_BYTES)) {
          throw new OutOfMemoryError(
              "decoding a message needs more than the %d MiB that are available for it"
                  .formatted((reserved + borrowed) >> 20));
        }
        borrowed += missing;
      }
    }

    /** Returns what was borrowed. Idempotent. */
    @Override
    public synchronized void close() {
      if (!closed && borrowed > 0) {
        add(owner, -borrowed);
      }
      closed = true;
    }
  }
}
