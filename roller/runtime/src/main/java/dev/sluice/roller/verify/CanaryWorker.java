package dev.sluice.roller.verify;

import dev.sluice.planner.model.PlannerMessageFormat;
import dev.sluice.planner.snapshot.CanaryStatus;
import dev.sluice.roller.CanaryStats;
import dev.sluice.roller.cluster.client.AdminClients;
import dev.sluice.roller.cluster.client.ClientSettings;
import dev.sluice.roller.cluster.client.NodeConnection;
import dev.sluice.roller.cluster.client.ParallelProbeRunner;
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
import org.apache.kafka.common.KafkaException;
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
    this.status =
        new CanaryStatus(name, clock.instant(), false, false, Optional.of("it is still starting"));
  }

  int brokerId() {
    return brokerId;
  }

  /** Counts a round trip that hangs as a failure before its timeout says so. */
  synchronized CanaryStatus status() {
    return waitingSince
        .filter(
            since ->
                status.error().isEmpty()
                    && since.plus(timeout.dividedBy(2)).isBefore(clock.instant()))
        .map(
            since -> new CanaryStatus(name, since, false, true, Optional.of("it gets no response")))
        .orElse(status);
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
    status = new CanaryStatus(name, status.since(), false, false, asClause(error));
  }

  void run(Map<String, Object> config, TopicPartition partition, String group) {
    try {
      var producer =
          new KafkaProducer<>(
              producerConfig(config), new ByteArraySerializer(), new ByteArraySerializer());
      try {
        var consumer = newConsumer(config, group, timeout);
        try {
          consumer.assign(List.of(partition));
          repeatRoundTrips(producer, consumer, partition, config);
        } finally {
          consumer.close(CloseOptions.timeout(Duration.ZERO));
        }
      } finally {
        producer.close(Duration.ZERO);
      }
    } catch (KafkaException e) {
      onSetupFailed("cannot create the client: " + ClientSettings.describeFailure(e));
    }
  }

  private void repeatRoundTrips(
      Producer<byte[], byte[]> producer,
      Consumer<byte[], byte[]> consumer,
      TopicPartition partition,
      Map<String, Object> config) {
    try {
      while (true) {
        Instant startedAt = onAttempt();
        Node leader = Node.noNode();
        String step = "produce";
        try {
          leader = leaderOf(producer, partition);
          long offset =
              producer
                  .send(
                      new ProducerRecord<>(
                          partition.topic(), partition.partition(), null, payload()))
                  .get()
                  .offset();
          step = "consume";
          consume(consumer, partition, offset);
          step = "commit";
          consumer.commitSync(Map.of(partition, new OffsetAndMetadata(offset + 1)), timeout);
          onSuccess(
              startedAt, leader.id() == brokerId && leaderOf(producer, partition).id() == brokerId);
        } catch (InterruptException _) {
          return;
        } catch (KafkaException | ExecutionException e) {
          onFailure(startedAt, "cannot " + step + ": " + explain(e, leader, config));
        }
        Thread.sleep(INTERVAL);
      }
    } catch (InterruptedException _) {
      // The roll has ended.
    } finally {
      boolean _ = Thread.interrupted(); // The clients refuse to close on an interrupted thread.
    }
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

  /** Kafka's clients report a rejected login or a refused connection only as a timeout. */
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
    waitingSince = waitingSince.or(() -> Optional.of(now));
    return now;
  }

  private synchronized void onSuccess(Instant startedAt, boolean ledByBroker) {
    measure(1, 0);
    successes++;
    waitingSince = Optional.empty();
    status = new CanaryStatus(name, startedAt, ledByBroker, true, Optional.empty());
  }

  private synchronized void onFailure(Instant startedAt, String error) {
    measure(0, 1);
    status =
        new CanaryStatus(
            name, waitingSince.orElse(startedAt), false, successes > 0, asClause(error));
  }

  /** Kafka's messages end with a period, but the error becomes part of a longer sentence. */
  private static Optional<String> asClause(String error) {
    return Optional.of(error.replaceFirst("\\.$", ""));
  }

  private void measure(int roundTrips, int errors) {
    if (successes >= WARM_UP_ROUND_TRIPS) {
      stats =
          stats.plus(
              new CanaryStats(
                  roundTrips,
                  errors,
                  waitingSince
                      .map(since -> Duration.between(since, clock.instant()))
                      .orElse(Duration.ZERO)));
    }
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

  /** Without a rack, the consumer fetches from the leader. */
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
