// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.check;

import dev.sluice.roller.planner.model.PlannerMessageFormat;
import dev.sluice.roller.planner.snapshot.CanaryStatus;
import dev.sluice.roller.planner.snapshot.CanaryStatus.Counts;
import dev.sluice.roller.runtime.client.AdminClients;
import dev.sluice.roller.runtime.client.ClientSettings;
import dev.sluice.roller.runtime.client.NodeConnection;
import dev.sluice.roller.runtime.client.ParallelProbeRunner;
import dev.sluice.roller.runtime.model.CanaryStats;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.MetricName;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.utils.Utils;

/**
 * Produces, consumes and commits one record after another on one broker's partition, with Kafka's
 * Java client. Each broker has its own clients, so that a broken one does not delay the others.
 *
 * <p>{@link #run} blocks until its thread is interrupted. The other methods are thread-safe.
 */
final class CanaryWorker {

  private static final Duration INTERVAL = Duration.ofMillis(250);
  private static final int RECORD_BYTES = 1_024;

  /** The first round trips include connecting and logging in, so they are not measured. */
  private static final int WARM_UP_ROUND_TRIPS = 2;

  private static final int BASELINE_ROUND_TRIPS = 4;

  private final String name;
  private final int brokerId;
  private final Duration timeout;
  private final Clock clock;

  // Guarded by this.
  private CanaryStatus status;
  private CanaryStats stats = CanaryStats.ZERO;
  private long successes;
  private Counts counts = Counts.ZERO;

  /** The broker's address on the canary's listener, as of the last time that the broker led. */
  private Optional<Node> brokerAddress = Optional.empty();

  /** Identifies the change that the clients must have connected after. */
  private List<Instant> generation = List.of();

  /** When the first attempt since the last success began; empty between round trips. */
  private Optional<Instant> waitingSince = Optional.empty();

  /**
   * Creates a worker.
   *
   * @param timeout applies separately to producing, consuming and committing, with their retries
   */
  CanaryWorker(String name, int brokerId, Duration timeout, Clock clock) {
    this.name = name;
    this.brokerId = brokerId;
    this.timeout = timeout;
    this.clock = clock;
    this.status = failure(clock.instant(), "it is still starting");
  }

  int brokerId() {
    return brokerId;
  }

  synchronized Optional<Node> brokerAddress() {
    return brokerAddress;
  }

  private synchronized void onLeader(Node leader) {
    if (leader.id() == brokerId) {
      brokerAddress = Optional.of(leader);
    }
  }

  /**
   * Returns the latest status. A round trip that has hung for half its timeout counts as failed.
   */
  synchronized CanaryStatus status() {
    if (status.error().isPresent() || waitingSince.isEmpty()) {
      return status;
    }
    Instant since = waitingSince.get();
    boolean hangs = since.plus(timeout.dividedBy(2)).isBefore(clock.instant());
    return hangs ? failure(since, "it gets no response") : status;
  }

  synchronized boolean hasBaseline() {
    return successes >= WARM_UP_ROUND_TRIPS + BASELINE_ROUND_TRIPS;
  }

  /** Returns the figures since the last call, including a pause that has not ended. */
  synchronized CanaryStats drainStats() {
    measure(0, 0);
    CanaryStats drained = stats;
    stats = CanaryStats.ZERO;
    return drained;
  }

  /** Reports an error that keeps the worker from running. */
  synchronized void onSetupFailed(String error) {
    status = failure(status.failingSince(), error);
  }

  /**
   * Makes the worker reconnect if the generation differs from the current one. An open connection
   * would keep working after a bad change of a keystore, truststore or password.
   */
  synchronized void requireNewConnections(List<Instant> newGeneration) {
    generation = newGeneration;
  }

  private synchronized List<Instant> generation() {
    return generation;
  }

  void run(Map<String, Object> config, TopicPartition partition, String group) {
    try {
      boolean running = true;
      while (running) {
        List<Instant> current = generation();
        Instant connectedAt = clock.instant();
        var producer =
            new KafkaProducer<>(
                producerConfig(config), new ByteArraySerializer(), new ByteArraySerializer());
        try {
          var consumer = newConsumer(config, group, timeout);
          try {
            consumer.assign(List.of(partition));
            running =
                new Clients(producer, consumer, partition, config, connectedAt)
                    .repeatRoundTrips(current);
          } finally {
            consumer.close(CloseOptions.timeout(Duration.ZERO));
          }
        } finally {
          producer.close(Duration.ZERO);
        }
      }
    } catch (KafkaException e) {
      onSetupFailed("cannot create the client: " + ClientSettings.describeFailure(e));
    }
  }

  /** The clients of one generation. */
  private final class Clients {
    private final Producer<byte[], byte[]> producer;
    private final Consumer<byte[], byte[]> consumer;
    private final TopicPartition partition;
    private final Map<String, Object> config;
    private final Instant connectedAt;

