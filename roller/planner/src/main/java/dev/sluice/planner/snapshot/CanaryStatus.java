package dev.sluice.planner.snapshot;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * How one canary client fares on the partition that prefers one broker. A round trip produces a
 * record, consumes it and commits its offset.
 *
 * @param name the name of the client's properties file
 * @param since when the latest round trip began or, if there is an error, the first one of those
 *     that have failed in a row
 * @param ledByBroker whether the broker itself led the partition during the latest round trip
 * @param hasSucceeded whether any round trip of this run has succeeded
 * @param error why the latest round trip failed
 */
public record CanaryStatus(
    String name, Instant since, boolean ledByBroker, boolean hasSucceeded, Optional<String> error) {

  /** Returns whether every round trip has failed for at least the given time. */
  public boolean hasFailedFor(Duration duration, Instant now) {
    return error.isPresent() && !now.isBefore(since.plus(duration));
  }
}
