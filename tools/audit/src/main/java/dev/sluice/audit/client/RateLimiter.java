// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.client;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Paces a producer evenly. Missed records are skipped, because a catch-up burst would distort the
 * results. Only one thread may acquire; any thread may set the rate.
 */
public final class RateLimiter {

  private volatile int recordsPerSecond;
  private long nextNanos = System.nanoTime();

  public RateLimiter(int recordsPerSecond) {
    this.recordsPerSecond = recordsPerSecond;
  }

  public void setRate(int rate) {
    recordsPerSecond = rate;
  }

  public int recordsPerSecond() {
    return recordsPerSecond;
  }

  /** Waits until the next record is due. */
  public void acquire() {
    long periodNanos = TimeUnit.SECONDS.toNanos(1) / recordsPerSecond;
    long now = System.nanoTime();
    nextNanos = Math.max(nextNanos + periodNanos, now - periodNanos);
    while (now < nextNanos && !Thread.currentThread().isInterrupted()) {
      LockSupport.parkNanos(this, nextNanos - now);
      now = System.nanoTime();
    }
  }
}
