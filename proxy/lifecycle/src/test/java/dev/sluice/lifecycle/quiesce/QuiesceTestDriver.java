package dev.sluice.lifecycle.quiesce;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lifecycle.quiesce.ClientTraits.ThrottleBehavior;
import dev.sluice.lifecycle.quiesce.PendingRequest.Stage;
import dev.sluice.lifecycle.quiesce.QuiesceOptions.QuiesceMode;
import dev.sluice.lifecycle.quiesce.RequestSummary.Kind;
import dev.sluice.lifecycle.quiesce.RequestSummary.LateRequestPolicy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/**
 * Drives the quiesce state machine in tests.
 *
 * <p>Times are milliseconds since quiescing started. The throttle time is 100 ms, the grace period
 * 8 s and the drain timeout 10 s.
 */
final class QuiesceTestDriver {

  static final long NANOS_PER_MS = Duration.ofMillis(1).toNanos();
  static final int GRACE_MS = 8_000;
  static final int DEADLINE_MS = 10_000;
  static final long THROTTLE_NANOS = 100 * NANOS_PER_MS;

  private final List<PendingRequest> inFlight = new ArrayList<>();
  private ClientTraits client = new ClientTraits(ThrottleBehavior.UNKNOWN, 0, false);
  private QuiesceState state = QuiesceStateMachine.OPEN;
  private QuiesceResult lastResult =
      QuiesceResult.of(QuiesceStateMachine.OPEN, QuiesceReason.EVENT_RECORDED);
  private boolean established = true;
  private long origin;
  private long now;
  private int lastActivityMs;
  private int acksZeroCount;

  static QuiesceOptions options(QuiesceMode mode) {
    return QuiesceOptions.of(
        mode, QuiesceLimits.DEFAULT_THROTTLE_TIME, 0, Duration.ofMillis(DEADLINE_MS));
  }

  static RequestSummary request(
      long sequence, Kind kind, int maxWaitMs, LateRequestPolicy latePolicy) {
    return new RequestSummary(
        sequence, kind + "-" + sequence, kind, maxWaitMs * NANOS_PER_MS, latePolicy, true);
  }

  static RequestSummary produce(long sequence) {
    return request(sequence, Kind.ORDINARY, 0, LateRequestPolicy.RESPOND_LOCALLY);
  }

  static RequestSummary metadata(long sequence) {
    return request(sequence, Kind.ORDINARY, 0, LateRequestPolicy.FORWARD);
  }

  static RequestSummary fetch(long sequence, int maxWaitMs) {
    return request(sequence, Kind.FETCH, maxWaitMs, LateRequestPolicy.RESPOND_LOCALLY);
  }

  static RequestSummary offsetCommit(long sequence) {
    return request(sequence, Kind.OFFSET_COMMIT, 0, LateRequestPolicy.FORWARD);
  }

  static RequestSummary joinGroup(long sequence) {
    return request(sequence, Kind.GROUP_WAIT, 0, LateRequestPolicy.RESPOND_LOCALLY);
  }

  /** Sets the time at which quiescing starts, in nanoseconds. */
  QuiesceTestDriver startingAt(long at) {
    origin = at;
    now = at;
    return this;
  }

  QuiesceState state() {
    return state;
  }

  QuiesceTestDriver withThrottleBehavior(ThrottleBehavior throttleBehavior) {
    client = new ClientTraits(throttleBehavior, client.roundTripNanos(), false);
    return this;
  }

  QuiesceTestDriver withRoundTripMs(int roundTripMs) {
    client = new ClientTraits(client.throttleBehavior(), roundTripMs * NANOS_PER_MS, false);
    return this;
  }

  QuiesceTestDriver expectingCommitAt(int timeMs) {
    client = client.withNextCommitAt(OptionalLong.of(origin + timeMs * NANOS_PER_MS));
    return this;
  }

  QuiesceTestDriver inHandshake() {
    established = false;
    return this;
  }

  QuiesceTestDriver idleFor(int timeMs) {
    lastActivityMs = -timeMs;
    return this;
  }

