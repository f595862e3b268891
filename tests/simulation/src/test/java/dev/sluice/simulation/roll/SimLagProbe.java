// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.roll;

import dev.sluice.roller.planner.snapshot.ReplicaLag;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Measures the out-of-sync replicas for one run, as {@code LagTracker} does. */
final class SimLagProbe {

  /** A throttled follower fetches only this often, so most observations see no progress. */
  static final Duration FETCH_INTERVAL = Duration.ofSeconds(11);

  private static final long RECORDS = 100;
  private static final int ANY = -1;
  private static final Group ADDING = new Group(ANY, ANY);

  private record Group(int leaderId, int followerId) {}

  private final SimKafkaCluster cluster;
  private Map<Group, ReplicaLag> lags = Map.of();
  private long previousInterval;

  SimLagProbe(SimKafkaCluster cluster) {
    this.cluster = cluster;
  }

  /** Like {@code LagProbe}, measures nothing without the partitions or an active controller. */
  void measure(boolean possible) {
    Instant now = cluster.time.now();
    long interval = now.getEpochSecond() / FETCH_INTERVAL.toSeconds();
    Map<Group, ReplicaLag> current = new HashMap<>();
    for (SimPartition partition : cluster.partitions) {
      for (SimNode node : cluster.nodes) {
        if (!possible || !isMeasurable(partition, node)) {
          continue;
        }
        boolean fetched =
            interval > previousInterval && cluster.replication.canFetch(partition, node);
        Group total = partition.adding == node.bit() ? ADDING : new Group(ANY, node.id);
        for (Group group : List.of(total, new Group(partition.leader, node.id))) {
          ReplicaLag earlier =
              lags.getOrDefault(
                  group, new ReplicaLag(RECORDS, now, Optional.empty(), Optional.empty()));
          if (fetched && lags.containsKey(group)) {
            boolean shrinks = !cluster.replication.fallsBehind(partition);
            Optional<Duration> timeLeft =
                shrinks ? Optional.of(Duration.ofMinutes(1)) : Optional.empty();
            current.put(
                group,
                new ReplicaLag(RECORDS, earlier.measuredSince(), Optional.of(now), timeLeft));
          } else {
            current.putIfAbsent(group, earlier);
          }
        }
      }
    }
    lags = current;
    previousInterval = interval;
  }

  private boolean isMeasurable(SimPartition partition, SimNode node) {
    boolean lags =
        partition.hasReplica(node.id) && !partition.isInSync(node.id) && !partition.isOffline();
    return lags
        && node.isServing()
        && !node.hasLost(partition)
        && !partition.isHidden(cluster.time.now());
  }

  Optional<ReplicaLag> lagOf(int brokerId) {
    return lag(new Group(ANY, brokerId));
  }

  Map<Integer, ReplicaLag> lagBehind(int leaderId) {
    Map<Integer, ReplicaLag> byFollower = new HashMap<>();
    for (Group group : lags.keySet()) {
      if (group.leaderId() == leaderId) {
        byFollower.put(group.followerId(), lag(group).orElseThrow());
      }
    }
    return byFollower;
  }

  Optional<ReplicaLag> lagOfReassignments() {
    return lag(ADDING);
  }

  private Optional<ReplicaLag> lag(Group group) {
    return Optional.ofNullable(lags.get(group));
  }
}
