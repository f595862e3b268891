// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle.quiesce;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.proxy.lifecycle.quiesce.ClientTraits.ThrottleBehavior;
import dev.sluice.proxy.lifecycle.quiesce.CloseState.AwaitingHandshake;
import dev.sluice.proxy.lifecycle.quiesce.CloseState.AwaitingThrottle;
import dev.sluice.proxy.lifecycle.quiesce.CloseState.Closed;
import dev.sluice.proxy.lifecycle.quiesce.CloseState.HalfClosed;
import dev.sluice.proxy.lifecycle.quiesce.CloseState.ReadsStopped;
import dev.sluice.proxy.lifecycle.quiesce.CloseState.ThrottleQueued;
import dev.sluice.proxy.lifecycle.quiesce.CloseState.Throttled;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the exact timing of a graceful close. The simulation checks its guarantees. */
class CloseStateMachineTest {
  private static final DrainDeadline DEADLINE = DrainDeadline.after(0, Duration.ofSeconds(10));

  private ThrottleBehavior behavior = ThrottleBehavior.HONORS;
  private int inFlight;
  private boolean atFrameBoundary = true;
  private long written;
  private long brokerBusyUntil;
  private Optional<WaitingRequest> waiting = Optional.empty();

  @Test
  void shouldHalfCloseHalfwayThroughThrottle() {
    inFlight = 1;
    var state =
        CloseStateMachine.onResponse(
            CloseStateMachine.start(at(0), true), at(5), 0, RequestKind.ORDINARY, true);
    assertThat(advance(state, 6).state()).isEqualTo(new ThrottleQueued(0, false));

    inFlight = 0;
    written = 1;
    var throttled = advance(state, 10);
    assertThat(throttled).isEqualTo(new Step<>(new Throttled(ms(10), false), false, ms(60)));
    assertThat(advance(throttled.state(), 60).state()).isEqualTo(new HalfClosed(ms(60)));
  }

  @Test
  void shouldNotHalfCloseWhenThrottleIsAboutToEnd() {
    var state = new Throttled(0, false);
    assertThat(advance(state, 81)).isEqualTo(new Step<>(state, false, ms(100)));
    assertThat(advance(state, 100).state()).isEqualTo(new AwaitingThrottle(ms(100)));
  }

  @Test
  void shouldRenewThrottleOnlyInItsSecondHalf() {
    var state = new Throttled(0, false);
    assertThat(CloseStateMachine.onResponse(state, at(50), 1, RequestKind.ORDINARY, true))
        .isEqualTo(state);
    assertThat(CloseStateMachine.onResponse(state, at(51), 1, RequestKind.ORDINARY, true))
        .isEqualTo(new ThrottleQueued(1, false));
  }

  @Test
  void shouldThrottleDistantClientForLonger() {
    assertThat(traits(0).throttleNanos()).isEqualTo(ms(100));
    assertThat(traits(ms(120)).throttleNanos()).isEqualTo(ms(150));
    assertThat(traits(ms(900)).throttleNanos()).isEqualTo(ms(200));
    assertThat(new ClientTraits(behavior, 0, true, false, OptionalLong.empty()).throttleNanos())
        .isEqualTo(ms(200));
  }

  @Test
  void shouldStopReadingOnlyClientThatIgnoresThrottle() {
    var state = new Throttled(0, true);
    assertThat(CloseStateMachine.onRequest(state, at(30), RequestKind.ORDINARY)).isEqualTo(state);
    assertThat(CloseStateMachine.onRequest(state, at(1), RequestKind.FETCH))
        .isEqualTo(new ReadsStopped(ms(1)));

    behavior = ThrottleBehavior.UNKNOWN;
    assertThat(CloseStateMachine.onRequest(state, at(9), RequestKind.ORDINARY)).isEqualTo(state);
    assertThat(CloseStateMachine.onRequest(state, at(30), RequestKind.ORDINARY))
        .isEqualTo(new ReadsStopped(ms(30)));

    behavior = ThrottleBehavior.IGNORES;
    assertThat(CloseStateMachine.start(at(0), true)).isEqualTo(new ReadsStopped(0));
  }

