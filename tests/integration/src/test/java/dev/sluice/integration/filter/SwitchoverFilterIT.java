package dev.sluice.integration.filter;

import static dev.sluice.integration.fixture.JavaClients.TIMEOUT;
import static dev.sluice.integration.fixture.JavaClients.getResult;
import static dev.sluice.proxy.ConfigOverrides.withFilters;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.filter.Settings;
import dev.sluice.integration.fixture.EmbeddedProxy;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.RawKafkaClient;
import dev.sluice.integration.fixture.SharedClusterExtension;
import dev.sluice.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.proxy.config.FilterConfig;
import dev.sluice.switchover.protocol.map.ProducerTable;
import dev.sluice.switchover.protocol.map.SwitchoverMap;
import dev.sluice.switchover.proxy.filter.SwitchoverFilterFactory;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a handwritten map on real brokers, which play the target of a switchover. */
@ExtendWith(SharedClusterExtension.class)
@Tag("integration")
@ParameterizedClass
@ValueSource(strings = {"", "moved."})
class SwitchoverFilterIT {

  private static final Uuid SOURCE_ID = new Uuid(7, 1);
  private static final long DELTA = 20_000;
  private static final int EPOCH_SHIFT = 100;
  private static final int SOURCE_EPOCH = 6;

  private final String prefix;

  /** The name of the topic and the group. */
  private final String name = "orders-" + UUID.randomUUID();

  private final TopicPartition partition = new TopicPartition(name, 1);

  private JavaClients direct;
  private EmbeddedProxy proxy;
  private JavaClients clients;

  SwitchoverFilterIT(String prefix) {
    this.prefix = prefix;
  }

  /** Starts a proxy for a topic whose second partition has two mirrored records. */
  @BeforeEach
  void startProxy(LocalCluster kafka) throws Exception {
    direct = new JavaClients(kafka.bootstrapServers());
    direct.createTopic(prefix + name, 2, 3);
    try (var mirror = direct.producer(Map.of())) {
      send(mirror, prefix + name, "a");
      send(mirror, prefix + name, "b");
    }
    var topic =
        new SwitchoverMap.Topic(
            SOURCE_ID, describe(direct, prefix + name).topicId(), List.of(7L, DELTA));
    var map =
        new SwitchoverMap(
            "source",
            kafka.clusterId(),
            prefix,
            EPOCH_SHIFT,
            new TreeMap<>(Map.of(prefix + name, topic)));
    var config = EmbeddedProxy.virtualClusterConfig("moved", kafka);
    var filters =
        new ArrayList<>(
            prefix.isEmpty()
                ? List.<FilterConfig>of()
                : TopicPrefixIT.withPrefix(prefix, config).filters());
    filters.add(
        new FilterConfig(
            "map",
            SwitchoverFilterFactory.forMap(map, () -> ProducerTable.EMPTY),
            Settings.of(List.of(), Map.of()),
            TIMEOUT));
    proxy =
        EmbeddedProxy.start(
            List.of(withFilters(config, filters)), VirtualClusterFailurePolicy.DEFAULT);
    proxy.awaitServing();
    clients = new JavaClients(proxy.bootstrapServers("moved"));
  }

