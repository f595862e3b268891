// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.builtin.message;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits a log message that clients can trigger. The proxy's own rate limiter is not part of the
 * filter API, so filters cannot use it. Thread-safe.
 */
public final class OncePerMinute {

  private static final long INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final AtomicLong lastNanos = new AtomicLong(System.nanoTime() - INTERVAL_NANOS);

  /** Returns whether the message may be logged now. */
  public boolean tryAcquire() {
    long last = lastNanos.get();
    long now = System.nanoTime();
    return now - last >= INTERVAL_NANOS && lastNanos.compareAndSet(last, now);
  }
}
