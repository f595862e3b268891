package dev.sluice.lifecycle.quiesce;

import dev.sluice.lifecycle.quiesce.ClientTraits.ThrottleBehavior;
import dev.sluice.lifecycle.quiesce.PendingRequest.Stage;
import dev.sluice.lifecycle.quiesce.QuiesceOptions.QuiesceMode;
import dev.sluice.lifecycle.quiesce.RequestSummary.Kind;
import dev.sluice.lifecycle.quiesce.RequestSummary.LateRequestPolicy;
import java.util.OptionalLong;

/**
 * Decides, after each event, the next step in closing a client connection or switching it to a new
 * generation.
 *
 * <p>Closing a connection fails any request that the client has just sent. The proxy therefore sets
 * {@code throttle_time_ms} in a response, which makes the client pause (KIP-219), and half-closes
 * the connection (sends EOF but keeps reading) during that pause. To switch a connection instead,
 * it stops reading and waits for the outstanding responses.
 *
 * <p>Two deadlines apply. When the grace period ends, the proxy starts to reject new requests. At
 * the drain deadline, it closes the connection even if requests are in flight.
 *
 * <p>A local response is one that the proxy creates itself: an empty fetch response or a retriable
 * error. It is an early response if the request is still waiting at the broker.
 */
final class QuiescePhaseRules {

  /** How late the timer may fire and still close the connection within the same throttle period. */
  private static final long LEEWAY_NANOS = QuiesceLimits.QUIET_PERIOD.toNanos() / 2;

  private QuiescePhaseRules() {}

  static void enterInitialPhase(QuiesceResultBuilder builder) {
    if (builder.options.mode().keepsClientConnection()) {
      builder.stopReading(QuiescePhase.AWAITING_IN_FLIGHT, QuiesceReason.AWAITING_IN_FLIGHT);
    } else if (!builder.established) {
      builder.enter(QuiescePhase.HANDSHAKING, QuiesceReason.AWAITING_HANDSHAKE);
    } else if (builder.client.throttleBehavior() == ThrottleBehavior.IGNORES) {
      builder.stopReading(QuiescePhase.READ_SUSPENDED, QuiesceReason.THROTTLE_IGNORED);
    } else if (isCommitDue(builder)) {
      builder.enter(QuiescePhase.AWAITING_COMMIT, QuiesceReason.AWAITING_COMMIT);
    } else {
      builder.enter(QuiescePhase.AWAITING_THROTTLE, QuiesceReason.AWAITING_THROTTLE);
    }
  }

  /**
   * Returns whether an offset commit is expected soon. A Java consumer fails {@code commitAsync}
   * from the throttle until it has reconnected to its coordinator, so the safest time to close the
   * connection is right after a commit.
   */
  private static boolean isCommitDue(QuiesceResultBuilder builder) {
    var nextCommitAt = builder.client.nextCommitAt();
    long leadNanos = idleTimeoutNanos(builder) + QuiesceLimits.COMMIT_RECONNECT_MARGIN.toNanos();
    return nextCommitAt.isPresent()
        && builder.isPast(nextCommitAt.getAsLong() - leadNanos)
        && !builder.isPast(commitWaitDeadline(builder));
  }

  /** Returns when to stop waiting for the expected commit, leaving time to close the connection. */
  static long commitWaitDeadline(QuiesceResultBuilder builder) {
    long overdueAt =
        builder.client.nextCommitAt().orElseThrow() + QuiesceLimits.COMMIT_WAIT.toNanos();
    long latest = DrainOrder.quiesceAllDeadline(builder.options);
    return overdueAt - latest < 0 ? overdueAt : latest;
  }

  static void onCommit(QuiesceResultBuilder builder) {
    builder.client = builder.client.withNextCommitAt(OptionalLong.empty());
    if (builder.phase == QuiescePhase.AWAITING_COMMIT) {
      enterInitialPhase(builder);
    }
  }

  static void onEstablished(QuiesceResultBuilder builder) {
    if (builder.phase == QuiescePhase.HANDSHAKING) {
      enterInitialPhase(builder);
    }
  }

