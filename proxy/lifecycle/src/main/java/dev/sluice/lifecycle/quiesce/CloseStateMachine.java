package dev.sluice.lifecycle.quiesce;

import dev.sluice.lifecycle.quiesce.ClientTraits.ThrottleBehavior;
import dev.sluice.lifecycle.quiesce.CloseState.AwaitingCommit;
import dev.sluice.lifecycle.quiesce.CloseState.AwaitingHandshake;
import dev.sluice.lifecycle.quiesce.CloseState.AwaitingThrottle;
import dev.sluice.lifecycle.quiesce.CloseState.Closed;
import dev.sluice.lifecycle.quiesce.CloseState.HalfClosed;
import dev.sluice.lifecycle.quiesce.CloseState.ReadsStopped;
import dev.sluice.lifecycle.quiesce.CloseState.ThrottleQueued;
import dev.sluice.lifecycle.quiesce.CloseState.Throttled;

/**
 * Decides how to close a client connection gracefully. All methods are pure functions.
 *
 * <p>Closing fails any request that the client has just sent. The proxy therefore sets {@code
 * throttle_time_ms} in a response, which makes the client pause (KIP-219), and sends EOF during
 * that pause. If the client does not pause, the proxy stops reading it instead. Either way:
 *
 * <ul>
 *   <li>Every forwarded request gets its response before the EOF, unless the deadline passes or the
 *       client is too slow to log in.
 *   <li>Once a request has not been forwarded, no later one that has a response is. None of them
 *       reaches Kafka, so the client's retries write no duplicates.
 *   <li>An {@code acks=0} request is always forwarded, because its client never resends it.
 * </ul>
 */
public final class CloseStateMachine {

  /** How late the timer may fire and still close the connection within the same throttle period. */
  private static final long LEEWAY_NANOS = QuiesceLimits.QUIET_PERIOD.toNanos() / 2;

  private CloseStateMachine() {}

  /**
   * Returns the first state.
   *
   * @param served whether the client has had a response, or has sent an {@code acks=0} request
   */
  public static CloseState start(ConnectionSnapshot connection, boolean served) {
    var client = connection.client();
    long now = connection.now();
    if (!served) {
      return new AwaitingHandshake();
    }
    if (client.throttleBehavior() == ThrottleBehavior.IGNORES) {
      return new ReadsStopped(now);
    }
    if (client.nextCommitAt().isPresent()) {
      long commitAt = client.nextCommitAt().getAsLong();
      if (commitAt - now <= client.idleNanos() + QuiesceLimits.COMMIT_RECONNECT_MARGIN.toNanos()) {
        return new AwaitingCommit(commitAt + QuiesceLimits.COMMIT_WAIT.toNanos());
      }
    }
    return new AwaitingThrottle(now);
  }

  /** Returns whether a request that has just been read is forwarded. Otherwise it is discarded. */
  public static boolean forwards(
      CloseState state, ConnectionSnapshot connection, RequestKind kind) {
    boolean brokerBlocked =
        connection.brokerBusyUntil()
                - Alarm.latest(connection.now(), connection.deadline().fetchEnd())
            > 0;
    return kind == RequestKind.ACKS_ZERO || (servesRequests(state) && !brokerBlocked);
  }

  private static boolean servesRequests(CloseState state) {
    return !(state instanceof ReadsStopped
        || state instanceof HalfClosed
        || state instanceof Closed);
  }

  /** Returns the state after a request, which the snapshot does not count yet. */
  public static CloseState onRequest(
      CloseState state, ConnectionSnapshot connection, RequestKind kind) {
    if (!servesRequests(state)) {
      return state;
    }
    if (kind == RequestKind.ACKS_ZERO) {
      return state instanceof AwaitingHandshake ? start(connection, true) : state;
    }
    // A throttle does not stop the requests that the client has already sent to a slow broker.
    boolean backlogged =
        connection.requestsInFlight() + 1 >= QuiesceLimits.MAX_IN_FLIGHT_WHILE_CLOSING;
    if (backlogged
        || !forwards(state, connection, kind)
        || ignoresThrottle(state, connection, kind)) {
      return new ReadsStopped(connection.now());
    }
    return state instanceof AwaitingCommit && kind == RequestKind.OFFSET_COMMIT
        ? new AwaitingThrottle(connection.now())
        : state;
  }

