package dev.sluice.lifecycle.quiesce;

import dev.sluice.lifecycle.quiesce.ClientTraits.ThrottleBehavior;
import dev.sluice.lifecycle.quiesce.PendingRequest.Stage;
import dev.sluice.lifecycle.quiesce.QuiesceEvent.ResponseReceived;
import dev.sluice.lifecycle.quiesce.QuiesceOptions.QuiesceMode;
import dev.sluice.lifecycle.quiesce.RequestSummary.Kind;
import dev.sluice.lifecycle.quiesce.RequestSummary.LateRequestPolicy;

/** Applies an event to the state and decides how to handle the request or response it reports. */
final class QuiesceEventApplier {

  private QuiesceEventApplier() {}

  static void apply(QuiesceResultBuilder builder, QuiesceEvent event) {
    switch (event) {
      case QuiesceEvent.QuiesceRequested requested -> tighten(builder, requested.options());
      case QuiesceEvent.OptionsTightened tightened -> tighten(builder, tightened.options());
      case QuiesceEvent.RequestRead read -> onRequest(builder, read.request());
      case QuiesceEvent.AcksZeroRead _ -> onAcksZeroRequest(builder);
      case QuiesceEvent.BytesRead read -> {
        recordRead(builder);
        builder.atFrameBoundary = read.atFrameBoundary();
        QuiescePhaseRules.onBytesRead(builder);
      }
      case QuiesceEvent.AcksZeroWritten written -> {
        builder.acksZeroCount = Math.max(0, builder.acksZeroCount - written.count());
        if (builder.phase == QuiescePhase.HALF_CLOSED) {
          // Reads may have been paused until now, so the client was not necessarily silent.
          builder.lastActivityAt = builder.now;
        }
        markEstablished(builder);
      }
      case ResponseReceived response -> onResponse(builder, response);
      case QuiesceEvent.ResponseQueued queued ->
          builder
              .find(queued.sequence())
              .filter(pending -> pending.stage() == Stage.RESPONDING)
              .ifPresent(pending -> builder.setStage(pending, Stage.RESPONSE_QUEUED));
      case QuiesceEvent.ResponsesWritten written ->
          onResponsesWritten(builder, written.endSequence());
      case QuiesceEvent.TimerExpired _ -> {}
      case QuiesceEvent.OutputAcknowledged _ ->
          builder.outputAcknowledged = builder.phase == QuiescePhase.HALF_CLOSED;
      case QuiesceEvent.ClientInputClosed _ -> builder.clientInputClosed = true;
      case QuiesceEvent.ClientDisconnected _ ->
          builder.close(QuiesceOutcome.CLIENT_CLOSED, QuiesceReason.CLIENT_CLOSED);
      case QuiesceEvent.UpstreamClosed _ -> onUpstreamClosed(builder);
      case QuiesceEvent.SwitchCompleted completed ->
          onSwitchCompleted(builder, completed.reconnected());
      case QuiesceEvent.SwitchFailed _ -> onSwitchFailed(builder);
    }
  }

  private static void recordRead(QuiesceResultBuilder builder) {
    builder.lastReadAt = builder.now;
    builder.lastActivityAt = builder.now;
  }

  private static void tighten(QuiesceResultBuilder builder, QuiesceOptions options) {
    builder.options = builder.options.tightenedBy(options);
    builder.setReason(QuiesceReason.OPTIONS_TIGHTENED);
    if (builder.phase == QuiescePhase.AWAITING_IN_FLIGHT
        && !builder.options.mode().keepsClientConnection()) {
      builder.resumeReading();
      QuiescePhaseRules.enterInitialPhase(builder);
    }
  }

  private static void onRequest(QuiesceResultBuilder builder, RequestSummary request) {
    builder.setCurrentRequest(request);
    if (builder.isIn(QuiescePhase.AWAITING_IN_FLIGHT, QuiescePhase.SWITCHING)) {
      builder.defer(new DeferredRequest.Regular(request), QuiesceReason.AWAITING_IN_FLIGHT);
      return;
    }
    boolean violatesThrottle = violatesThrottle(builder);
    if (fetchesAgainWhileThrottled(builder, request)) {
      violatesThrottle = true;
      builder.client = builder.client.ignoringThrottle();
    }
    recordRead(builder);
    if (request.kind() == Kind.OFFSET_COMMIT) {
      QuiescePhaseRules.onCommit(builder);
    }
    switch (builder.phase) {
      case HANDSHAKING, AWAITING_THROTTLE, THROTTLED -> admit(builder, request);
      case REJECTING -> admitWhileRejecting(builder, request);
      case OPEN, AWAITING_COMMIT, SWITCHED, AWAITING_IN_FLIGHT, SWITCHING ->
          forward(builder, request);
      case READ_SUSPENDED, HALF_CLOSED, CLOSED -> discard(builder, request);
    }
    if (violatesThrottle && builder.phase == QuiescePhase.THROTTLED) {
      builder.stopReading(QuiescePhase.READ_SUSPENDED, QuiesceReason.THROTTLE_IGNORED);
    } else if (builder.isIn(QuiescePhase.AWAITING_THROTTLE, QuiescePhase.THROTTLED)
        && builder.inFlight.size() >= QuiesceLimits.MAX_IN_FLIGHT_WHILE_CLOSING) {
      builder.stopReading(QuiescePhase.READ_SUSPENDED, QuiesceReason.TOO_MANY_IN_FLIGHT);
    }
  }

