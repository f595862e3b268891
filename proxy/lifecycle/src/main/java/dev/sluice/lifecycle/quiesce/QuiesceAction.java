package dev.sluice.lifecycle.quiesce;

/** A side effect that the runtime executes, in order, on a quiescing connection. */
public sealed interface QuiesceAction {

  /** Forwards the current request to the broker. */
  record Forward() implements QuiesceAction {}

  /** Holds the current request without forwarding it. {@link RespondLocally} follows later. */
  record Hold(long sequence) implements QuiesceAction {}

  /**
   * Leaves the current request and everything after it unread. The runtime reports it again after
   * {@link ResumeReading} or {@link ShutdownOutput}.
   */
  record Defer() implements QuiesceAction {}

  /** Reads and discards the current request without responding. */
  record Discard() implements QuiesceAction {}

  /**
   * Sends a local response, then reports {@link QuiesceEvent.ResponseQueued}. If the request was
   * forwarded, the broker's response is dropped later.
   *
   * @param throttleNanos the throttle time to set, or 0 for none
   */
  record RespondLocally(long sequence, long throttleNanos) implements QuiesceAction {}

  /** Forwards the current response unchanged. */
  record ForwardResponse(long sequence) implements QuiesceAction {}

  /** Forwards the current response with its {@code throttle_time_ms} replaced. */
  record ThrottleResponse(long sequence, long throttleNanos) implements QuiesceAction {}

  /** Drops the current response because the request was answered locally. */
  record DropResponse(long sequence) implements QuiesceAction {}

  /** Stops reading after the current frame. */
  record StopReading() implements QuiesceAction {}

  /** Resumes reading, starting with the deferred request. */
  record ResumeReading() implements QuiesceAction {}

  /** Switches the connection to the new generation. No requests are in flight. */
  record Switch() implements QuiesceAction {}

  /**
   * Shuts down output after pending writes and reads until EOF, starting with the deferred request.
   * The upstream connection stays open for late {@code acks=0} requests.
   */
  record ShutdownOutput() implements QuiesceAction {}

  /** Closes both channels after flushing pending upstream writes. */
  record Close() implements QuiesceAction {}

  /** Schedules {@link QuiesceEvent.TimerExpired}, replacing the previous timer. */
  record ScheduleTimer(long at) implements QuiesceAction {}
}
