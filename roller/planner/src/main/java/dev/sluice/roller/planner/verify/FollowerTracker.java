// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.verify;

import dev.sluice.roller.planner.journal.ClusterHealth;
import dev.sluice.roller.planner.journal.RecentTrouble.FollowerStall;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.PartitionSet;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.PartitionCursor;
import dev.sluice.roller.planner.snapshot.PartitionTable;
import dev.sluice.roller.planner.snapshot.Reassignments;
import dev.sluice.roller.planner.snapshot.ReplicaLag;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Finds out whether followers are out of sync because they cannot reach a leader that the roll has
 * changed.
 *
 * <p>One follower outside the ISR says nothing about its leader, because the follower may have
 * paused or may be throttled. A broken inter-broker listener stops every follower. A leader is
 * therefore <em>cut off</em> only if every follower that is able to fetch has fetched nothing from
 * that leader for the check timeout, and there is at least one such follower.
 *
 * <p>An instance describes one snapshot. Not thread-safe.
 */
public final class FollowerTracker {

  private final ClusterSnapshot snapshot;
  private final RollHistory history;
  private final Duration checkTimeout;
  private final PartitionTable table;
  private final Reassignments reassignments;
  private final ClusterHealth baseline;

  /** By leader ID and then follower ID. Empty if no replica in the cluster is out of sync. */
  private final Map<Integer, SortedMap<Integer, ReplicaCounts>> replicas = new TreeMap<>();

  private final Map<Integer, Report> reports = new HashMap<>();

  /** The replicas that one follower has of the partitions of one leader. */
  private static final class ReplicaCounts {
    int inSync;

    /** Leaves out the replicas that were out of sync before, or that are being added. */
    int lagging;
  }

  /** What a lagging follower shows about its leader. */
  private enum Evidence {
    /** Nothing, because the follower has trouble of its own. */
    NONE,

    /** The follower can reach the leader. */
    FETCHES,

    /** The follower has not been watched for long enough, or its progress cannot be read. */
    UNDECIDED,

    /** The follower has fetched nothing from the leader for the check timeout. */
    STALLED
  }

  /**
   * The followers of one leader that have left its ISRs during the roll.
   *
   * @param laggingReplicas the number of their out-of-sync replicas that the leader leads
   * @param silentIds those that are able to fetch, but have not been seen to fetch from the leader
   * @param cutOff whether the evidence shows that no follower can reach the leader
   */
  public record Report(
      List<Integer> laggingIds, int laggingReplicas, List<Integer> silentIds, boolean cutOff) {}

  public FollowerTracker(ClusterSnapshot snapshot, RollHistory history, Duration checkTimeout) {
    this.snapshot = snapshot;
    this.history = history;
    this.checkTimeout = checkTimeout;
    this.table = snapshot.partitions().toOptional().orElse(PartitionTable.EMPTY);
    this.reassignments = snapshot.knownReassignments();
    this.baseline = history.health().tolerated();
    if (table.hasOutOfSyncReplicas() && !history.nodes().isEmpty()) {
      table.forEach(this::countReplicas);
    }
  }

  private void countReplicas(PartitionCursor partition) {
    if (partition.isOffline()) {
      return;
    }
    int leaderId = partition.replica(partition.leaderPosition());
    var byFollower = replicas.computeIfAbsent(leaderId, _ -> new TreeMap<>());
    for (int i = 0; i < partition.replicaCount(); i++) {
      int followerId = partition.replica(i);
      if (followerId == leaderId) {
        continue;
      }
      ReplicaCounts counts = byFollower.computeIfAbsent(followerId, _ -> new ReplicaCounts());
      if (partition.isInSync(i)) {
        counts.inSync++;
      } else if (shouldBeInSync(partition, followerId)) {
        counts.lagging++;
      }
    }
  }

  private boolean shouldBeInSync(PartitionCursor partition, int followerId) {
    return baseline.activeNodes().contains(followerId)
        && !baseline.outOfSync(followerId).contains(partition)
        && !reassignments.isAdding(partition, followerId);
  }

  /** Describes a leader's followers. Only a leader that the roll has changed can be cut off. */
  public Report report(int leaderId) {
    return reports.computeIfAbsent(leaderId, this::createReport);
  }

  private Report createReport(int leaderId) {
    List<Integer> laggingIds = new ArrayList<>();
    List<Integer> silentIds = new ArrayList<>();
    int laggingReplicas = 0;
    boolean mayBeReachable = false;
    for (var follower : followersOf(leaderId).entrySet()) {
      int followerId = follower.getKey();
      int lagging = newlyLagging(followerId, follower.getValue());
      if (lagging == 0) {
        boolean inSync = follower.getValue().inSync > 0 && snapshot.servesRequests(followerId);
        mayBeReachable |= inSync || hasJustFetched(leaderId, followerId);
        continue;
      }
      laggingIds.add(followerId);
      laggingReplicas += lagging;
      Evidence evidence = findEvidence(leaderId, followerId);
      if (evidence == Evidence.UNDECIDED || evidence == Evidence.STALLED) {
        silentIds.add(followerId);
      }
      mayBeReachable |= evidence == Evidence.FETCHES || evidence == Evidence.UNDECIDED;
    }
    boolean cutOff = !silentIds.isEmpty() && !mayBeReachable;
    return new Report(laggingIds, laggingReplicas, silentIds, cutOff);
  }