  /**
   * Drops a request that the client can safely resend. Even with reads suspended, the read buffer
   * can hold more requests than the broker would answer before the deadline.
   */
  private static void discard(QuiesceResultBuilder builder, RequestSummary request) {
    builder.deferred = new DeferredRequest.None(); // This request, if it was deferred earlier.
    builder.addAction(QuiesceReason.CLOSING, new QuiesceAction.Discard());
    builder.counters.recordNotForwarded(request);
  }

  /** Returns whether the request was probably sent after the client had seen the throttle. */
  private static boolean violatesThrottle(QuiesceResultBuilder builder) {
    return builder.phase == QuiescePhase.THROTTLED
        && builder.client.throttleBehavior() == ThrottleBehavior.UNKNOWN
        && builder.throttle instanceof ThrottleState.Active(long since, long until, _)
        && !builder.isPast(until)
        && builder.isPast(since + builder.client.inTransitNanos());
  }

  /**
   * Returns whether the client has certainly ignored the throttle, however soon the request came. A
   * client has only one Fetch in flight, so it has read the previous response. Without this rule, a
   * nearby consumer would pass for compliant and fetch until the drain times out.
   */
  private static boolean fetchesAgainWhileThrottled(
      QuiesceResultBuilder builder, RequestSummary request) {
    return request.kind() == Kind.FETCH
        && builder.throttle instanceof ThrottleState.Active(_, long until, boolean inFetchResponse)
        && inFetchResponse
        && !builder.isPast(until);
  }

  private static void admit(QuiesceResultBuilder builder, RequestSummary request) {
    long fetchDeadline = builder.options.fetchDeadline();
    boolean canRespondLocally = request.latePolicy() == LateRequestPolicy.RESPOND_LOCALLY;
    boolean exceedsDeadline =
        request.isFetch() && builder.now + request.maxWaitNanos() - fetchDeadline > 0;
    boolean upstreamBlocked =
        builder.earlyResponses.stream().anyMatch(pending -> pending.mayWaitBeyond(fetchDeadline));
    if (canRespondLocally && request.isFetch() && (exceedsDeadline || upstreamBlocked)) {
      hold(builder, request, builder.throttleNanos() / 2, QuiesceReason.FETCH_HELD);
    } else if (canRespondLocally && upstreamBlocked) {
      builder.enter(QuiescePhase.REJECTING, QuiesceReason.REJECTED);
      admitWhileRejecting(builder, request);
    } else {
      forward(builder, request);
    }
  }

  /**
   * Applies from the first rejection on, so that a later request cannot overtake a rejected one.
   */
  private static void admitWhileRejecting(QuiesceResultBuilder builder, RequestSummary request) {
    switch (request.latePolicy()) {
      case RESPOND_LOCALLY ->
          hold(builder, request, builder.throttleNanos(), QuiesceReason.REJECTED);
      case FORWARD -> forward(builder, request);
      case CLOSE -> {
        builder.addInFlight(request, Stage.ABANDONED, builder.now);
        builder.addAction(QuiesceReason.NOT_REJECTABLE, new QuiesceAction.Discard());
        builder.stopReading(QuiescePhase.READ_SUSPENDED, QuiesceReason.NOT_REJECTABLE);
      }
    }
  }

  private static void forward(QuiesceResultBuilder builder, RequestSummary request) {
    if (builder.upstreamClosed || builder.hasRequestIn(Stage.ABANDONED)) {
      builder.addInFlight(request, Stage.ABANDONED, builder.now);
      builder.addAction(QuiesceReason.CLOSING, new QuiesceAction.Discard());
    } else if (builder.hasRequestIn(Stage.HELD)) {
      builder.defer(new DeferredRequest.Regular(request), QuiesceReason.BEHIND_HELD_REQUEST);
      builder.actions.add(new QuiesceAction.StopReading());
    } else {
      builder.addInFlight(request, Stage.FORWARDED, builder.now);
      builder.addAction(QuiesceReason.EVENT_RECORDED, new QuiesceAction.Forward());
    }
  }

  private static void hold(
      QuiesceResultBuilder builder, RequestSummary request, long delayNanos, QuiesceReason reason) {
    builder.addInFlight(request, Stage.HELD, builder.now + delayNanos);
    builder.addAction(reason, new QuiesceAction.Hold(request.sequence()));
  }

