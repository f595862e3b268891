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
   * @param oneWays the number of {@code acks=0} requests read but not yet written upstream
   * @param movedAt the time of the last client read or write
   * @param whole see {@link BytesRead}
   * @param greeted whether the client has received a response beyond the handshake
   */
  record Marked(
      long at,
      QuiesceOptions terms,
      ClientTraits client,
      List<PendingRequest> inFlight,
      int oneWays,
      long movedAt,
      boolean whole,
      boolean greeted)
      implements QuiesceEvent {
    public Marked {
      inFlight = List.copyOf(inFlight);
    }
  }

  /** An earlier deadline or a stronger mode applies, as when removal supersedes a reload. */
  record TermsTightened(long at, QuiesceOptions terms) implements QuiesceEvent {}

  /** A request header was read and nothing has been forwarded yet. */
  record RequestRead(long at, RequestSummary request) implements QuiesceEvent {}

  /** The header of a produce request with {@code acks=0} was read. */
  record OneWayRead(long at) implements QuiesceEvent {}

  /**
   * A read batch completed, or the deferred request was reported again.
   *
   * @param whole whether all bytes read belong to complete, reported requests
   */
  record BytesRead(long at, boolean whole) implements QuiesceEvent {}

  /** Requests with {@code acks=0} were completely written to the broker. */
  record OneWaysWritten(long at, int count) implements QuiesceEvent {}

  /**
   * A response header arrived from the broker and nothing has been forwarded yet.
   *
   * @param carriesThrottle whether a throttle time in this response would pause the client
   * @param throttle the throttle time set by the broker
   */
  record ResponseCame(long at, long number, boolean carriesThrottle, long throttle)
      implements QuiesceEvent {}

  /** The last byte of a broker or local response was passed to the client channel. */
  record Answered(long at, long number) implements QuiesceEvent {}

  /** All responses before the given sequence number were written to the client's socket. */
  record Written(long at, long upTo) implements QuiesceEvent {}

  /** The timer fired. Early or spurious timers are harmless. */
  record TimerRang(long at) implements QuiesceEvent {}

  /** The client shut down its output. */
  record ClientEnded(long at) implements QuiesceEvent {}

  /** The client channel closed. */
  record ClientLost(long at) implements QuiesceEvent {}

  /** The upstream channel reached EOF or closed, other than as part of a switch. */
  record UpstreamEnded(long at) implements QuiesceEvent {}

  /**
   * The connection now uses the new generation.
   *
   * @param renewed whether the upstream connection was replaced, so that its outstanding responses
   *     never arrive
   */
  record SwitchMade(long at, boolean renewed) implements QuiesceEvent {}

  /**
   * The connection remains on the previous generation. If its upstream connection is closed, {@link
   * UpstreamEnded} follows.
   */
  record SwitchFailed(long at) implements QuiesceEvent {}
}
