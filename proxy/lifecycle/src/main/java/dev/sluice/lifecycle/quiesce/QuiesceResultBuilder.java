package dev.sluice.lifecycle.quiesce;

import dev.sluice.lifecycle.quiesce.PendingRequest.Stage;
import dev.sluice.lifecycle.quiesce.QuiesceState.Closed;
import dev.sluice.lifecycle.quiesce.QuiesceState.Quieting;
import dev.sluice.lifecycle.quiesce.QuiesceState.Switched;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * A mutable copy of the state that collects changes and actions during one call to {@link
 * QuiesceStateMachine#on}.
 */
final class QuiesceResultBuilder {

  final long at;
  final long markedAt;
  final List<PendingRequest> inFlight;
  final List<PendingRequest> late;
  final List<QuiesceAction> actions = new ArrayList<>();
  final QuiesceCounters tally;

  QuiescePhase phase;
  QuiesceOptions terms;
  ClientTraits client;
  ThrottleState pause;
  DeferredRequest parked;
  int oneWays;
  boolean whole;
  boolean greeted;
  boolean clientEnded;
  boolean upstreamEnded;
  long readAt;
  long movedAt;

  private long phaseSince;
  private long ringAt;
  private OptionalLong beingRead = OptionalLong.empty();
  private Optional<QuiesceOutcome> outcome;
  private QuiesceReason because = QuiesceReason.NOTED;

  QuiesceResultBuilder(Quieting now, long at) {
    this.at = at;
    markedAt = now.markedAt();
    inFlight = new ArrayList<>(now.inFlight());
    late = new ArrayList<>(now.late());
    phase = now.phase();
    terms = now.terms();
    client = now.client();
    pause = now.pause();
    parked = now.parked();
    oneWays = now.oneWays();
    whole = now.whole();
    greeted = now.greeted();
    clientEnded = now.clientEnded();
    upstreamEnded = now.upstreamEnded();
    readAt = now.readAt();
    movedAt = now.movedAt();
    phaseSince = now.phaseSince();
    ringAt = now.ringAt();
    outcome = now.outcome();
    tally = new QuiesceCounters(now.report());
  }

  QuiesceResultBuilder(QuiesceEvent.Marked marked, List<PendingRequest> late) {
    at = marked.at();
    markedAt = at;
    inFlight = new ArrayList<>(marked.inFlight());
    this.late = new ArrayList<>(late);
    phase = QuiescePhase.OPEN;
    terms = marked.terms();
    client = marked.client();
    pause = new ThrottleState.None();
    parked = new DeferredRequest.Nothing();
    oneWays = marked.oneWays();
    whole = marked.whole();
    greeted = marked.greeted();
    readAt = marked.movedAt();
    movedAt = marked.movedAt();
    phaseSince = at;
    ringAt = at;
    outcome = Optional.empty();
    tally = new QuiesceCounters(QuiesceReport.NONE);
  }

  boolean isPast(long time) {
    return at - time >= 0;
  }

  boolean isIn(QuiescePhase one, QuiescePhase... others) {
    return phase == one || List.of(others).contains(phase);
  }

  long phaseSince() {
    return phaseSince;
  }

  long pauseLength() {
    return client.pause(terms);
  }

  /** Returns whether the throttle must be set or renewed. */
  boolean needsPause() {
    return pause.left(at) < pauseLength() / 2;
  }

  /** Returns whether no in-flight request can still complete. */
  boolean isEmpty() {
    return oneWays == 0 && inFlight.stream().allMatch(each -> each.stage() == Stage.ABANDONED);
  }

  /** Returns the request whose response is due next. */
  Optional<PendingRequest> head() {
    return inFlight.stream().filter(each -> each.stage() != Stage.ANSWERED).findFirst();
  }

  /** Returns whether the current event reports this request. */
  boolean isBeingRead(PendingRequest entry) {
    return beingRead.isPresent() && beingRead.getAsLong() == entry.request().number();
  }

  boolean has(Stage stage) {
    return inFlight.stream().anyMatch(each -> each.stage() == stage);
  }

  Optional<PendingRequest> find(long number) {
    return inFlight.stream().filter(each -> each.request().number() == number).findFirst();
  }

  void reads(RequestSummary request) {
    beingRead = OptionalLong.of(request.number());
  }

  void note(QuiesceReason why) {
    because = why;
  }

  void act(QuiesceReason why, QuiesceAction action) {
    because = why;
    actions.add(action);
  }

  void enter(QuiescePhase next, QuiesceReason why) {
    phase = next;
    phaseSince = at;
    because = why;
  }

  void enter(QuiescePhase next, QuiesceReason why, QuiesceAction action) {
    enter(next, why);
    actions.add(action);
  }

  void stopReading(QuiescePhase next, QuiesceReason why) {
    enter(next, why, new QuiesceAction.StopReading());
  }

  void take(RequestSummary request, Stage stage, long answerAt) {
    inFlight.add(new PendingRequest(request, stage, at, answerAt));
  }

  void advance(PendingRequest entry, Stage next) {
    inFlight.set(inFlight.indexOf(entry), entry.at(next));
  }

  /** Abandons all requests without a complete response, because responses must stay in order. */
  void abandonUnanswered() {
    inFlight.replaceAll(each -> each.stage() == Stage.ANSWERED ? each : each.at(Stage.ABANDONED));
  }

  /** Shuts down output once all possible responses have been written. */
  void finish(QuiesceOutcome how, QuiesceReason why) {
    countUnanswered();
    if (!whole && oneWays == 0) {
      tally.endedWithinRequest();
    }
    outcome = Optional.of(how);
    parked = new DeferredRequest.Nothing();
    enter(QuiescePhase.HALF_CLOSED, why, new QuiesceAction.SendEnd());
  }

  /** Records all in-flight, deferred and partial requests as lost. */
  void countLeft() {
    countUnanswered();
    tally.oneWaysLost(oneWays);
    switch (parked) {
      case DeferredRequest.Asking asking -> tally.unanswered(asking.request());
      case DeferredRequest.OneWay _ -> tally.oneWaysLost(1);
      case DeferredRequest.Nothing _ -> {}
    }
    if (!whole) {
      tally.endedWithinRequest();
    }
  }

  /** Closes both channels. An outcome recorded earlier takes precedence. */
  void close(QuiesceOutcome how, QuiesceReason why) {
    if (outcome.isEmpty()) {
      outcome = Optional.of(how);
    }
    enter(QuiescePhase.CLOSED, why);
    actions.add(new QuiesceAction.Close());
  }

  void switched() {
    outcome = Optional.of(QuiesceOutcome.SWITCHED);
    enter(QuiescePhase.SWITCHED, QuiesceReason.SWITCHED);
    resumeReading();
  }

  /** Leaves the current request unread. */
  void park(DeferredRequest what, QuiesceReason why) {
    parked = what;
    act(why, new QuiesceAction.Park());
  }

  /**
   * Resumes reading. A deferred request counts as a partial frame until it is reported again, and
   * does not count as a throttle violation.
   */
  void resumeReading() {
    if (!(parked instanceof DeferredRequest.Nothing)) {
      whole = false;
      pause = pause.unreadUntil(at);
      parked = new DeferredRequest.Nothing();
    }
    actions.add(new QuiesceAction.ResumeReading());
  }

  /** Schedules the timer unless an earlier one is pending. */
  void ringAt(long next) {
    if (isPast(ringAt) || next - ringAt < 0) {
      ringAt = next;
      actions.add(new QuiesceAction.RingAt(next));
    }
  }

  /** Counts all in-flight requests as unanswered and removes them. */
  void countUnanswered() {
    inFlight.forEach(each -> tally.unanswered(each.request()));
    inFlight.clear();
  }

  private QuiesceReport concluded() {
    return tally.concluded(outcome, Duration.ofNanos(at - markedAt));
  }

  QuiesceResult end() {
    QuiesceState next =
        switch (phase) {
          case CLOSED -> new Closed(concluded());
          case SWITCHED -> new Switched(late, concluded());
          case OPEN,
              SHAKING_HANDS,
              MARKED,
              PAUSING,
              REFUSING,
              UNREAD,
              STAYING,
              STILLING,
              STILL,
              HALF_CLOSED ->
              quieting();
        };
    return new QuiesceResult(next, actions, because);
  }

  private Quieting quieting() {
    return new Quieting(
        phase,
        phaseSince,
        markedAt,
        terms,
        client,
        inFlight,
        late,
        oneWays,
        whole,
        greeted,
        clientEnded,
        upstreamEnded,
        pause,
        parked,
        readAt,
        movedAt,
        ringAt,
        outcome,
        tally.report());
  }
}