  @Test
  void shouldStopReadingWhenBrokerIsFarBehindOrGracePeriodEnds() {
    var state = new AwaitingThrottle(0);
    inFlight = QuiesceLimits.MAX_IN_FLIGHT_WHILE_CLOSING - 1;
    assertThat(CloseStateMachine.onRequest(state, at(1), RequestKind.ORDINARY))
        .isEqualTo(new ReadsStopped(ms(1)));
    assertThat(advance(state, 1).wakeAt()).isEqualTo(ms(8_000));
    assertThat(advance(state, 8_000).state()).isEqualTo(new ReadsStopped(ms(8_000)));
  }

  @Test
  void shouldNotThrottleOrCloseDuringHandshake() {
    var state = CloseStateMachine.start(at(0), false);
    assertThat(CloseStateMachine.onResponse(state, at(1), 0, RequestKind.HANDSHAKE, true))
        .isEqualTo(new AwaitingHandshake());
    assertThat(advance(state, 999).state()).isEqualTo(state);
    assertThat(advance(state, 1_000).state()).isEqualTo(new HalfClosed(ms(1_000)));
  }

  @ParameterizedTest
  @CsvSource({"FETCH, 500, 7800", "FETCH, 5000, 500", "FETCH, 30000, 0", "GROUP_WAIT, 0, 8000"})
  void shouldAnswerDelayedRequestInTime(RequestKind kind, long maxWaitMs, long expectedMs) {
    inFlight = 1;
    waiting = Optional.of(new WaitingRequest(kind, 0, ms(maxWaitMs)));
    var step = advance(new AwaitingThrottle(0), 0);

    assertThat(step.respondEarly() ? 0 : step.wakeAt()).isEqualTo(ms(expectedMs));
    assertThat(advance(step.state(), expectedMs).respondEarly()).isTrue();
  }

  @Test
  void shouldNeverAnswerOtherRequestsInPlaceOfBroker() {
    inFlight = 1;
    waiting = Optional.of(new WaitingRequest(RequestKind.ORDINARY, 0, 0));
    assertThat(advance(new AwaitingThrottle(0), 9_999).respondEarly()).isFalse();
    assertThat(advance(new AwaitingThrottle(0), 10_000).state()).isEqualTo(new Closed(true));
  }

  @Test
  void shouldNotForwardRequestThatBrokerCannotReachInTime() {
    brokerBusyUntil = ms(30_000);
    var state = new AwaitingThrottle(0);
    assertThat(CloseStateMachine.forwards(state, at(1), RequestKind.ORDINARY)).isFalse();
    assertThat(CloseStateMachine.forwards(state, at(1), RequestKind.ACKS_ZERO)).isTrue();
    assertThat(CloseStateMachine.onRequest(state, at(1), RequestKind.ORDINARY))
        .isEqualTo(new ReadsStopped(ms(1)));
  }

  @Test
  void shouldCountHalfClosedClientAsForcedOnlyIfItHadTimeToClose() {
    assertThat(advance(new HalfClosed(ms(9_900)), 10_000).state()).isEqualTo(new Closed(false));
    assertThat(advance(new HalfClosed(ms(9_000)), 10_000).state()).isEqualTo(new Closed(true));
  }

  @Test
  void shouldCountHalfClosedClientAsForcedIfRequestIsStillBuffered() {
    atFrameBoundary = false;
    assertThat(advance(new HalfClosed(ms(9_900)), 10_000).state()).isEqualTo(new Closed(true));
  }

  @Test
  void shouldHandleOverflowOfNanoTime() {
    long now = Long.MAX_VALUE - ms(20);
    var connection =
        new ConnectionSnapshot(
            now,
            DrainDeadline.after(now, Duration.ofSeconds(10)),
            traits(0),
            0,
            0,
            0,
            waiting,
            now,
            true,
            now,
            false,
            OptionalLong.empty());
    var state = new Throttled(now, false);

    assertThat(CloseStateMachine.advance(state, connection))
        .isEqualTo(new Step<>(state, false, now + ms(50)));
  }

  private Step<CloseState> advance(CloseState state, long nowMs) {
    return CloseStateMachine.advance(state, at(nowMs));
  }

  private ConnectionSnapshot at(long nowMs) {
    return new ConnectionSnapshot(
        ms(nowMs),
        DEADLINE,
        traits(0),
        inFlight,
        0,
        written,
        waiting,
        brokerBusyUntil,
        atFrameBoundary,
        0,
        false,
        OptionalLong.empty());
  }

  private ClientTraits traits(long roundTripNanos) {
    return new ClientTraits(behavior, roundTripNanos, false, false, OptionalLong.empty());
  }

  private static long ms(long millis) {
    return Duration.ofMillis(millis).toNanos();
  }
}
