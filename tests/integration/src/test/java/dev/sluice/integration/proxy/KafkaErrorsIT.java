// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.proxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.integration.fixture.EmbeddedProxy;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.SharedSecuredClusters;
import dev.sluice.integration.fixture.Subprocess;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares the proxy's counts of Kafka's errors with the errors that real clients report. */
@ExtendWith(SharedSecuredClusters.Extension.class)
@Tag("acceptance")
class KafkaErrorsIT {

  private static final Path CLIENTS = Path.of("../../tools/audit/target/clients");
  private static final int WRITES = 4;
  private static final int READS = 1;
  private static final int MAX_RECORD_BYTES = 200;
  private static final long MISSING_OFFSET = 99;

  /** Each script prints the numbers of writes and reads that have failed as expected. */
  private static final String LIBRDKAFKA =
      """
      import sys
      from confluent_kafka import Consumer, KafkaError, Producer, TopicPartition
      servers, topic = sys.argv[1:3]
      errors = []
      producer = Producer({"bootstrap.servers": servers})
      for size in (1, 999, 999, 1, 999, 999):
          producer.produce(topic, b"x" * size, on_delivery=lambda error, _: errors.append(error and error.code()))
          producer.flush()
      consumer = Consumer({"bootstrap.servers": servers, "group.id": topic, "auto.offset.reset": "error"})
      consumer.assign([TopicPartition(topic, 0, 99)])
      reads = consumer.poll(60).error().code() == KafkaError._AUTO_OFFSET_RESET
      print("failed", errors.count(KafkaError.MSG_SIZE_TOO_LARGE), int(reads))
      """;

  private static final String KAFKA_PYTHON =
      """
      import sys
      if sys.argv[3]:  # The old release bundles a six that its Python cannot import.
          import six
          sys.modules["kafka.vendor.six.moves"] = six.moves
      from kafka import KafkaConsumer, KafkaProducer, TopicPartition, errors
      config, topic = {"bootstrap_servers": sys.argv[1]}, sys.argv[2]
      if sys.argv[3]:
          config["api_version"] = tuple(map(int, sys.argv[3].split(".")))
      writes = reads = 0
      # After the first error, its idempotent producer fails every send without asking the broker.
      producer = KafkaProducer(**config, **({} if sys.argv[3] else {"enable_idempotence": False}))
      for size in (1, 999, 999, 1, 999, 999):
          try:
              producer.send(topic, b"x" * size).get(60)
          except errors.MessageSizeTooLargeError:
              writes += 1
      consumer = KafkaConsumer(auto_offset_reset="none", **config)
      consumer.assign([TopicPartition(topic, 0)])
      consumer.seek(TopicPartition(topic, 0), 99)
      try:
          consumer.poll(60_000)
      except errors.OffsetOutOfRangeError:
          reads += 1
      print("failed", writes, reads)
      """;

  @ParameterizedTest
  @CsvSource({"V3_9, ''", "V3_9, tenant.", "V4_4, ''", "V4_4, tenant."})
  void shouldCountWhatClientsReport(
      KafkaVersion version, String prefix, SharedSecuredClusters clusters) throws Exception {
    var kafka = clusters.get(version).kafka();
    String topic = createTopic(kafka, prefix);
    var config = EmbeddedProxy.virtualClusterConfig("errors", kafka);
    try (var proxy = start(prefix.isEmpty() ? config : EmbeddedProxy.withPrefix(prefix, config))) {
      failWithJava(new JavaClients(proxy.bootstrapServers("errors")), topic);
      assertCounted(proxy, 1);

      failWithPython("python", LIBRDKAFKA, proxy, topic, "");
      assertCounted(proxy, 2);

      failWithPython("python", KAFKA_PYTHON, proxy, topic, "");
      assertCounted(proxy, 3);
    }
  }

  /** These releases of Kafka had versions 0, 1 and 2 of Produce and Fetch. */
  @ParameterizedTest
  @ValueSource(strings = {"0.8.2", "0.9", "0.10.0"})
  void shouldCountErrorsInVersionsThatKafka4Removed(String release, SharedSecuredClusters clusters)
      throws Exception {
    var kafka = clusters.get(KafkaVersion.V3_9).kafka();
    String topic = createTopic(kafka, "");
    try (var proxy = start(EmbeddedProxy.virtualClusterConfig("errors", kafka))) {
      failWithPython("old-python", KAFKA_PYTHON, proxy, topic, release);

      assertCounted(proxy, 1);
      assertThat(proxy.proxy().virtualCluster("errors").orElseThrow().removedApiRequests())
          .isPositive();
    }
  }

  private static String createTopic(LocalCluster kafka, String prefix) throws Exception {
    String name = "errors-" + UUID.randomUUID();
    var limit = Map.of("max.message.bytes", Integer.toString(MAX_RECORD_BYTES));
    try (var admin = new JavaClients(kafka.bootstrapServers()).admin()) {
      var topic = new NewTopic(prefix + name, 1, (short) 3).configs(limit);
      JavaClients.getResult(admin.createTopics(List.of(topic)).all());
      JavaClients.awaitTopicOnAllBrokers(admin, topic.name());
    }
    return name;
  }

  private static EmbeddedProxy start(VirtualClusterConfig config) {
    var proxy = EmbeddedProxy.start(List.of(config), VirtualClusterFailurePolicy.DEFAULT);
    proxy.awaitServing();
    return proxy;
  }

  private static void failWithJava(JavaClients clients, String topic) throws Exception {
    try (var producer = clients.producer(Map.of());
        var consumer = clients.consumer(topic, Map.of("auto.offset.reset", "none"))) {
      for (int i = 0; i < WRITES; i++) {
        producer.send(new ProducerRecord<>(topic, "small")).get();
        var tooLarge = producer.send(new ProducerRecord<>(topic, "x".repeat(MAX_RECORD_BYTES)));
        assertThatThrownBy(tooLarge::get).hasCauseInstanceOf(RecordTooLargeException.class);
      }
      var partition = new TopicPartition(topic, 0);
      consumer.assign(List.of(partition));
      consumer.seek(partition, MISSING_OFFSET);
      assertThatThrownBy(() -> consumer.poll(JavaClients.TIMEOUT))
          .isInstanceOf(OffsetOutOfRangeException.class);
    }
  }

  private static void failWithPython(
      String environment, String script, EmbeddedProxy proxy, String topic, String release)
      throws InterruptedException {
    var python = CLIENTS.resolve(environment).resolve("bin/python");
    assumeTrue(Files.exists(python), "needs tools/audit/clients/setup --all");
    var command = List.of(python.toString(), "-", proxy.bootstrapServers("errors"), topic, release);
    assertThat(Subprocess.run(command, script).output()).contains("failed " + WRITES + " " + READS);
  }

  private static void assertCounted(EmbeddedProxy proxy, int clients) {
    assertThat(count(proxy, "Produce", "MESSAGE_TOO_LARGE")).isEqualTo(clients * WRITES);
    assertThat(count(proxy, "Fetch", "OFFSET_OUT_OF_RANGE")).isEqualTo(clients * READS);
  }

  private static double count(EmbeddedProxy proxy, String api, String error) {
    return proxy
        .registry()
        .get("sluice.kafka.errors")
        .tags("api", api, "error", error)
        .counter()
        .count();
  }
}
