// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.reload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.audit.client.ClientLogSource;
import dev.sluice.audit.client.LogbackSource;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.audit.ledger.ClientIncidents;
import dev.sluice.audit.ledger.ClientLogCollector;
import dev.sluice.integration.fixture.EmbeddedProxy;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.ReloadTestHarness;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.proxy.protocol.Endpoint;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Produces a numbered sequence to each partition while a virtual cluster moves between Kafka
 * clusters.
 *
 * <p>The producer has up to five requests in flight and is not idempotent, because producer IDs,
 * transactions and groups do not carry over to another Kafka cluster.
 */
final class ClusterMigrationWorkload implements AutoCloseable {

  private static final int KEYS = 3;
  private static final long PERIOD_NANOS = 10_000_000;
  private static final int RECORDS_BETWEEN_MIGRATIONS = 150;

  /** Also the client ID and the group ID. */
  private final String topic = "moved-" + UUID.randomUUID();

  private final ReloadTestHarness harness;
  private final LocalCluster kafka;
  private final LocalCluster otherKafka;
  private final KafkaProducer<String, String> producer;
  private final List<Exception> failures = Collections.synchronizedList(new ArrayList<>());
  private final AtomicInteger acknowledged = new AtomicInteger();
  private final AtomicInteger sent = new AtomicInteger();
  private final AtomicBoolean stopped = new AtomicBoolean();
  private final ClientIncidents incidents = new ClientIncidents();
  private final ClientLogSource.Subscription logSubscription;
  private final Thread thread;

  /** Starts producing, and waits for the first acknowledgements. */
  ClusterMigrationWorkload(ReloadTestHarness harness, LocalCluster kafka, LocalCluster otherKafka)
      throws Exception {
    this.harness = harness;
    this.kafka = kafka;
    this.otherKafka = otherKafka;
    new JavaClients(kafka.bootstrapServers()).createTopic(topic, KEYS, 3);
    new JavaClients(otherKafka.bootstrapServers()).createTopic(topic, KEYS, 1);
    var log = new ClientLogCollector(topic);
    log.register(topic, incidents);
    logSubscription = new LogbackSource().subscribe(log);
    var clients = new JavaClients(bootstrap().toString());
    producer =
        clients.producer(
            Map.of(
                CommonClientConfigs.CLIENT_ID_CONFIG,
                topic,
                ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG,
                false,
                ProducerConfig.MAX_IN_FLIGHT_REQUESTS_PER_CONNECTION,
                5));
    thread = Thread.ofPlatform().name("migrating-load").start(this::run);
    awaitAcknowledged();
  }

  Endpoint bootstrap() {
    return EmbeddedProxy.parseEndpoints(
            harness.proxy().bootstrapServers(ReloadTestHarness.MIGRATING))
        .getFirst();
  }

  /** Moves to the other Kafka cluster and back, and returns the reasons for the two drains. */
  List<String> migrateAndReturn() throws Exception {
    var reasons = new ArrayList<String>();
    for (var target : List.of(otherKafka, kafka)) {
      reasons.add(harness.migrateTo(target));
      awaitAcknowledged();
    }
    return reasons;
  }

  private void run() {
    for (int sequence = 0; !stopped.get(); sequence++) {
      for (int key = 0; key < KEYS; key++) {
        sent.incrementAndGet();
        var record = new ProducerRecord<>(topic, key, "k" + key, key + "/" + sequence);
        var _ = producer.send(record, (_, failure) -> onCompletion(failure));
      }
      LockSupport.parkNanos(PERIOD_NANOS);
    }
    producer.flush();
  }

  private void onCompletion(@Nullable Exception failure) {
    if (failure == null) {
      acknowledged.incrementAndGet();
    } else {
      failures.add(failure);
    }
  }

  private void awaitAcknowledged() {
    int target = acknowledged.get() + RECORDS_BETWEEN_MIGRATIONS;
    await("more records are acknowledged")
        .atMost(JavaClients.TIMEOUT)
        .until(acknowledged::get, count -> count >= target);
  }

  /**
   * Stops producing and asserts that every record was written exactly once across the clusters, and
   * in order unless a request crossed a close and was retried.
   */
  void stopAndVerify() throws InterruptedException {
    stopped.set(true);
    thread.join(JavaClients.TIMEOUT.toMillis());
    var messages = incidents.incidentsByMessage(AuditPhase.WARM_UP);
    System.out.println("Migrated " + sent + " records, with incidents " + messages);
    assertThat(failures).isEmpty();
    var allSequences = new TreeMap<String, List<Integer>>();
    for (var cluster : List.of(kafka, otherKafka)) {
      var sequencesByKey = readSequences(cluster);
      assertThat(sequencesByKey).as("records in each Kafka cluster").isNotEmpty();
      if (!messages.containsKey("cancelled: PRODUCE")) {
        sequencesByKey.values().forEach(sequences -> assertThat(sequences).isSorted());
      }
      sequencesByKey.forEach(
          (key, sequences) ->
              allSequences.computeIfAbsent(key, _ -> new ArrayList<>()).addAll(sequences));
    }
    assertThat(allSequences.values())
        .allSatisfy(sequences -> assertThat(sequences).doesNotHaveDuplicates());
    assertThat(allSequences.values().stream().mapToInt(List::size).sum()).isEqualTo(sent.get());
  }

  /** Reads the whole topic and groups its {@code key/sequence} values by key. */
  private Map<String, List<Integer>> readSequences(LocalCluster cluster) {
    var clients = new JavaClients(cluster.bootstrapServers());
    var config = Map.<String, Object>of(ConsumerConfig.GROUP_PROTOCOL_CONFIG, "classic");
    var byKey = new TreeMap<String, List<Integer>>();
    try (var consumer = clients.consumer(topic, config)) {
      var partitions =
          consumer.partitionsFor(topic).stream()
              .map(info -> new TopicPartition(topic, info.partition()))
              .toList();
      consumer.assign(partitions);
      consumer.seekToBeginning(partitions);
      var endOffsets = consumer.endOffsets(partitions);
      int recordCount = (int) endOffsets.values().stream().mapToLong(Long::longValue).sum();
      for (var value : JavaClients.consume(consumer, recordCount)) {
        var parts = value.split("/", 2);
        byKey.computeIfAbsent(parts[0], _ -> new ArrayList<>()).add(Integer.valueOf(parts[1]));
      }
    }
    return byKey;
  }

  @Override
  public void close() {
    stopped.set(true);
    producer.close(JavaClients.TIMEOUT);
    logSubscription.close();
  }
}
