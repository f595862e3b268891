// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.check;

import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.PartitionCursor;
import dev.sluice.roller.planner.snapshot.PartitionTable;
import dev.sluice.roller.runtime.client.EndOffsets;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the end offsets of the cluster's out-of-sync replicas and of their leaders. {@link
 * LagTracker} turns them into lag and progress. A replica that {@linkplain
 * PartitionTable#isCatchingUp is catching up} in the ISR counts as out of sync.
 *
 * <p>It reads end offsets, because DescribeLogDirs reports no lag for a follower
 * (ReplicaManager.getLogEndOffsetLag), and retention changes sizes.
 */
final class LagProbe {

  private static final int MAX_REPLICAS_PER_FOLLOWER = 10_000;

  private static final Logger LOG = LoggerFactory.getLogger(LagProbe.class);

  record Replica(int brokerId, TopicPartition partition) {}

  /**
   * The position of one out-of-sync replica.
   *
   * @param adding whether a reassignment is adding the replica
   * @param recordsBehind zero if the leader's end offset could not be read
   */
  record Position(
      Replica replica, int leaderId, boolean adding, long endOffset, long recordsBehind) {}

  private record LaggingReplica(Replica follower, Replica leader, boolean adding) {}

  private LagProbe() {}

  /** Returns the position of each out-of-sync replica whose broker serves and reports it. */
  static List<Position> probe(ClusterSnapshot snapshot, Brokers brokers)
      throws InterruptedException {
    if (!snapshot.hasActiveController()) {
      // A leader only proposes an ISR change, and the active controller commits it
      // (ReplicationControlManager.alterPartition). Without a controller, a follower that has
      // caught up stays out of the ISR, and would look stalled.
      return List.of();
    }
    Map<Integer, List<LaggingReplica>> byFollower = new HashMap<>();
    PartitionTable table = snapshot.knownPartitions();
    if (table.hasOutOfSyncReplicas() || table.hasCatchingUpReplicas()) {
      table.forEach(partition -> addLaggingReplicas(partition, table, snapshot, byFollower));
    }
    List<LaggingReplica> lagging = byFollower.values().stream().flatMap(List::stream).toList();

    List<Replica> followersAndLeaders = new ArrayList<>();
    for (LaggingReplica replica : lagging) {
      followersAndLeaders.add(replica.follower());
      if (snapshot.servesRequests(replica.leader().brokerId())) {
        followersAndLeaders.add(replica.leader());
      }
    }
    Map<Replica, Long> ends = readEnds(followersAndLeaders, brokers);

    List<Position> positions = new ArrayList<>();
    for (LaggingReplica replica : lagging) {
      Long end = ends.get(replica.follower());
      if (end != null) {
        long behind = Math.max(0, ends.getOrDefault(replica.leader(), end) - end);
        int leaderId = replica.leader().brokerId();
        positions.add(new Position(replica.follower(), leaderId, replica.adding(), end, behind));
      }
    }
    return positions;
  }

  private static void addLaggingReplicas(
      PartitionCursor partition,
      PartitionTable table,
      ClusterSnapshot snapshot,
      Map<Integer, List<LaggingReplica>> byFollower) {
    if (partition.isOffline()) {
      return;
    }
    for (int i = 0; i < partition.replicaCount(); i++) {
      int followerId = partition.replica(i);
      boolean lags = !partition.isInSync(i) || table.isCatchingUp(partition, followerId);
      if (!lags || !snapshot.servesRequests(followerId)) {
        continue;
      }
      List<LaggingReplica> replicas =
          byFollower.computeIfAbsent(followerId, _ -> new ArrayList<>());
      if (replicas.size() < MAX_REPLICAS_PER_FOLLOWER) {
        var name = new TopicPartition(partition.topic(), partition.partition());
        var leader = new Replica(partition.replica(partition.leaderPosition()), name);
        boolean adding = snapshot.knownReassignments().isAdding(partition, followerId);
        replicas.add(new LaggingReplica(new Replica(followerId, name), leader, adding));
      }
    }
  }

  /**
   * Asks all brokers at once, so that one that is down does not hide the progress of the others.
   */
  private static Map<Replica, Long> readEnds(List<Replica> replicas, Brokers brokers)
      throws InterruptedException {
    Map<Integer, Set<TopicPartition>> byBroker = new HashMap<>();
    for (Replica replica : replicas) {
      byBroker.computeIfAbsent(replica.brokerId(), _ -> new HashSet<>()).add(replica.partition());
    }
    Map<Replica, Long> ends = new ConcurrentHashMap<>();
    List<Thread> threads = new ArrayList<>();
    for (var broker : byBroker.entrySet()) {
      Runnable read = () -> ends.putAll(readEndsOf(broker.getKey(), broker.getValue(), brokers));
      threads.add(Thread.startVirtualThread(read));
    }
    for (Thread thread : threads) {
      thread.join();
    }
    return ends;
  }

  /** Returns the log end offsets of one broker's replicas, or none if it does not respond. */
  private static Map<Replica, Long> readEndsOf(
      int brokerId, Set<TopicPartition> partitions, Brokers brokers) {
    Map<Replica, Long> ends = new HashMap<>();
    try {
      var offsets = brokers.ask(brokerId, connection -> EndOffsets.logEnds(connection, partitions));
      offsets.forEach((partition, end) -> ends.put(new Replica(brokerId, partition), end));
    } catch (IOException e) {
      LOG.debug("Cannot read the end offsets of broker {}", brokerId, e);
    }
    return ends;
  }
}
