// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.verify;

import dev.sluice.roller.planner.journal.ClusterHealth;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.FollowerStatus;
import dev.sluice.roller.planner.model.PartitionSet;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.NodeStatus;
import dev.sluice.roller.planner.snapshot.PartitionCursor;
import dev.sluice.roller.planner.snapshot.PartitionTable;
import dev.sluice.roller.planner.snapshot.Reassignments;
import dev.sluice.roller.planner.snapshot.ReplicaLag;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Finds the followers that each changed leader has to wait for.
 *
 * <p>It does not ask why a follower is missing, and takes no other partition as proof that the
 * follower can fetch. Kafka keeps a follower in the ISR of an idle partition for as long as the end
 * offsets are equal (ReplicaState.isCaughtUp).
 *
 * <p>An instance describes one snapshot. Not thread-safe.
 */
public final class FollowerTracker {

  private final ClusterSnapshot snapshot;
  private final RollHistory history;
  private final PartitionTable table;

  /** A throttled follower fetches only now and then, so any fetch since this time counts. */
  private final Instant cutoff;

  private final Map<Integer, Tally> talliesByLeader = new HashMap<>();
  private final Map<Integer, Boolean> hasNewLagByFollower = new HashMap<>();

  private static final class Tally {
    final Set<Integer> awaitedIds = new TreeSet<>();
    final Set<Integer> lostIds = new TreeSet<>();
    final Set<String> names = new HashSet<>();
    int count;
    boolean cutOff;
  }

  public FollowerTracker(ClusterSnapshot snapshot, RollHistory history, Duration checkTimeout) {
    this.snapshot = snapshot;
    this.history = history;
    this.table = snapshot.knownPartitions();
    this.cutoff = snapshot.now().minus(checkTimeout);
    if (table.hasOutOfSyncReplicas() && !history.nodes().isEmpty()) {
      table.forEach(this::count);
    }
  }

  public FollowerStatus statusOf(NodeStatus leader) {
    Tally tally = talliesByLeader.getOrDefault(leader.id(), new Tally());
    var partitions = new PartitionSet(tally.names, tally.count);
    Set<Integer> stalledIds = new TreeSet<>(leader.checks().followerLag().keySet());
    stalledIds.removeIf(id -> !isStalled(leader, id));
    return new FollowerStatus(
        tally.awaitedIds, tally.lostIds, partitions, stalledIds, tally.cutOff);
  }

  /** Returns whether any changed leader has to wait for the follower. */
  boolean isAwaited(int followerId) {
    return talliesByLeader.values().stream()
        .anyMatch(tally -> tally.awaitedIds.contains(followerId));
  }

  private void count(PartitionCursor partition) {
    if (partition.isOffline() || partition.isrSize() == partition.replicaCount()) {
      return;
    }
    NodeStatus leader = snapshot.nodes().get(partition.leaderId());
    if (leader == null || !history.forNode(leader.id()).isChangedByRoll()) {
      return;
    }
    List<Integer> awaitedIds = new ArrayList<>();
    List<Integer> lostIds = new ArrayList<>();
    for (int id : partition.missingReplicas()) {
      if (!shouldBeInSync(partition, id)) {
        continue;
      }
      if (snapshot.servesAllItsLogs(id)) {
        if (partition.isShort() || !advances(leader, id)) {
          awaitedIds.add(id);
        }
      } else if (partition.isrSize() == 1) {
        lostIds.add(id);
      }
    }
    if (awaitedIds.isEmpty() && lostIds.isEmpty()) {
      return;
    }
    Tally tally = talliesByLeader.computeIfAbsent(leader.id(), _ -> new Tally());
    tally.awaitedIds.addAll(awaitedIds);
    tally.lostIds.addAll(lostIds);
    if (++tally.count <= PartitionSet.MAX_NAMES) {
      tally.names.add(partition.name());
    }
    if (partition.rejectsWrites() && !awaitedIds.isEmpty()) {
      tally.cutOff |= awaitedIds.stream().allMatch(id -> isStalled(leader, id));
    }
  }

  private boolean shouldBeInSync(PartitionCursor partition, int followerId) {
    ClusterHealth before = history.health().tolerated();
    Reassignments reassignments = snapshot.knownReassignments();
    // If the follower lagged on too many partitions to record their names, only the count can tell.
    boolean hasNewLag =
        before.outOfSync(followerId).isComplete()
            || hasNewLagByFollower.computeIfAbsent(
                followerId, id -> !before.newlyOutOfSync(table, reassignments, id).isEmpty());
    return hasNewLag
        && before.activeNodes().contains(followerId)
        && !before.outOfSync(followerId).contains(partition)
        && !reassignments.isAdding(partition, followerId);
  }

  private boolean advances(NodeStatus leader, int followerId) {
    ReplicaLag lag = leader.checks().followerLag().get(followerId);
    return lag != null && lag.hasFetchedAfter(cutoff);
  }

  /** Returns whether the same two processes were measured for the check timeout without a fetch. */
  private boolean isStalled(NodeStatus leader, int followerId) {
    ReplicaLag lag = leader.checks().followerLag().get(followerId);
    if (lag == null || lag.measuredSince().isAfter(cutoff) || lag.hasFetchedAfter(cutoff)) {
      return false;
    }
    return snapshot.servesAllItsLogs(followerId)
        && !leader.processChangedAfter(cutoff)
        && !snapshot.node(followerId).processChangedAfter(cutoff);
  }
}
