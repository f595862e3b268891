package dev.sluice.simulation.quiesce;

import dev.sluice.lifecycle.quiesce.ClientTraits;
import dev.sluice.lifecycle.quiesce.ClientTraits.ThrottleBehavior;
import dev.sluice.lifecycle.quiesce.QuiesceAction;
import dev.sluice.lifecycle.quiesce.QuiesceEvent;
import dev.sluice.lifecycle.quiesce.QuiesceEvent.AcksZeroRead;
import dev.sluice.lifecycle.quiesce.QuiesceEvent.QuiesceRequested;
import dev.sluice.lifecycle.quiesce.QuiesceEvent.RequestRead;
import dev.sluice.lifecycle.quiesce.QuiesceEvent.ResponseReceived;
import dev.sluice.lifecycle.quiesce.QuiesceOptions;
import dev.sluice.lifecycle.quiesce.QuiescePhase;
import dev.sluice.lifecycle.quiesce.QuiesceReason;
import dev.sluice.lifecycle.quiesce.QuiesceReport;
import dev.sluice.lifecycle.quiesce.QuiesceResult;
import dev.sluice.lifecycle.quiesce.QuiesceState;
import dev.sluice.lifecycle.quiesce.QuiesceState.Closed;
import dev.sluice.lifecycle.quiesce.QuiesceState.Quiescing;
import dev.sluice.lifecycle.quiesce.RequestSummary.Kind;
import dev.sluice.lifecycle.quiesce.ThrottleState;
import dev.sluice.simulation.Mutant;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/** Deliberately faulty implementations that the simulation must detect. */
final class QuiesceMutants {

  private static final long NANOS_PER_HOUR = 3_600_000_000_000L;
  private static final long NANOS_PER_MS = 1_000_000L;

  private QuiesceMutants() {}

