package dev.sluice.lifecycle.quiesce;

/** The state of the KIP-219 throttle applied to a client. */
public sealed interface ThrottleState {

  /** The client has not been throttled. */
  record None() implements ThrottleState {}

  /**
   * The throttle is set in a response that has not been written yet.
   *
   * @param inFetchResponse whether that is a Fetch response
   */
  record Pending(long sequence, long durationNanos, boolean inFetchResponse)
      implements ThrottleState {}

  /**
   * The response was written. The client starts pausing when it reads it, so {@code until} is a
   * lower bound.
   *
   * @param since when the response was written or reading last resumed
   * @param inFetchResponse whether it was a Fetch response
   */
  record Active(long since, long until, boolean inFetchResponse) implements ThrottleState {}

  /** Returns the remaining throttle time, which is the full duration while pending. */
  default long remainingNanos(long now) {
    return switch (this) {
      case None _ -> 0;
      case Pending pending -> pending.durationNanos;
      case Active active -> Math.max(0, active.until - now);
    };
  }

  /** Activates a pending throttle if its response precedes the given sequence number. */
  default ThrottleState onResponsesWritten(long endSequence, long now) {
    return this instanceof Pending(long sequence, long durationNanos, boolean inFetchResponse)
            && sequence < endSequence
        ? new Active(now, now + durationNanos, inFetchResponse)
        : this;
  }

  /** Resets the start time, because requests read from now on may predate the throttle. */
  default ThrottleState onReadResumed(long now) {
    return this instanceof Active active
        ? new Active(now, active.until, active.inFetchResponse)
        : this;
  }
}
