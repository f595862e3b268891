package dev.sluice.roller.verify;

import dev.sluice.planner.observe.PartitionCursor;
import dev.sluice.planner.observe.PartitionTable;
import dev.sluice.planner.observe.ReplicaLag;
import dev.sluice.roller.cluster.client.EndOffsets;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Measures how fast a changed broker's out-of-sync replicas catch up. Once they are all in sync, it
 * measures the out-of-sync followers of the partitions that the broker leads.
 *
 * <p>It compares end offsets, because DescribeLogDirs reports no lag for a follower, and retention
 * changes sizes. Not thread-safe.
 */
final class LagProbe {

  private static final int MAX_REPLICAS = 10_000;

  /** The period over which the catch-up rate is measured. */
  private static final Duration RATE_WINDOW = Duration.ofMinutes(1);

  private static final Logger LOG = LoggerFactory.getLogger(LagProbe.class);

  private final Deque<Sample> samples = new ArrayDeque<>();
  private Map<Replica, Long> previous = Map.of();
  private long fetched;

  record Replica(int brokerId, TopicPartition partition) {}

  private record Sample(Instant time, long records) {}

  /** Returns the lag, or empty if all replicas are in sync or none reports its end offset. */
  Optional<ReplicaLag> probe(int brokerId, PartitionTable table, Brokers brokers, Instant now)
      throws InterruptedException {
    boolean brokerIsBehind = table.outOfSyncCount(brokerId) > 0;
    Map<Replica, Replica> leaders = new HashMap<>();
    table.forEach(partition -> addLaggingReplicas(partition, brokerId, brokerIsBehind, leaders));

    List<Replica> followersAndLeaders = new ArrayList<>(leaders.keySet());
    followersAndLeaders.addAll(leaders.values());
    return compare(leaders, readEnds(followersAndLeaders, brokers), now);
  }

  /**
   * Maps each out-of-sync replica to its leader: the broker's own replica if the broker is behind,
   * and otherwise the replicas that follow the broker.
   */
  private static void addLaggingReplicas(
      PartitionCursor partition,
      int brokerId,
      boolean brokerIsBehind,
      Map<Replica, Replica> leaders) {
    if (partition.isOffline()) {
      return;
    }
    for (int i = 0; i < partition.replicaCount() && leaders.size() < MAX_REPLICAS; i++) {
      int replicaId = partition.replica(i);
      boolean relevant = brokerIsBehind ? replicaId == brokerId : partition.isLedBy(brokerId);
      if (relevant && !partition.isInSync(i)) {
        var name = new TopicPartition(partition.topic(), partition.partition());
        int leaderId = partition.replica(partition.leaderPosition());
        leaders.put(new Replica(replicaId, name), new Replica(leaderId, name));
      }
    }
  }

  /**
   * Computes the total lag from the end offsets, and remembers them to measure progress.
   *
   * @param leaders the leader of each out-of-sync replica
   * @param ends the log end offsets that could be read
   */
  Optional<ReplicaLag> compare(
      Map<Replica, Replica> leaders, Map<Replica, Long> ends, Instant now) {
    Map<Replica, Long> current = new HashMap<>(ends);
    current.keySet().retainAll(leaders.keySet());
    if (current.isEmpty()) {
      return Optional.empty();
    }
    long records = 0;
    for (var replica : current.entrySet()) {
      long end = replica.getValue();
      long previousEnd = previous.getOrDefault(replica.getKey(), end);
      long leaderEnd = ends.getOrDefault(leaders.get(replica.getKey()), end);
      fetched += Math.max(0, end - previousEnd);
      records += Math.max(0, leaderEnd - end);
    }
    previous = current;
    while (samples.size() > 1 && samples.getFirst().time().plus(RATE_WINDOW).isBefore(now)) {
      samples.removeFirst();
    }
    samples.addLast(new Sample(now, records));
    Optional<Duration> timeLeft = estimateTimeLeft(samples.getFirst(), samples.getLast());
    return Optional.of(new ReplicaLag(records, fetched, timeLeft));
  }

  /** Extrapolates when the lag reaches zero. Returns empty if the lag is not shrinking. */
  private static Optional<Duration> estimateTimeLeft(Sample oldest, Sample newest) {
    long reduction = oldest.records() - newest.records();
    if (reduction <= 0) {
      return Optional.empty();
    }
    double elapsedSeconds = Duration.between(oldest.time(), newest.time()).toMillis() / 1e3;
    double secondsLeft = elapsedSeconds * newest.records() / reduction;
    return Optional.of(Duration.ofSeconds((long) secondsLeft + 1));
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
