package dev.sluice.simulation.quiesce;

import dev.sluice.lifecycle.quiesce.ClientTraits;
import dev.sluice.lifecycle.quiesce.ClientTraits.Courtesy;
import dev.sluice.lifecycle.quiesce.QuiesceAction;
import dev.sluice.lifecycle.quiesce.QuiesceEvent;
import dev.sluice.lifecycle.quiesce.QuiesceEvent.Marked;
import dev.sluice.lifecycle.quiesce.QuiesceEvent.OneWayRead;
import dev.sluice.lifecycle.quiesce.QuiesceEvent.RequestRead;
import dev.sluice.lifecycle.quiesce.QuiesceEvent.ResponseCame;
import dev.sluice.lifecycle.quiesce.QuiesceOptions;
import dev.sluice.lifecycle.quiesce.QuiescePhase;
import dev.sluice.lifecycle.quiesce.QuiesceReason;
import dev.sluice.lifecycle.quiesce.QuiesceReport;
import dev.sluice.lifecycle.quiesce.QuiesceResult;
import dev.sluice.lifecycle.quiesce.QuiesceState;
import dev.sluice.lifecycle.quiesce.QuiesceState.Closed;
import dev.sluice.lifecycle.quiesce.QuiesceState.Quieting;
import dev.sluice.lifecycle.quiesce.RequestSummary.Kind;
import dev.sluice.lifecycle.quiesce.ThrottleState;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/** Deliberately faulty implementations that the simulation must detect. */
final class QuiesceMutants {

  /**
   * A faulty implementation.
   *
   * @param name a description of the bug
   * @param caughtBy the invariant expected to detect it
   */
  record Mutant(String name, QuiesceInvariant caughtBy, QuiesceDecisions decisions) {
    @Override
    public String toString() {
      return name;
    }
  }

  private static final long HOUR = 3_600_000_000_000L;
  private static final long MILLIS = 1_000_000L;

  private QuiesceMutants() {}

  static List<Mutant> all() {
    return List.of(
        actions(
            "what is refused is forwarded too",
            QuiesceInvariant.NOTHING_IS_FORWARDED_TWICE,
            each -> each instanceof QuiesceAction.Hold ? new QuiesceAction.Forward() : each),
        new Mutant(
            "a poll is answered while it is read",
            QuiesceInvariant.NOTHING_IS_ANSWERED_WHILE_IT_IS_READ,
            (Wrong) (state, event) -> answeringWhileReading(real(state, event), event)),
        actions(
            "a late answer is passed on",
            QuiesceInvariant.ANSWERS_KEEP_ORDER,
            each -> each instanceof QuiesceAction.Drop(long n) ? new QuiesceAction.Pass(n) : each),
        new Mutant(
            "a request is forwarded after the end",
            QuiesceInvariant.NOTHING_IS_FORWARDED_AFTER_THE_END,
            (AfterEnd) (step, event) -> event instanceof RequestRead ? forwarding(step) : step),
        new Mutant(
            "a one-way request is discarded after the end",
            QuiesceInvariant.ONE_WAYS_ARE_NEVER_LOST,
            (AfterEnd) (step, event) -> event instanceof OneWayRead ? discarding(step) : step),
        actions(
            "the deadline passes unheard",
            QuiesceInvariant.CLOSED_BY_THE_DEADLINE,
            each ->
                each instanceof QuiesceAction.Close
                    ? new QuiesceAction.RingAt(Long.MAX_VALUE)
                    : each),
        new Mutant(
            "what is unanswered is not counted",
            QuiesceInvariant.THE_REPORT_IS_THE_CLIENTS_VIEW,
            (Wrong) (state, event) -> uncounted(real(state, event))),
        before(
            "the end is sent without a silence",
            QuiesceInvariant.HONOURED_PAUSE_CANCELS_NOTHING,
            QuiesceMutants::silentAlready),
        before(
            "the end is sent when the pause runs out",
            QuiesceInvariant.HONOURED_PAUSE_CANCELS_NOTHING,
            QuiesceMutants::pausingLonger),
        new Mutant(
            "every response is stamped",
            QuiesceInvariant.STAMPS_ARE_FEW,
            (Wrong) (state, event) -> stampingAll(state, event)),
        marks(
            "it is refused from the mark on",
            QuiesceInvariant.NOTHING_IS_REFUSED_EARLY,
            mark ->
                with(
                    mark,
                    new QuiesceOptions(
                        mark.terms().way(),
                        mark.terms().pause(),
                        mark.at(),
                        mark.terms().deadline()),
                    mark.client())),
        new Mutant(
            "every other request is forwarded after the grace",
            QuiesceInvariant.REFUSED_IS_A_SUFFIX,
            (Wrong)
                (state, event) ->
                    state.phase() == QuiescePhase.REFUSING
                            && event instanceof RequestRead(_, var request)
                            && request.number() % 2 == 0
                        ? forwarding(real(state, event))
                        : real(state, event)),
        new Mutant(
            "what is held is answered at once",
            QuiesceInvariant.ANSWERS_ARE_PACED,
            (Wrong) (state, event) -> answeringAtOnce(real(state, event))),
        new Mutant(
            "it is switched while something is in flight",
            QuiesceInvariant.SWITCHED_IN_STILLNESS,
            (Wrong)
                (state, event) ->
                    event instanceof Marked
                        ? switchingAtOnce(real(state, event))
                        : real(state, event)),
        marks(
            "a share consumer is taken for any other",
            QuiesceInvariant.SHARE_CONSUMERS_STAY,
            mark ->
                with(
                    mark,
                    mark.terms(),
                    new ClientTraits(mark.client().courtesy(), mark.client().roundTrip(), false))),
        marks(
            "every client is suspected",
            QuiesceInvariant.WHO_PAUSES_IS_READ,
            mark -> with(mark, mark.terms(), ClientTraits.UNKNOWN)),
        actions(
            "no response is stamped",
            QuiesceInvariant.CALM_DRAINS_ARE_NOT_NOTICED,
            each ->
                each instanceof QuiesceAction.Stamp(long n, _) ? new QuiesceAction.Pass(n) : each),
        before(
            "it is never silent",
            QuiesceInvariant.CALM_DRAINS_ARE_NOT_NOTICED,
            now -> withTimes(now, now.pause(), now.readAt() + HOUR, now.movedAt() + HOUR)),
        before(
            "who cannot be asked is waited for",
            QuiesceInvariant.CALM_DRAINS_ARE_NOT_NOTICED,
            now ->
                now.phase() == QuiescePhase.MARKED && now.oneWays() > 0
                    ? since(now, now.phaseSince() + HOUR)
                    : now),
        marks(
            "everybody is taken for one who does not pause",
            QuiesceInvariant.CALM_DRAINS_ARE_NOT_NOTICED,
            mark ->
                with(
                    mark,
                    mark.terms(),
                    new ClientTraits(Courtesy.IGNORES, mark.client().roundTrip(), false))));
  }

