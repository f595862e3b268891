package dev.sluice.proxy;

import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.function.LongSupplier;
import java.util.function.ObjLongConsumer;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Limits log messages that clients can trigger to one per key and interval. The number of
 * suppressed messages is reported with the next message or after the interval. Thread-safe.
 *
 * @param <K> the message keys; an enum, so that the total log rate is bounded
 */
final class LogRateLimiter<K extends Enum<K>> {

  private final long intervalNanos;
  private final LongSupplier nanos;
  private final Map<K, Kind> kinds;

  /** The state of one key, guarded by its own monitor. */
  private static final class Kind {
    private boolean everTold;
    private long toldAt;
    private long leftOut;

    private boolean isDue(long now, long intervalNanos) {
      return !everTold || now - toldAt >= intervalNanos;
    }

    private long tellNow(long now) {
      long before = leftOut;
      everTold = true;
      toldAt = now;
      leftOut = 0;
      return before;
    }
  }

  /**
   * Creates a rate limiter.
   *
   * @param interval the minimum time between two messages with the same key
   * @param nanos a monotonic clock such as {@link System#nanoTime}
   */
  LogRateLimiter(Class<K> kinds, Duration interval, LongSupplier nanos) {
    this.intervalNanos = interval.toNanos();
    this.nanos = nanos;
    this.kinds = new EnumMap<>(kinds);
    for (var kind : kinds.getEnumConstants()) {
      this.kinds.put(kind, new Kind());
    }
  }

  /**
   * Requests permission to log a message.
   *
   * @return the number of messages suppressed since the last one, or empty if this one must be
   *     suppressed
   */
  OptionalLong turn(K of) {
    var kind = Objects.requireNonNull(kinds.get(of));
    synchronized (kind) {
      long now = nanos.getAsLong(); // Read under the lock so that time never goes backwards.
      if (kind.isDue(now, intervalNanos)) {
        return OptionalLong.of(kind.tellNow(now));
      }
      kind.leftOut++;
      return OptionalLong.empty();
    }
  }

  /** Reports the suppressed counts of keys whose interval has elapsed. */
  void tellLeftOut(ObjLongConsumer<K> line) {
    kinds.forEach(
        (name, kind) -> {
          long count = 0;
          synchronized (kind) {
            long now = nanos.getAsLong();
            if (kind.leftOut > 0 && kind.isDue(now, intervalNanos)) {
              count = kind.tellNow(now);
            }
          }
          if (count > 0) {
            line.accept(name, count);
          }
        });
  }

  /** Adds the suppressed count to a log event unless it is zero. */
  static LoggingEventBuilder after(long leftOut, LoggingEventBuilder line) {
    return leftOut == 0 ? line : line.addKeyValue("leftOut", leftOut);
  }
}
