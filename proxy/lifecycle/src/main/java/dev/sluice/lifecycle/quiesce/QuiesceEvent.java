package dev.sluice.lifecycle.quiesce;

import java.util.List;

/** An input to the state machine that quiesces a connection. */
public sealed interface QuiesceEvent {

  /** Returns the event time in nanoseconds. Must not precede the previous event. */
  long at();

  /**
   * The connection must start quiescing.
   *
   * @param inFlight the forwarded requests whose responses are not yet written, in request order
   * @param acksZeroCount the number of {@code acks=0} requests read but not yet written upstream
   * @param lastActivityAt the time of the last client read or write
   * @param atFrameBoundary see {@link BytesRead}
   * @param established whether the client has received a response beyond the handshake
   */
  record QuiesceRequested(
      long at,
      QuiesceOptions options,
      ClientTraits client,
      List<PendingRequest> inFlight,
      int acksZeroCount,
      long lastActivityAt,
      boolean atFrameBoundary,
      boolean established)
      implements QuiesceEvent {
    public QuiesceRequested {
      inFlight = List.copyOf(inFlight);
    }
  }

  /** An earlier deadline or a stronger mode applies, as when removal supersedes a reload. */
  record OptionsTightened(long at, QuiesceOptions options) implements QuiesceEvent {}

  /** A request header was read and nothing has been forwarded yet. */
  record RequestRead(long at, RequestSummary request) implements QuiesceEvent {}

  /** The header of a produce request with {@code acks=0} was read. */
  record AcksZeroRead(long at) implements QuiesceEvent {}

  /**
   * A read batch completed, or the deferred request was reported again.
   *
   * @param atFrameBoundary whether all bytes read belong to complete, reported requests
   */
  record BytesRead(long at, boolean atFrameBoundary) implements QuiesceEvent {}

  /** Requests with {@code acks=0} were completely written to the broker. */
  record AcksZeroWritten(long at, int count) implements QuiesceEvent {}

  /**
   * A response header arrived from the broker and nothing has been forwarded yet.
   *
   * @param supportsThrottle whether a throttle time in this response would pause the client
   * @param throttleNanos the throttle time set by the broker
   */
  record ResponseReceived(long at, long sequence, boolean supportsThrottle, long throttleNanos)
      implements QuiesceEvent {}

  /** The last byte of a broker or local response was passed to the client channel. */
  record ResponseQueued(long at, long sequence) implements QuiesceEvent {}

  /** All responses before the given sequence number were written to the client's socket. */
  record ResponsesWritten(long at, long endSequence) implements QuiesceEvent {}

  /** The timer fired. Early or spurious timers are harmless. */
  record TimerExpired(long at) implements QuiesceEvent {}

  /**
   * The client's host has received everything that was written, including the EOF that followed
   * {@link QuiesceAction.ShutdownOutput}. A runtime that has to poll for this can do so whenever
   * the timer fires.
   */
  record OutputAcknowledged(long at) implements QuiesceEvent {}

  /** The client shut down its output. */
  record ClientInputClosed(long at) implements QuiesceEvent {}

  /** The client channel closed. */
  record ClientDisconnected(long at) implements QuiesceEvent {}

  /** The upstream channel reached EOF or closed, other than as part of a switch. */
  record UpstreamClosed(long at) implements QuiesceEvent {}

  /**
   * The connection now uses the new generation.
   *
   * @param reconnected whether the upstream connection was replaced, so that its outstanding
   *     responses never arrive
   */
  record SwitchCompleted(long at, boolean reconnected) implements QuiesceEvent {}

  /**
   * The connection remains on the previous generation. If its upstream connection is closed, {@link
   * UpstreamClosed} follows.
   */
  record SwitchFailed(long at) implements QuiesceEvent {}
}
