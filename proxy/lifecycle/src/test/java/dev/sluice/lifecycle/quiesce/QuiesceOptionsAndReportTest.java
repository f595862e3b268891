package dev.sluice.lifecycle.quiesce;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.lifecycle.quiesce.QuiesceOptions.QuiesceMode;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Tests {@link QuiesceOptions} and {@link QuiesceReport}. */
class QuiesceOptionsAndReportTest {

  private static final long SECOND = Duration.ofSeconds(1).toNanos();

  @Test
  void shouldEndGraceTwoSecondsBeforeDeadline() {
    var options =
        QuiesceOptions.of(
            QuiesceMode.THROTTLE_AND_CLOSE,
            QuiesceLimits.DEFAULT_THROTTLE_TIME,
            0,
            Duration.ofSeconds(10));
    assertThat(options.graceDeadline()).isEqualTo(8 * SECOND);
    assertThat(options.deadline()).isEqualTo(10 * SECOND);
  }

  @Test
  void shouldEndGraceHalfwayThroughShortDrain() {
    var options =
        QuiesceOptions.of(
            QuiesceMode.THROTTLE_AND_CLOSE,
            QuiesceLimits.DEFAULT_THROTTLE_TIME,
            0,
            Duration.ofSeconds(2));
    assertThat(options.graceDeadline()).isEqualTo(SECOND);
  }

  @Test
  void shouldRejectThrottleTimeBelowMinimum() {
    assertThatThrownBy(
            () ->
                QuiesceOptions.of(
                    QuiesceMode.SWITCH, Duration.ofMillis(49), 0, Duration.ofSeconds(1)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("Throttle time must be between");
  }

  @Test
  void shouldHandleNanoTimeOverflow() {
    long nearOverflow = Long.MAX_VALUE - SECOND;
    var options =
        QuiesceOptions.of(
            QuiesceMode.THROTTLE_AND_CLOSE,
            QuiesceLimits.DEFAULT_THROTTLE_TIME,
            nearOverflow,
            Duration.ofSeconds(10));
    var requested =
        new QuiesceEvent.QuiesceRequested(
            nearOverflow, options, ClientTraits.UNKNOWN, List.of(), 0, nearOverflow, true, true);
    var result = QuiesceStateMachine.handle(QuiesceStateMachine.OPEN, requested);
    assertThat(result.state().phase()).isEqualTo(QuiescePhase.AWAITING_THROTTLE);
    result =
        QuiesceStateMachine.handle(
            result.state(), new QuiesceEvent.TimerExpired(nearOverflow + SECOND / 2));
    assertThat(result.actions()).contains(new QuiesceAction.ShutdownOutput());
  }

  @Test
  void shouldSumReports() {
    var first = report(QuiesceOutcome.QUIESCED, Map.of("Produce", 2), Duration.ofMillis(110));
    var second =
        report(QuiesceOutcome.FORCED, Map.of("Produce", 1, "Fetch", 1), Duration.ofSeconds(10));
    var sum = first.plus(second).plus(QuiesceReport.EMPTY).plusReconnectWaitsExpired(3);
    assertThat(sum.outcomes())
        .isEqualTo(Map.of(QuiesceOutcome.QUIESCED, 1, QuiesceOutcome.FORCED, 1));
    assertThat(sum.unanswered()).isEqualTo(Map.of("Fetch", 1, "Produce", 3));
    assertThat(sum.lostRequests()).isEqualTo(6 + 4 + 2);
    assertThat(sum.throttledResponses()).isEqualTo(2);
    assertThat(sum.reconnectWaitsExpired()).isEqualTo(3);
    assertThat(sum.maxDuration()).isEqualTo(Duration.ofSeconds(10));
  }

  private static QuiesceReport report(
      QuiesceOutcome outcome, Map<String, Integer> unanswered, Duration duration) {
    return new QuiesceReport(
        new TreeMap<>(Map.of(outcome, 1)),
        1,
        0,
        0,
        new TreeMap<>(),
        new TreeMap<>(Map.of("Metadata", 3)),
        new TreeMap<>(unanswered),
        1,
        0,
        0,
        duration);
  }
}
