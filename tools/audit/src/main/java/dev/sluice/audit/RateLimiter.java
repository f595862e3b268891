package dev.sluice.audit;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Paces a producer evenly. Missed records are skipped, because a catch-up burst would distort the
 * results. Only one thread may acquire; any thread may set the rate.
 */
final class RateLimiter {

  private volatile int perSecond;
  private long nextNanos = System.nanoTime();

  RateLimiter(int perSecond) {
    this.perSecond = perSecond;
  }

  void change(int other) {
    perSecond = other;
  }

  int perSecond() {
    return perSecond;
  }

  /** Waits until the next record is due. */
  void await() {
    long period = TimeUnit.SECONDS.toNanos(1) / perSecond;
    long now = System.nanoTime();
    nextNanos = Math.max(nextNanos + period, now - period);
    while (now < nextNanos && !Thread.currentThread().isInterrupted()) {
      LockSupport.parkNanos(this, nextNanos - now);
      now = System.nanoTime();
    }
  }
}
