package dev.sluice.lifecycle;

import static dev.sluice.lifecycle.LifecycleSamples.NOW;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lifecycle.VirtualClusterFailurePolicy.Escalation;
import dev.sluice.lifecycle.VirtualClusterFailurePolicy.FailureOutcome;
import dev.sluice.lifecycle.VirtualClusterFailurePolicy.Retry;
import dev.sluice.lifecycle.VirtualClusterFailurePolicy.Serve;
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
  void shouldEscalateWithoutShutdownWhenRetryIsScheduled() {
    assertThat(SERVE_NONE.evaluate(failedTransition(LifecycleSamples.RETRY_LATER)))
        .satisfies(outcome -> assertThat(outcome.escalations()).containsExactly(Escalation.FAILED))
        .satisfies(outcome -> assertThat(outcome.shutdownRequired()).isFalse());
  }

  @Test
  void shouldEscalateAndShutDownWhenRetriesAreExhausted() {
    assertThat(SERVE_NONE.evaluate(failedTransition(LifecycleSamples.EXHAUSTED)))
        .isEqualTo(
            new FailureOutcome(
                List.of(Escalation.FAILED, Escalation.RETRIES_EXHAUSTED),
                true,
                "Port 9192 is taken."));
  }

  @Test
  void shouldNotShutDownWhenServingRemainingClusters() {
    assertThat(
            SERVE_REMAINING
                .evaluate(failedTransition(LifecycleSamples.EXHAUSTED))
                .shutdownRequired())
        .isFalse();
  }

  @Test
  void shouldIgnoreRemovalShutdownAndManualDrain() {
    for (var state : LifecycleSamples.states().values()) {
      for (String event :
          new String[] {"removal requested", "shutdown requested", "drain requested"}) {
        var result = LifecycleStateMachine.handle(state, LifecycleSamples.event(event));
        assertThat(SERVE_NONE.evaluate(result)).isEqualTo(FailureOutcome.NO_ACTION);
      }
    }
  }

  private static TransitionResult failedTransition(RetryDecision retryDecision) {
    return LifecycleStateMachine.handle(
        LifecycleSamples.state("initializing"),
        new LifecycleEvent.PrepareFailed(LifecycleSamples.failure(2), retryDecision));
  }

  private static List<Long> delaysInSeconds(double jitter) {
    return IntStream.rangeClosed(1, 3)
        .mapToObj(attempt -> SERVE_NONE.decideRetry(attempt, NOW, jitter).nextRetry().orElseThrow())
        .map(at -> Math.round(Duration.between(NOW, at).toMillis() / 1000.0))
        .toList();
  }
}