  /** Returns whether the client sent this request after it had seen the throttle. */
  private static boolean ignoresThrottle(
      CloseState state, ConnectionSnapshot connection, RequestKind kind) {
    var client = connection.client();
    if (!(state instanceof Throttled(long since, boolean inFetch))
        || connection.now() - since >= client.throttleNanos()) {
      return false;
    }
    // A client has one Fetch in flight, so it has read the previous response however near it is.
    return (inFetch && kind == RequestKind.FETCH)
        || (client.throttleBehavior() == ThrottleBehavior.UNKNOWN
            && connection.now() - since >= client.inTransitNanos());
  }

  /**
   * Returns the state at the start of a response. If it is {@link ThrottleQueued} with this
   * position, the response must carry {@link ClientTraits#throttleNanos}.
   *
   * @param canThrottle whether a throttle time in this response would pause a client
   */
  public static CloseState onResponse(
      CloseState state,
      ConnectionSnapshot connection,
      long position,
      RequestKind kind,
      boolean canThrottle) {
    if (state instanceof AwaitingHandshake && kind != RequestKind.HANDSHAKE) {
      state = start(connection, true);
    }
    boolean needsThrottle =
        state instanceof AwaitingThrottle
            || (state instanceof Throttled(long since, _)
                && connection.now() - since > connection.client().throttleNanos() / 2);
    return canThrottle && needsThrottle
        ? new ThrottleQueued(position, kind == RequestKind.FETCH)
        : state;
  }

  /** Returns the next step. Call after any traffic, and at {@link Step#wakeAt}. */
  public static Step<CloseState> advance(CloseState state, ConnectionSnapshot connection) {
    var alarm = new Alarm(connection);
    if (!(state instanceof Closed)
        && (alarm.isPast(connection.deadline().end()) || connection.isLoginOverdue(alarm))) {
      boolean forced = connection.loginDeadline().isEmpty() && isInterrupted(state, connection);
      return alarm.step(new Closed(forced), false);
    }
    var next = next(state, connection, alarm);
    if (!next.equals(state)) {
      return advance(next, connection);
    }
    // While reads are stopped, the client's other requests wait, so a Fetch gets little time.
    long fetchEnd =
        state instanceof ReadsStopped(long since)
            ? since + QuiesceLimits.SUSPENDED_FETCH_TIMEOUT.toNanos()
            : connection.deadline().fetchEnd();
    boolean canRespond = !(state instanceof HalfClosed || state instanceof Closed);
    return alarm.step(state, canRespond && connection.needsEarlyResponse(alarm, fetchEnd));
  }

  private static CloseState next(CloseState state, ConnectionSnapshot connection, Alarm alarm) {
    long now = connection.now();
    var deadline = connection.deadline();
    // A throttle period that has begun may still end the connection without canceling a request.
    if (servesRequests(state)
        && !(state instanceof Throttled)
        && alarm.isPast(deadline.graceEnd())) {
      return new ReadsStopped(now);
    }
    return switch (state) {
      case AwaitingHandshake _ ->
          connection.isIdle()
                  && alarm.isPast(
                      connection.lastActivityAt() + QuiesceLimits.HANDSHAKE_IDLE_TIMEOUT.toNanos())
              ? new HalfClosed(now)
              : state;
      case AwaitingCommit(long until) ->
          alarm.isPast(Alarm.earliest(until, deadline.lastStart()))
              ? new AwaitingThrottle(now)
              : state;
      case AwaitingThrottle(long since) ->
          mayCloseUnthrottled(since, connection, alarm) ? new HalfClosed(now) : state;
      case ThrottleQueued(long position, boolean inFetch) ->
          position < connection.writtenResponses() ? new Throttled(now, inFetch) : state;
      case Throttled throttled -> whileThrottled(throttled, connection, alarm);
      case ReadsStopped _ -> connection.hasNothingInFlight() ? new HalfClosed(now) : state;
      case HalfClosed(long since) ->
          hasFallenSilent(since, connection, alarm) ? new Closed(false) : state;
      case Closed _ -> state;
    };
  }