  static List<Mutant<QuiesceUnderTest>> all() {
    return List.of(
        mutateActions(
            "rejected requests are also forwarded",
            QuiesceInvariant.NO_DUPLICATE_FORWARDING,
            action -> action instanceof QuiesceAction.Hold ? new QuiesceAction.Forward() : action),
        new Mutant<>(
            "a fetch gets a response while it is being read",
            QuiesceInvariant.NO_RESPONSE_DURING_READ,
            (Mutation) (state, event) -> respondDuringRead(original(state, event), event)),
        mutateActions(
            "a late response is forwarded",
            QuiesceInvariant.RESPONSES_IN_ORDER,
            action ->
                action instanceof QuiesceAction.DropResponse(long sequence)
                    ? new QuiesceAction.ForwardResponse(sequence)
                    : action),
        new Mutant<>(
            "a request is forwarded after half-close",
            QuiesceInvariant.NO_FORWARDING_AFTER_HALF_CLOSE,
            (HalfClosedMutation)
                (result, event) -> event instanceof RequestRead ? forceForward(result) : result),
        new Mutant<>(
            "reads continue however many requests are in flight",
            QuiesceInvariant.SLOW_BROKER_ANSWERS_FORWARDED_REQUESTS,
            (Mutation) QuiesceMutants::ignoreInFlightCount),
        new Mutant<>(
            "buffered requests are forwarded while reads are suspended",
            QuiesceInvariant.SLOW_BROKER_ANSWERS_FORWARDED_REQUESTS,
            (Mutation)
                (state, event) ->
                    state.phase() == QuiescePhase.READ_SUSPENDED && event instanceof RequestRead
                        ? forceForward(original(state, event))
                        : original(state, event)),
        new Mutant<>(
            "an acks=0 request is discarded after half-close",
            QuiesceInvariant.NO_ACKS_ZERO_LOSS,
            (HalfClosedMutation)
                (result, event) -> event instanceof AcksZeroRead ? forceDiscard(result) : result),
        mutateActions(
            "the deadline is ignored",
            QuiesceInvariant.CLOSED_BY_DEADLINE,
            action ->
                action instanceof QuiesceAction.Close
                    ? new QuiesceAction.ScheduleTimer(Long.MAX_VALUE)
                    : action),
        new Mutant<>(
            "the output is assumed to be acknowledged",
            QuiesceInvariant.NO_CLOSE_BEFORE_DELIVERY,
            (Mutation)
                (state, event) ->
                    original(
                        state,
                        event instanceof QuiesceEvent.TimerExpired(long at)
                            ? new QuiesceEvent.OutputAcknowledged(at)
                            : event)),
        new Mutant<>(
            "the proxy waits for the client's EOF",
            QuiesceInvariant.SILENT_CLIENTS_ARE_CLOSED,
            (Mutation)
                (state, event) ->
                    original(
                        state,
                        event instanceof QuiesceEvent.OutputAcknowledged(long at)
                            ? new QuiesceEvent.TimerExpired(at)
                            : event)),
        mutateState(
            "requests do not restart the half-close timeout",
            QuiesceInvariant.NO_CLOSE_WHILE_SENDING,
            quiescing ->
                quiescing.phase() == QuiescePhase.HALF_CLOSED
                    ? withTimes(
                        quiescing,
                        quiescing.throttle(),
                        quiescing.phaseSince(),
                        quiescing.phaseSince())
                    : quiescing),
        new Mutant<>(
            "lost requests are not counted",
            QuiesceInvariant.REPORT_MATCHES_CLIENT,
            (Mutation) (state, event) -> clearLossCounts(original(state, event))),
        mutateState(
            "the quiet period is skipped",
            QuiesceInvariant.NO_LOSS_WHEN_THROTTLE_HONORED,
            QuiesceMutants::skipQuietPeriod),
        mutateState(
            "half-close happens as the throttle expires",
            QuiesceInvariant.NO_LOSS_WHEN_THROTTLE_HONORED,
            QuiesceMutants::extendThrottle),
        new Mutant<>(
            "every response is throttled",
            QuiesceInvariant.NO_REDUNDANT_THROTTLE,
            (Mutation) (state, event) -> throttleEveryResponse(state, event)),
        mutateQuiesceRequest(
            "the grace period is skipped",
            QuiesceInvariant.NO_EARLY_REJECTION,
            requested ->
                copyWith(
                    requested,
                    new QuiesceOptions(
                        requested.options().mode(),
                        requested.options().throttleNanos(),
                        requested.at(),
                        requested.options().deadline()),
                    requested.client())),
        new Mutant<>(
            "every other request is forwarded after the grace period",
            QuiesceInvariant.NO_FORWARDING_AFTER_REJECTION,
            (Mutation)
                (state, event) ->
                    state.phase() == QuiescePhase.REJECTING
                            && event instanceof RequestRead(_, var request)
                            && request.sequence() % 2 == 0
                        ? forceForward(original(state, event))
                        : original(state, event)),
        new Mutant<>(
            "deferred requests get an immediate response",
            QuiesceInvariant.LOCAL_RESPONSES_ARE_DELAYED,
            (Mutation) (state, event) -> respondImmediately(original(state, event))),
        new Mutant<>(
            "switched with requests in flight",
            QuiesceInvariant.NOTHING_IN_FLIGHT_AT_SWITCH,
            (Mutation)
                (state, event) ->
                    event instanceof QuiesceRequested
                        ? switchImmediately(original(state, event))
                        : original(state, event)),
        mutateActions(
            "requests are forwarded while the switch waits",
            QuiesceInvariant.NO_FORWARDING_WHILE_SWITCHING,
            action -> action instanceof QuiesceAction.Defer ? new QuiesceAction.Forward() : action),
        mutateQuiesceRequest(
            "the time of the next commit is ignored",
            QuiesceInvariant.PERIODIC_COMMITS_SUCCEED,
            requested ->
                copyWith(
                    requested,
                    requested.options(),
                    requested.client().withNextCommitAt(OptionalLong.empty()))),
        mutateQuiesceRequest(
            "known client traits are ignored",
            QuiesceInvariant.COMPLIANT_CLIENTS_ARE_READ,
            requested -> copyWith(requested, requested.options(), ClientTraits.UNKNOWN)),
        mutateActions(
            "no response is throttled",
            QuiesceInvariant.FAULT_FREE_DRAIN_IS_LOSSLESS,
            action ->
                action instanceof QuiesceAction.ThrottleResponse(long sequence, _)
                    ? new QuiesceAction.ForwardResponse(sequence)
                    : action),
        mutateState(
            "the quiet period never elapses",
            QuiesceInvariant.FAULT_FREE_DRAIN_IS_LOSSLESS,
            quiescing ->
                withTimes(
                    quiescing,
                    quiescing.throttle(),
                    quiescing.lastReadAt() + NANOS_PER_HOUR,
                    quiescing.lastActivityAt() + NANOS_PER_HOUR)),
        mutateState(
            "waits to throttle an acks=0 producer",
            QuiesceInvariant.FAULT_FREE_DRAIN_IS_LOSSLESS,
            quiescing ->
                quiescing.phase() == QuiescePhase.AWAITING_THROTTLE && quiescing.acksZeroCount() > 0
                    ? withPhaseSince(quiescing, quiescing.phaseSince() + NANOS_PER_HOUR)
                    : quiescing),
        new Mutant<>(
            "half-closes an acks=0 producer only when the timer fires",
            QuiesceInvariant.HALF_CLOSE_FOLLOWS_ACKS_ZERO_REQUEST,
            (Mutation)
                (state, event) -> {
                  var result = original(state, event);
                  return result.reason() == QuiesceReason.ACKS_ZERO_REQUEST_READ
                      ? new QuiesceResult(state, List.of(), QuiesceReason.EVENT_RECORDED)
                      : result;
                }),
        mutateQuiesceRequest(
            "all clients are assumed to ignore throttling",
            QuiesceInvariant.FAULT_FREE_DRAIN_IS_LOSSLESS,
            requested ->
                copyWith(
                    requested,
                    requested.options(),
                    new ClientTraits(
                        ThrottleBehavior.IGNORES, requested.client().roundTripNanos(), false))));
  }

