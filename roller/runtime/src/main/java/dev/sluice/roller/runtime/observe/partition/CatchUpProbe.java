// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.partition;

import dev.sluice.roller.planner.snapshot.PartitionCursor;
import dev.sluice.roller.planner.snapshot.PartitionTable;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;

/**
 * Finds the replicas of one broker process that are in the ISR, but may lack many records.
 *
 * <p>A follower joins the ISR when it reaches the high watermark (Partition.isFollowerInSync).
 * Below min ISR the high watermark stands still (Partition.maybeIncrementLeaderHW, KIP-966), but
 * the leader goes on accepting writes with {@code acks=1}. A follower that returns to such a
 * partition therefore joins the ISR with its first fetch, and electing it discards those writes.
 *
 * <p>Not thread-safe.
 */
final class CatchUpProbe {

  /** The partitions on which the broker has caught up since it last joined the ISR. */
  private final Set<TopicPartition> caughtUp = new HashSet<>();

  /** The partitions on which the broker was still catching up at the previous observation. */
  private Set<TopicPartition> behind = Set.of();

  private Map<TopicPartition, Long> previousLeaderEnds = Map.of();

  interface LogEndReader {
    /** Leaves out the partitions whose end offset cannot be read. */
    Map<TopicPartition, Long> read(int brokerId, List<TopicPartition> partitions);
  }

  /** Returns the names of the partitions on which the broker has not been seen to catch up. */
  Set<String> probe(int brokerId, PartitionTable table, LogEndReader reader) {
    Map<Integer, List<TopicPartition>> byLeader = new HashMap<>();
    table.forEach(partition -> addIfUnproven(partition, brokerId, byLeader));

    // Read the leaders first, so that a follower that keeps up has time to reach their offsets.
    Map<TopicPartition, Long> leaderEnds = new HashMap<>();
    List<TopicPartition> unproven = new ArrayList<>();
    for (var leader : byLeader.entrySet()) {
      leaderEnds.putAll(reader.read(leader.getKey(), leader.getValue()));
      unproven.addAll(leader.getValue());
    }
    Map<TopicPartition, Long> ends =
        unproven.isEmpty() ? Map.of() : reader.read(brokerId, unproven);

    Set<TopicPartition> stillBehind = new HashSet<>();
    Set<String> names = new HashSet<>();
    for (TopicPartition partition : unproven) {
      if (hasCaughtUp(partition, ends, leaderEnds)) {
        caughtUp.add(partition);
      } else {
        stillBehind.add(partition);
        names.add(partition.toString());
      }
    }
    behind = stillBehind;
    previousLeaderEnds = leaderEnds;
    return names;
  }

  private void addIfUnproven(
      PartitionCursor partition, int brokerId, Map<Integer, List<TopicPartition>> byLeader) {
    if (partition.isOffline() || !partition.hasReplica(id -> id == brokerId)) {
      return;
    }
    var name = new TopicPartition(partition.topic(), partition.partition());
    if (partition.lags(brokerId)) {
      caughtUp.remove(name);
      return;
    }
    boolean mayHaveJoinedEarly = partition.needsWholeIsr() || behind.contains(name);
    if (mayHaveJoinedEarly && !partition.isLedBy(brokerId) && !caughtUp.contains(name)) {
      int leaderId = partition.replica(partition.leaderPosition());
      byLeader.computeIfAbsent(leaderId, _ -> new ArrayList<>()).add(name);
    }
  }

  /**
   * Under steady writes, a follower may never have the leader's newest record. It is therefore
   * enough that the follower has all that the leader had at the previous observation.
   */
  private boolean hasCaughtUp(
      TopicPartition partition,
      Map<TopicPartition, Long> ends,
      Map<TopicPartition, Long> leaderEnds) {
    Long end = ends.get(partition);
    Long leaderEnd = leaderEnds.get(partition);
    if (end == null || leaderEnd == null) {
      return false;
    }
    return end >= Math.min(leaderEnd, previousLeaderEnds.getOrDefault(partition, leaderEnd));
  }
}
