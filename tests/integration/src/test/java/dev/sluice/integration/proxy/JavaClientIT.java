// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.proxy;

import static dev.sluice.integration.fixture.JavaClients.consume;
import static dev.sluice.integration.fixture.JavaClients.getResult;
import static dev.sluice.integration.fixture.JavaClients.produce;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.fixture.EmbeddedProxy;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.SharedClusterExtension;
import dev.sluice.localcluster.LocalCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Produced;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the Java producer, consumers, admin client and Kafka Streams through the proxy. */
@ExtendWith(SharedClusterExtension.class)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("integration")
class JavaClientIT {

  private static final int RECORDS = 1_000;

  private EmbeddedProxy proxy;
  private JavaClients clients;

  @BeforeAll
  void startProxy(LocalCluster kafka) {
    proxy = EmbeddedProxy.startFor(kafka, "orders", "payments");
    clients = new JavaClients(proxy.bootstrapServers("orders"));
  }

  @AfterEach
  void awaitConnectionsClosed() {
    await()
        .atMost(JavaClients.TIMEOUT)
        .untilAsserted(
            () ->
                assertThat(proxy.proxy().virtualCluster("orders").orElseThrow())
                    .satisfies(status -> assertThat(status.connections()).isZero())
                    .satisfies(status -> assertThat(status.requestsInFlight()).isZero()));
  }

  @AfterAll
  void stopProxy() {
    proxy.close();
  }

  @Test
  void shouldAdvertiseGatewayAddressesForAllBrokers() throws Exception {
    int nodeStartPort =
        proxy
            .proxy()
            .virtualCluster("orders")
            .orElseThrow()
            .config()
            .gateways()
            .getFirst()
            .nodeStartPort();
    try (var admin = clients.admin()) {
      assertThat(getResult(admin.describeCluster().nodes()))
          .extracting(Node::host, Node::port)
          .containsExactlyInAnyOrder(
              org.assertj.core.groups.Tuple.tuple("127.0.0.1", nodeStartPort),
              org.assertj.core.groups.Tuple.tuple("127.0.0.1", nodeStartPort + 1),
              org.assertj.core.groups.Tuple.tuple("127.0.0.1", nodeStartPort + 2));
    }
  }

  @ParameterizedTest(name = "acks={0}, idempotent: {1}, {2}, group protocol {3}")
  @CsvSource({
    "all, true, none, classic",
    "all, true, zstd, consumer",
    "all, false, lz4, consumer",
    "1, false, none, classic"
  })
  void shouldProduceAndConsume(String acks, boolean idempotent, String compression, String protocol)
      throws Exception {
    var topic = clients.createTopic();
    try (var producer =
        clients.producer(
            Map.of(
                ProducerConfig.ACKS_CONFIG, acks,
                ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG, idempotent,
                ProducerConfig.COMPRESSION_TYPE_CONFIG, compression))) {
      produce(producer, topic, RECORDS);
    }
    try (var consumer =
        clients.consumer(topic, Map.of(ConsumerConfig.GROUP_PROTOCOL_CONFIG, protocol))) {
      consumer.subscribe(List.of(topic));
      assertThat(consume(consumer, RECORDS)).containsExactlyInAnyOrderElementsOf(values(RECORDS));
      consumer.commitSync();
    }
  }

  @Test
  void shouldDeliverRecordsWithAcksZero() throws Exception {
    var topic = clients.createTopic();
    try (var producer =
        clients.producer(
            Map.of(
                ProducerConfig.ACKS_CONFIG,
                "0",
                ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG,
                false))) {
      produce(producer, topic, RECORDS);
    }
    try (var consumer = clients.consumer(topic, Map.of())) {
      consumer.subscribe(List.of(topic));
      assertThat(consume(consumer, RECORDS)).containsExactlyInAnyOrderElementsOf(values(RECORDS));
    }
  }

