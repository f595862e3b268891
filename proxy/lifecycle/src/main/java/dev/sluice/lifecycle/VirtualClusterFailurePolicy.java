package dev.sluice.lifecycle;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * The {@code proxy.onVirtualClusterFailure} settings: whether a virtual cluster that fails to start
 * is retried, and whether the proxy exits if it stays failed.
 *
 * @param serve what the proxy serves once a cluster has exhausted its retries
 * @param retry the automatic retry settings, or empty to disable retries
 */
public record VirtualClusterFailurePolicy(Serve serve, Optional<Retry> retry) {

  /** Disables retries and shuts the proxy down when any cluster fails. */
  public static final VirtualClusterFailurePolicy DEFAULT =
      new VirtualClusterFailurePolicy(Serve.NONE, Optional.empty());

  public VirtualClusterFailurePolicy {
    Objects.requireNonNull(serve, "serve");
    Objects.requireNonNull(retry, "retry");
  }

  /**
   * Decides whether and when to retry a failed initialization.
   *
   * @param attempt the failed attempt, starting at 1
   * @param failedAt the time of the failure
   * @param jitter a random value in [0, 1) that keeps clusters that failed together from retrying
   *     together
   */
  public RetryDecision decideRetry(int attempt, Instant failedAt, double jitter) {
    return retry
        .filter(config -> config.maxRetries() == Retry.UNLIMITED || attempt <= config.maxRetries())
        .<RetryDecision>map(
            config -> new RetryDecision.RetryAt(failedAt.plus(config.delayAfter(attempt, jitter))))
        .orElseGet(RetryDecision.Exhausted::new);
  }

  /**
   * Returns the proxy-wide consequences of a transition. Only entering the failed state has any.
   */
  public FailureOutcome evaluate(TransitionResult result) {
    if (!(result
        instanceof
        TransitionResult.Transitioned(
            VirtualClusterState.Failed failed,
            _,
            TransitionReason reason))) {
      return FailureOutcome.NO_ACTION;
    }
    if (failed.retryDecision() instanceof RetryDecision.RetryAt) {
      return new FailureOutcome(List.of(Escalation.FAILED), false, reason.message());
    }
    return new FailureOutcome(
        List.of(Escalation.FAILED, Escalation.RETRIES_EXHAUSTED),
        serve == Serve.NONE,
        reason.message());
  }

  /** A failure notification. */
  public enum Escalation {
    /** A cluster entered the failed state. */
    FAILED,
    /** The cluster will not be retried automatically. */
    RETRIES_EXHAUSTED
  }

  /**
   * The consequences of a cluster failure.
   *
   * @param escalations the notifications to send, in order
   * @param shutdownRequired whether the proxy shuts down gracefully with exit code 1
   * @param cause the failure message, or an empty string if there was no failure
   */
  public record FailureOutcome(
      List<Escalation> escalations, boolean shutdownRequired, String cause) {

    /** The outcome of any transition that does not enter the failed state. */
    public static final FailureOutcome NO_ACTION = new FailureOutcome(List.of(), false, "");

    public FailureOutcome {
      escalations = List.copyOf(escalations);
    }
  }

  /** Selects the clusters to serve after one has exhausted its retries. */
  public enum Serve {
    /** The proxy shuts down gracefully. */
    NONE,
    /** The other clusters keep serving. */
    REMAINING
  }

  /**
   * Automatic retries with exponential backoff.
   *
   * @param maxRetries at least 1, or {@link #UNLIMITED}
   * @param backoff the positive delay before the first retry; doubles with each retry
   * @param maxBackoff the maximum delay; at least {@code backoff}
   */
  public record Retry(int maxRetries, Duration backoff, Duration maxBackoff) {

    /** The {@code maxRetries} value that retries indefinitely. */
    public static final int UNLIMITED = -1;

    public Retry {
      if (maxRetries != UNLIMITED && maxRetries < 1) {
        throw new IllegalArgumentException(
            "maxRetries must be -1 (unlimited) or at least 1, but is "
                + maxRetries
                + ". Omit retry to disable retries.");
      }
      if (!backoff.isPositive() || maxBackoff.compareTo(backoff) < 0) {
        throw new IllegalArgumentException(
            "backoff (%s) must be positive and must not exceed maxBackoff (%s)"
                .formatted(DurationFormat.format(backoff), DurationFormat.format(maxBackoff)));
      }
    }

    /** Returns between 50% and 100% of the exponential backoff. */
    Duration delayAfter(int attempt, double jitter) {
      var delay = backoff;
      for (int i = 1; i < attempt && delay.compareTo(maxBackoff) < 0; i++) {
        delay = delay.multipliedBy(2);
      }
      long nanos = (delay.compareTo(maxBackoff) < 0 ? delay : maxBackoff).toNanos();
      long half = nanos / 2;
      return Duration.ofNanos(half + (long) (half * jitter));
    }
  }
}
