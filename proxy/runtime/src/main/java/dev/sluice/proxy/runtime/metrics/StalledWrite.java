// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.metrics;

import java.time.Duration;
import java.time.Instant;

/**
 * A Produce request that Kafka has left unanswered for long. If a partition drops below min ISR,
 * Kafka holds its pending {@code acks=all} writes until their timeout (DelayedProduce), and reads
 * no further request from those connections. For that long, no response shows an error.
 *
 * @param clientId text that a client has chosen
 */
public record StalledWrite(String clientId, Duration waited, Instant seenAt) {
  /** Outlasts the nine seconds in which Kafka, by default, drops a dead broker from the ISR. */
  public static final Duration THRESHOLD = Duration.ofSeconds(15);

  /** Lasts until the errors that follow the timeout are {@link RecentErrors.Lasting}. */
  private static final Duration SHOWN_FOR = Duration.ofSeconds(15);

  boolean isRecent(Instant now) {
    return Duration.between(seenAt, now).abs().compareTo(SHOWN_FOR) < 0;
  }
}
