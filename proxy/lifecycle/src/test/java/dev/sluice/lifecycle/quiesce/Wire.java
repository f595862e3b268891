package dev.sluice.lifecycle.quiesce;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lifecycle.quiesce.ClientTraits.Courtesy;
import dev.sluice.lifecycle.quiesce.PendingRequest.Stage;
import dev.sluice.lifecycle.quiesce.QuiesceOptions.Way;
import dev.sluice.lifecycle.quiesce.RequestSummary.Kind;
import dev.sluice.lifecycle.quiesce.RequestSummary.WhenLate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Drives the quiesce state machine in tests.
 *
 * <p>Times are milliseconds since quiescing started. The throttle time is 100 ms, the grace period
 * 8 s and the drain timeout 10 s.
 */
final class Wire {

  static final long MILLI = Duration.ofMillis(1).toNanos();
  static final int GRACE = 8_000;
  static final int DEADLINE = 10_000;
  static final long PAUSE = 100 * MILLI;

  private final List<PendingRequest> inFlight = new ArrayList<>();
  private ClientTraits client = new ClientTraits(Courtesy.UNKNOWN, 0, false);
  private QuiesceState state = QuiesceStateMachine.OPEN;
  private QuiesceResult last = QuiesceResult.of(QuiesceStateMachine.OPEN, QuiesceReason.NOTED);
  private boolean greeted = true;
  private long origin;
  private long now;
  private int movedAt;
  private int oneWays;

  static QuiesceOptions terms(Way way) {
    return QuiesceOptions.of(way, QuiesceLimits.PAUSE, 0, Duration.ofMillis(DEADLINE));
  }

  static RequestSummary request(long number, Kind kind, int maxWait, WhenLate whenLate) {
    return new RequestSummary(number, kind + "-" + number, kind, maxWait * MILLI, whenLate, true);
  }

  static RequestSummary produce(long number) {
    return request(number, Kind.ORDINARY, 0, WhenLate.ANSWERED);
  }

  static RequestSummary metadata(long number) {
    return request(number, Kind.ORDINARY, 0, WhenLate.FORWARDED);
  }

  static RequestSummary fetch(long number, int maxWait) {
    return request(number, Kind.POLL, maxWait, WhenLate.ANSWERED);
  }

  static RequestSummary sharePoll(long number, int maxWait) {
    return request(number, Kind.SHARE_POLL, maxWait, WhenLate.ANSWERED);
  }

  static RequestSummary join(long number) {
    return request(number, Kind.GROUP_WAIT, 0, WhenLate.ANSWERED);
  }

  /** Sets the time at which quiescing starts, in nanoseconds. */
  Wire beginning(long at) {
    origin = at;
    now = at;
    return this;
  }

  QuiesceState state() {
    return state;
  }

  Wire of(Courtesy courtesy) {
    client = new ClientTraits(courtesy, client.roundTrip(), client.sharing());
    return this;
  }

  Wire away(int roundTrip) {
    client = new ClientTraits(client.courtesy(), roundTrip * MILLI, client.sharing());
    return this;
  }

  Wire sharing() {
    client = new ClientTraits(client.courtesy(), client.roundTrip(), true);
    return this;
  }

  Wire notGreeted() {
    greeted = false;
    return this;
  }

  Wire idleFor(int millis) {
    movedAt = -millis;
    return this;
  }

  Wire with(RequestSummary... requests) {
    for (var each : requests) {
      inFlight.add(PendingRequest.of(each, Stage.FORWARDED, origin));
    }
    return this;
  }

  Wire withOneWays(int count) {
    oneWays = count;
    return this;
  }

  Wire marked(Way way) {
    return marked(QuiesceOptions.of(way, QuiesceLimits.PAUSE, origin, Duration.ofMillis(DEADLINE)));
  }

  Wire marked(QuiesceOptions terms) {
    return tell(
        new QuiesceEvent.Marked(
            origin, terms, client, inFlight, oneWays, origin + movedAt * MILLI, true, greeted));
  }

  Wire at(int millis) {
    now = origin + millis * MILLI;
    return this;
  }

  Wire ring(int millis) {
    return at(millis).tell(new QuiesceEvent.TimerRang(now));
  }

  Wire reads(RequestSummary request) {
    return tell(new QuiesceEvent.RequestRead(now, request));
  }

  Wire came(long number) {
    return came(number, true, 0);
  }

  Wire came(long number, boolean carries, int own) {
    return tell(new QuiesceEvent.ResponseCame(now, number, carries, own * MILLI));
  }

  Wire answered(long number) {
    return tell(new QuiesceEvent.Answered(now, number));
  }

  Wire written(long number) {
    return tell(new QuiesceEvent.Written(now, number + 1));
  }

  /** Receives, queues and writes a broker response. */
  Wire responds(long number) {
    return came(number).answered(number).written(number);
  }

  Wire tell(QuiesceEvent event) {
    last = QuiesceStateMachine.on(state, event);
    state = last.state();
    return this;
  }

  long now() {
    return now;
  }

  /** Returns the actions of the last event, excluding timers. */
  List<QuiesceAction> actions() {
    return last.actions().stream().filter(each -> !(each instanceof QuiesceAction.RingAt)).toList();
  }

  Wire rings(int millis) {
    assertThat(last.actions()).contains(new QuiesceAction.RingAt(origin + millis * MILLI));
    return this;
  }

  Wire does(QuiesceAction... actions) {
    assertThat(actions()).containsExactly(actions);
    return this;
  }

  Wire doesNothing() {
    return does();
  }

  Wire is(QuiescePhase phase) {
    assertThat(state.phase()).isEqualTo(phase);
    return this;
  }

  Wire because(QuiesceReason because) {
    assertThat(last.because()).isEqualTo(because);
    return this;
  }

  QuiesceReport report() {
    return switch (state) {
      case QuiesceState.Closed(var report) -> report;
      case QuiesceState.Switched(_, var report) -> report;
      case QuiesceState.Open _, QuiesceState.Quieting _ ->
          throw new AssertionError("expected it to be over, found " + state);
    };
  }

  static QuiesceAction stamp(long number) {
    return new QuiesceAction.Stamp(number, PAUSE);
  }

  static QuiesceAction pass(long number) {
    return new QuiesceAction.Pass(number);
  }
}
