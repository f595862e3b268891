package dev.sluice.integration.switchover;

import static dev.sluice.integration.fixture.JavaClients.getResult;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.fixture.JavaClients;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.UUID;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * Changes a few topics through the proxy, and remembers what a client has seen of them: their IDs,
 * and the offset of each record.
 */
final class OffsetLedger {

  private static final int RECORDS = 20;

  private final Map<String, Object> security;
  private final String servers;
  private final Map<String, Uuid> ids = new TreeMap<>();
  private final Map<TopicPartition, NavigableMap<Long, String>> records = new HashMap<>();

  OffsetLedger(String servers, Map<String, String> security) {
    this.servers = servers;
    this.security = Map.copyOf(security);
  }

  private Admin admin(String address) {
    return Admin.create(new JavaClients(address).config(security));
  }

  void create(String topic) throws Exception {
    try (var admin = admin(servers)) {
      if (ids.containsKey(topic)) {
        getResult(admin.deleteTopics(List.of(topic)).all());
        records.keySet().removeIf(partition -> partition.topic().equals(topic));
      }
      ids.put(
          topic,
          getResult(admin.createTopics(List.of(new NewTopic(topic, 1, (short) 3))).topicId(topic)));
      records.put(new TopicPartition(topic, 0), new TreeMap<>());
    }
    awaitMetadata();
  }

  void addSecondPartition(String topic) throws Exception {
    try (var admin = admin(servers)) {
      getResult(admin.createPartitions(Map.of(topic, NewPartitions.increaseTo(2))).all());
      records.put(new TopicPartition(topic, 1), new TreeMap<>());
    }
    awaitMetadata();
  }

  private void awaitMetadata() {
    await().atMost(JavaClients.TIMEOUT).ignoreExceptions().untilAsserted(() -> verify(servers));
  }

  /** Appends to each partition and deletes its oldest records, so that each move has a delta. */
  void age() throws Exception {
    try (var producer = new JavaClients(servers).producer(security);
        var admin = admin(servers)) {
      for (var partition : records.entrySet()) {
        var log = partition.getValue();
        for (int i = 0; i < RECORDS; i++) {
          var value = UUID.randomUUID().toString();
          var record =
              new ProducerRecord<>(
                  partition.getKey().topic(), partition.getKey().partition(), "k", value);
          long offset = producer.send(record).get().offset();
          assertThat(offset).isEqualTo(log.isEmpty() ? 0 : log.lastKey() + 1);
          log.put(offset, value);
        }
        long start = log.firstKey() + 3 + partition.getKey().partition();
        getResult(
            admin
                .deleteRecords(Map.of(partition.getKey(), RecordsToDelete.beforeOffset(start)))
                .all());
        log.headMap(start).clear();
      }
    }
  }

  /** Requires an instance to serve the same IDs, and the same records at the same offsets. */
  void verify(String address) throws Exception {
    try (var admin = admin(address)) {
      var topics = getResult(admin.describeTopics(ids.keySet()).allTopicNames());
      topics.forEach(
          (name, topic) -> assertThat(topic.topicId()).as(name).isEqualTo(ids.get(name)));
    }
    var config = new HashMap<>(security);
    config.put("enable.auto.commit", false);
    config.put("fetch.max.wait.ms", 10);
    try (var consumer =
        new KafkaConsumer<>(
            new JavaClients(address).config(config),
            new StringDeserializer(),
            new StringDeserializer())) {
      consumer.assign(records.keySet());
      consumer.seekToBeginning(records.keySet());
      var ends = consumer.endOffsets(records.keySet());
      var read = new HashMap<TopicPartition, NavigableMap<Long, String>>();
      records.keySet().forEach(partition -> read.put(partition, new TreeMap<>()));
      await()
          .atMost(JavaClients.TIMEOUT)
          .pollInSameThread()
          .until(
              () -> {
                var polled = consumer.poll(Duration.ofMillis(100));
                read.forEach(
                    (partition, log) ->
                        polled.records(partition).forEach(it -> log.put(it.offset(), it.value())));
                return ends.entrySet().stream()
                    .allMatch(end -> consumer.position(end.getKey()) >= end.getValue());
              });
      assertThat(read).isEqualTo(records);
    }
  }
}