  private interface Wrong extends QuiesceDecisions {
    QuiesceResult wrong(QuiesceState state, QuiesceEvent event);

    @Override
    default QuiesceResult on(QuiesceState state, QuiesceEvent event) {
      return wrong(state, event);
    }
  }

  private interface AfterEnd extends QuiesceDecisions {
    QuiesceResult wrong(QuiesceResult step, QuiesceEvent event);

    @Override
    default QuiesceResult on(QuiesceState state, QuiesceEvent event) {
      var step = real(state, event);
      return state.phase() == QuiescePhase.HALF_CLOSED ? wrong(step, event) : step;
    }
  }

  private static QuiesceResult real(QuiesceState state, QuiesceEvent event) {
    return QuiesceDecisions.REAL.get().on(state, event);
  }

  private static Mutant actions(
      String name, QuiesceInvariant caughtBy, UnaryOperator<QuiesceAction> edit) {
    return new Mutant(name, caughtBy, (Wrong) (state, event) -> edited(real(state, event), edit));
  }

  private static Mutant marks(String name, QuiesceInvariant caughtBy, UnaryOperator<Marked> edit) {
    return new Mutant(
        name,
        caughtBy,
        (Wrong)
            (state, event) ->
                real(state, event instanceof Marked marked ? edit.apply(marked) : event));
  }

  private static Mutant before(
      String name, QuiesceInvariant caughtBy, Function<Quieting, QuiesceState> edit) {
    return new Mutant(
        name,
        caughtBy,
        (Wrong)
            (state, event) -> real(state instanceof Quieting now ? edit.apply(now) : state, event));
  }

  private static QuiesceResult edited(QuiesceResult step, UnaryOperator<QuiesceAction> edit) {
    return new QuiesceResult(
        step.state(), step.actions().stream().map(edit).toList(), step.because());
  }

  private static QuiesceResult forwarding(QuiesceResult step) {
    return edited(
        step,
        each ->
            each instanceof QuiesceAction.Hold || each instanceof QuiesceAction.Discard
                ? new QuiesceAction.Forward()
                : each);
  }