  /** Returns whether to give up on pausing a client that gets no response with a throttle time. */
  private static boolean mayCloseUnthrottled(
      long since, ConnectionSnapshot connection, Alarm alarm) {
    var client = connection.client();
    long giveUpAt = since + client.idleNanos();
    if (connection.requestsInFlight() > 0) {
      return false;
    }
    // The Java client cancels an acks=0 request that it queues just as the EOF arrives. That is
    // least likely right after it has sent one.
    boolean afterAcksZeroRequest =
        client.acksZeroProducer()
            && connection.lastActivityAt() - (giveUpAt - client.throttleNanos()) >= 0;
    if (connection.atFrameBoundary()) {
      long idleAt =
          connection.lastActivityAt()
              + client.idleNanos()
              + QuiesceLimits.IDLE_TIMEOUT_OFFSET.toNanos();
      return afterAcksZeroRequest
          || alarm.isPast(giveUpAt)
          || (connection.isIdle() && alarm.isPast(idleAt));
    }
    // A stream of acks=0 requests may never stop at a frame boundary, and is forwarded anyway.
    return connection.unwrittenAcksZero() > 0 && alarm.isPast(giveUpAt);
  }

  /**
   * The client must notice the throttle before the EOF, and the EOF before its pause ends. Closing
   * halfway through the pause leaves a slow client equal time for both.
   */
  private static CloseState whileThrottled(
      Throttled state, ConnectionSnapshot connection, Alarm alarm) {
    var client = connection.client();
    long until = state.since() + client.throttleNanos();
    if (alarm.isPast(until)) {
      return new AwaitingThrottle(connection.now());
    }
    long lastCloseAt = until - QuiesceLimits.CLOSE_MARGIN.toNanos();
    long arrivedBy = state.since() + Math.max(client.inTransitNanos(), client.throttleNanos() / 2);
    long quietAt = connection.lastActivityAt() + QuiesceLimits.QUIET_PERIOD.toNanos();
    long closeAt = Alarm.latest(Alarm.earliest(arrivedBy, lastCloseAt - LEEWAY_NANOS), quietAt);
    return connection.isIdle() && alarm.isPast(closeAt) && lastCloseAt - connection.now() >= 0
        ? new HalfClosed(connection.now())
        : state;
  }

  /**
   * Returns whether to close without the client's EOF. Closing any earlier would lose {@code
   * acks=0} requests, and another request would cause a reset that discards undelivered responses.
   */
  private static boolean hasFallenSilent(long since, ConnectionSnapshot connection, Alarm alarm) {
    long silentSince = Alarm.latest(since, connection.lastActivityAt());
    if (!alarm.isPast(silentSince + connection.client().halfCloseNanos())) {
      return false;
    }
    // No event reports the acknowledgement.
    alarm.wakeAt(connection.now() + QuiesceLimits.HALF_CLOSE_TIMEOUT.toNanos());
    return connection.outputAcknowledged()
        && connection.atFrameBoundary()
        && connection.unwrittenAcksZero() == 0;
  }

  private static boolean isInterrupted(CloseState state, ConnectionSnapshot connection) {
    // A client that was half-closed only just before the deadline has not held up the drain.
    return state instanceof HalfClosed(long since)
        ? connection.unwrittenAcksZero() > 0
            || !connection.atFrameBoundary()
            || connection.now() - since >= connection.client().halfCloseNanos()
        : !connection.isIdle();
  }
}