  private interface Mutation extends QuiesceUnderTest {
    QuiesceResult mutate(QuiesceState state, QuiesceEvent event);

    @Override
    default QuiesceResult handle(QuiesceState state, QuiesceEvent event) {
      return mutate(state, event);
    }
  }

  private interface HalfClosedMutation extends QuiesceUnderTest {
    QuiesceResult mutate(QuiesceResult result, QuiesceEvent event);

    @Override
    default QuiesceResult handle(QuiesceState state, QuiesceEvent event) {
      var result = original(state, event);
      return state.phase() == QuiescePhase.HALF_CLOSED ? mutate(result, event) : result;
    }
  }

  private static QuiesceResult original(QuiesceState state, QuiesceEvent event) {
    return QuiesceUnderTest.REAL.get().handle(state, event);
  }

  private static Mutant<QuiesceUnderTest> mutateActions(
      String name, QuiesceInvariant caughtBy, UnaryOperator<QuiesceAction> mutation) {
    return new Mutant<>(
        name, caughtBy, (Mutation) (state, event) -> mapActions(original(state, event), mutation));
  }

  private static Mutant<QuiesceUnderTest> mutateQuiesceRequest(
      String name, QuiesceInvariant caughtBy, UnaryOperator<QuiesceRequested> mutation) {
    return new Mutant<>(
        name,
        caughtBy,
        (Mutation)
            (state, event) ->
                original(
                    state,
                    event instanceof QuiesceRequested requested
                        ? mutation.apply(requested)
                        : event));
  }

  private static Mutant<QuiesceUnderTest> mutateState(
      String name, QuiesceInvariant caughtBy, Function<Quiescing, QuiesceState> mutation) {
    return new Mutant<>(
        name,
        caughtBy,
        (Mutation)
            (state, event) ->
                original(
                    state instanceof Quiescing quiescing ? mutation.apply(quiescing) : state,
                    event));
  }

  private static QuiesceResult mapActions(
      QuiesceResult result, UnaryOperator<QuiesceAction> mutation) {
    return new QuiesceResult(
        result.state(), result.actions().stream().map(mutation).toList(), result.reason());
  }

  private static QuiesceResult forceForward(QuiesceResult result) {
    return mapActions(
        result,
        action ->
            action instanceof QuiesceAction.Hold || action instanceof QuiesceAction.Discard
                ? new QuiesceAction.Forward()
                : action);
  }

  private static QuiesceResult forceDiscard(QuiesceResult result) {
    return mapActions(
        result,
        action -> action instanceof QuiesceAction.Forward ? new QuiesceAction.Discard() : action);
  }

  private static QuiesceResult clearLossCounts(QuiesceResult result) {
    return result.state() instanceof Closed(var report)
        ? new QuiesceResult(
            new Closed(
                new QuiesceReport(
                    report.outcomes(),
                    report.throttledResponses(),
                    report.earlyResponses(),
                    report.brokerResponsesDiscarded(),
                    report.rejected(),
                    new TreeMap<>(),
                    new TreeMap<>(),
                    0,
                    0,
                    0,
                    report.maxDuration())),
            result.actions(),
            result.reason())
        : result;
  }

  private static QuiesceState skipQuietPeriod(Quiescing quiescing) {
    return quiescing.throttle() instanceof ThrottleState.Active(long since, long until, _)
        ? withTimes(
            quiescing,
            new ThrottleState.Active(since - 300 * NANOS_PER_MS, until, false),
            quiescing.lastReadAt() - 300 * NANOS_PER_MS,
            quiescing.lastActivityAt())
        : quiescing;
  }

  private static QuiesceState extendThrottle(Quiescing quiescing) {
    return quiescing.throttle() instanceof ThrottleState.Active(long since, long until, _)
            && until - since < 300 * NANOS_PER_MS
        ? withTimes(
            quiescing,
            new ThrottleState.Active(since, until + 200 * NANOS_PER_MS, false),
            quiescing.lastReadAt() + 60 * NANOS_PER_MS,
            quiescing.lastActivityAt())
        : quiescing;
  }

