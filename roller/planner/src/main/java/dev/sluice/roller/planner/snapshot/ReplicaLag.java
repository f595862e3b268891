// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.snapshot;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * How far a group of out-of-sync replicas is behind, such as all those of one broker.
 *
 * @param records the sum of the differences from the leaders' end offsets
 * @param measuredSince since when every observation has measured the group
 * @param fetchedAt when one of the replicas was last seen to advance, even if the lag has grown;
 *     empty if none has advanced since {@code measuredSince}
 * @param timeLeft empty unless the lag is shrinking
 */
public record ReplicaLag(
    long records, Instant measuredSince, Optional<Instant> fetchedAt, Optional<Duration> timeLeft) {

  public boolean hasFetchedAfter(Instant time) {
    return fetchedAt.isPresent() && fetchedAt.get().isAfter(time);
  }

  public boolean isShrinking() {
    return timeLeft.isPresent();
  }
}
