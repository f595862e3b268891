// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.metrics;

import java.time.Duration;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.function.ObjLongConsumer;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Limits log messages that clients can trigger to one per key and interval. The number of
 * suppressed messages is reported with the next message or after the interval. Thread-safe.
 *
 * @param <K> the message keys. Use a small fixed set, such as an enum, because each key has its own
 *     rate and is never forgotten.
 */
public final class LogRateLimiter<K> {

  private final long intervalNanos;
  private final LongSupplier nanoClock;
  private final Map<K, State> states = new ConcurrentHashMap<>();

  /** Lets an idle limiter skip its states. */
  private volatile boolean mayHaveSuppressed;

  /** The state of one key, guarded by its own monitor. */
  private static final class State {
    private boolean hasLogged;
    private long lastLoggedNanos;
    private long suppressed;

    private boolean isDue(long nowNanos, long intervalNanos) {
      return !hasLogged || nowNanos - lastLoggedNanos >= intervalNanos;
    }

    private long startInterval(long nowNanos) {
      long count = suppressed;
      hasLogged = true;
      lastLoggedNanos = nowNanos;
      suppressed = 0;
      return count;
    }
  }

  /**
   * Creates a rate limiter.
   *
   * @param interval the minimum time between two messages with the same key
   * @param nanoClock a monotonic clock such as {@link System#nanoTime}
   */
  public LogRateLimiter(Duration interval, LongSupplier nanoClock) {
    this.intervalNanos = interval.toNanos();
    this.nanoClock = nanoClock;
  }

  /**
   * Requests permission to log a message.
   *
   * @return the number of messages suppressed since the last one, or empty if this one must be
   *     suppressed
   */
  public OptionalLong tryAcquire(K key) {
    var state = states.computeIfAbsent(key, _ -> new State());
    synchronized (state) {
      long nowNanos =
          nanoClock.getAsLong(); // Read under the lock so that time never goes backwards.
      if (state.isDue(nowNanos, intervalNanos)) {
        return OptionalLong.of(state.startInterval(nowNanos));
      }
      state.suppressed++;
      mayHaveSuppressed = true;
      return OptionalLong.empty();
    }
  }

  /** Reports the suppressed counts of keys whose interval has elapsed. */
  public void flushSuppressed(ObjLongConsumer<K> reporter) {
    if (!mayHaveSuppressed) {
      return;
    }
    mayHaveSuppressed = false;
    for (var entry : states.entrySet()) {
      var state = entry.getValue();
      long count = 0;
      synchronized (state) {
        long nowNanos = nanoClock.getAsLong();
        if (state.suppressed > 0 && state.isDue(nowNanos, intervalNanos)) {
          count = state.startInterval(nowNanos);
        } else if (state.suppressed > 0) {
          mayHaveSuppressed = true;
        }
      }
      if (count > 0) {
        reporter.accept(entry.getKey(), count);
      }
    }
  }

  /** Adds the suppressed count to a log event unless it is zero. */
  public static LoggingEventBuilder withSuppressed(long suppressed, LoggingEventBuilder event) {
    return suppressed == 0 ? event : event.addKeyValue("suppressed", suppressed);
  }
}