  @AfterEach
  void stopProxy() {
    proxy.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"classic", "consumer"})
  void shouldKeepOffsetsAndCommitThoseOfTarget(String protocol) throws Exception {
    try (var producer = clients.producer(Map.of());
        var consumer =
            clients.consumer(name, Map.of(ConsumerConfig.GROUP_PROTOCOL_CONFIG, protocol))) {
      assertThat(send(producer, name, "c")).isEqualTo(DELTA + 2);
      consumer.subscribe(List.of(name));

      assertThat(poll(consumer, 3)).isEqualTo(Map.of(DELTA, "a", DELTA + 1, "b", DELTA + 2, "c"));

      consumer.commitSync();
      assertCommitted(3);
    }
  }

  @Test
  void shouldContinueFromSourceEpochAndRunNewTransactions() throws Exception {
    try (var producer = clients.producer(Map.of(ProducerConfig.TRANSACTIONAL_ID_CONFIG, name));
        var consumer =
            clients.consumer(
                name,
                Map.of(
                    ConsumerConfig.ISOLATION_LEVEL_CONFIG,
                    "read_committed",
                    ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG,
                    false))) {
      producer.initTransactions();
      producer.beginTransaction();
      send(producer, name, "aborted");
      producer.abortTransaction();
      producer.beginTransaction();
      long offset = send(producer, name, "committed");
      producer.sendOffsetsToTransaction(
          Map.of(partition, new OffsetAndMetadata(DELTA + 2)), consumer.groupMetadata());
      producer.commitTransaction();

      consumer.assign(List.of(partition));
      consumer.seek(partition, new OffsetAndMetadata(DELTA + 1, Optional.of(SOURCE_EPOCH), ""));

      assertThat(poll(consumer, 2)).isEqualTo(Map.of(DELTA + 1, "b", offset, "committed"));
      assertCommitted(2);
    }
  }

  @Test
  void shouldTranslateByNameUntilTopicIsRecreated() throws Exception {
    assertThat(describe(clients, name).topicId()).isEqualTo(SOURCE_ID);
    try (var admin = clients.admin();
        var leader = connectToLeader()) {
      assertWithholdsShareFetch(leader);
      assertProducesAndFetchesByName(leader, DELTA + 2);
      getResult(
          admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(DELTA + 1))).all());
      var earliest = admin.listOffsets(Map.of(partition, OffsetSpec.earliest()));
      assertThat(getResult(earliest.partitionResult(partition)).offset()).isEqualTo(DELTA + 1);
    }

    try (var admin = direct.admin()) {
      getResult(admin.deleteTopics(List.of(prefix + name)).all());
      // Otherwise the old replicas could pass for the new ones.
      await()
          .atMost(TIMEOUT)
          .until(
              () ->
                  getResult(admin.describeLogDirs(List.of(1, 2, 3)).allDescriptions())
                      .values()
                      .stream()
                      .flatMap(dirs -> dirs.values().stream())
                      .flatMap(dir -> dir.replicaInfos().keySet().stream())
                      .noneMatch(replica -> replica.topic().equals(prefix + name)));
    }
    direct.createTopic(prefix + name, 2, 3);

    try (var leader = connectToLeader();
        var producer = clients.producer(Map.of())) {
      assertProducesAndFetchesByName(leader, 0);
      assertThat(send(producer, name, "new")).isEqualTo(1);
    }
  }

  /** The request names the source, as that of a running client does. */
  private static void assertWithholdsShareFetch(RawKafkaClient broker) throws Exception {
    var request =
        new ApiVersionsRequestData()
            .setClientSoftwareName("test")
            .setClientSoftwareVersion("1")
            .setClusterId("source")
            .setNodeId(9);
    var response = (ApiVersionsResponseData) broker.sendAndReceive(request, (short) 5);
    assertThat(response.errorCode()).isEqualTo(Errors.NONE.code());
    assertThat(response.apiKeys().find(ApiKeys.SHARE_FETCH.id)).isNull();
    assertThat(response.apiKeys().find(ApiKeys.PRODUCE.id).minVersion()).isZero();
  }

  private void assertProducesAndFetchesByName(RawKafkaClient leader, long offset) throws Exception {
    var produce =
        new ProduceRequestData().setAcks((short) -1).setTimeoutMs((int) TIMEOUT.toMillis());
    var data =
        new PartitionProduceData()
            .setIndex(partition.partition())
            .setRecords(MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[1])));
    produce.topicData().add(new TopicProduceData().setName(name).setPartitionData(List.of(data)));
    var produced = (ProduceResponseData) leader.sendAndReceive(produce, (short) 9);
    assertThat(produced.responses().iterator().next().partitionResponses().getFirst().baseOffset())
        .isEqualTo(offset);

    var position =
        new FetchPartition()
            .setPartition(partition.partition())
            .setFetchOffset(offset)
            .setPartitionMaxBytes(1024);
    var fetch =
        new FetchRequestData()
            .setSessionEpoch(0)
            .setTopics(List.of(new FetchTopic().setTopic(name).setPartitions(List.of(position))));
    for (short version : new short[] {4, 11, 12}) {
      var response = (FetchResponseData) leader.sendAndReceive(fetch, version);
      var fetched = response.responses().getFirst().partitions().getFirst();
      var batch = ((MemoryRecords) fetched.records()).firstBatch();
      assertThat(response.sessionId()).isZero();
      assertThat(fetched.highWatermark()).isEqualTo(offset + 1);
      assertThat(batch.baseOffset()).isEqualTo(offset);
      assertThat(batch.partitionLeaderEpoch()).isGreaterThanOrEqualTo(EPOCH_SHIFT);
      batch.ensureValid();
    }
  }

  private void assertCommitted(long targetOffset) {
    await()
        .atMost(TIMEOUT)
        .untilAsserted(
            () -> {
              assertThat(committed(direct, prefix + name)).contains(targetOffset);
              assertThat(committed(clients, name)).contains(targetOffset + DELTA);
            });
  }

  private Optional<Long> committed(JavaClients cluster, String topicAndGroup) throws Exception {
    try (var admin = cluster.admin()) {
      var offsets =
          getResult(admin.listConsumerGroupOffsets(topicAndGroup).partitionsToOffsetAndMetadata());
      return Optional.ofNullable(
              offsets.get(new TopicPartition(topicAndGroup, partition.partition())))
          .map(OffsetAndMetadata::offset);
    }
  }

  private RawKafkaClient connectToLeader() throws Exception {
    var leader = describe(clients, name).partitions().get(partition.partition()).leader();
    return new RawKafkaClient(new Socket(leader.host(), leader.port()));
  }

  private static TopicDescription describe(JavaClients cluster, String topic) throws Exception {
    try (var admin = cluster.admin()) {
      return getResult(admin.describeTopics(List.of(topic)).allTopicNames())
          .values()
          .iterator()
          .next();
    }
  }

  private long send(KafkaProducer<String, String> producer, String topic, String value)
      throws Exception {
    return producer
        .send(new ProducerRecord<>(topic, partition.partition(), null, value))
        .get(TIMEOUT.toSeconds(), TimeUnit.SECONDS)
        .offset();
  }

  /** Returns at least the given number of values, by offset. */
  private static Map<Long, String> poll(KafkaConsumer<String, String> consumer, int count) {
    var values = new TreeMap<Long, String>();
    await()
        .atMost(TIMEOUT)
        .pollInSameThread()
        .until(
            () -> {
              consumer
                  .poll(Duration.ofMillis(100))
                  .forEach(record -> values.put(record.offset(), record.value()));
              return values.size() >= count;
            });
    return values;
  }
}
