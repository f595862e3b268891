// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.metrics;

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
      new LogRateLimiter<>(INTERVAL, () -> nowNanos);

  @Test
  void shouldAllowFirstMessageOfEachKind() {
    assertThat(limiter.tryAcquire(SniRejectReason.HANDSHAKE_TIMEOUT)).isEqualTo(OptionalLong.of(0));
    assertThat(limiter.tryAcquire(SniRejectReason.UNKNOWN_HOST)).isEqualTo(OptionalLong.of(0));
  }

  @Test
  void shouldSuppressWithinIntervalAndReportCountWithNextMessage() {
    limiter.tryAcquire(SniRejectReason.HANDSHAKE_TIMEOUT);
    nowNanos += INTERVAL.toNanos() - 1;
    assertThat(limiter.tryAcquire(SniRejectReason.HANDSHAKE_TIMEOUT)).isEmpty();
    assertThat(limiter.tryAcquire(SniRejectReason.HANDSHAKE_TIMEOUT)).isEmpty();
    nowNanos += 1;
    assertThat(limiter.tryAcquire(SniRejectReason.HANDSHAKE_TIMEOUT)).isEqualTo(OptionalLong.of(2));
    assertThat(limiter.tryAcquire(SniRejectReason.HANDSHAKE_TIMEOUT)).isEmpty();
  }

  @Test
  void shouldFlushSuppressedCountOnceAfterInterval() {
    limiter.tryAcquire(SniRejectReason.HANDSHAKE_TIMEOUT);
    limiter.tryAcquire(SniRejectReason.HANDSHAKE_TIMEOUT);
    assertThat(flushSuppressed()).isEmpty();
    nowNanos += INTERVAL.toNanos();
    assertThat(flushSuppressed()).isEqualTo(Map.of(SniRejectReason.HANDSHAKE_TIMEOUT, 1L));
    assertThat(flushSuppressed()).isEmpty();
    assertThat(limiter.tryAcquire(SniRejectReason.HANDSHAKE_TIMEOUT))
        .as("the summary counts toward the rate limit")
        .isEmpty();
  }

  private Map<SniRejectReason, Long> flushSuppressed() {
    var counts = new EnumMap<SniRejectReason, Long>(SniRejectReason.class);
    limiter.flushSuppressed(counts::put);
    return counts;
  }
}