  @Test
  void shouldDeliverLargeRecords() throws Exception {
    var topic = clients.createTopic();
    var largeValue = "x".repeat(1_000_000);
    try (var producer = clients.producer(Map.of())) {
      for (int i = 0; i < 20; i++) {
        var _ = producer.send(new ProducerRecord<>(topic, "k" + i, largeValue + i));
      }
    }
    try (var consumer =
        clients.consumer(topic, Map.of(ConsumerConfig.FETCH_MAX_BYTES_CONFIG, 16 * 1024 * 1024))) {
      consumer.subscribe(List.of(topic));
      assertThat(consume(consumer, 20))
          .hasSize(20)
          .doesNotHaveDuplicates()
          .allMatch(value -> value.startsWith(largeValue));
    }
  }

  @Test
  void shouldReadOnlyCommittedTransactions() throws Exception {
    var topic = clients.createTopic();
    try (var producer = clients.producer(Map.of(ProducerConfig.TRANSACTIONAL_ID_CONFIG, topic))) {
      producer.initTransactions();
      producer.beginTransaction();
      var _ = producer.send(new ProducerRecord<>(topic, "aborted"));
      producer.flush();
      producer.abortTransaction();
      producer.beginTransaction();
      for (int i = 0; i < RECORDS; i++) {
        var _ = producer.send(new ProducerRecord<>(topic, "k" + i, "v" + i));
      }
      producer.commitTransaction();
    }
    try (var consumer =
        clients.consumer(topic, Map.of(ConsumerConfig.ISOLATION_LEVEL_CONFIG, "read_committed"))) {
      consumer.subscribe(List.of(topic));
      assertThat(consume(consumer, RECORDS)).containsExactlyInAnyOrderElementsOf(values(RECORDS));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"classic", "consumer"})
  void shouldBalancePartitionsAndResumeFromCommittedOffsets(String protocol) throws Exception {
    var topic = clients.createTopic();
    var config = Map.<String, Object>of(ConsumerConfig.GROUP_PROTOCOL_CONFIG, protocol);
    try (var producer = clients.producer(Map.of())) {
      produce(producer, topic, RECORDS);
    }
    var consumed = new ArrayList<String>();
    try (var firstConsumer = clients.consumer(topic, config);
        var secondConsumer = clients.consumer(topic, config)) {
      firstConsumer.subscribe(List.of(topic));
      secondConsumer.subscribe(List.of(topic));
      await()
          .atMost(JavaClients.TIMEOUT)
          .untilAsserted(
              () -> {
                firstConsumer
                    .poll(Duration.ofMillis(100))
                    .forEach(record -> consumed.add(record.value()));
                secondConsumer
                    .poll(Duration.ofMillis(100))
                    .forEach(record -> consumed.add(record.value()));
                firstConsumer.commitSync();
                secondConsumer.commitSync();
                assertThat(firstConsumer.assignment()).isNotEmpty();
                assertThat(secondConsumer.assignment()).isNotEmpty();
                assertThat(new TreeSet<>(consumed)).hasSize(RECORDS);
              });
    }
    try (var newConsumer = clients.consumer(topic, config)) {
      newConsumer.subscribe(List.of(topic));
      await()
          .atMost(JavaClients.TIMEOUT)
          .untilAsserted(
              () -> {
                assertThat(newConsumer.poll(Duration.ofMillis(100))).isEmpty();
                assertThat(newConsumer.assignment()).hasSize(3);
              });
    }
  }

  @Test
  void shouldConsumeAllRecordsWithShareGroup() throws Exception {
    var topic = clients.createTopic();
    try (var admin = clients.admin()) {
      var group = new ConfigResource(ConfigResource.Type.GROUP, topic);
      var earliest =
          new AlterConfigOp(
              new ConfigEntry("share.auto.offset.reset", "earliest"), AlterConfigOp.OpType.SET);
      getResult(admin.incrementalAlterConfigs(Map.of(group, List.of(earliest))).all());
    }
    try (var producer = clients.producer(Map.of())) {
      produce(producer, topic, RECORDS);
    }
    var consumed = new TreeSet<String>();
    try (var consumer = clients.shareConsumer(topic)) {
      consumer.subscribe(List.of(topic));
      await()
          .atMost(JavaClients.TIMEOUT)
          .untilAsserted(
              () -> {
                consumer
                    .poll(Duration.ofMillis(200))
                    .forEach(record -> consumed.add(record.value()));
                consumer.commitSync();
                assertThat(consumed).hasSize(RECORDS);
              });
    }
  }

