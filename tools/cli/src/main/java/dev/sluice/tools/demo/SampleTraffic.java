// SPDX-License-Identifier: Apache-2.0
package dev.sluice.tools.demo;

import dev.sluice.audit.client.ClientLogSource;
import dev.sluice.audit.client.LogbackSource;
import dev.sluice.audit.client.RateLimiter;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a few producers and consumers through the virtual clusters of {@code sluice up}, so that the
 * dashboard has something to show.
 *
 * <p>The clients retry for as long as a virtual cluster or a broker is unavailable. Their warnings
 * go to the debug log, because the user causes such outages on purpose.
 */
final class SampleTraffic implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(SampleTraffic.class);

  /**
   * A topic with one producer and one consumer.
   *
   * @param recordsPerSecond the mean rate
   * @param period the time between two peaks of the rate
   */
  private record Workload(
      String topic,
      String producerId,
      String consumerId,
      int recordBytes,
      int recordsPerSecond,
      Duration period) {}

  private static final Map<String, List<Workload>> WORKLOADS_BY_CLUSTER =
      Map.of(
          "orders",
          List.of(
              new Workload(
                  "sample-orders", "checkout", "fulfillment", 900, 30, Duration.ofSeconds(170)),
              new Workload(
                  "sample-stock", "warehouse", "search-indexer", 400, 4, Duration.ofSeconds(47))),
          "payments",
          List.of(
              new Workload(
                  "sample-payments", "billing", "fraud-detector", 600, 12, Duration.ofSeconds(110)),
              new Workload(
                  "sample-refunds", "support-desk", "ledger", 500, 2, Duration.ofSeconds(37))));

  /** The rate varies by this fraction of its mean in each direction. */
  private static final double RATE_AMPLITUDE = 0.4;

  /** Kafka's smallest segment size. A partition keeps about two segments. */
  private static final String RETENTION_BYTES = Integer.toString(1 << 20);

  private static final Duration POLL_TIMEOUT = Duration.ofMillis(200);
  private static final Duration RETRY_BACKOFF = Duration.ofSeconds(5);
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(1);

  private final ExecutorService threads =
      Executors.newThreadPerTaskExecutor(
          Thread.ofPlatform().daemon().name("sample-traffic-", 0).factory());
  private final BooleanSupplier stopping;
  private ClientLogSource.Subscription clientLogs = () -> {};

  /**
   * Creates an instance without clients.
   *
   * @param stopping makes the clients disconnect once it returns true, so that they do not delay
   *     the proxy's shutdown; called from several threads
   */
  SampleTraffic(BooleanSupplier stopping) {
    this.stopping = stopping;
  }

  /**
   * Creates the topics and starts the clients. If the topics cannot be created, logs a warning and
   * starts nothing.
   *
   * @param kafkaBootstrapServers the brokers' own addresses
   * @param clusters the virtual clusters of a {@link Playground}
   */
  void start(String kafkaBootstrapServers, List<VirtualClusterConfig> clusters)
      throws InterruptedException {
    clientLogs = new LogbackSource().subscribe(line -> LOG.atDebug().log(line.text()));
    try {
      createTopics(kafkaBootstrapServers);
    } catch (ExecutionException e) {
      LOG.atWarn().setCause(e.getCause()).log("Cannot create the topics for the sample traffic");
      return;
    }
    for (var cluster : clusters) {
      var address = cluster.gateways().getFirst().bootstrapAddress().toString();
      for (var workload : Objects.requireNonNull(WORKLOADS_BY_CLUSTER.get(cluster.name()))) {
        threads.execute(() -> runUntilStopped(() -> produce(address, workload)));
        threads.execute(() -> runUntilStopped(() -> consume(address, workload)));
      }
    }
  }

  private static void createTopics(String bootstrapServers)
      throws ExecutionException, InterruptedException {
    var retention =
        Map.of(
            TopicConfig.SEGMENT_BYTES_CONFIG, RETENTION_BYTES,
            TopicConfig.RETENTION_BYTES_CONFIG, RETENTION_BYTES);
    var topics =
        WORKLOADS_BY_CLUSTER.values().stream()
            .flatMap(List::stream)
            .map(
                workload ->
                    new NewTopic(
                            workload.topic(), Playground.NODE_COUNT, (short) Playground.NODE_COUNT)
                        .configs(retention))
            .toList();
    try (var admin =
        Admin.create(Map.of(AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG, bootstrapServers))) {
      admin.createTopics(topics).all().get();
    }
  }

  /** Replaces a client that fails, for example after a reload has added a filter. */
  private void runUntilStopped(Runnable client) {
    while (isRunning()) {
      try {
        client.run();
      } catch (KafkaException e) {
        LOG.atDebug().setCause(e).log("A sample client failed");
        try {
          Thread.sleep(RETRY_BACKOFF);
        } catch (InterruptedException _) {
          return;
        }
      }
    }
  }

  private boolean isRunning() {
    return !threads.isShutdown() && !stopping.getAsBoolean();
  }

  private void produce(String bootstrapServers, Workload workload) {
    var producer =
        new KafkaProducer<>(
            Map.of(
                ProducerConfig.BOOTSTRAP_SERVERS_CONFIG,
                bootstrapServers,
                ProducerConfig.CLIENT_ID_CONFIG,
                workload.producerId(),
                ProducerConfig.LINGER_MS_CONFIG,
                500,
                // A small buffer avoids a burst after a drain, which would dwarf the other traffic.
                ProducerConfig.BATCH_SIZE_CONFIG,
                32 << 10,
                ProducerConfig.BUFFER_MEMORY_CONFIG,
                128 << 10,
                ProducerConfig.MAX_BLOCK_MS_CONFIG,
                1_000),
            new ByteArraySerializer(),
            new ByteArraySerializer());
    try {
      var value = ".".repeat(workload.recordBytes()).getBytes(StandardCharsets.US_ASCII);
      var limiter = new RateLimiter(workload.recordsPerSecond());
      while (isRunning()) {
        var _ = producer.send(new ProducerRecord<>(workload.topic(), value));
        limiter.setRate(rateAt(workload, System.currentTimeMillis()));
        limiter.acquire();
      }
    } finally {
      producer.close(CLOSE_TIMEOUT);
    }
  }

  private static int rateAt(Workload workload, long timeMs) {
    double phase = 2 * Math.PI * timeMs / workload.period().toMillis();
    return (int) Math.ceil(workload.recordsPerSecond() * (1 + RATE_AMPLITUDE * Math.sin(phase)));
  }

  private void consume(String bootstrapServers, Workload workload) {
    var consumer =
        new KafkaConsumer<>(
            Map.of(
                ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG,
                bootstrapServers,
                ConsumerConfig.CLIENT_ID_CONFIG,
                workload.consumerId(),
                ConsumerConfig.GROUP_ID_CONFIG,
                workload.consumerId(),
                ConsumerConfig.AUTO_COMMIT_INTERVAL_MS_CONFIG,
                2_000),
            new ByteArrayDeserializer(),
            new ByteArrayDeserializer());
    try {
      consumer.subscribe(List.of(workload.topic()));
      while (isRunning()) {
        var _ = consumer.poll(POLL_TIMEOUT);
      }
    } finally {
      consumer.close(CloseOptions.timeout(CLOSE_TIMEOUT));
    }
  }

  /** Stops the clients. Waits for them briefly, so that their last warnings are not printed. */
  @Override
  public void close() {
    threads.shutdownNow();
    try {
      var _ = threads.awaitTermination(3 * CLOSE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    clientLogs.close();
  }
}
