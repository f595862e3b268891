package dev.sluice.proxy.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class LogRateLimiterTest {

  private static final Duration INTERVAL = Duration.ofSeconds(10);

  private long nowNanos = Long.MAX_VALUE - 5; // System.nanoTime() may overflow.
  private final LogRateLimiter<SniRejectReason> limiter =
      new LogRateLimiter<>(SniRejectReason.class, INTERVAL, () -> nowNanos);

  @Test
  void shouldAllowFirstMessageOfEachKind() {
    assertThat(limiter.tryAcquire(SniRejectReason.TOO_SLOW)).isEqualTo(OptionalLong.of(0));
    assertThat(limiter.tryAcquire(SniRejectReason.UNKNOWN_HOST)).isEqualTo(OptionalLong.of(0));
  }

  @Test
  void shouldSuppressWithinIntervalAndReportCountWithNextMessage() {
    limiter.tryAcquire(SniRejectReason.TOO_SLOW);
    nowNanos += INTERVAL.toNanos() - 1;
    assertThat(limiter.tryAcquire(SniRejectReason.TOO_SLOW)).isEmpty();
    assertThat(limiter.tryAcquire(SniRejectReason.TOO_SLOW)).isEmpty();
    nowNanos += 1;
    assertThat(limiter.tryAcquire(SniRejectReason.TOO_SLOW)).isEqualTo(OptionalLong.of(2));
    assertThat(limiter.tryAcquire(SniRejectReason.TOO_SLOW)).isEmpty();
  }

  @Test
  void shouldFlushSuppressedCountOnceAfterInterval() {
    limiter.tryAcquire(SniRejectReason.TOO_SLOW);
    limiter.tryAcquire(SniRejectReason.TOO_SLOW);
    assertThat(flushSuppressed()).isEmpty();
    nowNanos += INTERVAL.toNanos();
    assertThat(flushSuppressed()).isEqualTo(Map.of(SniRejectReason.TOO_SLOW, 1L));
    assertThat(flushSuppressed()).isEmpty();
    assertThat(limiter.tryAcquire(SniRejectReason.TOO_SLOW)).as("that counts as a line").isEmpty();
  }

  private Map<SniRejectReason, Long> flushSuppressed() {
    var counts = new EnumMap<SniRejectReason, Long>(SniRejectReason.class);
    limiter.flushSuppressed(counts::put);
    return counts;
  }
}
