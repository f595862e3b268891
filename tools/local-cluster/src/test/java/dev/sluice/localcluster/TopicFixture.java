// SPDX-License-Identifier: Apache-2.0
package dev.sluice.localcluster;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** A single-partition topic that is accessed with real Kafka clients. */
record TopicFixture(LocalCluster cluster, String name) {

  private static final Duration CONSUME_TIMEOUT = Duration.ofSeconds(60);
  private static final long REQUEST_TIMEOUT_SECONDS = 60;

  static TopicFixture create(LocalCluster cluster, String name) throws Exception {
    try (Admin admin = Admin.create(clientConfig(cluster))) {
      admin
          .createTopics(List.of(new NewTopic(name, Optional.of(1), Optional.empty())))
          .all()
          .get(REQUEST_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }
    return new TopicFixture(cluster, name);
  }

  /** Produces the values 0 to {@code count - 1} with {@code acks=all}. */
  TopicFixture produce(int count) throws Exception {
    var serializer = new StringSerializer();
    try (var producer = new KafkaProducer<>(clientConfig(cluster), serializer, serializer)) {
      for (int i = 0; i < count; i++) {
        producer
            .send(new ProducerRecord<>(name, Integer.toString(i)))
            .get(REQUEST_TIMEOUT_SECONDS, TimeUnit.SECONDS);
      }
    }
    return this;
  }

  /** Consumes from the beginning until {@code count} values arrive or the timeout expires. */
  List<String> consume(int count) {
    var deserializer = new StringDeserializer();
    List<String> values = new ArrayList<>();
    long deadlineNanos = System.nanoTime() + CONSUME_TIMEOUT.toNanos();
    try (var consumer = new KafkaConsumer<>(clientConfig(cluster), deserializer, deserializer)) {
      var partition = new TopicPartition(name, 0);
      consumer.assign(List.of(partition));
      consumer.seekToBeginning(List.of(partition));
      while (values.size() < count && System.nanoTime() < deadlineNanos) {
        consumer.poll(Duration.ofMillis(200)).forEach(record -> values.add(record.value()));
      }
    }
    return values;
  }

  static List<String> expectedValues(int count) {
    return IntStream.range(0, count).mapToObj(Integer::toString).toList();
  }

  static Map<String, Object> clientConfig(LocalCluster cluster) {
    return Map.of("bootstrap.servers", cluster.bootstrapServers());
  }
}
