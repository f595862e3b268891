// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle;

import static dev.sluice.proxy.lifecycle.LifecycleSamples.NOW;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy.Retry;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy.Serve;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class VirtualClusterFailurePolicyTest {

  private static final Retry THREE_RETRIES =
      new Retry(3, Duration.ofSeconds(5), Duration.ofSeconds(12));
  private static final VirtualClusterFailurePolicy SERVE_NONE =
      new VirtualClusterFailurePolicy(Serve.NONE, Optional.of(THREE_RETRIES));
  private static final VirtualClusterFailurePolicy SERVE_REMAINING =
      new VirtualClusterFailurePolicy(Serve.REMAINING, Optional.of(THREE_RETRIES));

  @Test
  void shouldNotRetryByDefault() {
    assertThat(VirtualClusterFailurePolicy.DEFAULT.decideRetry(1, NOW, 0.5))
        .isEqualTo(new RetryDecision.Exhausted());
  }

  @Test
  void shouldDoubleBackoffUpToMaximum() {
    assertThat(delaysInSeconds(0.999_999_999)).containsExactly(5L, 10L, 12L);
  }

  @Test
  void shouldReduceBackoffByUpToHalfWithJitter() {
    assertThat(SERVE_NONE.decideRetry(1, NOW, 0).nextRetry()).contains(NOW.plusMillis(2_500));
    assertThat(SERVE_NONE.decideRetry(1, NOW, 0.5).nextRetry()).contains(NOW.plusMillis(3_750));
  }

  @Test
  void shouldExhaustRetriesAfterMaxRetries() {
    assertThat(SERVE_NONE.decideRetry(3, NOW, 0)).isInstanceOf(RetryDecision.RetryAt.class);
    assertThat(SERVE_NONE.decideRetry(4, NOW, 0)).isEqualTo(new RetryDecision.Exhausted());
  }

  @Test
  void shouldNeverExhaustUnlimitedRetries() {
    var unlimited = new Retry(Retry.UNLIMITED, Duration.ofSeconds(5), Duration.ofMinutes(1));
    var policy = new VirtualClusterFailurePolicy(Serve.NONE, Optional.of(unlimited));
    assertThat(policy.decideRetry(1_000_000, NOW, 0).nextRetry()).contains(NOW.plusSeconds(30));
  }

  @Test
  void shouldShutDownOnlyWhenServingNoneAndRetriesAreExhausted() {
    var states = LifecycleSamples.states().values();

    assertThat(states)
        .filteredOn(SERVE_NONE::requiresShutdown)
        .containsExactly(LifecycleSamples.state("failed (exhausted)"));
    assertThat(states).noneMatch(SERVE_REMAINING::requiresShutdown);
  }

  private static List<Long> delaysInSeconds(double jitter) {
    return IntStream.rangeClosed(1, 3)
        .mapToObj(attempt -> SERVE_NONE.decideRetry(attempt, NOW, jitter).nextRetry().orElseThrow())
        .map(at -> Math.round(Duration.between(NOW, at).toMillis() / 1000.0))
        .toList();
  }
}