  QuiesceTestDriver withInFlight(RequestSummary... requests) {
    for (var request : requests) {
      inFlight.add(PendingRequest.of(request, Stage.FORWARDED, origin));
    }
    return this;
  }

  QuiesceTestDriver withAcksZero(int count) {
    acksZeroCount = count;
    return this;
  }

  QuiesceTestDriver quiesce(QuiesceMode mode) {
    return quiesce(
        QuiesceOptions.of(
            mode, QuiesceLimits.DEFAULT_THROTTLE_TIME, origin, Duration.ofMillis(DEADLINE_MS)));
  }

  QuiesceTestDriver quiesce(QuiesceOptions options) {
    return handle(
        new QuiesceEvent.QuiesceRequested(
            origin,
            options,
            client,
            inFlight,
            acksZeroCount,
            origin + lastActivityMs * NANOS_PER_MS,
            true,
            established));
  }

  QuiesceTestDriver at(int timeMs) {
    now = origin + timeMs * NANOS_PER_MS;
    return this;
  }

  QuiesceTestDriver fireTimerAt(int timeMs) {
    return at(timeMs).handle(new QuiesceEvent.TimerExpired(now));
  }

  QuiesceTestDriver acknowledgeOutput() {
    return handle(new QuiesceEvent.OutputAcknowledged(now));
  }

  QuiesceTestDriver readRequest(RequestSummary request) {
    return handle(new QuiesceEvent.RequestRead(now, request));
  }

  QuiesceTestDriver receiveResponse(long sequence) {
    return receiveResponse(sequence, true, 0);
  }

  QuiesceTestDriver receiveResponse(long sequence, boolean supportsThrottle, int brokerThrottleMs) {
    return handle(
        new QuiesceEvent.ResponseReceived(
            now, sequence, supportsThrottle, brokerThrottleMs * NANOS_PER_MS));
  }

  QuiesceTestDriver queueResponse(long sequence) {
    return handle(new QuiesceEvent.ResponseQueued(now, sequence));
  }

  QuiesceTestDriver writeResponse(long sequence) {
    return handle(new QuiesceEvent.ResponsesWritten(now, sequence + 1));
  }

  /** Receives, queues and writes a broker response. */
  QuiesceTestDriver respond(long sequence) {
    return receiveResponse(sequence).queueResponse(sequence).writeResponse(sequence);
  }

  QuiesceTestDriver handle(QuiesceEvent event) {
    lastResult = QuiesceStateMachine.handle(state, event);
    state = lastResult.state();
    return this;
  }

  long now() {
    return now;
  }

  /** Returns the actions of the last event, excluding timers. */
  List<QuiesceAction> actions() {
    return lastResult.actions().stream()
        .filter(action -> !(action instanceof QuiesceAction.ScheduleTimer))
        .toList();
  }

  QuiesceTestDriver assertTimerAt(int timeMs) {
    assertThat(lastResult.actions())
        .contains(new QuiesceAction.ScheduleTimer(origin + timeMs * NANOS_PER_MS));
    return this;
  }

  QuiesceTestDriver assertActions(QuiesceAction... actions) {
    assertThat(actions()).containsExactly(actions);
    return this;
  }

  QuiesceTestDriver assertNoActions() {
    return assertActions();
  }

  QuiesceTestDriver assertPhase(QuiescePhase phase) {
    assertThat(state.phase()).isEqualTo(phase);
    return this;
  }

  QuiesceTestDriver assertReason(QuiesceReason reason) {
    assertThat(lastResult.reason()).isEqualTo(reason);
    return this;
  }

  QuiesceReport report() {
    return switch (state) {
      case QuiesceState.Closed(var report) -> report;
      case QuiesceState.Switched(_, var report) -> report;
      case QuiesceState.Open _, QuiesceState.Quiescing _ ->
          throw new AssertionError("Quiescing has not completed: " + state);
    };
  }

  static QuiesceAction throttleResponse(long sequence) {
    return new QuiesceAction.ThrottleResponse(sequence, THROTTLE_NANOS);
  }

  static QuiesceAction forwardResponse(long sequence) {
    return new QuiesceAction.ForwardResponse(sequence);
  }
}