  /** Forwards whenever possible, because clients never retry a lost {@code acks=0} request. */
  private static void onAcksZeroRequest(QuiesceResultBuilder builder) {
    if (builder.isIn(QuiescePhase.AWAITING_IN_FLIGHT, QuiescePhase.SWITCHING)) {
      builder.defer(new DeferredRequest.AcksZero(), QuiesceReason.AWAITING_IN_FLIGHT);
      return;
    }
    recordRead(builder);
    builder.client = builder.client.asAcksZeroProducer();
    if (builder.upstreamClosed || builder.phase == QuiescePhase.CLOSED) {
      builder.counters.recordAcksZeroLost(1);
      builder.addAction(QuiesceReason.CLOSING, new QuiesceAction.Discard());
    } else {
      builder.acksZeroCount++;
      builder.addAction(QuiesceReason.EVENT_RECORDED, new QuiesceAction.Forward());
    }
  }

  private static void onResponse(QuiesceResultBuilder builder, ResponseReceived response) {
    var entry =
        builder.find(response.sequence()).filter(pending -> pending.stage() == Stage.FORWARDED);
    if (entry.isEmpty()) {
      if (builder.earlyResponses.removeIf(
          pending -> pending.request().sequence() == response.sequence())) {
        builder.counters.recordBrokerResponseDiscarded();
      }
      builder.addAction(
          QuiesceReason.EVENT_RECORDED, new QuiesceAction.DropResponse(response.sequence()));
      return;
    }
    builder.setStage(entry.get(), Stage.RESPONDING);
    if (entry.get().request().kind() != Kind.HANDSHAKE) {
      markEstablished(builder);
    }
    boolean fetch = entry.get().request().kind() == Kind.FETCH;
    if (shouldThrottle(builder, response)) {
      long throttleNanos = Math.max(builder.throttleNanos(), response.throttleNanos());
      builder.throttle = new ThrottleState.Pending(response.sequence(), throttleNanos, fetch);
      builder.counters.recordThrottledResponse();
      builder.addAction(
          QuiesceReason.THROTTLED,
          new QuiesceAction.ThrottleResponse(response.sequence(), throttleNanos));
    } else {
      if (response.supportsThrottle()
          && response.throttleNanos() > builder.throttle.remainingNanos(builder.now)) {
        builder.throttle =
            new ThrottleState.Pending(response.sequence(), response.throttleNanos(), fetch);
      }
      builder.addAction(
          QuiesceReason.EVENT_RECORDED, new QuiesceAction.ForwardResponse(response.sequence()));
    }
  }

  private static void markEstablished(QuiesceResultBuilder builder) {
    builder.established = true;
    QuiescePhaseRules.onEstablished(builder);
  }

  private static boolean shouldThrottle(QuiesceResultBuilder builder, ResponseReceived response) {
    return builder.isIn(
            QuiescePhase.AWAITING_THROTTLE, QuiescePhase.THROTTLED, QuiescePhase.REJECTING)
        && response.supportsThrottle()
        && response.throttleNanos() < builder.throttleNanos()
        && builder.client.throttleBehavior() != ThrottleBehavior.IGNORES
        && !builder.clientInputClosed
        && builder.needsThrottle();
  }

  private static void onResponsesWritten(QuiesceResultBuilder builder, long endSequence) {
    builder.lastActivityAt = builder.now;
    builder.inFlight.removeIf(
        pending ->
            pending.stage() == Stage.RESPONSE_QUEUED && pending.request().sequence() < endSequence);
    builder.throttle = builder.throttle.onResponsesWritten(endSequence, builder.now);
  }

  private static void onUpstreamClosed(QuiesceResultBuilder builder) {
    if (builder.phase == QuiescePhase.SWITCHING || builder.upstreamClosed) {
      return;
    }
    builder.upstreamClosed = true;
    builder.earlyResponses.clear();
    builder.counters.recordAcksZeroLost(builder.acksZeroCount);
    builder.acksZeroCount = 0;
    builder.abandonUnanswered();
    if (!builder.isIn(QuiescePhase.HALF_CLOSED, QuiescePhase.CLOSED)) {
      builder.stopReading(QuiescePhase.READ_SUSPENDED, QuiesceReason.UPSTREAM_LOST);
    }
  }

  private static void onSwitchCompleted(QuiesceResultBuilder builder, boolean reconnected) {
    if (builder.phase != QuiescePhase.SWITCHING) {
      return;
    }
    if (reconnected) {
      builder.earlyResponses.clear();
    }
    if (builder.options.mode().keepsClientConnection()) {
      builder.completeSwitch();
    } else {
      builder.resumeReading();
      QuiescePhaseRules.enterInitialPhase(builder);
    }
  }

  /** Falls back to throttling and closing, so that the client reconnects to the new generation. */
  private static void onSwitchFailed(QuiesceResultBuilder builder) {
    if (builder.phase == QuiescePhase.SWITCHING) {
      builder.options = builder.options.withMode(QuiesceMode.THROTTLE_AND_CLOSE);
      builder.resumeReading();
      QuiescePhaseRules.enterInitialPhase(builder);
    }
  }
}
