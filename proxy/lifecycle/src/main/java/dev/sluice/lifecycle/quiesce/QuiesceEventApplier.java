package dev.sluice.lifecycle.quiesce;

import dev.sluice.lifecycle.quiesce.ClientTraits.Courtesy;
import dev.sluice.lifecycle.quiesce.PendingRequest.Stage;
import dev.sluice.lifecycle.quiesce.QuiesceEvent.ResponseCame;
import dev.sluice.lifecycle.quiesce.QuiesceOptions.Way;
import dev.sluice.lifecycle.quiesce.RequestSummary.Kind;
import dev.sluice.lifecycle.quiesce.RequestSummary.WhenLate;

/** Applies an event to the state and decides how to handle the request or response it reports. */
final class QuiesceEventApplier {

  private QuiesceEventApplier() {}

  static void take(QuiesceResultBuilder turn, QuiesceEvent event) {
    switch (event) {
      case QuiesceEvent.Marked marked -> tighten(turn, marked.terms());
      case QuiesceEvent.TermsTightened tightened -> tighten(turn, tightened.terms());
      case QuiesceEvent.RequestRead read -> request(turn, read.request());
      case QuiesceEvent.OneWayRead _ -> oneWay(turn);
      case QuiesceEvent.BytesRead read -> {
        moved(turn);
        turn.whole = read.whole();
      }
      case QuiesceEvent.OneWaysWritten written -> {
        turn.oneWays = Math.max(0, turn.oneWays - written.count());
        greet(turn);
      }
      case ResponseCame came -> response(turn, came);
      case QuiesceEvent.Answered answered ->
          turn.find(answered.number())
              .filter(each -> each.stage() == Stage.ANSWERING)
              .ifPresent(each -> turn.advance(each, Stage.ANSWERED));
      case QuiesceEvent.Written written -> written(turn, written.upTo());
      case QuiesceEvent.TimerRang _ -> {}
      case QuiesceEvent.ClientEnded _ -> turn.clientEnded = true;
      case QuiesceEvent.ClientLost _ ->
          turn.close(QuiesceOutcome.CLIENT_LEFT, QuiesceReason.CLIENT_LEFT);
      case QuiesceEvent.UpstreamEnded _ -> upstreamEnded(turn);
      case QuiesceEvent.SwitchMade made -> switchMade(turn, made.renewed());
      case QuiesceEvent.SwitchFailed _ -> switchFailed(turn);
    }
  }

  private static void moved(QuiesceResultBuilder turn) {
    turn.readAt = turn.at;
    turn.movedAt = turn.at;
  }

  private static void tighten(QuiesceResultBuilder turn, QuiesceOptions terms) {
    var before = turn.terms.way();
    turn.terms = turn.terms.tightenedBy(terms);
    turn.note(QuiesceReason.TIGHTENED);
    if (before.stays() && !turn.terms.way().stays()) {
      if (turn.phase == QuiescePhase.STILLING) {
        turn.resumeReading();
      }
      if (turn.isIn(QuiescePhase.STILLING, QuiescePhase.STAYING)) {
        QuiescePhaseRules.begin(turn);
      }
    }
  }

  private static void request(QuiesceResultBuilder turn, RequestSummary request) {
    turn.reads(request);
    if (turn.isIn(QuiescePhase.STILLING, QuiescePhase.STILL)) {
      turn.park(new DeferredRequest.Asking(request), QuiesceReason.STILLS);
      return;
    }
    boolean offends = offends(turn);
    moved(turn);
    if (request.isSharing()) {
      turn.client = turn.client.seenSharing();
    }
    switch (turn.phase) {
      case SHAKING_HANDS, MARKED, PAUSING -> admit(turn, request);
      case REFUSING -> admitLate(turn, request);
      case OPEN, SWITCHED, STAYING, STILLING, STILL, UNREAD -> forward(turn, request);
      case HALF_CLOSED, CLOSED -> {
        turn.act(QuiesceReason.OVER, new QuiesceAction.Discard());
        turn.tally.unanswered(request);
      }
    }
    if (offends && turn.phase == QuiescePhase.PAUSING) {
      turn.stopReading(QuiescePhase.UNREAD, QuiesceReason.DOES_NOT_PAUSE);
    }
  }

  /** Returns whether the request was probably sent after the client had seen the throttle. */
  private static boolean offends(QuiesceResultBuilder turn) {
    return turn.phase == QuiescePhase.PAUSING
        && turn.client.courtesy() == Courtesy.UNKNOWN
        && turn.pause instanceof ThrottleState.Running(long since, long until)
        && !turn.isPast(until)
        && turn.isPast(since + turn.client.stragglers());
  }

  private static void admit(QuiesceResultBuilder turn, RequestSummary request) {
    long pollsEndBy = turn.terms.pollsEndBy();
    boolean answerable = request.whenLate() == WhenLate.ANSWERED;
    boolean outlasts = request.isPoll() && turn.at + request.maxWait() - pollsEndBy > 0;
    boolean stuck = turn.late.stream().anyMatch(each -> each.outlasts(pollsEndBy));
    if (answerable && request.isPoll() && (outlasts || stuck)) {
      hold(turn, request, turn.pauseLength() / 2, QuiesceReason.HELD_POLL);
    } else if (answerable && stuck) {
      turn.enter(QuiescePhase.REFUSING, QuiesceReason.REFUSES);
      admitLate(turn, request);
    } else {
      forward(turn, request);
    }
  }

