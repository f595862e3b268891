package dev.sluice.integration.reload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.audit.client.ClientLogSource;
import dev.sluice.audit.client.LogbackSource;
import dev.sluice.audit.ledger.AuditMetric;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.audit.ledger.ClientIncidents;
import dev.sluice.audit.ledger.ClientLogCollector;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.localcluster.LocalCluster;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.clients.admin.NewTopic;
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

  private static final String TOPIC = "moved";
  private static final String CLIENT_ID = "migrating-producer";
  private static final int KEYS = 3;
  private static final long PERIOD_NANOS = 2_000_000;

  private final KafkaProducer<String, String> producer;
  private final List<Exception> failures = Collections.synchronizedList(new ArrayList<>());
  private final AtomicInteger acknowledged = new AtomicInteger();
  private final AtomicInteger sent = new AtomicInteger();
  private final AtomicBoolean stopped = new AtomicBoolean();
  private final ClientIncidents incidents = new ClientIncidents();
  private final ClientLogSource.Subscription logSubscription;
  private final Thread thread;

  ClusterMigrationWorkload(JavaClients clients) {
    var log = new ClientLogCollector(CLIENT_ID);
    log.register(CLIENT_ID, incidents);
    logSubscription = new LogbackSource().subscribe(log);
    producer =
        clients.producer(
            Map.of(
                CommonClientConfigs.CLIENT_ID_CONFIG,
                CLIENT_ID,
                ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG,
                false,
                ProducerConfig.MAX_IN_FLIGHT_REQUESTS_PER_CONNECTION,
                5));
    thread = Thread.ofPlatform().name("migrating-load").start(this::run);
  }

  static void createTopic(LocalCluster kafka, int replicas) throws Exception {
    try (var admin = new JavaClients(kafka.bootstrapServers()).admin()) {
      var topic = new NewTopic(TOPIC, KEYS, (short) replicas);
      JavaClients.getResult(admin.createTopics(List.of(topic)).all());
    }
  }

  static void deleteTopic(LocalCluster kafka) throws Exception {
    try (var admin = new JavaClients(kafka.bootstrapServers()).admin()) {
      JavaClients.getResult(admin.deleteTopics(List.of(TOPIC)).all());
    }
  }

  private void run() {
    for (int sequence = 0; !stopped.get(); sequence++) {
      for (int key = 0; key < KEYS; key++) {
        sent.incrementAndGet();
        var record = new ProducerRecord<>(TOPIC, key, "k" + key, key + "/" + sequence);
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

  void awaitAcknowledged(int additional) {
    int target = acknowledged.get() + additional;
    await("more records are acknowledged")
        .atMost(JavaClients.TIMEOUT)
        .until(acknowledged::get, count -> count >= target);
  }

  /**
   * Stops producing and asserts that every record was written exactly once across the clusters, and
   * in order.
   */
  void stopAndVerify(int migrations, LocalCluster... clusters) throws InterruptedException {
    stopped.set(true);
    thread.join(JavaClients.TIMEOUT.toMillis());
    System.out.println(
        "Migrated %d times: %d records, %d re-bootstraps, incidents %s"
            .formatted(
                migrations,
                sent.get(),
                incidents.count(AuditMetric.REBOOTSTRAPS, AuditPhase.WARM_UP),
                incidents.incidentsByMessage(AuditPhase.WARM_UP)));
    assertThat(failures).isEmpty();
    assertThat(incidents.count(AuditMetric.REBOOTSTRAPS, AuditPhase.WARM_UP))
        .as("re-bootstraps, at most two per migration")
        .isLessThanOrEqualTo(2L * migrations);
    var allSequences = new TreeMap<String, List<Integer>>();
    for (var kafka : clusters) {
      var sequencesByKey = readSequences(kafka);
      assertThat(sequencesByKey).as("records in each Kafka cluster").isNotEmpty();
      sequencesByKey.values().forEach(sequences -> assertThat(sequences).isSorted());
      sequencesByKey.forEach(
          (key, sequences) ->
              allSequences.computeIfAbsent(key, _ -> new ArrayList<>()).addAll(sequences));
    }
    assertThat(allSequences.values())
        .allSatisfy(sequences -> assertThat(sequences).doesNotHaveDuplicates());
    assertThat(allSequences.values().stream().mapToInt(List::size).sum()).isEqualTo(sent.get());
  }

  /** Reads the whole topic and groups its {@code key/sequence} values by key. */
  private static Map<String, List<Integer>> readSequences(LocalCluster kafka) {
    var clients = new JavaClients(kafka.bootstrapServers());
    var config = Map.<String, Object>of(ConsumerConfig.GROUP_PROTOCOL_CONFIG, "classic");
    var byKey = new TreeMap<String, List<Integer>>();
    try (var consumer = clients.consumer("all-of-it", config)) {
      var partitions =
          consumer.partitionsFor(TOPIC).stream()
              .map(info -> new TopicPartition(TOPIC, info.partition()))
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