  /**
   * Half-closes an {@code acks=0} producer right after a request, if the wait for a throttle is in
   * its last period. The Java client cancels a request that it queues just as the EOF arrives, and
   * that is least likely when it has just sent one.
   */
  static void onBytesRead(QuiesceResultBuilder builder) {
    if (builder.phase == QuiescePhase.AWAITING_THROTTLE
        && builder.client.acksZeroProducer()
        && builder.atFrameBoundary
        && builder.inFlight.isEmpty()
        && !builder.clientInputClosed
        && builder.isPast(throttleWaitDeadline(builder) - builder.throttleNanos())) {
      builder.halfClose(QuiesceOutcome.QUIESCED, QuiesceReason.ACKS_ZERO_REQUEST_READ);
    }
  }

  static void advance(QuiesceResultBuilder builder) {
    if (builder.phase == QuiescePhase.HALF_CLOSED) {
      maybeCloseHalfClosed(builder);
    } else if (builder.phase != QuiescePhase.CLOSED && builder.phase != QuiescePhase.SWITCHED) {
      maybeChangePhase(builder);
      builder
          .head()
          .filter(head -> !builder.isBeingRead(head))
          .ifPresent(head -> maybeRespondLocally(builder, head));
      maybeResumeReading(builder);
      maybeComplete(builder);
      maybeForceClose(builder);
    }
    if (builder.phase != QuiescePhase.CLOSED && builder.phase != QuiescePhase.SWITCHED) {
      builder.scheduleTimer(QuiesceDeadlines.next(builder));
    }
  }

  private static void maybeChangePhase(QuiesceResultBuilder builder) {
    boolean graceExpired = builder.isPast(builder.options.graceDeadline());
    if (builder.phase == QuiescePhase.AWAITING_COMMIT && !isCommitDue(builder)) {
      enterInitialPhase(builder);
    }
    if (builder.isIn(
            QuiescePhase.HANDSHAKING, QuiescePhase.AWAITING_THROTTLE, QuiescePhase.THROTTLED)
        && graceExpired) {
      builder.enter(QuiescePhase.REJECTING, QuiesceReason.GRACE_EXPIRED);
    } else if (builder.phase == QuiescePhase.AWAITING_THROTTLE
        && builder.throttle.remainingNanos(builder.now) > 0) {
      builder.enter(QuiescePhase.THROTTLED, QuiesceReason.THROTTLED);
    } else if (builder.phase == QuiescePhase.THROTTLED
        && builder.throttle.remainingNanos(builder.now) == 0) {
      builder.enter(QuiescePhase.AWAITING_THROTTLE, QuiesceReason.AWAITING_THROTTLE);
    }
  }

  private static void maybeRespondLocally(QuiesceResultBuilder builder, PendingRequest head) {
    if (head.stage() == Stage.HELD && builder.isPast(head.respondAt())) {
      respondLocally(builder, head);
    } else if (head.stage() == Stage.FORWARDED && shouldRespondEarly(builder, head)) {
      builder.earlyResponses.add(head);
      respondLocally(builder, head);
    }
  }

  /**
   * Resumes reading once no request is waiting for a local response. Reading was paused so that the
   * next request would not overtake those requests.
   */
  private static void maybeResumeReading(QuiesceResultBuilder builder) {
    if (!(builder.deferred instanceof DeferredRequest.None)
        && !builder.hasRequestIn(Stage.HELD)
        && !builder.isIn(
            QuiescePhase.AWAITING_IN_FLIGHT, QuiescePhase.SWITCHING, QuiescePhase.READ_SUSPENDED)) {
      builder.resumeReading();
    }
  }

  /**
   * Returns whether the request that is being read already needs an early response. The connection
   * has not registered the request yet, so a zero-delay timer sends the response.
   */
  static boolean needsImmediateTimer(QuiesceResultBuilder builder, PendingRequest head) {
    return builder.isBeingRead(head)
        && head.stage() == Stage.FORWARDED
        && shouldRespondEarly(builder, head);
  }

