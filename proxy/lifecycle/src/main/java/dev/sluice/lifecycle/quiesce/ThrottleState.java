package dev.sluice.lifecycle.quiesce;

/** The state of the KIP-219 throttle applied to a client. */
public sealed interface ThrottleState {

  /** The client has not been throttled. */
  record None() implements ThrottleState {}

  /** The throttle is set in a response that has not been written yet. */
  record Asked(long number, long length) implements ThrottleState {}

  /**
   * The response was written. The client starts pausing when it reads it, so {@code until} is a
   * lower bound.
   *
   * @param since when the response was written or reading last resumed
   */
  record Running(long since, long until) implements ThrottleState {}

  /** Returns the remaining throttle time, which is the full duration while pending. */
  default long left(long at) {
    return switch (this) {
      case None _ -> 0;
      case Asked asked -> asked.length;
      case Running running -> Math.max(0, running.until - at);
    };
  }

  /** Activates a pending throttle if its response precedes the given sequence number. */
  default ThrottleState written(long upTo, long at) {
    return this instanceof Asked(long number, long length) && number < upTo
        ? new Running(at, at + length)
        : this;
  }

  /** Resets the start time, because requests read from now on may predate the throttle. */
  default ThrottleState unreadUntil(long at) {
    return this instanceof Running running ? new Running(at, running.until) : this;
  }
}
