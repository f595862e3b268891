package dev.sluice.lifecycle.quiesce;

import java.time.Duration;

/**
 * The mode and timing for quiescing a connection. All times are in nanoseconds.
 *
 * @param pause the time for which the client is throttled
 * @param grace the end of the grace period, after which new requests are rejected
 * @param deadline when the connection is force-closed
 */
public record QuiesceOptions(Way way, long pause, long grace, long deadline) {

  /** The ways to quiesce a connection, from weakest to strongest. */
  public enum Way {
    /** Switches generations between requests, keeping the client and upstream connections. */
    BETWEEN,
    /** Switches generations between requests and replaces the upstream connection. */
    IN_PLACE,
    /** Throttles the client and closes its connection during the throttle period. */
    PAUSE_AND_CLOSE;

    /** Returns whether the client connection stays open. */
    public boolean stays() {
      return this != PAUSE_AND_CLOSE;
    }

    private Way orStronger(Way other) {
      return compareTo(other) >= 0 ? this : other;
    }
  }

  public QuiesceOptions {
    long least = QuiesceLimits.MIN_PAUSE.toNanos();
    long most = QuiesceLimits.MAX_PAUSE.toNanos();
    if (pause < least || pause > most) {
      throw new IllegalArgumentException(
          "expected a pause from %s to %s, found %s; choose one within"
              .formatted(
                  QuiesceLimits.MIN_PAUSE, QuiesceLimits.MAX_PAUSE, Duration.ofNanos(pause)));
    }
    if (deadline - grace < 0) {
      throw new IllegalArgumentException(
          "expected the grace to end by the deadline, found it %d ns later"
              .formatted(grace - deadline));
    }
  }

  /**
   * Creates options whose grace period ends two seconds before the deadline, or halfway through a
   * short drain.
   *
   * @param now the start time of the drain
   */
  public static QuiesceOptions of(Way way, Duration pause, long now, Duration drainTimeout) {
    long timeout = drainTimeout.toNanos();
    long lastPart = Math.min(QuiesceLimits.MAX_LAST_PART.toNanos(), timeout / 2);
    return new QuiesceOptions(way, pause.toNanos(), now + timeout - lastPart, now + timeout);
  }

  /** Merges two sets of options, taking the stronger mode and the earlier deadlines. */
  QuiesceOptions tightenedBy(QuiesceOptions other) {
    boolean nearer = other.deadline - deadline < 0;
    long sooner = other.grace - grace < 0 ? other.grace : grace;
    return new QuiesceOptions(
        way.orStronger(other.way), other.pause, sooner, nearer ? other.deadline : deadline);
  }

  /** Returns a copy with a different mode. */
  public QuiesceOptions by(Way other) {
    return new QuiesceOptions(other, pause, grace, deadline);
  }

  /**
   * Returns options for closing a connection that could not switch within the grace period. Half of
   * the remaining time becomes its new grace period.
   */
  QuiesceOptions lastPart() {
    return new QuiesceOptions(Way.PAUSE_AND_CLOSE, pause, grace + (deadline - grace) / 2, deadline);
  }

  /** Returns when fetches must complete to leave time for throttling within the grace period. */
  long pollsEndBy() {
    return grace - 2 * pause;
  }
}