  private static QuiesceState withTimes(
      Quiescing quiescing, ThrottleState throttle, long lastReadAt, long lastActivityAt) {
    return copyWith(
        quiescing, quiescing.phase(), quiescing.phaseSince(), throttle, lastReadAt, lastActivityAt);
  }

  private static QuiesceState withPhaseSince(Quiescing quiescing, long phaseSince) {
    return copyWith(
        quiescing,
        quiescing.phase(),
        phaseSince,
        quiescing.throttle(),
        quiescing.lastReadAt(),
        quiescing.lastActivityAt());
  }

  private static QuiesceState copyWith(
      Quiescing quiescing,
      QuiescePhase phase,
      long phaseSince,
      ThrottleState throttle,
      long lastReadAt,
      long lastActivityAt) {
    return new Quiescing(
        phase,
        phaseSince,
        quiescing.startedAt(),
        quiescing.options(),
        quiescing.client(),
        quiescing.inFlight(),
        quiescing.earlyResponses(),
        quiescing.acksZeroCount(),
        quiescing.atFrameBoundary(),
        quiescing.established(),
        quiescing.clientInputClosed(),
        quiescing.upstreamClosed(),
        quiescing.outputAcknowledged(),
        throttle,
        quiescing.deferred(),
        lastReadAt,
        lastActivityAt,
        quiescing.timerAt(),
        quiescing.outcome(),
        quiescing.report());
  }

  private static QuiesceResult ignoreInFlightCount(QuiesceState state, QuiesceEvent event) {
    var result = original(state, event);
    if (result.reason() != QuiesceReason.TOO_MANY_IN_FLIGHT
        || !(state instanceof Quiescing before && result.state() instanceof Quiescing after)) {
      return result;
    }
    return new QuiesceResult(
        copyWith(
            after,
            before.phase(),
            before.phaseSince(),
            after.throttle(),
            after.lastReadAt(),
            after.lastActivityAt()),
        result.actions().stream()
            .filter(action -> !(action instanceof QuiesceAction.StopReading))
            .toList(),
        QuiesceReason.EVENT_RECORDED);
  }

  private static QuiesceResult throttleEveryResponse(QuiesceState state, QuiesceEvent event) {
    var result = original(state, event);
    return state.phase() == QuiescePhase.THROTTLED
            && event instanceof ResponseReceived response
            && response.supportsThrottle()
        ? mapActions(
            result,
            action ->
                action instanceof QuiesceAction.ForwardResponse(long sequence)
                    ? new QuiesceAction.ThrottleResponse(sequence, 100 * NANOS_PER_MS)
                    : action)
        : result;
  }

  private static QuiesceResult respondDuringRead(QuiesceResult result, QuiesceEvent event) {
    var actions = new ArrayList<>(result.actions());
    if (event instanceof RequestRead read
        && read.request().kind() == Kind.FETCH
        && result.actions().contains(new QuiesceAction.Forward())
        && result.state() instanceof Quiescing quiescing
        && quiescing.inFlight().size() == 1) {
      actions.add(new QuiesceAction.RespondLocally(read.request().sequence(), 0));
    }
    return new QuiesceResult(result.state(), actions, result.reason());
  }

  private static QuiesceResult respondImmediately(QuiesceResult result) {
    var actions = new ArrayList<>(result.actions());
    for (var action : result.actions()) {
      if (action instanceof QuiesceAction.Hold(long sequence)
          && result.state() instanceof Quiescing quiescing
          && quiescing.inFlight().getFirst().request().sequence() == sequence
          && quiescing.inFlight().getFirst().request().kind() != Kind.GROUP_WAIT) {
        actions.add(new QuiesceAction.RespondLocally(sequence, 0));
      }
    }
    return new QuiesceResult(result.state(), actions, result.reason());
  }

  private static QuiesceResult switchImmediately(QuiesceResult result) {
    var actions = new ArrayList<>(result.actions());
    if (result.reason() == QuiesceReason.AWAITING_IN_FLIGHT) {
      actions.add(new QuiesceAction.Switch());
    }
    return new QuiesceResult(result.state(), actions, result.reason());
  }

  private static QuiesceRequested copyWith(
      QuiesceRequested requested, QuiesceOptions options, ClientTraits client) {
    return new QuiesceRequested(
        requested.at(),
        options,
        client,
        requested.inFlight(),
        requested.acksZeroCount(),
        requested.lastActivityAt(),
        requested.atFrameBoundary(),
        requested.established());
  }
}
