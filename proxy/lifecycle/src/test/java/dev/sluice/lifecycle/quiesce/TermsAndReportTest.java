package dev.sluice.lifecycle.quiesce;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.lifecycle.quiesce.QuiesceOptions.Way;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Tests {@link QuiesceOptions} and {@link QuiesceReport}. */
class TermsAndReportTest {

  private static final long SECOND = Duration.ofSeconds(1).toNanos();

  @Test
  void the_last_part_of_a_drain_is_two_seconds() {
    var terms =
        QuiesceOptions.of(Way.PAUSE_AND_CLOSE, QuiesceLimits.PAUSE, 0, Duration.ofSeconds(10));
    assertThat(terms.grace()).isEqualTo(8 * SECOND);
    assertThat(terms.deadline()).isEqualTo(10 * SECOND);
  }

  @Test
  void of_a_short_drain_it_is_half() {
    var terms =
        QuiesceOptions.of(Way.PAUSE_AND_CLOSE, QuiesceLimits.PAUSE, 0, Duration.ofSeconds(2));
    assertThat(terms.grace()).isEqualTo(SECOND);
  }

  @Test
  void a_pause_that_leaves_no_room_is_not_taken() {
    assertThatThrownBy(
            () -> QuiesceOptions.of(Way.IN_PLACE, Duration.ofMillis(49), 0, Duration.ofSeconds(1)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("expected a pause from");
  }

  @Test
  void times_go_on_over_the_end_of_their_range() {
    long late = Long.MAX_VALUE - SECOND;
    var terms =
        QuiesceOptions.of(Way.PAUSE_AND_CLOSE, QuiesceLimits.PAUSE, late, Duration.ofSeconds(10));
    var marked =
        new QuiesceEvent.Marked(late, terms, ClientTraits.UNKNOWN, List.of(), 0, late, true, true);
    var step = QuiesceStateMachine.on(QuiesceStateMachine.OPEN, marked);
    assertThat(step.state().phase()).isEqualTo(QuiescePhase.MARKED);
    step = QuiesceStateMachine.on(step.state(), new QuiesceEvent.TimerRang(late + SECOND / 2));
    assertThat(step.actions()).contains(new QuiesceAction.SendEnd());
  }

  @Test
  void reports_add_up() {
    var one = report(QuiesceOutcome.QUIESCED, Map.of("Produce", 2), Duration.ofMillis(110));
    var other =
        report(QuiesceOutcome.FORCED, Map.of("Produce", 1, "Fetch", 1), Duration.ofSeconds(10));
    var sum = one.plus(other).plus(QuiesceReport.NONE).withReconnectWaitsRanOut(3);
    assertThat(sum.outcomes())
        .isEqualTo(Map.of(QuiesceOutcome.QUIESCED, 1, QuiesceOutcome.FORCED, 1));
    assertThat(sum.unanswered()).isEqualTo(Map.of("Fetch", 1, "Produce", 3));
    assertThat(sum.noticed()).isEqualTo(4 + 2);
    assertThat(sum.stamps()).isEqualTo(2);
    assertThat(sum.reconnectWaitsRanOut()).isEqualTo(3);
    assertThat(sum.longest()).isEqualTo(Duration.ofSeconds(10));
  }

  private static QuiesceReport report(
      QuiesceOutcome outcome, Map<String, Integer> unanswered, Duration took) {
    return new QuiesceReport(
        new TreeMap<>(Map.of(outcome, 1)),
        1,
        0,
        0,
        new TreeMap<>(),
        new TreeMap<>(unanswered),
        1,
        0,
        0,
        took);
  }
}