    /** The leader that has rejected a record without a key, if one has. */
    private Optional<Integer> keyedLeader = Optional.empty();

    Clients(
        Producer<byte[], byte[]> producer,
        Consumer<byte[], byte[]> consumer,
        TopicPartition partition,
        Map<String, Object> config,
        Instant connectedAt) {
      this.producer = producer;
      this.consumer = consumer;
      this.partition = partition;
      this.config = config;
      this.connectedAt = connectedAt;
    }

    /** Returns true if new clients are required, and false if the roll has ended. */
    boolean repeatRoundTrips(List<Instant> current) {
      try {
        while (current.equals(generation())) {
          roundTrip();
          Thread.sleep(INTERVAL);
        }
        return true;
      } catch (InterruptedException | InterruptException _) {
        boolean _ = Thread.interrupted(); // The clients refuse to close on an interrupted thread.
        return false;
      }
    }

    private void roundTrip() throws InterruptedException {
      Instant startedAt = onAttempt();
      long requestsBefore = countRetriesAndCommits();
      Node leader = Node.noNode();
      String step = "produce";
      try {
        leader = leaderOf(producer, partition);
        onLeader(leader);
        long offset = produce(leader.id());
        step = "consume";
        consume(consumer, partition, offset);
        step = "commit";
        consumer.commitSync(Map.of(partition, new OffsetAndMetadata(offset + 1)), timeout);
        // A round trip without errors adds exactly one commit, and no producer retry.
        boolean retried = countRetriesAndCommits() - requestsBefore > 1;
        onSuccess(connectedAt, route(leader), retried, keyedLeader.isPresent());
      } catch (InterruptException e) {
        throw e;
      } catch (KafkaException | ExecutionException e) {
        onFailure(startedAt, "cannot " + step + ": " + explain(e, leader, config));
      }
    }

    /**
     * Returns whether this worker's broker served the round trip that began with the given leader.
     */
    private CanaryStatus.Route route(Node leader) {
      boolean hasReplica =
          producer.partitionsFor(partition.topic()).stream()
              .filter(info -> info.partition() == partition.partition())
              .anyMatch(
                  info -> Stream.of(info.replicas()).anyMatch(replica -> replica.id() == brokerId));
      if (!hasReplica) {
        return CanaryStatus.Route.NO_PARTITION;
      }
      boolean ledThroughout =
          leader.id() == brokerId && leaderOf(producer, partition).id() == brokerId;
      return ledThroughout ? CanaryStatus.Route.OWN_BROKER : CanaryStatus.Route.OTHER_BROKER;
    }

    /**
     * Produces a record and returns its offset. Like the records of many applications, it has no
     * key, unless this leader has rejected that because it compacts the topic
     * (LogValidator.validateKey).
     */
    private long produce(int leaderId) throws ExecutionException, InterruptedException {
      if (!keyedLeader.equals(Optional.of(leaderId))) {
        keyedLeader = Optional.empty(); // Another leader may have another default cleanup policy.
      }
      byte[] key = keyedLeader.isPresent() ? new byte[1] : null;
      try {
        var record = new ProducerRecord<>(partition.topic(), partition.partition(), key, payload());
        return producer.send(record).get().offset();
      } catch (ExecutionException e) {
        if (key != null || !(e.getCause() instanceof InvalidRecordException)) {
          throw e;
        }
        keyedLeader = Optional.of(leaderId);
        return produce(leaderId);
      }
    }

    /** Kafka's clients retry silently, so only their metrics show a request that failed. */
    private long countRetriesAndCommits() {
      return total(producer.metrics(), "producer-metrics", "record-retry-total")
          + total(consumer.metrics(), "consumer-coordinator-metrics", "commit-total");
    }
  }

  private static long total(Map<MetricName, ? extends Metric> metrics, String group, String name) {
    return metrics.values().stream()
        .filter(
            metric ->
                metric.metricName().name().equals(name)
                    && metric.metricName().group().equals(group))
        .mapToLong(metric -> ((Number) metric.metricValue()).longValue())
        .sum();
  }

  private void consume(Consumer<byte[], byte[]> consumer, TopicPartition partition, long offset) {
    consumer.seek(partition, offset);
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    while (consumer.poll(INTERVAL).isEmpty()) {
      if (System.nanoTime() - deadlineNanos > 0) {
        throw new org.apache.kafka.common.errors.TimeoutException(
            "the record did not arrive within " + PlannerMessageFormat.duration(timeout));
      }
    }
  }

