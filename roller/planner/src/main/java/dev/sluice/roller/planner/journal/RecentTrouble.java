// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.journal;

import dev.sluice.roller.planner.model.Incident;
import dev.sluice.roller.planner.model.PartitionSet;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The trouble that this run has seen, from which it tells whose fault a failure is. It is not
 * journaled, because a later run cannot know what happened while no roller was watching.
 *
 * @param followerStalls at most one for each pair of a changed leader and a follower
 * @param disturbances the latest disturbance of each broker, by broker ID
 * @param quorumDownAt when the metadata quorum was last down because of voters that the roll was
 *     not changing
 * @param unrelated the problems in which the roll had no part, for the operator to read; at most
 *     {@link #MAX_UNRELATED}
 */
public record RecentTrouble(
    List<FollowerStall> followerStalls,
    Map<Integer, Disturbance> disturbances,
    Optional<Instant> quorumDownAt,
    List<Incident> unrelated) {

  public static final RecentTrouble NONE =
      new RecentTrouble(List.of(), Map.of(), Optional.empty(), List.of());

  public static final int MAX_UNRELATED = 20;

  /**
   * A follower that has answered and lagged behind a leader at every observation for a while,
   * without fetching from that leader.
   *
   * @param partitions the partitions that the leader shared with the follower when the stall began.
   *     A later partition proves nothing, because Kafka creates it with every unfenced replica in
   *     the ISR (ReplicationControlManager.createTopic).
   */
  public record FollowerStall(
      int leaderId, int followerId, Instant since, PartitionSet partitions) {}

  /** A period in which a broker could make the clients of other brokers fail or retry. */
  public record Disturbance(Instant beganAt, Instant lastSeenAt) {}

  public RecentTrouble {
    followerStalls = List.copyOf(followerStalls);
    disturbances = Map.copyOf(disturbances);
    unrelated = List.copyOf(unrelated);
  }

  /** Returns the IDs of the brokers that may have made clients fail after a time, in order. */
  public List<Integer> brokersDisturbedAfter(Instant time) {
    return disturbances.entrySet().stream()
        .filter(broker -> broker.getValue().lastSeenAt().isAfter(time))
        .map(Map.Entry::getKey)
        .sorted()
        .toList();
  }

  public boolean hasDisturbanceBegunAfter(int brokerId, Instant time) {
    Disturbance disturbance = disturbances.get(brokerId);
    return disturbance != null && disturbance.beganAt().isAfter(time);
  }

  public boolean wasQuorumDownAfter(Instant time) {
    return quorumDownAt.isPresent() && quorumDownAt.get().isAfter(time);
  }
}
