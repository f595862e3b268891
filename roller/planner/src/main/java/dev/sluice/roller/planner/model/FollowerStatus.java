// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.model;

import java.time.Duration;
import java.util.Set;

/**
 * The out-of-sync followers of a leader that the roll has changed.
 *
 * @param awaitedIds the followers that are up, and must advance or rejoin the ISR
 * @param lostIds the followers that are down, of partitions that have no other follower in sync
 * @param partitions the partitions that lack any of those followers
 * @param stalledIds the followers that are up, but have fetched nothing for the check timeout
 * @param cutOff whether a partition rejects writes, and all its awaited followers are stalled
 */
public record FollowerStatus(
    Set<Integer> awaitedIds,
    Set<Integer> lostIds,
    PartitionSet partitions,
    Set<Integer> stalledIds,
    boolean cutOff) {

  public static final FollowerStatus IN_SYNC =
      new FollowerStatus(Set.of(), Set.of(), PartitionSet.EMPTY, Set.of(), false);

  /** Describes the awaited followers, as in "its followers on node 2 have left the ISR of …". */
  public String describe() {
    return "its followers on %s have left the ISR of %s"
        .formatted(PlannerMessageFormat.nodes(awaitedIds), partitions.describe());
  }

  public String describeCutOff(Duration checkTimeout) {
    return "%s, and acks=all writes are rejected. Those followers have copied no record for %s; check that they can reach its inter-broker listener"
        .formatted(describe(), PlannerMessageFormat.duration(checkTimeout));
  }
}