  private static boolean shouldRespondEarly(QuiesceResultBuilder builder, PendingRequest head) {
    if (head.request().latePolicy() != LateRequestPolicy.RESPOND_LOCALLY) {
      return false;
    }
    return switch (head.request().kind()) {
      case FETCH ->
          builder.phase != QuiescePhase.AWAITING_COMMIT
              && (builder.isPast(fetchDeadline(builder))
                  || head.mayWaitBeyond(fetchDeadline(builder))
                  || (head.mayWaitBeyond(longFetchDeadline(head))
                      && builder.isPast(longFetchDeadline(head))));
      case GROUP_WAIT -> builder.isPast(builder.options.graceDeadline());
      case ORDINARY, OFFSET_COMMIT, SHARE_FETCH, HANDSHAKE -> false;
    };
  }

  /**
   * Returns when the proxy stops waiting for the broker and answers a fetch itself. It waits only
   * briefly while reads are suspended, because the client's other requests are blocked.
   */
  static long fetchDeadline(QuiesceResultBuilder builder) {
    return builder.isIn(QuiescePhase.AWAITING_IN_FLIGHT, QuiescePhase.READ_SUSPENDED)
        ? builder.phaseSince() + QuiesceLimits.SUSPENDED_FETCH_TIMEOUT.toNanos()
        : builder.options.fetchDeadline();
  }

  /** Returns when the proxy answers a long poll, so that an idle consumer cannot delay a drain. */
  static long longFetchDeadline(PendingRequest fetch) {
    return fetch.readAt() + QuiesceLimits.LONG_FETCH_TIMEOUT.toNanos();
  }

  private static void respondLocally(QuiesceResultBuilder builder, PendingRequest head) {
    var request = head.request();
    builder.setStage(head, Stage.RESPONDING);
    boolean shouldThrottle =
        request.supportsThrottle()
            && builder.options.mode() == QuiesceMode.THROTTLE_AND_CLOSE
            && (request.isFetch() || builder.needsThrottle());
    long throttleNanos = shouldThrottle ? builder.throttleNanos() : 0;
    if (shouldThrottle) {
      builder.throttle =
          new ThrottleState.Pending(
              request.sequence(), throttleNanos, request.kind() == Kind.FETCH);
      builder.counters.recordThrottledResponse();
    }
    if (request.isFetch()) {
      builder.counters.recordEarlyResponse();
    } else {
      builder.counters.recordRejected(request);
    }
    builder.addAction(
        request.isFetch() ? QuiesceReason.EARLY_FETCH_RESPONSE : QuiesceReason.REJECTED,
        new QuiesceAction.RespondLocally(request.sequence(), throttleNanos));
  }

  private static void maybeComplete(QuiesceResultBuilder builder) {
    if (!builder.isEmpty()) {
      maybeHalfCloseAcksZeroClient(builder);
      return;
    }
    if (builder.clientInputClosed) {
      builder.recordInFlightLost();
      builder.close(QuiesceOutcome.CLIENT_CLOSED, QuiesceReason.CLIENT_CLOSED);
    } else if (builder.upstreamClosed) {
      builder.halfClose(QuiesceOutcome.UPSTREAM_LOST, QuiesceReason.UPSTREAM_LOST);
    } else if (builder.atFrameBoundary) {
      maybeCompleteAtFrameBoundary(builder);
    }
  }

  /**
   * Half-closes a client that sends {@code acks=0} requests continuously, and so is never idle and
   * cannot be throttled. This is safe because such requests are still forwarded afterwards.
   */
  private static void maybeHalfCloseAcksZeroClient(QuiesceResultBuilder builder) {
    if (!builder.inFlight.isEmpty() || builder.clientInputClosed || builder.upstreamClosed) {
      return;
    }
    if (isThrottleWaitExpired(builder)) {
      builder.halfClose(QuiesceOutcome.QUIESCED, QuiesceReason.THROTTLE_WAIT_EXPIRED);
    } else if (builder.phase == QuiescePhase.REJECTING) {
      builder.halfClose(quiescedOutcome(builder), QuiesceReason.NOTHING_IN_FLIGHT);
    }
  }