  private static QuiesceResult discarding(QuiesceResult step) {
    return edited(
        step, each -> each instanceof QuiesceAction.Forward ? new QuiesceAction.Discard() : each);
  }

  private static QuiesceResult uncounted(QuiesceResult step) {
    return step.state() instanceof Closed(var report)
        ? new QuiesceResult(
            new Closed(
                new QuiesceReport(
                    report.outcomes(),
                    report.stamps(),
                    report.earlyAnswers(),
                    report.lateAnswersDropped(),
                    report.refused(),
                    new TreeMap<>(),
                    0,
                    0,
                    0,
                    report.longest())),
            step.actions(),
            step.because())
        : step;
  }

  private static QuiesceState silentAlready(Quieting now) {
    return now.pause() instanceof ThrottleState.Running(long since, long until)
        ? withTimes(
            now,
            new ThrottleState.Running(since - 300 * MILLIS, until),
            now.readAt() - 300 * MILLIS,
            now.movedAt())
        : now;
  }

  private static QuiesceState pausingLonger(Quieting now) {
    return now.pause() instanceof ThrottleState.Running(long since, long until)
            && until - since < 300 * MILLIS
        ? withTimes(
            now,
            new ThrottleState.Running(since, until + 200 * MILLIS),
            now.readAt() + 60 * MILLIS,
            now.movedAt())
        : now;
  }

  private static QuiesceState withTimes(
      Quieting now, ThrottleState pause, long readAt, long movedAt) {
    return with(now, now.phaseSince(), pause, readAt, movedAt);
  }

  private static QuiesceState since(Quieting now, long phaseSince) {
    return with(now, phaseSince, now.pause(), now.readAt(), now.movedAt());
  }

  private static QuiesceState with(
      Quieting now, long phaseSince, ThrottleState pause, long readAt, long movedAt) {
    return new Quieting(
        now.phase(),
        phaseSince,
        now.markedAt(),
        now.terms(),
        now.client(),
        now.inFlight(),
        now.late(),
        now.oneWays(),
        now.whole(),
        now.greeted(),
        now.clientEnded(),
        now.upstreamEnded(),
        pause,
        now.parked(),
        readAt,
        movedAt,
        now.ringAt(),
        now.outcome(),
        now.report());
  }

  private static QuiesceResult stampingAll(QuiesceState state, QuiesceEvent event) {
    var step = real(state, event);
    return state.phase() == QuiescePhase.PAUSING
            && event instanceof ResponseCame came
            && came.carriesThrottle()
        ? edited(
            step,
            each ->
                each instanceof QuiesceAction.Pass(long number)
                    ? new QuiesceAction.Stamp(number, 100 * MILLIS)
                    : each)
        : step;
  }

  private static QuiesceResult answeringWhileReading(QuiesceResult step, QuiesceEvent event) {
    var actions = new ArrayList<>(step.actions());
    if (event instanceof RequestRead read
        && read.request().kind() == Kind.POLL
        && step.actions().contains(new QuiesceAction.Forward())
        && step.state() instanceof Quieting now
        && now.inFlight().size() == 1) {
      actions.add(new QuiesceAction.Answer(read.request().number(), 0));
    }
    return new QuiesceResult(step.state(), actions, step.because());
  }

  private static QuiesceResult answeringAtOnce(QuiesceResult step) {
    var actions = new ArrayList<>(step.actions());
    for (var action : step.actions()) {
      if (action instanceof QuiesceAction.Hold(long number)
          && step.state() instanceof Quieting now
          && now.inFlight().getFirst().request().number() == number
          && now.inFlight().getFirst().request().kind() != Kind.GROUP_WAIT) {
        actions.add(new QuiesceAction.Answer(number, 0));
      }
    }
    return new QuiesceResult(step.state(), actions, step.because());
  }

  private static QuiesceResult switchingAtOnce(QuiesceResult step) {
    var actions = new ArrayList<>(step.actions());
    if (step.because() == QuiesceReason.STILLS) {
      actions.add(new QuiesceAction.Switch());
    }
    return new QuiesceResult(step.state(), actions, step.because());
  }

  private static Marked with(Marked mark, QuiesceOptions terms, ClientTraits client) {
    return new Marked(
        mark.at(),
        terms,
        client,
        mark.inFlight(),
        mark.oneWays(),
        mark.movedAt(),
        mark.whole(),
        mark.greeted());
  }
}
