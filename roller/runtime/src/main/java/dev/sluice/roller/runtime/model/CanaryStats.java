// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.model;

import java.time.Duration;
import java.util.Collections;
import java.util.List;

/**
 * What the canary clients experienced during some period.
 *
 * @param roundTrips the records that were produced, consumed and committed
 * @param errors the round trips that failed although Kafka's client retried
 * @param longestPause the longest time that a record took, including its failed attempts
 */
public record CanaryStats(long roundTrips, long errors, Duration longestPause) {

  public static final CanaryStats ZERO = new CanaryStats(0, 0, Duration.ZERO);

  public CanaryStats plus(CanaryStats other) {
    return new CanaryStats(
        roundTrips + other.roundTrips,
        errors + other.errors,
        Collections.max(List.of(longestPause, other.longestPause)));
  }
}
