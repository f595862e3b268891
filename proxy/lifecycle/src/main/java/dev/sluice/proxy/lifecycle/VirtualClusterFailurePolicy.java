// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle;

import java.time.Duration;
import java.time.Instant;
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
    if (retry.isEmpty()) {
      return new RetryDecision.Exhausted();
    }
    int maxRetries = retry.get().maxRetries();
    if (maxRetries != Retry.UNLIMITED && attempt > maxRetries) {
      return new RetryDecision.Exhausted();
    }
    return new RetryDecision.RetryAt(failedAt.plus(retry.get().delayAfter(attempt, jitter)));
  }

  /** Returns whether a cluster in this state makes the proxy shut down with exit status 1. */
  public boolean requiresShutdown(VirtualClusterState state) {
    return serve == Serve.NONE
        && state instanceof VirtualClusterState.Failed(_, RetryDecision.Exhausted _, _);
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
