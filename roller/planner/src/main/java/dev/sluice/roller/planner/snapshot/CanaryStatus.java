// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.snapshot;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * How one canary client fares on the partition that prefers one broker. A round trip produces a
 * record, consumes it and commits its offset.
 *
 * @param name the name of the client's properties file
 * @param connectedAt the latest round trip used no connection from before this time
 * @param route who served the latest round trip
 * @param error why the latest round trip failed
 * @param failingSince if there is an error, when the first of the failures in a row began
 */
public record CanaryStatus(
    String name,
    Instant connectedAt,
    Route route,
    Counts counts,
    Optional<String> error,
    Instant failingSince) {

  /** Which broker led the partition. */
  public enum Route {
    OWN_BROKER,
    OTHER_BROKER,
    /** The broker can never lead it, because it was cordoned when the topic was created. */
    NO_PARTITION
  }

  /**
   * The round trips since the run began.
   *
   * @param clean those that succeeded at the first attempt
   * @param disturbed those that failed, or needed a retry
   * @param needsKey whether the broker rejects records without a key, as compaction makes it do
   */
  public record Counts(long clean, long disturbed, boolean needsKey) {

    public static final Counts ZERO = new Counts(0, 0, false);

    public Counts minus(Counts earlier) {
      return new Counts(clean - earlier.clean, disturbed - earlier.disturbed, needsKey);
    }

    public long total() {
      return clean + disturbed;
    }

    /** Returns the share of disturbed round trips, from 0 to 1. */
    public double errorRate() {
      return disturbed / (double) Math.max(1, total());
    }
  }

  /** Returns whether every round trip has failed for at least the given time. */
  public boolean hasFailedFor(Duration duration, Instant now) {
    return error.isPresent() && !now.isBefore(failingSince.plus(duration));
  }
}
