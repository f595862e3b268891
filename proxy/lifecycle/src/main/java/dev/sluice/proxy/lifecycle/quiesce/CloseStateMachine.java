// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle.quiesce;

import dev.sluice.proxy.lifecycle.quiesce.ClientTraits.ThrottleBehavior;
import dev.sluice.proxy.lifecycle.quiesce.CloseState.AwaitingCommit;
import dev.sluice.proxy.lifecycle.quiesce.CloseState.AwaitingHandshake;
import dev.sluice.proxy.lifecycle.quiesce.CloseState.AwaitingThrottle;
import dev.sluice.proxy.lifecycle.quiesce.CloseState.Closed;
import dev.sluice.proxy.lifecycle.quiesce.CloseState.HalfClosed;
import dev.sluice.proxy.lifecycle.quiesce.CloseState.ReadsStopped;
import dev.sluice.proxy.lifecycle.quiesce.CloseState.ThrottleQueued;
import dev.sluice.proxy.lifecycle.quiesce.CloseState.Throttled;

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
      long closeAndReconnectNanos =
          client.idleNanos() + QuiesceLimits.COMMIT_RECONNECT_MARGIN.toNanos();
      if (commitAt - now <= closeAndReconnectNanos) {
        // If the connection closed now, the consumer could not reconnect in time for its next
        // offset commit. Let that commit complete, and then close the connection.
        return new AwaitingCommit(commitAt + QuiesceLimits.COMMIT_WAIT.toNanos());
      }
    }
    return new AwaitingThrottle(now);
  }

  /** Returns whether a request that has just been read is forwarded. Otherwise it is discarded. */
  public static boolean forwards(
      CloseState state, ConnectionSnapshot connection, RequestKind kind) {
    if (kind == RequestKind.ACKS_ZERO) {
      return true;
    }
    // The broker may still hold a Fetch that the proxy has answered. A request would wait behind
    // that Fetch, so it is forwarded only if the broker will be free in time.
    long neededBy = Alarm.latest(connection.now(), connection.deadline().fetchEnd());
    boolean brokerFreeInTime = connection.brokerBusyUntil() - neededBy <= 0;
    return servesRequests(state) && brokerFreeInTime;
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
      return state instanceof AwaitingHandshake ? start(connection, /* served= */ true) : state;
    }
    // A throttle does not stop the requests that the client has already sent to a slow broker.
    boolean backlogged =
        connection.requestsInFlight() + 1 >= QuiesceLimits.MAX_IN_FLIGHT_WHILE_CLOSING;
    if (backlogged
        || !forwards(state, connection, kind)
        || ignoresThrottle(state, connection, kind)) {
      return new ReadsStopped(connection.now());
    }
    if (state instanceof AwaitingCommit && kind == RequestKind.OFFSET_COMMIT) {
      return new AwaitingThrottle(connection.now());
    }
    return state;
  }

  /** Returns whether the client sent this request after it had seen the throttle. */
  private static boolean ignoresThrottle(
      CloseState state, ConnectionSnapshot connection, RequestKind kind) {
    if (!(state instanceof Throttled throttled)) {
      return false;
    }
    var client = connection.client();
    long elapsedNanos = connection.now() - throttled.since();
    if (elapsedNanos >= client.throttleNanos()) {
      return false; // The pause is over.
    }
    if (throttled.inFetch() && kind == RequestKind.FETCH) {
      // The throttle time was in a Fetch response, and a client reads that response before its next
      // Fetch. This client has therefore seen the throttle time and ignored it.
      return true;
    }
    boolean mayHaveBeenInTransit = elapsedNanos < client.inTransitNanos();
    return client.throttleBehavior() == ThrottleBehavior.UNKNOWN && !mayHaveBeenInTransit;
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
      state = start(connection, /* served= */ true);
    }
    // The proxy sends a throttle time on purpose, so that the client pauses and has no request in
    // flight when the connection closes. If half of the pause has passed, the client might resume
    // before the close, so throttle it again.
    boolean pauseHalfOver =
        state instanceof Throttled(long since, _)
            && connection.now() - since > connection.client().throttleNanos() / 2;
    boolean needsThrottle = state instanceof AwaitingThrottle || pauseHalfOver;
    if (canThrottle && needsThrottle) {
      return new ThrottleQueued(position, kind == RequestKind.FETCH);
    }
    return state;
  }

  /** Returns the next step. Call after any traffic, and at {@link Step#wakeAt}. */
  public static Step<CloseState> advance(CloseState state, ConnectionSnapshot connection) {
    var alarm = new Alarm(connection);
    if (!(state instanceof Closed) && isOutOfTime(connection, alarm)) {
      // A client that has not logged in loses nothing, so its close does not count as forced.
      boolean loggingIn = connection.loginDeadline().isPresent();
      boolean forced = !loggingIn && isInterrupted(state, connection);
      return alarm.step(new Closed(forced), /* respondEarly= */ false);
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

  private static boolean isOutOfTime(ConnectionSnapshot connection, Alarm alarm) {
    return alarm.isPast(connection.deadline().end()) || connection.isLoginOverdue(alarm);
  }

  /** Makes at most one transition. Returns the same state if the connection must keep waiting. */
  private static CloseState next(CloseState state, ConnectionSnapshot connection, Alarm alarm) {
    long now = connection.now();
    var deadline = connection.deadline();
    // Stop reading requests when the drain's grace period ends. The exception is a client that is
    // waiting out a throttle time, because its connection may still close without failing a
    // request.
    boolean mustStopAfterGrace = servesRequests(state) && !(state instanceof Throttled);
    if (mustStopAfterGrace && alarm.isPast(deadline.graceEnd())) {
      return new ReadsStopped(now);
    }
    return switch (state) {
      case AwaitingHandshake _ -> isHandshakeIdle(connection, alarm) ? new HalfClosed(now) : state;
      case AwaitingCommit(long until) -> {
        long giveUpAt = Alarm.earliest(until, deadline.lastStart());
        yield alarm.isPast(giveUpAt) ? new AwaitingThrottle(now) : state;
      }
      case AwaitingThrottle(long since) ->
          mayCloseUnthrottled(since, connection, alarm) ? new HalfClosed(now) : state;
      case ThrottleQueued(long position, boolean inFetch) -> {
        boolean written = position < connection.writtenResponses();
        yield written ? new Throttled(now, inFetch) : state;
      }
      case Throttled throttled -> whileThrottled(throttled, connection, alarm);
      case ReadsStopped _ -> connection.hasNothingInFlight() ? new HalfClosed(now) : state;
      case HalfClosed(long since) ->
          hasFallenSilent(since, connection, alarm) ? new Closed(/* forced= */ false) : state;
      case Closed _ -> state;
    };
  }

  private static boolean isHandshakeIdle(ConnectionSnapshot connection, Alarm alarm) {
    long idleAt = connection.lastActivityAt() + QuiesceLimits.HANDSHAKE_IDLE_TIMEOUT.toNanos();
    return connection.isIdle() && alarm.isPast(idleAt);
  }

  /** Returns whether to give up on pausing a client that gets no response with a throttle time. */
  private static boolean mayCloseUnthrottled(
      long since, ConnectionSnapshot connection, Alarm alarm) {
    var client = connection.client();
    long giveUpAt = since + client.idleNanos();
    if (connection.requestsInFlight() > 0) {
      return false;
    }
    if (!connection.atFrameBoundary()) {
      // A stream of acks=0 requests may never stop at a frame boundary, and is forwarded anyway.
      return connection.unwrittenAcksZero() > 0 && alarm.isPast(giveUpAt);
    }
    // The Java producer loses an acks=0 request that it queues just as the connection closes. That
    // is least likely right after it has sent a request. So if the wait for an idle moment is
    // nearly over, close as soon as the producer has sent something.
    long nearEndAt = giveUpAt - client.throttleNanos();
    if (client.acksZeroProducer() && connection.lastActivityAt() - nearEndAt >= 0) {
      return true;
    }
    if (alarm.isPast(giveUpAt)) {
      return true;
    }
    long idleTimeoutNanos = client.idleNanos() + QuiesceLimits.IDLE_TIMEOUT_OFFSET.toNanos();
    return connection.isIdle() && alarm.isPast(connection.lastActivityAt() + idleTimeoutNanos);
  }

  /**
   * Decides when to send EOF to a pausing client. The client must notice the throttle before the
   * EOF, and the EOF before its pause ends. Closing halfway through the pause leaves a slow client
   * equal time for both.
   */
  private static CloseState whileThrottled(
      Throttled state, ConnectionSnapshot connection, Alarm alarm) {
    var client = connection.client();
    long pauseEnd = state.since() + client.throttleNanos();
    if (alarm.isPast(pauseEnd)) {
      return new AwaitingThrottle(connection.now()); // This pause was missed, so start another.
    }
    if (!connection.isIdle()) {
      return state;
    }
    // Wait for half of the pause, or longer if earlier requests may still be on their way.
    long waitNanos = Math.max(client.inTransitNanos(), client.throttleNanos() / 2);
    long lastChanceAt = pauseEnd - QuiesceLimits.CLOSE_MARGIN.toNanos();
    long preferredAt = Alarm.earliest(state.since() + waitNanos, lastChanceAt - LEEWAY_NANOS);
    long quietAt = connection.lastActivityAt() + QuiesceLimits.QUIET_PERIOD.toNanos();
    if (!alarm.isPast(Alarm.latest(preferredAt, quietAt))) {
      return state;
    }
    boolean tooLate = lastChanceAt - connection.now() < 0;
    return tooLate ? state : new HalfClosed(connection.now());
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
    // No event reports that the client's host has acknowledged our output, so poll for it.
    alarm.wakeAt(connection.now() + QuiesceLimits.HALF_CLOSE_TIMEOUT.toNanos());
    return connection.outputAcknowledged()
        && connection.atFrameBoundary()
        && connection.unwrittenAcksZero() == 0;
  }

  /** Returns whether closing now counts as a force-close, because the client has not finished. */
  private static boolean isInterrupted(CloseState state, ConnectionSnapshot connection) {
    if (!(state instanceof HalfClosed(long since))) {
      return !connection.isIdle();
    }
    boolean losesRequest = connection.unwrittenAcksZero() > 0 || !connection.atFrameBoundary();
    // A client that was half-closed only just before the deadline has not held up the drain.
    boolean hadTimeToClose = connection.now() - since >= connection.client().halfCloseNanos();
    return losesRequest || hadTimeToClose;
  }
}
