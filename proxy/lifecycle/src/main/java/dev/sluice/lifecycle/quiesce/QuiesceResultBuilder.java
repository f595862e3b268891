package dev.sluice.lifecycle.quiesce;

import dev.sluice.lifecycle.quiesce.PendingRequest.Stage;
import dev.sluice.lifecycle.quiesce.QuiesceState.Closed;
import dev.sluice.lifecycle.quiesce.QuiesceState.Quiescing;
import dev.sluice.lifecycle.quiesce.QuiesceState.Switched;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * A mutable copy of the state that collects changes and actions during one call to {@link
 * QuiesceStateMachine#handle}.
 */
final class QuiesceResultBuilder {

  final long now;
  final long startedAt;
  final List<PendingRequest> inFlight;
  final List<PendingRequest> earlyResponses;
  final List<QuiesceAction> actions = new ArrayList<>();
  final QuiesceCounters counters;

  QuiescePhase phase;
  QuiesceOptions options;
  ClientTraits client;
  ThrottleState throttle;
  DeferredRequest deferred;
  int acksZeroCount;
  boolean atFrameBoundary;
  boolean established;
  boolean clientInputClosed;
  boolean upstreamClosed;
  boolean outputAcknowledged;
  long lastReadAt;
  long lastActivityAt;

  private long phaseSince;
  private long timerAt;
  private OptionalLong currentSequence = OptionalLong.empty();
  private Optional<QuiesceOutcome> outcome;
  private QuiesceReason reason = QuiesceReason.EVENT_RECORDED;

  QuiesceResultBuilder(Quiescing state, long now) {
    this.now = now;
    startedAt = state.startedAt();
    inFlight = new ArrayList<>(state.inFlight());
    earlyResponses = new ArrayList<>(state.earlyResponses());
    phase = state.phase();
    options = state.options();
    client = state.client();
    throttle = state.throttle();
    deferred = state.deferred();
    acksZeroCount = state.acksZeroCount();
    atFrameBoundary = state.atFrameBoundary();
    established = state.established();
    clientInputClosed = state.clientInputClosed();
    upstreamClosed = state.upstreamClosed();
    outputAcknowledged = state.outputAcknowledged();
    lastReadAt = state.lastReadAt();
    lastActivityAt = state.lastActivityAt();
    phaseSince = state.phaseSince();
    timerAt = state.timerAt();
    outcome = state.outcome();
    counters = new QuiesceCounters(state.report());
  }

  QuiesceResultBuilder(
      QuiesceEvent.QuiesceRequested requested, List<PendingRequest> earlyResponses) {
    now = requested.at();
    startedAt = now;
    inFlight = new ArrayList<>(requested.inFlight());
    this.earlyResponses = new ArrayList<>(earlyResponses);
    phase = QuiescePhase.OPEN;
    options = requested.options();
    client = requested.client();
    throttle = new ThrottleState.None();
    deferred = new DeferredRequest.None();
    acksZeroCount = requested.acksZeroCount();
    atFrameBoundary = requested.atFrameBoundary();
    established = requested.established();
    lastReadAt = requested.lastActivityAt();
    lastActivityAt = requested.lastActivityAt();
    phaseSince = now;
    timerAt = now;
    outcome = Optional.empty();
    counters = new QuiesceCounters(QuiesceReport.EMPTY);
  }

  boolean isPast(long time) {
    return now - time >= 0;
  }

  boolean isIn(QuiescePhase first, QuiescePhase... others) {
    return phase == first || List.of(others).contains(phase);
  }

  long phaseSince() {
    return phaseSince;
  }

  long throttleNanos() {
    return client.throttleNanos(options);
  }

  /** Returns whether the throttle must be set or renewed. */
  boolean needsThrottle() {
    return throttle.remainingNanos(now) < throttleNanos() / 2;
  }

  /** Returns whether no in-flight request can still complete. */
  boolean isEmpty() {
    return acksZeroCount == 0
        && inFlight.stream().allMatch(pending -> pending.stage() == Stage.ABANDONED);
  }

  /** Returns the request whose response is due next. */
  Optional<PendingRequest> head() {
    return inFlight.stream()
        .filter(pending -> pending.stage() != Stage.RESPONSE_QUEUED)
        .findFirst();
  }

  /** Returns whether the current event reports this request. */
  boolean isBeingRead(PendingRequest entry) {
    return currentSequence.isPresent() && currentSequence.getAsLong() == entry.request().sequence();
  }

  boolean hasRequestIn(Stage stage) {
    return inFlight.stream().anyMatch(pending -> pending.stage() == stage);
  }

  Optional<PendingRequest> find(long sequence) {
    return inFlight.stream()
        .filter(pending -> pending.request().sequence() == sequence)
        .findFirst();
  }

  void setCurrentRequest(RequestSummary request) {
    currentSequence = OptionalLong.of(request.sequence());
  }

  void setReason(QuiesceReason reason) {
    this.reason = reason;
  }

  void addAction(QuiesceReason reason, QuiesceAction action) {
    this.reason = reason;
    actions.add(action);
  }

  void enter(QuiescePhase next, QuiesceReason reason) {
    phase = next;
    phaseSince = now;
    this.reason = reason;
  }

  void enter(QuiescePhase next, QuiesceReason reason, QuiesceAction action) {
    enter(next, reason);
    actions.add(action);
  }

  void stopReading(QuiescePhase next, QuiesceReason reason) {
    enter(next, reason, new QuiesceAction.StopReading());
  }

  void addInFlight(RequestSummary request, Stage stage, long respondAt) {
    inFlight.add(new PendingRequest(request, stage, now, respondAt, stage == Stage.FORWARDED));
  }

  void setStage(PendingRequest entry, Stage next) {
    inFlight.set(inFlight.indexOf(entry), entry.withStage(next));
  }

  /** Abandons all requests without a complete response, because responses must stay in order. */
  void abandonUnanswered() {
    inFlight.replaceAll(
        pending ->
            pending.stage() == Stage.RESPONSE_QUEUED
                ? pending
                : pending.withStage(Stage.ABANDONED));
  }

  /** Shuts down output once all possible responses have been written. */
  void halfClose(QuiesceOutcome outcome, QuiesceReason reason) {
    recordInFlightLost();
    if (!atFrameBoundary && acksZeroCount == 0) {
      counters.recordPartialRequest();
    }
    this.outcome = Optional.of(outcome);
    deferred = new DeferredRequest.None();
    enter(QuiescePhase.HALF_CLOSED, reason, new QuiesceAction.ShutdownOutput());
  }

  /** Records all in-flight, deferred and partial requests as lost. */
  void recordLosses() {
    recordInFlightLost();
    counters.recordAcksZeroLost(acksZeroCount);
    switch (deferred) {
      case DeferredRequest.Regular regular -> counters.recordNotForwarded(regular.request());
      case DeferredRequest.AcksZero _ -> counters.recordAcksZeroLost(1);
      case DeferredRequest.None _ -> {}
    }
    if (!atFrameBoundary) {
      counters.recordPartialRequest();
    }
  }

  /**
   * Closes both channels. An outcome recorded earlier takes precedence, unless this one is forced.
   */
  void close(QuiesceOutcome outcome, QuiesceReason reason) {
    if (this.outcome.isEmpty() || outcome == QuiesceOutcome.FORCED) {
      this.outcome = Optional.of(outcome);
    }
    enter(QuiescePhase.CLOSED, reason);
    actions.add(new QuiesceAction.Close());
  }

  void completeSwitch() {
    outcome = Optional.of(QuiesceOutcome.SWITCHED);
    enter(QuiescePhase.SWITCHED, QuiesceReason.SWITCHED);
    resumeReading();
  }

  /** Leaves the current request unread. */
  void defer(DeferredRequest request, QuiesceReason reason) {
    deferred = request;
    addAction(reason, new QuiesceAction.Defer());
  }

  /**
   * Resumes reading. A deferred request counts as a partial frame until it is reported again, and
   * does not count as a throttle violation.
   */
  void resumeReading() {
    if (!(deferred instanceof DeferredRequest.None)) {
      atFrameBoundary = false;
      throttle = throttle.onReadResumed(now);
      deferred = new DeferredRequest.None();
    }
    actions.add(new QuiesceAction.ResumeReading());
  }

  /** Schedules the timer unless an earlier one is pending. */
  void scheduleTimer(long next) {
    if (isPast(timerAt) || next - timerAt < 0) {
      timerAt = next;
      actions.add(new QuiesceAction.ScheduleTimer(next));
    }
  }

  /** Counts all in-flight requests as unanswered or not forwarded, and removes them. */
  void recordInFlightLost() {
    for (var pending : inFlight) {
      if (pending.forwarded()) {
        counters.recordUnanswered(pending.request());
      } else {
        counters.recordNotForwarded(pending.request());
      }
    }
    inFlight.clear();
  }

  private QuiesceReport finalReport() {
    return counters.finalReport(outcome, Duration.ofNanos(now - startedAt));
  }

  QuiesceResult build() {
    QuiesceState next =
        switch (phase) {
          case CLOSED -> new Closed(finalReport());
          case SWITCHED -> new Switched(earlyResponses, finalReport());
          case OPEN,
              HANDSHAKING,
              AWAITING_COMMIT,
              AWAITING_THROTTLE,
              THROTTLED,
              REJECTING,
              READ_SUSPENDED,
              AWAITING_IN_FLIGHT,
              SWITCHING,
              HALF_CLOSED ->
              toState();
        };
    return new QuiesceResult(next, actions, reason);
  }

  private Quiescing toState() {
    return new Quiescing(
        phase,
        phaseSince,
        startedAt,
        options,
        client,
        inFlight,
        earlyResponses,
        acksZeroCount,
        atFrameBoundary,
        established,
        clientInputClosed,
        upstreamClosed,
        outputAcknowledged,
        throttle,
        deferred,
        lastReadAt,
        lastActivityAt,
        timerAt,
        outcome,
        counters.report());
  }
}
