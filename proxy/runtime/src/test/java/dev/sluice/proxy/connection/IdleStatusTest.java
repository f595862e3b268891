package dev.sluice.proxy.connection;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.proxy.TestLimits;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class IdleStatusTest {

  private static final Duration UNAUTHENTICATED_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration IDLE_TIMEOUT = Duration.ofMinutes(10);

  @Test
  void shouldKeepActiveConnection() {
    assertThat(classify(true, Duration.ofDays(1), UNAUTHENTICATED_TIMEOUT))
        .isEqualTo(IdleStatus.ACTIVE);
  }

  @Test
  void shouldBeIdleAfterIdleTimeout() {
    assertThat(classify(true, IDLE_TIMEOUT, IDLE_TIMEOUT)).isEqualTo(IdleStatus.ACTIVE);
    assertThat(classify(true, IDLE_TIMEOUT.plusNanos(1), IDLE_TIMEOUT.plusNanos(1)))
        .isEqualTo(IdleStatus.IDLE);
  }

  @Test
  void shouldApplyShorterTimeoutUntilFirstResponse() {
    assertThat(classify(false, UNAUTHENTICATED_TIMEOUT, Duration.ZERO))
        .isEqualTo(IdleStatus.ACTIVE);
    assertThat(classify(false, UNAUTHENTICATED_TIMEOUT.plusNanos(1), Duration.ZERO))
        .isEqualTo(IdleStatus.NEVER_SERVED);
  }

  @Test
  void shouldKeepConnectionThatAwaitsResponse() {
    assertThat(classify(true, true, IDLE_TIMEOUT.multipliedBy(2), IDLE_TIMEOUT.multipliedBy(2)))
        .isEqualTo(IdleStatus.ACTIVE);
    assertThat(classify(false, true, IDLE_TIMEOUT.multipliedBy(2), UNAUTHENTICATED_TIMEOUT))
        .isEqualTo(IdleStatus.ACTIVE);
  }

  private static IdleStatus classify(boolean wasServed, Duration age, Duration idleTime) {
    return classify(wasServed, false, age, idleTime);
  }

  private static IdleStatus classify(
      boolean wasServed, boolean awaitingResponse, Duration age, Duration idleTime) {
    var network = TestLimits.idleTimeouts(IDLE_TIMEOUT, UNAUTHENTICATED_TIMEOUT).network();
    return IdleStatus.of(wasServed, awaitingResponse, age.toNanos(), idleTime.toNanos(), network);
  }
}