  /**
   * Applies from the first rejection on, so that a later request cannot overtake a rejected one.
   */
  private static void admitLate(QuiesceResultBuilder turn, RequestSummary request) {
    switch (request.whenLate()) {
      case ANSWERED -> hold(turn, request, turn.pauseLength(), QuiesceReason.REFUSES);
      case FORWARDED -> forward(turn, request);
      case CLOSED -> {
        turn.take(request, Stage.ABANDONED, turn.at);
        turn.act(QuiesceReason.CANNOT_BE_REFUSED, new QuiesceAction.Discard());
        turn.stopReading(QuiescePhase.UNREAD, QuiesceReason.CANNOT_BE_REFUSED);
      }
    }
  }

  private static void forward(QuiesceResultBuilder turn, RequestSummary request) {
    if (turn.upstreamEnded || turn.has(Stage.ABANDONED)) {
      turn.take(request, Stage.ABANDONED, turn.at);
      turn.act(QuiesceReason.OVER, new QuiesceAction.Discard());
    } else if (turn.has(Stage.HELD)) {
      turn.park(new DeferredRequest.Asking(request), QuiesceReason.WAITS_FOR_HELD);
      turn.actions.add(new QuiesceAction.StopReading());
    } else {
      turn.take(request, Stage.FORWARDED, turn.at);
      turn.act(QuiesceReason.NOTED, new QuiesceAction.Forward());
    }
  }

  private static void hold(
      QuiesceResultBuilder turn, RequestSummary request, long delay, QuiesceReason why) {
    turn.take(request, Stage.HELD, turn.at + delay);
    turn.act(why, new QuiesceAction.Hold(request.number()));
  }

  /** Forwards whenever possible, because clients never retry a lost {@code acks=0} request. */
  private static void oneWay(QuiesceResultBuilder turn) {
    if (turn.isIn(QuiescePhase.STILLING, QuiescePhase.STILL)) {
      turn.park(new DeferredRequest.OneWay(), QuiesceReason.STILLS);
      return;
    }
    moved(turn);
    if (turn.upstreamEnded || turn.phase == QuiescePhase.CLOSED) {
      turn.tally.oneWaysLost(1);
      turn.act(QuiesceReason.OVER, new QuiesceAction.Discard());
    } else {
      turn.oneWays++;
      turn.act(QuiesceReason.NOTED, new QuiesceAction.Forward());
    }
  }

  private static void response(QuiesceResultBuilder turn, ResponseCame came) {
    var entry = turn.find(came.number()).filter(each -> each.stage() == Stage.FORWARDED);
    if (entry.isEmpty()) {
      if (turn.late.removeIf(each -> each.request().number() == came.number())) {
        turn.tally.lateAnswerDropped();
      }
      turn.act(QuiesceReason.NOTED, new QuiesceAction.Drop(came.number()));
      return;
    }
    turn.advance(entry.get(), Stage.ANSWERING);
    if (entry.get().request().kind() != Kind.HANDSHAKE) {
      greet(turn);
    }
    if (mayStamp(turn, came)) {
      long length = Math.max(turn.pauseLength(), came.throttle());
      turn.pause = new ThrottleState.Asked(came.number(), length);
      turn.tally.stamp();
      turn.act(QuiesceReason.STAMPED, new QuiesceAction.Stamp(came.number(), length));
    } else {
      if (came.carriesThrottle() && came.throttle() > turn.pause.left(turn.at)) {
        turn.pause = new ThrottleState.Asked(came.number(), came.throttle());
      }
      turn.act(QuiesceReason.NOTED, new QuiesceAction.Pass(came.number()));
    }
  }

  private static void greet(QuiesceResultBuilder turn) {
    turn.greeted = true;
    QuiescePhaseRules.greet(turn);
  }

  private static boolean mayStamp(QuiesceResultBuilder turn, ResponseCame came) {
    return turn.isIn(QuiescePhase.MARKED, QuiescePhase.PAUSING, QuiescePhase.REFUSING)
        && came.carriesThrottle()
        && came.throttle() < turn.pauseLength()
        && turn.client.courtesy() != Courtesy.IGNORES
        && !turn.clientEnded
        && turn.needsPause();
  }

  private static void written(QuiesceResultBuilder turn, long upTo) {
    turn.movedAt = turn.at;
    turn.inFlight.removeIf(
        each -> each.stage() == Stage.ANSWERED && each.request().number() < upTo);
    turn.pause = turn.pause.written(upTo, turn.at);
  }

  private static void upstreamEnded(QuiesceResultBuilder turn) {
    if (turn.phase == QuiescePhase.STILL || turn.upstreamEnded) {
      return;
    }
    turn.upstreamEnded = true;
    turn.late.clear();
    turn.tally.oneWaysLost(turn.oneWays);
    turn.oneWays = 0;
    turn.abandonUnanswered();
    if (!turn.isIn(QuiescePhase.HALF_CLOSED, QuiescePhase.CLOSED)) {
      turn.stopReading(QuiescePhase.UNREAD, QuiesceReason.UPSTREAM_LOST);
    }
  }

  private static void switchMade(QuiesceResultBuilder turn, boolean renewed) {
    if (turn.phase != QuiescePhase.STILL) {
      return;
    }
    if (renewed) {
      turn.late.clear();
    }
    if (turn.terms.way().stays()) {
      turn.switched();
    } else {
      turn.resumeReading();
      QuiescePhaseRules.begin(turn);
    }
  }

  /** Falls back to throttling and closing, so that the client reconnects to the new generation. */
  private static void switchFailed(QuiesceResultBuilder turn) {
    if (turn.phase == QuiescePhase.STILL) {
      turn.terms = turn.terms.by(Way.PAUSE_AND_CLOSE);
      turn.resumeReading();
      QuiescePhaseRules.begin(turn);
    }
  }
}
