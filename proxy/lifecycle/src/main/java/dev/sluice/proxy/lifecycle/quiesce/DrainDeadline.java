// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle.quiesce;

import java.time.Duration;
import java.time.temporal.ChronoUnit;

/**
 * The deadlines of one drain, as values of {@link System#nanoTime}.
 *
 * @param graceEnd when closing connections stop accepting requests
 * @param end when the remaining connections are force-closed
 */
public record DrainDeadline(long graceEnd, long end) {
  private static final long THROTTLE_NANOS = QuiesceLimits.THROTTLE_TIME.toNanos();

  /** The grace period ends two seconds before the timeout, or halfway through a short drain. */
  public static DrainDeadline after(long now, Duration timeout) {
    long timeoutNanos = Math.max(0, timeout.toNanos());
    long finalPeriod = Math.min(QuiesceLimits.MAX_FINAL_PERIOD.toNanos(), timeoutNanos / 2);
    return new DrainDeadline(now + timeoutNanos - finalPeriod, now + timeoutNanos);
  }

  /** Returns a deadline that waits for in-flight requests as long as they take. */
  public static DrainDeadline never(long now) {
    return after(now, ChronoUnit.CENTURIES.getDuration());
  }

  public DrainDeadline min(DrainDeadline other) {
    return new DrainDeadline(
        Alarm.earliest(graceEnd, other.graceEnd), Alarm.earliest(end, other.end));
  }

  /** Returns the last time at which a close can start and still end within the grace period. */
  public long lastStart() {
    return graceEnd - 4 * THROTTLE_NANOS;
  }

  /** Returns when a Fetch must be answered, so that its throttle fits into the grace period. */
  long fetchEnd() {
    return graceEnd - 2 * THROTTLE_NANOS;
  }

  /**
   * Returns how long a client's next connection may wait for the {@code acks=0} requests of a
   * connection that is half-closed now. The other half of the remaining grace period is left to
   * forward and drain the new connection, because a force-close would lose its requests.
   */
  public long maxBacklogWaitNanos(long now) {
    return Math.clamp((graceEnd - now) / 2, 0, QuiesceLimits.MAX_BACKLOG_WAIT.toNanos());
  }
}