  private static boolean isThrottleWaitExpired(QuiesceResultBuilder builder) {
    return builder.phase == QuiescePhase.AWAITING_THROTTLE
        && builder.isPast(throttleWaitDeadline(builder));
  }

  /**
   * Returns when to give up on pausing the client, which requires a response that has a {@code
   * throttle_time_ms} field.
   */
  static long throttleWaitDeadline(QuiesceResultBuilder builder) {
    return builder.phaseSince() + idleTimeoutNanos(builder);
  }

  private static long idleTimeoutNanos(QuiesceResultBuilder builder) {
    return QuiesceLimits.IDLE_THROTTLE_PERIODS * builder.throttleNanos();
  }

  private static void maybeCompleteAtFrameBoundary(QuiesceResultBuilder builder) {
    switch (builder.phase) {
      case AWAITING_IN_FLIGHT ->
          builder.enter(
              QuiescePhase.SWITCHING, QuiesceReason.READY_TO_SWITCH, new QuiesceAction.Switch());
      case READ_SUSPENDED ->
          builder.halfClose(QuiesceOutcome.CLOSED_UNREAD, QuiesceReason.NOTHING_IN_FLIGHT);
      case HANDSHAKING, AWAITING_THROTTLE -> {
        if (builder.isPast(idleAt(builder))) {
          builder.halfClose(QuiesceOutcome.QUIESCED, QuiesceReason.IDLE);
        } else if (isThrottleWaitExpired(builder)) {
          builder.halfClose(QuiesceOutcome.QUIESCED, QuiesceReason.THROTTLE_WAIT_EXPIRED);
        }
      }
      case THROTTLED -> maybeHalfCloseWhileThrottled(builder);
      case REJECTING -> {
        if (isHonoringThrottle(builder)) {
          maybeHalfCloseWhileThrottled(builder);
        } else {
          builder.halfClose(quiescedOutcome(builder), QuiesceReason.NOTHING_IN_FLIGHT);
        }
      }
      case OPEN, AWAITING_COMMIT, SWITCHING, SWITCHED, HALF_CLOSED, CLOSED -> {}
    }
  }

  private static QuiesceOutcome quiescedOutcome(QuiesceResultBuilder builder) {
    return builder.counters.hasRejected()
        ? QuiesceOutcome.REJECTED_THEN_QUIESCED
        : QuiesceOutcome.QUIESCED;
  }

  private static void maybeHalfCloseWhileThrottled(QuiesceResultBuilder builder) {
    if (builder.throttle instanceof ThrottleState.Active(_, long until, _)
        && builder.isPast(earliestCloseAt(builder))
        && until - builder.now >= QuiesceLimits.CLOSE_MARGIN.toNanos()) {
      builder.halfClose(quiescedOutcome(builder), QuiesceReason.QUIET_PERIOD_ELAPSED);
    }
  }

  /**
   * Returns whether the client has paused as asked, and enough of the pause remains to close the
   * connection. After the grace period, other clients are closed as soon as they have no request in
   * flight.
   */
  static boolean isHonoringThrottle(QuiesceResultBuilder builder) {
    return builder.throttle instanceof ThrottleState.Active(long since, long until, _)
        && builder.client.throttleBehavior() != ThrottleBehavior.IGNORES
        && until - builder.now >= QuiesceLimits.CLOSE_MARGIN.toNanos()
        && builder.lastReadAt - since <= builder.client.inTransitNanos();
  }

  /**
   * Returns the earliest time to half-close a throttled connection. The client must have been
   * silent for {@link QuiesceLimits#QUIET_PERIOD}, and requests that it sent before it saw the
   * throttle must have had time to arrive.
   *
   * <p>The client must notice the throttle before the close, and the close before its pause ends.
   * Closing halfway through the pause leaves a slow client equal time for both.
   */
  static long earliestCloseAt(QuiesceResultBuilder builder) {
    long quietAt = builder.lastReadAt + QuiesceLimits.QUIET_PERIOD.toNanos();
    if (!(builder.throttle instanceof ThrottleState.Active(long since, long until, _))) {
      return quietAt;
    }
    long maxDelay = until - since - QuiesceLimits.CLOSE_MARGIN.toNanos() - LEEWAY_NANOS;
    long delay = Math.max(builder.client.inTransitNanos(), (until - since) / 2);
    long arrivedBy = since + Math.min(delay, maxDelay);
    return arrivedBy - quietAt > 0 ? arrivedBy : quietAt;
  }