  /**
   * Describes a failure. Kafka's clients report a rejected login or a refused connection only as a
   * timeout, so after a timeout this connects to the leader to find the cause.
   */
  private String explain(Exception failure, Node leader, Map<String, Object> config) {
    if (AdminClients.isTimeout(failure) && !leader.isEmpty()) {
      try {
        var _ =
            NodeConnection.exchange(
                leader, config, (int) timeout.dividedBy(2).toMillis(), _ -> true);
      } catch (IOException _) {
        return "cannot connect to " + Utils.formatAddress(leader.host(), leader.port());
      } catch (KafkaException e) {
        return ParallelProbeRunner.errorMessage(e);
      }
    }
    return ParallelProbeRunner.errorMessage(failure);
  }

  private static Node leaderOf(Producer<byte[], byte[]> producer, TopicPartition partition) {
    return producer.partitionsFor(partition.topic()).stream()
        .filter(info -> info.partition() == partition.partition())
        .flatMap(info -> Stream.ofNullable(info.leader()))
        .findFirst()
        .orElse(Node.noNode());
  }

  /** Random bytes keep their size whatever the compression. */
  private static byte[] payload() {
    byte[] payload = new byte[RECORD_BYTES];
    ThreadLocalRandom.current().nextBytes(payload);
    return payload;
  }

  private synchronized Instant onAttempt() {
    Instant now = clock.instant();
    if (waitingSince.isEmpty()) {
      waitingSince = Optional.of(now);
    }
    return now;
  }

  private synchronized void onSuccess(
      Instant connectedAt, CanaryStatus.Route route, boolean retried, boolean needsKey) {
    measure(1, 0);
    // Errors of clients that are still starting would make the baseline too lenient.
    count(retried && successes >= WARM_UP_ROUND_TRIPS, needsKey);
    successes++;
    waitingSince = Optional.empty();
    status = new CanaryStatus(name, connectedAt, route, counts, Optional.empty(), connectedAt);
  }

  private synchronized void onFailure(Instant startedAt, String error) {
    measure(0, 1);
    if (successes > 0) {
      count(true, counts.needsKey());
    }
    status = failure(waitingSince.orElse(startedAt), error);
  }

  private synchronized void count(boolean disturbed, boolean needsKey) {
    if (disturbed) {
      counts = new Counts(counts.clean(), counts.disturbed() + 1, needsKey);
    } else {
      counts = new Counts(counts.clean() + 1, counts.disturbed(), needsKey);
    }
  }

  /** Kafka's messages end with a period, but the error becomes part of a longer sentence. */
  private synchronized CanaryStatus failure(Instant since, String error) {
    return new CanaryStatus(
        name,
        Instant.EPOCH,
        CanaryStatus.Route.OTHER_BROKER,
        counts,
        Optional.of(error.replaceFirst("\\.$", "")),
        since);
  }

  /** Adds the counts and the current pause to the statistics, once the clients have warmed up. */
  private void measure(int roundTrips, int errors) {
    if (successes < WARM_UP_ROUND_TRIPS) {
      return;
    }
    Instant now = clock.instant();
    Duration pause = Duration.between(waitingSince.orElse(now), now);
    stats = stats.plus(new CanaryStats(roundTrips, errors, pause));
  }

  /** Without idempotence, no error is fatal to the producer, and a duplicate does no harm. */
  private Map<String, Object> producerConfig(Map<String, Object> config) {
    Map<String, Object> producer = new HashMap<>(config);
    producer.remove(ProducerConfig.TRANSACTIONAL_ID_CONFIG);
    producer.put(ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG, false);
    producer.put(ProducerConfig.ACKS_CONFIG, "all");
    producer.put(ProducerConfig.RETRIES_CONFIG, Integer.MAX_VALUE);
    producer.put(ProducerConfig.LINGER_MS_CONFIG, 0);
    producer.put(ProducerConfig.MAX_BLOCK_MS_CONFIG, timeout.toMillis());
    producer.put(ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG, (int) timeout.toMillis());
    producer.put(ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG, (int) timeout.dividedBy(2).toMillis());
    return producer;
  }

  /** Without a rack, the consumer fetches from the leader (KIP-392). */
  static Consumer<byte[], byte[]> newConsumer(
      Map<String, Object> config, String group, Duration timeout) {
    Map<String, Object> consumer = new HashMap<>(config);
    consumer.remove(ConsumerConfig.CLIENT_RACK_CONFIG);
    consumer.remove(ConsumerConfig.GROUP_INSTANCE_ID_CONFIG);
    consumer.put(ConsumerConfig.GROUP_ID_CONFIG, group);
    consumer.put(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, false);
    consumer.put(ConsumerConfig.ALLOW_AUTO_CREATE_TOPICS_CONFIG, false);
    consumer.put(ConsumerConfig.FETCH_MIN_BYTES_CONFIG, 1);
    consumer.put(ConsumerConfig.REQUEST_TIMEOUT_MS_CONFIG, (int) timeout.dividedBy(2).toMillis());
    return new KafkaConsumer<>(consumer, new ByteArrayDeserializer(), new ByteArrayDeserializer());
  }
}
