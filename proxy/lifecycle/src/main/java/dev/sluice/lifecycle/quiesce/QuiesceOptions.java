package dev.sluice.lifecycle.quiesce;

import java.time.Duration;
import java.time.temporal.ChronoUnit;

/**
 * The mode and timing for quiescing a connection. All times are in nanoseconds.
 *
 * @param throttleNanos the time for which the client is throttled
 * @param graceDeadline the end of the grace period, after which new requests are rejected
 * @param deadline when the connection is force-closed
 */
public record QuiesceOptions(
    QuiesceMode mode, long throttleNanos, long graceDeadline, long deadline) {

  /** The ways to quiesce a connection, from weakest to strongest. */
  public enum QuiesceMode {
    /** Switches generations between requests, keeping the client connection. */
    SWITCH,
    /** Throttles the client and closes its connection during the throttle period. */
    THROTTLE_AND_CLOSE;

    /** Returns whether the client connection stays open. */
    public boolean keepsClientConnection() {
      return this != THROTTLE_AND_CLOSE;
    }

    private QuiesceMode max(QuiesceMode other) {
      return compareTo(other) >= 0 ? this : other;
    }
  }

  public QuiesceOptions {
    long min = QuiesceLimits.MIN_THROTTLE_TIME.toNanos();
    long max = QuiesceLimits.MAX_THROTTLE_TIME.toNanos();
    if (throttleNanos < min || throttleNanos > max) {
      throw new IllegalArgumentException(
          "Throttle time must be between %dms and %dms, but is %dms"
              .formatted(
                  QuiesceLimits.MIN_THROTTLE_TIME.toMillis(),
                  QuiesceLimits.MAX_THROTTLE_TIME.toMillis(),
                  Duration.ofNanos(throttleNanos).toMillis()));
    }
    if (deadline - graceDeadline < 0) {
      throw new IllegalArgumentException(
          "The grace period ends %dns after the deadline".formatted(graceDeadline - deadline));
    }
  }

  /**
   * Creates options whose grace period ends two seconds before the deadline, or halfway through a
   * short drain.
   *
   * @param now the start time of the drain
   */
  public static QuiesceOptions of(
      QuiesceMode mode, Duration throttleTime, long now, Duration drainTimeout) {
    long timeout = drainTimeout.toNanos();
    long finalPeriod = Math.min(QuiesceLimits.MAX_FINAL_PERIOD.toNanos(), timeout / 2);
    return new QuiesceOptions(
        mode, throttleTime.toNanos(), now + timeout - finalPeriod, now + timeout);
  }

  /** Merges two sets of options, taking the stronger mode and the earlier deadlines. */
  QuiesceOptions tightenedBy(QuiesceOptions other) {
    boolean earlierDeadline = other.deadline - deadline < 0;
    long earliestGrace =
        other.graceDeadline - graceDeadline < 0 ? other.graceDeadline : graceDeadline;
    return new QuiesceOptions(
        mode.max(other.mode),
        other.throttleNanos,
        earliestGrace,
        earlierDeadline ? other.deadline : deadline);
  }

  /** Returns a copy with a different mode. */
  public QuiesceOptions withMode(QuiesceMode other) {
    return new QuiesceOptions(other, throttleNanos, graceDeadline, deadline);
  }

  /** Returns a copy that waits for in-flight requests as long as they take. */
  public QuiesceOptions withoutDeadline() {
    long never = deadline + ChronoUnit.CENTURIES.getDuration().toNanos();
    return new QuiesceOptions(mode, throttleNanos, never, never);
  }

  /**
   * Returns how long a client's next connection may wait for the {@code acks=0} requests of a
   * connection that is half-closed now. The other half of the remaining grace period is left to
   * forward and drain the new connection, because a force-close would lose its requests.
   */
  public long maxBacklogWaitNanos(long now) {
    return Math.clamp((graceDeadline - now) / 2, 0, QuiesceLimits.MAX_BACKLOG_WAIT.toNanos());
  }

  /** Returns when fetches must complete to leave time for throttling within the grace period. */
  long fetchDeadline() {
    return graceDeadline - 2 * throttleNanos;
  }
}
