// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.check;

import dev.sluice.roller.planner.snapshot.ReplicaLag;
import dev.sluice.roller.runtime.observe.check.LagProbe.Position;
import dev.sluice.roller.runtime.observe.check.LagProbe.Replica;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Measures how fast out-of-sync replicas catch up, by comparing each result of {@link LagProbe}
 * with the previous result. It forgets a group of replicas as soon as a result lacks the group, so
 * a restarted broker inherits no progress from its previous process.
 *
 * <p>Not thread-safe.
 */
final class LagTracker {

  /** The period over which the catch-up rate is measured. */
  private static final Duration RATE_WINDOW = Duration.ofMinutes(1);

  /** Replicas whose lag is added up. */
  private sealed interface Group {

    /** The replicas of one broker, except for those that a reassignment is adding. */
    record OfBroker(int brokerId) implements Group {}

    /** The replicas that one follower fetches from one leader. */
    record OfLink(int leaderId, int followerId) implements Group {}

    /** The replicas that any reassignment is adding. */
    record Adding() implements Group {}
  }

  private record Sample(Instant time, long records) {}

  private final Map<Group, GroupHistory> groups = new HashMap<>();
  private Map<Replica, Long> previousEnds = Map.of();
  private Set<String> previousReassignments = Set.of();

  /**
   * Records one result of the probe.
   *
   * @param reassignments the names of the partitions that are being reassigned
   */
  void update(List<Position> positions, Set<String> reassignments, Instant now) {
    Map<Group, Long> recordsBehind = new HashMap<>();
    Map<Replica, Long> ends = new HashMap<>();
    for (Position position : positions) {
      long previousEnd = previousEnds.getOrDefault(position.replica(), position.endOffset());
      for (Group group : groupsOf(position)) {
        GroupHistory history = groups.computeIfAbsent(group, _ -> new GroupHistory(now));
        if (position.endOffset() > previousEnd) {
          history.fetchedAt = Optional.of(now);
        }
        recordsBehind.merge(group, position.recordsBehind(), Long::sum);
      }
      ends.put(position.replica(), position.endOffset());
    }
    groups.keySet().retainAll(recordsBehind.keySet());
    groups.forEach(
        (group, history) -> history.add(new Sample(now, recordsBehind.getOrDefault(group, 0L))));

    // A rebalancer can move each small partition between two probes, so that no replica is ever
    // seen to advance. A reassignment that has ended therefore counts as progress too.
    GroupHistory adding = groups.get(new Group.Adding());
    if (adding != null && !reassignments.containsAll(previousReassignments)) {
      adding.fetchedAt = Optional.of(now);
    }
    previousEnds = ends;
    previousReassignments = reassignments;
  }

  private static List<Group> groupsOf(Position position) {
    int followerId = position.replica().brokerId();
    Group total = position.adding() ? new Group.Adding() : new Group.OfBroker(followerId);
    return List.of(total, new Group.OfLink(position.leaderId(), followerId));
  }

  /** Returns the lag of a broker's own replicas, unless none of them was measured. */
  Optional<ReplicaLag> lagOf(int brokerId) {
    return lag(new Group.OfBroker(brokerId));
  }

  /** Returns the lag of each measured follower on the partitions that a broker leads, by ID. */
  Map<Integer, ReplicaLag> lagBehind(int leaderId) {
    Map<Integer, ReplicaLag> byFollower = new HashMap<>();
    for (var entry : groups.entrySet()) {
      if (entry.getKey() instanceof Group.OfLink link && link.leaderId() == leaderId) {
        byFollower.put(link.followerId(), entry.getValue().toLag());
      }
    }
    return byFollower;
  }

  /** Returns how much all reassignments have left to copy, unless nothing was measured. */
  Optional<ReplicaLag> lagOfReassignments() {
    return lag(new Group.Adding());
  }

  private Optional<ReplicaLag> lag(Group group) {
    return Optional.ofNullable(groups.get(group)).map(GroupHistory::toLag);
  }

  /** The recent measurements of one group. */
  private static final class GroupHistory {
    private final Instant measuredSince;
    private final Deque<Sample> samples = new ArrayDeque<>();
    private Optional<Instant> fetchedAt = Optional.empty();

    GroupHistory(Instant measuredSince) {
      this.measuredSince = measuredSince;
    }

    void add(Sample sample) {
      Instant windowStart = sample.time().minus(RATE_WINDOW);
      while (samples.size() > 1 && samples.getFirst().time().isBefore(windowStart)) {
        samples.removeFirst();
      }
      samples.addLast(sample);
    }

    ReplicaLag toLag() {
      return new ReplicaLag(
          samples.getLast().records(), measuredSince, fetchedAt, estimateTimeLeft());
    }

    /** Extrapolates when the lag reaches zero. Returns empty if the lag is not shrinking. */
    private Optional<Duration> estimateTimeLeft() {
      Sample oldest = samples.getFirst();
      Sample newest = samples.getLast();
      long reduction = oldest.records() - newest.records();
      if (reduction <= 0) {
        return Optional.empty();
      }
      double elapsedSeconds = Duration.between(oldest.time(), newest.time()).toMillis() / 1e3;
      double secondsLeft = elapsedSeconds * newest.records() / reduction;
      return Optional.of(Duration.ofSeconds((long) secondsLeft + 1));
    }
  }
}
