// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle;

import java.time.Instant;
import java.util.Optional;

/** Indicates whether a failed cluster is retried automatically. */
public sealed interface RetryDecision {

  /** A retry is scheduled. */
  record RetryAt(Instant at) implements RetryDecision {}

  /** The cluster stays failed until it is manually retried, reconfigured, removed or shut down. */
  record Exhausted() implements RetryDecision {}

  /** Returns the time of the next automatic retry, if any. */
  default Optional<Instant> nextRetry() {
    return switch (this) {
      case RetryAt(Instant at) -> Optional.of(at);
      case Exhausted() -> Optional.empty();
    };
  }
}
