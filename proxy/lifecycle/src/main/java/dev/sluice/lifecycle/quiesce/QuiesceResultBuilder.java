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
 * One step while it is being worked out: what changes is changed in place, and becomes a value at
 * the {@link #end}. Lives for one call of {@link QuiesceStateMachine#on}.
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

  // ---- asking --------------------------------------------------------------------------------

  boolean isPast(long time) {
    return at - time >= 0;
  }

  boolean isIn(QuiescePhase one, QuiescePhase... others) {
    return phase == one || List.of(others).contains(phase);
  }

  long phaseSince() {
    return phaseSince;
  }

  /** For how long this client is asked to pause. */
  long pauseLength() {
    return client.pause(terms);
  }

  /** Whether another pause has to be asked for. */
  boolean needsPause() {
    return pause.left(at) < pauseLength() / 2;
  }

  /** Whether nothing is in flight that can still be answered. */
  boolean isEmpty() {
    return oneWays == 0 && inFlight.stream().allMatch(each -> each.stage() == Stage.ABANDONED);
  }

  /** The request whose turn it is to be answered. */
  Optional<PendingRequest> head() {
    return inFlight.stream().filter(each -> each.stage() != Stage.ANSWERED).findFirst();
  }

  /** Whether this is the request of which the step tells what becomes of it. */
  boolean isBeingRead(PendingRequest entry) {
    return beingRead.isPresent() && beingRead.getAsLong() == entry.request().number();
  }

  boolean has(Stage stage) {
    return inFlight.stream().anyMatch(each -> each.stage() == stage);
  }

  Optional<PendingRequest> find(long number) {
    return inFlight.stream().filter(each -> each.request().number() == number).findFirst();
  }

  // ---- deciding ------------------------------------------------------------------------------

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

  /** Nothing from here on can be answered: answers keep the order of requests. */
  void abandonUnanswered() {
    inFlight.replaceAll(each -> each.stage() == Stage.ANSWERED ? each : each.at(Stage.ABANDONED));
  }

  /** The end is sent: everything that could be answered was. */
  void finish(QuiesceOutcome how, QuiesceReason why) {
    countUnanswered();
    if (!whole && oneWays == 0) {
      tally.endedWithinRequest();
    }
    outcome = Optional.of(how);
    parked = new DeferredRequest.Nothing();
    enter(QuiescePhase.HALF_CLOSED, why, new QuiesceAction.SendEnd());
  }

  /** What is left gets no answer any more. */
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

  /** Both sockets are closed, whatever is left. */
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

  /** Leaves what was just told unread. */
  void park(DeferredRequest what, QuiesceReason why) {
    parked = what;
    act(why, new QuiesceAction.Park());
  }

  /** What was parked will be told: until then it is not whole, and nobody is to blame for it. */
  void resumeReading() {
    if (!(parked instanceof DeferredRequest.Nothing)) {
      whole = false;
      pause = pause.unreadUntil(at);
      parked = new DeferredRequest.Nothing();
    }
    actions.add(new QuiesceAction.ResumeReading());
  }

  /** Asks for a time, unless an earlier one will come anyway. */
  void ringAt(long next) {
    if (isPast(ringAt) || next - ringAt < 0) {
      ringAt = next;
      actions.add(new QuiesceAction.RingAt(next));
    }
  }

  // ---- counting ------------------------------------------------------------------------------

  /** What is in flight gets no answer any more. */
  void countUnanswered() {
    inFlight.forEach(each -> tally.unanswered(each.request()));
    inFlight.clear();
  }

  private QuiesceReport concluded() {
    return tally.concluded(outcome, Duration.ofNanos(at - markedAt));
  }

  /** The step as a value. */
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