  @Test
  void shouldSupportAdminOperations() throws Exception {
    var topic = clients.createTopic();
    try (var admin = clients.admin()) {
      getResult(admin.createPartitions(Map.of(topic, NewPartitions.increaseTo(6))).all());
      var resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
      var retention =
          new AlterConfigOp(new ConfigEntry("retention.ms", "12345"), AlterConfigOp.OpType.SET);
      getResult(admin.incrementalAlterConfigs(Map.of(resource, List.of(retention))).all());
      // Metadata reaches the brokers asynchronously.
      await()
          .atMost(JavaClients.TIMEOUT)
          .ignoreExceptionsInstanceOf(ExecutionException.class)
          .untilAsserted(
              () -> {
                var config =
                    requireNonNull(
                        getResult(admin.describeConfigs(List.of(resource)).all()).get(resource));
                assertThat(config.get("retention.ms").value()).isEqualTo("12345");
                var description =
                    requireNonNull(
                        getResult(admin.describeTopics(List.of(topic)).allTopicNames()).get(topic));
                assertThat(description.partitions())
                    .hasSize(6)
                    .allMatch(partition -> partition.leader().port() > 0);
              });
      var offsets =
          getResult(
              admin.listOffsets(Map.of(new TopicPartition(topic, 0), OffsetSpec.latest())).all());
      assertThat(offsets).hasSize(1);
      assertThat(getResult(admin.describeMetadataQuorum().quorumInfo()).leaderId()).isPositive();
      assertThat(getResult(admin.describeLogDirs(List.of(1, 2, 3)).allDescriptions())).hasSize(3);
      getResult(admin.deleteTopics(List.of(topic)).all());
      await()
          .atMost(JavaClients.TIMEOUT)
          .untilAsserted(
              () -> assertThat(getResult(admin.listTopics().names())).doesNotContain(topic));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"classic", "streams"})
  void shouldRunStreamsApplicationWithExactlyOnce(String protocol) throws Exception {
    var inputTopic = clients.createTopic();
    var outputTopic = clients.createTopic();
    try (var producer = clients.producer(Map.of())) {
      produce(producer, inputTopic, RECORDS);
    }
    var builder = new StreamsBuilder();
    builder.stream(inputTopic, Consumed.with(Serdes.String(), Serdes.String()))
        .mapValues(value -> value + "!")
        .to(outputTopic, Produced.with(Serdes.String(), Serdes.String()));
    var config = new Properties();
    config.putAll(clients.config(Map.of()));
    config.put(StreamsConfig.APPLICATION_ID_CONFIG, inputTopic);
    config.put(StreamsConfig.PROCESSING_GUARANTEE_CONFIG, StreamsConfig.EXACTLY_ONCE_V2);
    config.put(StreamsConfig.COMMIT_INTERVAL_MS_CONFIG, 100);
    config.put(StreamsConfig.GROUP_PROTOCOL_CONFIG, protocol);
    config.put(StreamsConfig.consumerPrefix(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG), "earliest");
    try (var streams = new KafkaStreams(builder.build(), config);
        var consumer =
            clients.consumer(
                outputTopic, Map.of(ConsumerConfig.ISOLATION_LEVEL_CONFIG, "read_committed"))) {
      streams.start();
      consumer.subscribe(List.of(outputTopic));
      assertThat(consume(consumer, RECORDS))
          .containsExactlyInAnyOrderElementsOf(
              values(RECORDS).stream().map(value -> value + "!").toList());
    }
  }

  @Test
  void shouldShareRecordsBetweenVirtualClustersWithSameUpstream() throws Exception {
    var topic = clients.createTopic();
    try (var producer = clients.producer(Map.of())) {
      produce(producer, topic, RECORDS);
    }
    try (var consumer =
        new JavaClients(proxy.bootstrapServers("payments")).consumer(topic, Map.of())) {
      consumer.subscribe(List.of(topic));
      assertThat(consume(consumer, RECORDS)).containsExactlyInAnyOrderElementsOf(values(RECORDS));
    }
  }

  private static List<String> values(int count) {
    return IntStream.range(0, count).mapToObj(i -> "v" + i).collect(Collectors.toList());
  }
}