  private SortedMap<Integer, ReplicaCounts> followersOf(int leaderId) {
    return replicas.getOrDefault(leaderId, new TreeMap<>());
  }

  private int newlyLagging(int followerId, ReplicaCounts counts) {
    if (counts.lagging == 0 || baseline.outOfSync(followerId).isComplete()) {
      return counts.lagging;
    }
    // The follower lagged on too many partitions before the roll to record them by name. So count
    // at most the number by which its lagging partitions have grown.
    return Math.clamp(baseline.newlyOutOfSync(table, reassignments, followerId), 0, counts.lagging);
  }

  private Evidence findEvidence(int leaderId, int followerId) {
    if (hasJustFetched(leaderId, followerId)) {
      return Evidence.FETCHES;
    }
    if (hasTroubleOfItsOwn(followerId, leaderId)) {
      return Evidence.NONE;
    }
    Optional<FollowerStall> stall = findOngoingStall(leaderId, followerId);
    if (stall.isEmpty() || stall.get().since().plus(checkTimeout).isAfter(snapshot.now())) {
      return Evidence.UNDECIDED;
    }
    // End offsets do not grow on a partition without writes. A follower that is still in the ISR of
    // such a partition has fetched from this leader, or Kafka would have removed it
    // (Replica.resetReplicaState). It may have stopped since, because Kafka keeps a follower in the
    // ISR for as long as the end offsets are equal (ReplicaState.isCaughtUp).
    return isStillInSomeIsr(stall.get()) ? Evidence.FETCHES : Evidence.STALLED;
  }

  /** Looks back for the check timeout, because a throttled follower fetches only now and then. */
  private boolean hasJustFetched(int leaderId, int followerId) {
    Optional<ReplicaLag> lag = lagOf(leaderId, followerId);
    return lag.isPresent() && lag.get().hasFetchedAfter(snapshot.now().minus(checkTimeout));
  }

  private Optional<ReplicaLag> lagOf(int leaderId, int followerId) {
    if (!snapshot.nodes().containsKey(leaderId)) {
      return Optional.empty();
    }
    return Optional.ofNullable(snapshot.node(leaderId).checks().followerLag().get(followerId));
  }

  /** Returns whether a follower is down, has lost a disk, or mostly lags behind other leaders. */
  private boolean hasTroubleOfItsOwn(int followerId, int leaderId) {
    if (!snapshot.servesAllItsLogs(followerId)) {
      return true;
    }
    int inSync = 0;
    int lagging = 0;
    for (var other : replicas.entrySet()) {
      ReplicaCounts counts = other.getValue().get(followerId);
      // Another leader that has yet to pass its change may be broken in the same way.
      boolean mayBeBroken = history.forNode(other.getKey()).change().pending().isPresent();
      if (counts != null && other.getKey() != leaderId && !mayBeBroken) {
        inSync += counts.inSync;
        lagging += newlyLagging(followerId, counts);
      }
    }
    return lagging > inSync;
  }

  /** Returns the stall from the previous observation, unless this observation interrupts it. */
  private Optional<FollowerStall> findOngoingStall(int leaderId, int followerId) {
    Optional<ReplicaLag> lag = lagOf(leaderId, followerId);
    if (lag.isEmpty()) {
      return Optional.empty();
    }
    for (FollowerStall stall : history.health().recent().followerStalls()) {
      if (stall.leaderId() == leaderId && stall.followerId() == followerId) {
        Instant since = stall.since();
        boolean restarted =
            snapshot.node(leaderId).processChangedAfter(since)
                || snapshot.node(followerId).processChangedAfter(since);
        if (!restarted && !lag.get().hasFetchedAfter(since)) {
          return Optional.of(stall);
        }
      }
    }
    return Optional.empty();
  }

  private boolean isStillInSomeIsr(FollowerStall stall) {
    PartitionSet inSync =
        PartitionSet.of(
            table,
            partition ->
                partition.isLedBy(stall.leaderId())
                    && stall.partitions().contains(partition)
                    && !partition.lags(stall.followerId())
                    && partition.hasReplica(id -> id == stall.followerId()));
    return !inSync.isEmpty();
  }

  /** Returns the stalls that this snapshot continues or begins, behind the changed leaders. */
  List<FollowerStall> trackStalls() {
    List<FollowerStall> stalls = new ArrayList<>();
    for (int leaderId : replicas.keySet()) {
      if (!history.forNode(leaderId).isChangedByRoll()) {
        continue;
      }
      for (int followerId : report(leaderId).laggingIds()) {
        boolean stalled =
            lagOf(leaderId, followerId).isPresent()
                && !hasJustFetched(leaderId, followerId)
                && !hasTroubleOfItsOwn(followerId, leaderId);
        if (stalled) {
          stalls.add(
              findOngoingStall(leaderId, followerId)
                  .orElseGet(() -> beginStall(leaderId, followerId)));
        }
      }
    }
    return stalls;
  }

  private FollowerStall beginStall(int leaderId, int followerId) {
    PartitionSet shared =
        PartitionSet.of(
            table,
            partition ->
                partition.isLedBy(leaderId) && partition.hasReplica(id -> id == followerId));
    return new FollowerStall(leaderId, followerId, snapshot.now(), shared);
  }
}
