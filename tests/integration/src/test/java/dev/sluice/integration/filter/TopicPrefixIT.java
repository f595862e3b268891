// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.filter;

import static dev.sluice.integration.fixture.JavaClients.consume;
import static dev.sluice.integration.fixture.JavaClients.getResult;
import static dev.sluice.integration.fixture.JavaClients.produce;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.integration.fixture.EmbeddedProxy;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.SharedClusterExtension;
import dev.sluice.integration.fixture.Subprocess;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.ListConfigResourcesOptions;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.admin.TransactionListing;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.SubscriptionPattern;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicCollection;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.UnknownTopicIdException;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.Topology;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.kstream.Produced;
import org.apache.kafka.streams.state.Stores;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the topic prefix filter on real brokers, with two tenants and an unfiltered virtual
 * cluster.
 */
@ExtendWith(SharedClusterExtension.class)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("integration")
class TopicPrefixIT {

  private static final int RECORDS = 100;
  private static final String PREFIX_A = "tenant-a.";
  private static final String PREFIX_B = "tenant-b.";

  private EmbeddedProxy proxy;
  private JavaClients tenantA;
  private JavaClients tenantB;
  private JavaClients unfiltered;

  @BeforeAll
  void startProxy(LocalCluster kafka) {
    proxy =
        EmbeddedProxy.start(
            List.of(
                EmbeddedProxy.withPrefix(
                    PREFIX_A, EmbeddedProxy.virtualClusterConfig("tenant-a", kafka)),
                EmbeddedProxy.withPrefix(
                    PREFIX_B, EmbeddedProxy.virtualClusterConfig("tenant-b", kafka)),
                EmbeddedProxy.virtualClusterConfig("all", kafka)),
            VirtualClusterFailurePolicy.DEFAULT);
    proxy.awaitServing();
    tenantA = new JavaClients(proxy.bootstrapServers("tenant-a"));
    tenantB = new JavaClients(proxy.bootstrapServers("tenant-b"));
    unfiltered = new JavaClients(proxy.bootstrapServers("all"));
  }

  @AfterEach
  void awaitConnectionsClosed() {
    await()
        .atMost(JavaClients.TIMEOUT)
        .untilAsserted(
            () ->
                assertThat(proxy.proxy().virtualClusters())
                    .allSatisfy(status -> assertThat(status.connections()).isZero())
                    .allSatisfy(status -> assertThat(status.requestsInFlight()).isZero()));
  }

