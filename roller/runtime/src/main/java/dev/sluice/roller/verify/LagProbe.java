package dev.sluice.roller.verify;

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
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Measures how the out-of-sync replicas of one broker process catch up, or those of its followers
 * if it has none. Compares end offsets, because DescribeLogDirs reports no lag for a follower, and
 * retention changes sizes. Not thread-safe.
 */
final class LagProbe {

  private static final int MAX_REPLICAS = 10_000;

  /** The time left follows from the change of the lag in about this long. */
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
    boolean own = table.outOfSyncCount(brokerId) > 0;
    Map<Replica, Replica> leaders = new HashMap<>();
    table.forEach(
        partition -> {
          for (int i = 0; i < partition.replicaCount() && leaders.size() < MAX_REPLICAS; i++) {
            if (!partition.isInSync(i)
                && !partition.isOffline()
                && (own ? partition.replica(i) == brokerId : partition.isLedBy(brokerId))) {
              var name = new TopicPartition(partition.topic(), partition.partition());
              leaders.put(
                  new Replica(partition.replica(i), name),
                  new Replica(partition.replica(partition.leaderPosition()), name));
            }
          }
        });
    return compare(
        leaders,
        readEnds(
            Stream.concat(leaders.keySet().stream(), leaders.values().stream()).toList(), brokers),
        now);
  }

  /**
   * Adds a sample.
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
      fetched += Math.max(0, end - previous.getOrDefault(replica.getKey(), end));
      records += Math.max(0, ends.getOrDefault(leaders.get(replica.getKey()), end) - end);
    }
    previous = current;
    while (samples.size() > 1 && samples.getFirst().time().plus(RATE_WINDOW).isBefore(now)) {
      samples.removeFirst();
    }
    samples.addLast(new Sample(now, records));
    Sample oldest = samples.getFirst();
    if (oldest.records() <= records) {
      return Optional.of(new ReplicaLag(records, fetched, Optional.empty()));
    }
    double seconds =
        Duration.between(oldest.time(), now).toMillis()
            / 1e3
            * records
            / (oldest.records() - records);
    return Optional.of(
        new ReplicaLag(records, fetched, Optional.of(Duration.ofSeconds((long) seconds + 1))));
  }

  /**
   * Asks all brokers at once, so that one that is down does not hide the progress of the others.
   */
  private static Map<Replica, Long> readEnds(List<Replica> replicas, Brokers brokers)
      throws InterruptedException {
    Map<Integer, Set<TopicPartition>> byBroker = new HashMap<>();
    replicas.forEach(
        replica ->
            byBroker
                .computeIfAbsent(replica.brokerId(), _ -> new HashSet<>())
                .add(replica.partition()));
    Map<Replica, Long> ends = new ConcurrentHashMap<>();
    List<Thread> threads = new ArrayList<>();
    byBroker.forEach(
        (id, partitions) ->
            threads.add(
                Thread.startVirtualThread(
                    () -> {
                      try {
                        brokers
                            .ask(id, connection -> EndOffsets.logEnds(connection, partitions))
                            .forEach((partition, end) -> ends.put(new Replica(id, partition), end));
                      } catch (IOException e) {
                        LOG.debug("Cannot read the end offsets of broker {}", id, e);
                      }
                    })));
    for (Thread thread : threads) {
      thread.join();
    }
    return ends;
  }
}