  /**
   * Returns when the connection becomes idle. Time spent throttled does not count, because the
   * client sends again right afterwards.
   */
  static long idleAt(QuiesceResultBuilder builder) {
    if (builder.phase == QuiescePhase.HANDSHAKING) {
      return builder.lastActivityAt + QuiesceLimits.HANDSHAKE_IDLE_TIMEOUT.toNanos();
    }
    long since = builder.lastActivityAt;
    if (builder.throttle instanceof ThrottleState.Active(_, long until, _)) {
      long resumesAt = until + builder.client.inTransitNanos();
      since = resumesAt - since > 0 ? resumesAt : since;
    }
    return since + idleTimeoutNanos(builder) + QuiesceLimits.IDLE_TIMEOUT_OFFSET.toNanos();
  }

  private static void maybeForceClose(QuiesceResultBuilder builder) {
    if (!builder.isPast(builder.options.deadline())
        || builder.isIn(QuiescePhase.HALF_CLOSED, QuiescePhase.CLOSED, QuiescePhase.SWITCHED)) {
      return;
    }
    boolean losesRequests =
        !builder.inFlight.isEmpty()
            || builder.acksZeroCount > 0
            || !builder.atFrameBoundary
            || !(builder.deferred instanceof DeferredRequest.None);
    builder.recordLosses();
    builder.close(
        losesRequests ? QuiesceOutcome.FORCED : QuiesceOutcome.CLOSED_UNREAD,
        QuiesceReason.DEADLINE_PASSED);
  }

  /**
   * Closes a half-closed connection after the client's EOF, or without it once the client is silent
   * and has received all output. Closing earlier would lose {@code acks=0} requests, and another
   * request would cause a reset that discards the responses in the proxy's socket buffer.
   */
  private static void maybeCloseHalfClosed(QuiesceResultBuilder builder) {
    boolean allForwarded = builder.acksZeroCount == 0;
    if (allForwarded && builder.clientInputClosed) {
      builder.close(QuiesceOutcome.QUIESCED, QuiesceReason.BOTH_SIDES_CLOSED);
    } else if (allForwarded
        && builder.outputAcknowledged
        && builder.atFrameBoundary
        && builder.isPast(halfCloseDeadline(builder))) {
      builder.close(QuiesceOutcome.QUIESCED, QuiesceReason.HALF_CLOSE_TIMED_OUT);
    } else if (builder.isPast(builder.options.deadline())) {
      // A client that was half-closed only just before the deadline has not held up the drain.
      boolean overdue = builder.isPast(builder.phaseSince() + halfCloseTimeoutNanos(builder));
      builder.counters.recordAcksZeroLost(builder.acksZeroCount);
      builder.close(
          overdue || !allForwarded ? QuiesceOutcome.FORCED : QuiesceOutcome.QUIESCED,
          QuiesceReason.DEADLINE_PASSED);
    }
  }

  /** Returns when a half-closed connection will have been silent for long enough to close it. */
  static long halfCloseDeadline(QuiesceResultBuilder builder) {
    long silentNanos =
        Math.min(builder.now - builder.phaseSince(), builder.now - builder.lastActivityAt);
    return builder.now - silentNanos + halfCloseTimeoutNanos(builder);
  }

  private static long halfCloseTimeoutNanos(QuiesceResultBuilder builder) {
    var timeout =
        builder.client.acksZeroProducer()
            ? QuiesceLimits.ACKS_ZERO_HALF_CLOSE_TIMEOUT
            : QuiesceLimits.HALF_CLOSE_TIMEOUT;
    return timeout.toNanos() + builder.client.roundTripNanos();
  }
}
