package dev.sluice.proxy;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class LogRateLimiterTest {

  private static final Duration INTERVAL = Duration.ofSeconds(10);

  private long now = Long.MAX_VALUE - 5; // System.nanoTime() may overflow.
  private final LogRateLimiter<SniRejectReason> log =
      new LogRateLimiter<>(SniRejectReason.class, INTERVAL, () -> now);

  @Test
  void the_first_line_of_each_kind_is_written() {
    assertThat(log.turn(SniRejectReason.TOO_SLOW)).isEqualTo(OptionalLong.of(0));
    assertThat(log.turn(SniRejectReason.UNKNOWN_HOST)).isEqualTo(OptionalLong.of(0));
  }

  @Test
  void within_the_interval_lines_are_left_out_and_the_next_one_says_how_many() {
    log.turn(SniRejectReason.TOO_SLOW);
    now += INTERVAL.toNanos() - 1;
    assertThat(log.turn(SniRejectReason.TOO_SLOW)).isEmpty();
    assertThat(log.turn(SniRejectReason.TOO_SLOW)).isEmpty();
    now += 1;
    assertThat(log.turn(SniRejectReason.TOO_SLOW)).isEqualTo(OptionalLong.of(2));
    assertThat(log.turn(SniRejectReason.TOO_SLOW)).isEmpty();
  }

  @Test
  void what_no_line_follows_is_told_when_the_interval_is_over_and_once() {
    log.turn(SniRejectReason.TOO_SLOW);
    log.turn(SniRejectReason.TOO_SLOW);
    assertThat(leftOut()).isEmpty();
    now += INTERVAL.toNanos();
    assertThat(leftOut()).isEqualTo(Map.of(SniRejectReason.TOO_SLOW, 1L));
    assertThat(leftOut()).isEmpty();
    assertThat(log.turn(SniRejectReason.TOO_SLOW)).as("that counts as a line").isEmpty();
  }

  private Map<SniRejectReason, Long> leftOut() {
    var told = new EnumMap<SniRejectReason, Long>(SniRejectReason.class);
    log.tellLeftOut(told::put);
    return told;
  }
}
