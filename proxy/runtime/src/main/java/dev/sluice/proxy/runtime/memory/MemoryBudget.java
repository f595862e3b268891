// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.memory;

import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The memory that the connections of one virtual cluster may use, across its generations.
 *
 * <p>One quarter is for streamed bytes that cannot be forwarded yet. They are counted after they
 * have been read, and connections make only small reads while that quarter is used up. Each {@link
 * MemoryPurpose} has a share of the rest, which is reserved before it is used. Thread-safe.
 */
public final class MemoryBudget {

  /** More than a socket buffer, so that one client that closes cannot cause an overrun. */
  private static final long MIN_OVERRUN_BYTES = 8 << 20;

  private static final long MIN_UNSENT_BYTES = 64 << 10;

  /** Linux's default maximum size of a send buffer. */
  private static final long KERNEL_UNSENT_BYTES = 4 << 20;

  private final Map<MemoryPurpose, MemoryPool> pools = newPools(false);
  private final MemoryManager manager;
  private final AtomicLong streamedBytes = new AtomicLong();
  private final AtomicLong reservedBytes = new AtomicLong();
  private final AtomicInteger sockets = new AtomicInteger();

  private volatile long limit;

  MemoryBudget(MemoryManager manager) {
    this.manager = manager;
  }

  static Map<MemoryPurpose, MemoryPool> newPools(boolean shared) {
    var pools = new EnumMap<MemoryPurpose, MemoryPool>(MemoryPurpose.class);
    for (var purpose : MemoryPurpose.values()) {
      pools.put(purpose, new MemoryPool(shared));
    }
    return pools;
  }

  /** Returns the size of the budget in bytes. */
  public long limit() {
    return limit;
  }

  void setLimit(long bytes) {
    limit = bytes;
    pools.forEach((_, pool) -> pool.setCapacity(MemoryPurpose.shareOf(bytes)));
  }

  /** Returns the bytes in use, including those taken from the overflow pools. */
  public long usedBytes() {
    return streamedBytes.get() + reservedBytes.get();
  }

  /**
   * Reserves memory, now or when it becomes available. An amount that can never fit into this
   * budget comes from the proxy's overflow pool.
   *
   * @param bytes a positive amount
   */
  public MemoryReservation reserve(MemoryPurpose purpose, long bytes) {
    var pool = Objects.requireNonNull(pools.get(purpose));
    if (bytes > pool.capacity()) {
      pool = manager.overflowPool(purpose);
    }
    var reservation = new MemoryReservation(this, pool, bytes);
    pool.enqueue(reservation);
    return reservation;
  }

  /** Opens the account for decoding a message, which may have a reservation to draw on first. */
  public DecodePool.Account openDecodeAccount(@Nullable MemoryReservation reservation) {
    return manager.decodePool()
    .new Account(this, reservation == null ? 0 : reservation.backedBytes());
  }

  void addReserved(long delta) {
    reservedBytes.addAndGet(delta);
  }

  /** Records a change in the streamed bytes that a connection holds. */
  public void addStreamed(long delta) {
    streamedBytes.addAndGet(delta);
    manager.addStreamed(delta);
  }

  /** Records a change in the number of open client and broker sockets. */
  public void addSockets(int delta) {
    sockets.addAndGet(delta);
  }

  /**
   * Returns how many unsent bytes the kernel may queue for each socket, or zero for no limit.
   *
   * <p>All sockets of a host share the kernel's {@code tcp_mem}, and peers that stop reading could
   * otherwise fill it. The sockets divide a quarter of the budget, rounded down to a power of two
   * so that the result rarely changes. A lower limit costs more system calls.
   */
  public long unsentBytesLimit() {
    long perSocket = limit / 4 / Math.max(1, sockets.get());
    return perSocket >= KERNEL_UNSENT_BYTES
        ? 0
        : Math.max(MIN_UNSENT_BYTES, Long.highestOneBit(perSocket));
  }

  /** Returns whether connections must limit themselves to small reads. */
  public boolean isStreamingExhausted() {
    return streamedBytes.get() >= limit / 4;
  }

  /** Returns whether backpressure has failed to contain the streamed bytes. */
  public boolean isStreamingOverrun() {
    return streamedBytes.get() > Math.max(limit / 2, MIN_OVERRUN_BYTES);
  }

  /** Returns whether this budget is overrun, and the process cannot afford that any longer. */
  public boolean isEndangeringProcess() {
    return streamedBytes.get() > limit / 2 && manager.isStreamingOverrun();
  }
}