  @AfterAll
  void stopProxy() {
    proxy.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"classic", "consumer"})
  void shouldIsolateTenantsThatUseSameNames(String protocol) throws Exception {
    var name = createTopicForBothTenants("orders-" + protocol);
    try (var clientA = tenantA.producer(Map.of());
        var clientB = tenantB.producer(Map.of())) {
      produce(clientA, name, RECORDS);
      for (int i = 0; i < RECORDS; i++) {
        var _ = clientB.send(new ProducerRecord<>(name, "k" + i, "w" + i));
      }
    }
    var settings = Map.<String, Object>of(ConsumerConfig.GROUP_PROTOCOL_CONFIG, protocol);
    try (var clientA = tenantA.consumer(name, settings);
        var clientB = tenantB.consumer(name, settings)) {
      clientA.subscribe(List.of(name));
      clientB.subscribe(List.of(name));
      assertThat(consume(clientA, RECORDS)).containsExactlyInAnyOrderElementsOf(values("v"));
      assertThat(consume(clientB, RECORDS)).containsExactlyInAnyOrderElementsOf(values("w"));
      assertThat(clientA.assignment()).allMatch(partition -> partition.topic().equals(name));
      clientA.commitSync();
      clientB.commitSync();
      assertGroupIsPrefixed(name, protocol);
    }
  }

  private void assertGroupIsPrefixed(String name, String protocol) throws Exception {
    try (var tenantAdmin = tenantA.admin();
        var clusterAdmin = unfiltered.admin()) {
      assertThat(groups(tenantAdmin)).contains(name).noneMatch(TopicPrefixIT::isPrefixed);
      assertThat(groups(clusterAdmin)).contains(PREFIX_A + name, PREFIX_B + name);
      var tenantGroup =
          requireNonNull(
              getResult(tenantAdmin.describeConsumerGroups(List.of(name)).all()).get(name));
      assertThat(tenantGroup.members())
          .flatExtracting(member -> member.assignment().topicPartitions())
          .hasSize(3)
          .extracting("topic")
          .containsOnly(name);
      var upstreamGroup =
          requireNonNull(
              getResult(clusterAdmin.describeConsumerGroups(List.of(PREFIX_A + name)).all())
                  .get(PREFIX_A + name));
      assertThat(upstreamGroup.members())
          .as("upstream assignments of %s members", protocol)
          .flatExtracting(member -> member.assignment().topicPartitions())
          .hasSize(3)
          .extracting("topic")
          .containsOnly(PREFIX_A + name);
      var offsets =
          requireNonNull(getResult(tenantAdmin.listConsumerGroupOffsets(name).all()).get(name));
      assertThat(offsets.keySet()).hasSize(3).extracting("topic").containsOnly(name);
    }
  }

  @Test
  void shouldListOnlyOwnTopics() throws Exception {
    var name = createTopicForBothTenants("listed");
    try (var tenantAdmin = tenantA.admin();
        var clusterAdmin = unfiltered.admin()) {
      assertThat(getResult(tenantAdmin.listTopics().names()))
          .contains(name)
          .noneMatch(TopicPrefixIT::isPrefixed)
          .noneMatch(topic -> topic.startsWith("__"));
      assertThat(getResult(clusterAdmin.listTopics().names()))
          .contains(PREFIX_A + name, PREFIX_B + name);
      assertThat(getResult(tenantAdmin.describeTopics(List.of(name)).allTopicNames()))
          .containsKey(name);
      assertThat(topicsOfLogDirs(tenantAdmin)).contains(name).noneMatch(TopicPrefixIT::isPrefixed);
      assertThat(
              getResult(
                  tenantAdmin
                      .listConfigResources(
                          Set.of(ConfigResource.Type.TOPIC), new ListConfigResourcesOptions())
                      .all()))
          .extracting(ConfigResource::name)
          .contains(name)
          .noneMatch(TopicPrefixIT::isPrefixed);
      assertThat(getResult(tenantAdmin.listPartitionReassignments().reassignments())).isEmpty();
    }
  }

  @Test
  void shouldReportForeignTopicIdAsUnknown() throws Exception {
    var name = createTopicForBothTenants("known-by-id");
    try (var tenantAdmin = tenantA.admin();
        var clusterAdmin = unfiltered.admin()) {
      var descriptions =
          getResult(
              clusterAdmin
                  .describeTopics(List.of(PREFIX_A + name, PREFIX_B + name))
                  .allTopicNames());
      var ownId = requireNonNull(descriptions.get(PREFIX_A + name)).topicId();
      var foreignId = requireNonNull(descriptions.get(PREFIX_B + name)).topicId();
      var topicsById =
          getResult(
              tenantAdmin.describeTopics(TopicCollection.ofTopicIds(List.of(ownId))).allTopicIds());
      assertThat(requireNonNull(topicsById.get(ownId)).name()).isEqualTo(name);
      assertThat(
              tenantAdmin
                  .describeTopics(TopicCollection.ofTopicIds(List.of(foreignId)))
                  .allTopicIds()
                  .toCompletionStage()
                  .toCompletableFuture())
          .failsWithin(JavaClients.TIMEOUT)
          .withThrowableThat()
          .withRootCauseInstanceOf(UnknownTopicIdException.class);
    }
  }

  @Test
  void shouldAdministerOwnTopics() throws Exception {
    var name = createTopicForBothTenants("administered");
    try (var producer = tenantA.producer(Map.of())) {
      produce(producer, name, RECORDS);
    }
    try (var tenantAdmin = tenantA.admin();
        var clusterAdmin = unfiltered.admin()) {
      getResult(tenantAdmin.createPartitions(Map.of(name, NewPartitions.increaseTo(4))).all());
      var resource = new ConfigResource(ConfigResource.Type.TOPIC, name);
      var retention =
          new AlterConfigOp(new ConfigEntry("retention.ms", "12345"), AlterConfigOp.OpType.SET);
      getResult(tenantAdmin.incrementalAlterConfigs(Map.of(resource, List.of(retention))).all());
      var upstreamResource = new ConfigResource(ConfigResource.Type.TOPIC, PREFIX_A + name);
      await()
          .atMost(JavaClients.TIMEOUT)
          .ignoreExceptions()
          .untilAsserted(
              () ->
                  assertThat(retention(clusterAdmin, upstreamResource))
                      .isEqualTo("12345")
                      .isEqualTo(retention(tenantAdmin, resource)));
      assertThat(
              retention(
                  clusterAdmin, new ConfigResource(ConfigResource.Type.TOPIC, PREFIX_B + name)))
          .isNotEqualTo("12345");
      var partition = new TopicPartition(name, 0);
      var latest =
          getResult(tenantAdmin.listOffsets(Map.of(partition, OffsetSpec.latest())).all())
              .get(partition);
      getResult(
          tenantAdmin
              .deleteRecords(
                  Map.of(partition, RecordsToDelete.beforeOffset(requireNonNull(latest).offset())))
              .all());
      getResult(tenantAdmin.deleteTopics(List.of(name)).all());
      await()
          .atMost(JavaClients.TIMEOUT)
          .untilAsserted(
              () ->
                  assertThat(getResult(clusterAdmin.listTopics().names()))
                      .contains(PREFIX_B + name)
                      .doesNotContain(PREFIX_A + name));
    }
  }

  private static String retention(Admin admin, ConfigResource resource) throws Exception {
    return requireNonNull(getResult(admin.describeConfigs(List.of(resource)).all()).get(resource))
        .get("retention.ms")
        .value();
  }

  @ParameterizedTest
  @ValueSource(strings = {"classic", "consumer"})
  void shouldMatchOnlyOwnTopicsWithPatternSubscription(String protocol) throws Exception {
    var first = createTopicForBothTenants("found-" + protocol + "-1");
    var second = createTopicForBothTenants("found-" + protocol + "-2");
    try (var producer = tenantB.producer(Map.of())) {
      produce(producer, first, RECORDS);
      produce(producer, second, RECORDS);
    }
    try (var consumer =
        tenantB.consumer(first, Map.of(ConsumerConfig.GROUP_PROTOCOL_CONFIG, protocol))) {
      if (protocol.equals("classic")) {
        consumer.subscribe(Pattern.compile("^found-classic-[12].*"));
      } else {
        consumer.subscribe(new SubscriptionPattern("^found-consumer-[12].*"));
      }
      assertThat(consume(consumer, 2 * RECORDS)).hasSize(2 * RECORDS);
      assertThat(consumer.assignment()).extracting("topic").containsOnly(first, second);
    }
  }

  @Test
  void shouldIsolateTransactionsWithSameTransactionalId() throws Exception {
    var name = createTopicForBothTenants("paid");
    var config = Map.<String, Object>of(ProducerConfig.TRANSACTIONAL_ID_CONFIG, name);
    try (var clientA = tenantA.producer(config);
        var clientB = tenantB.producer(config);
        var consumer =
            tenantA.consumer(
                name, Map.of(ConsumerConfig.ISOLATION_LEVEL_CONFIG, "read_committed"))) {
      clientA.initTransactions();
      clientB.initTransactions(); // Without prefixes, this would fence the first producer.
      clientA.beginTransaction();
      clientB.beginTransaction();
      var _ = clientB.send(new ProducerRecord<>(name, "k", "aborted"));
      for (int i = 0; i < RECORDS; i++) {
        var _ = clientA.send(new ProducerRecord<>(name, "k" + i, "v" + i));
      }
      clientA.flush();
      consumer.subscribe(List.of(name));
      clientA.sendOffsetsToTransaction(
          Map.of(new TopicPartition(name, 0), new OffsetAndMetadata(0)), consumer.groupMetadata());
      assertTransactionIsPrefixed(name);
      clientA.commitTransaction();
      clientB.abortTransaction();
      assertThat(consume(consumer, RECORDS)).containsExactlyInAnyOrderElementsOf(values("v"));
    }
  }

  private void assertTransactionIsPrefixed(String transactionalId) throws Exception {
    try (var tenantAdmin = tenantA.admin();
        var clusterAdmin = unfiltered.admin()) {
      assertThat(getResult(tenantAdmin.listTransactions().all()))
          .extracting(TransactionListing::transactionalId)
          .contains(transactionalId)
          .noneMatch(TopicPrefixIT::isPrefixed);
      assertThat(getResult(clusterAdmin.listTransactions().all()))
          .extracting(TransactionListing::transactionalId)
          .contains(PREFIX_A + transactionalId, PREFIX_B + transactionalId);
      var description =
          getResult(tenantAdmin.describeTransactions(List.of(transactionalId)).all())
              .get(transactionalId);
      assertThat(requireNonNull(description).topicPartitions())
          .extracting("topic")
          .contains(transactionalId);
    }
  }

  @Test
  void shouldPrefixShareGroups() throws Exception {
    var name = createTopicForBothTenants("shared");
    try (var tenantAdmin = tenantB.admin()) {
      var earliest =
          new AlterConfigOp(
              new ConfigEntry("share.auto.offset.reset", "earliest"), AlterConfigOp.OpType.SET);
      var group = new ConfigResource(ConfigResource.Type.GROUP, name);
      getResult(tenantAdmin.incrementalAlterConfigs(Map.of(group, List.of(earliest))).all());
    }
    try (var producer = tenantB.producer(Map.of())) {
      produce(producer, name, RECORDS);
    }
    var consumed = new TreeSet<String>();
    try (var consumer = tenantB.shareConsumer(name);
        var tenantAdmin = tenantB.admin();
        var clusterAdmin = unfiltered.admin()) {
      consumer.subscribe(List.of(name));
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
      assertThat(groups(tenantAdmin)).contains(name).noneMatch(TopicPrefixIT::isPrefixed);
      assertThat(groups(clusterAdmin)).contains(PREFIX_B + name).doesNotContain(PREFIX_A + name);
      var description = getResult(tenantAdmin.describeShareGroups(List.of(name)).all()).get(name);
      assertThat(requireNonNull(description).members())
          .flatExtracting(member -> member.assignment().topicPartitions())
          .extracting("topic")
          .containsOnly(name);
    }
  }

  @Test
  void shouldRunStatefulStreamsApplications() throws Exception {
    try (var classic = new CountingApp("classic");
        var streams = new CountingApp("streams")) {
      classic.assertCounted();
      streams.assertCounted();
    }
  }

  /**
   * A Streams application that counts a tenant's records. Both group protocols run concurrently to
   * save time.
   */
  private final class CountingApp implements AutoCloseable {
    private final String inputTopic;
    private final String outputTopic;
    private final KafkaStreams streams;

    CountingApp(String protocol) throws Exception {
      inputTopic = createTopicForBothTenants("in-" + protocol);
      outputTopic = createTopicForBothTenants("out-" + protocol);
      try (var producer = tenantA.producer(Map.of())) {
        produce(producer, inputTopic, RECORDS);
      }
      streams = new KafkaStreams(topology(inputTopic, outputTopic), streamsConfig(protocol));
      streams.start();
    }

    private Properties streamsConfig(String protocol) {
      var settings = new Properties();
      settings.putAll(tenantA.config(Map.of()));
      settings.put(StreamsConfig.APPLICATION_ID_CONFIG, inputTopic);
      settings.put(StreamsConfig.PROCESSING_GUARANTEE_CONFIG, StreamsConfig.EXACTLY_ONCE_V2);
      settings.put(StreamsConfig.COMMIT_INTERVAL_MS_CONFIG, 100);
      settings.put(StreamsConfig.GROUP_PROTOCOL_CONFIG, protocol);
      settings.put(
          StreamsConfig.consumerPrefix(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG), "earliest");
      return settings;
    }

    void assertCounted() throws Exception {
      var readCommitted =
          Map.<String, Object>of(ConsumerConfig.ISOLATION_LEVEL_CONFIG, "read_committed");
      try (var clusterAdmin = unfiltered.admin();
          var consumer = tenantA.consumer(outputTopic, readCommitted)) {
        consumer.subscribe(List.of(outputTopic));
        assertThat(consume(consumer, RECORDS)).contains(Integer.toString(RECORDS));
        assertThat(getResult(clusterAdmin.listTopics().names()))
            .contains(
                PREFIX_A + inputTopic + "-counts-changelog",
                PREFIX_A + inputTopic + "-counts-repartition");
      }
    }

    @Override
    public void close() {
      streams.close();
    }
  }

  private static Topology topology(String inputTopic, String outputTopic) {
    var builder = new StreamsBuilder();
    builder.stream(inputTopic, Consumed.with(Serdes.String(), Serdes.String()))
        .groupBy(
            (_, value) -> "all-" + value.charAt(0), Grouped.with(Serdes.String(), Serdes.String()))
        .count(
            Materialized.<String, Long>as(Stores.inMemoryKeyValueStore("counts"))
                .withKeySerde(Serdes.String())
                .withValueSerde(Serdes.Long())
                .withCachingDisabled())
        .toStream()
        .mapValues(String::valueOf)
        .to(outputTopic, Produced.with(Serdes.String(), Serdes.String()));
    return builder.build();
  }

  @Test
  void shouldShowKcatOnlyOwnTopicsAndRecords() throws Exception {
    assumeTrue(Subprocess.findOnPath("kcat").isPresent(), "kcat is not installed");
    var name = createTopicForBothTenants("kcat");
    assertThat(kcat("tenant-b", "theirs\n", "-P", "-t", name).exitStatus()).isZero();
    var lines = values("v");
    var produced = kcat("tenant-a", String.join("\n", lines) + "\n", "-P", "-t", name);
    assertThat(produced.exitStatus()).as(produced.output()).isZero();
    var listing = kcat("tenant-a", "", "-L");
    assertThat(listing.output())
        .contains("\"" + name + "\"")
        .doesNotContain("tenant-", "__consumer_offsets");
    var consumed =
        kcat(
            "tenant-a",
            "",
            "-q",
            "-X",
            "auto.offset.reset=earliest",
            "-c",
            Integer.toString(RECORDS),
            "-G",
            name,
            name);
    assertThat(consumed.exitStatus()).as(consumed.output()).isZero();
    assertThat(consumed.output().lines().toList()).containsExactlyInAnyOrderElementsOf(lines);
  }

  private Subprocess kcat(String cluster, String input, String... arguments)
      throws InterruptedException {
    var command =
        new ArrayList<>(List.of("kcat", "-m", "60", "-b", proxy.bootstrapServers(cluster)));
    command.addAll(List.of(arguments));
    return Subprocess.run(command, input);
  }

  private String createTopicForBothTenants(String base) throws Exception {
    var name = base + "-" + UUID.randomUUID();
    for (var tenantClients : List.of(tenantA, tenantB)) {
      try (var admin = tenantClients.admin()) {
        getResult(admin.createTopics(List.of(new NewTopic(name, 3, (short) 3))).all());
        JavaClients.awaitTopicOnAllBrokers(admin, name);
      }
    }
    return name;
  }

  private static boolean isPrefixed(String name) {
    return name.startsWith("tenant-");
  }

  private static Collection<String> groups(Admin admin) throws Exception {
    return getResult(admin.listGroups().all()).stream().map(GroupListing::groupId).toList();
  }

  private static Set<String> topicsOfLogDirs(Admin admin) throws Exception {
    var topics = new TreeSet<String>();
    getResult(admin.describeLogDirs(List.of(1, 2, 3)).allDescriptions())
        .values()
        .forEach(
            dirs ->
                dirs.values()
                    .forEach(
                        dir ->
                            dir.replicaInfos()
                                .keySet()
                                .forEach(partition -> topics.add(partition.topic()))));
    return topics;
  }

  private static List<String> values(String prefix) {
    return IntStream.range(0, RECORDS).mapToObj(i -> prefix + i).toList();
  }
}
