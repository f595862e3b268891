// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.memory;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** A claim on a {@link MemoryBudget} that is waiting, granted or released. Thread-safe. */
public final class MemoryReservation {

  private final MemoryBudget budget;
  private final MemoryPool pool;
  private final long requestedBytes;
  private final CompletableFuture<MemoryReservation> granted = new CompletableFuture<>();

  private volatile long grantedNanos;

  /** Zero unless granted. Written under the pool's lock. */
  volatile long chargedBytes;

  MemoryReservation(MemoryBudget budget, MemoryPool pool, long requestedBytes) {
    this.budget = budget;
    this.pool = pool;
    this.requestedBytes = requestedBytes;
  }

  MemoryBudget budget() {
    return budget;
  }

  public long requestedBytes() {
    return requestedBytes;
  }

  /** Returns the bytes held, which is zero while waiting and after the release. */
  public long bytes() {
    return chargedBytes;
  }

  /** Returns the bytes held, without those by which an oversized message exceeds its whole pool. */
  long backedBytes() {
    return Math.min(chargedBytes, pool.capacity());
  }

  /** Returns whether the memory was granted and has not been released. */
  public boolean isHeld() {
    return chargedBytes > 0;
  }

  /**
   * Returns a stage that completes on any thread when the memory is granted, and is canceled if the
   * reservation is released first.
   */
  public CompletionStage<MemoryReservation> whenGranted() {
    return granted;
  }

  void onGranted() {
    if (!granted.isDone()) {
      grantedNanos = System.nanoTime();
      granted.complete(this);
    }
  }

  /** Stops waiting and takes the memory, even if that exceeds the budget. */
  public void forceGrant() {
    pool.forceGrant(this);
  }

  /** Replaces the estimate with the bytes in use, without waiting. Ignored unless held. */
  public void resize(long bytes) {
    pool.resize(this, bytes);
  }

  /** Returns the memory, or stops waiting for it. Idempotent. */
  public void release() {
    pool.release(this);
    if (!granted.isDone()) {
      granted.cancel(false);
    }
  }

  /** Returns whether this has been held for longer than the timeout and others are waiting. */
  public boolean isBlockingOthers(long nowNanos, long timeoutNanos) {
    return granted.isDone()
        && isHeld()
        && nowNanos - grantedNanos > timeoutNanos
        && pool.hasWaitersFor(budget);
  }
}
