// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller.belief;

import static dev.sluice.integration.fixture.CoordinatorLogs.OFFSETS;
import static dev.sluice.integration.fixture.CoordinatorLogs.TRANSACTION_STATE;
import static dev.sluice.integration.fixture.JavaClients.getResult;
import static dev.sluice.integration.roller.belief.BeliefCluster.DEDICATED_BROKER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.fixture.CoordinatorLogs;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.LocalNode;
import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.localcluster.tls.TestCertificateAuthority;
import dev.sluice.roller.runtime.client.EndOffsets;
import dev.sluice.roller.runtime.client.NodeConnection;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ConfigEntry.ConfigSource;
import org.apache.kafka.clients.admin.ConfigEntry.ConfigSynonym;
import org.apache.kafka.clients.admin.DescribeConfigsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroup;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopicCollection;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.DescribeClusterRequest;
import org.apache.kafka.common.requests.DescribeClusterResponse;
import org.apache.kafka.common.requests.DescribeConfigsRequest;
import org.apache.kafka.common.requests.DescribeConfigsResponse;
import org.apache.kafka.common.requests.DescribeGroupsRequest;
import org.apache.kafka.common.requests.DescribeGroupsResponse;
import org.apache.kafka.common.requests.DescribeTransactionsRequest;
import org.apache.kafka.common.requests.DescribeTransactionsResponse;
import org.apache.kafka.common.requests.ListGroupsRequest;
import org.apache.kafka.common.requests.ListGroupsResponse;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.MetadataResponse;
import org.apache.kafka.common.requests.OffsetsForLeaderEpochRequest;
import org.apache.kafka.common.requests.OffsetsForLeaderEpochResponse;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.apache.kafka.common.utils.Utils;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** How a broker loads its coordinators, stops, and reports its storage and listeners. */
abstract class BrokerBeliefs {
  private static final int TIMEOUT_MS = (int) JavaClients.TIMEOUT.toMillis();
  private static final String PASSWORD = "change-me";

  private final BeliefCluster cluster;

  BrokerBeliefs(BeliefCluster cluster) {
    this.cluster = cluster;
  }

  // CoordinatorProbe relies on this.
  @Test
  void shouldHideFailedLoadFromListGroupsAndLoseStateOrRejectRequests() throws Exception {
    String id = "damaged-" + UUID.randomUUID();
    var topics = List.of(OFFSETS, TRANSACTION_STATE);
    try (var logs = new CoordinatorLogs(cluster.kafka())) {
      logs.commitOffset(id);
      logs.initTransactions(id);
      int partitionCount = metadata(1, OFFSETS).topics().find(OFFSETS).partitions().size();
      int partition = Utils.abs(id.hashCode()) % partitionCount;
      logs.moveToNode1(topics, partition);
      eventually().untilAsserted(() -> assertKnown(id));
      eventually().until(() -> describeGroup(2, id).errorCode() == Errors.NOT_COORDINATOR.code());

      try {
        cluster.kafka().node(1).stop(LocalCluster.START_TIMEOUT);
        logs.damageKey(1, OFFSETS, partition, id);
        logs.damageKey(1, TRANSACTION_STATE, partition, id);
        cluster.recover();
        logs.moveToNode1(topics, partition);
        eventually().untilAsserted(() -> assertFailedLoad(id));
      } finally {
        logs.replaceCopies(1, topics, partition);
      }
      eventually().untilAsserted(() -> assertKnown(id));
    }
  }

  private void assertKnown(String id) throws IOException {
    assertThat(describeGroup(1, id).groupState()).isEqualTo("Empty");
    assertThat(describeTransaction(id)).isEqualTo(Errors.NONE);
  }

  private void assertFailedLoad(String id) throws IOException {
    assertThat(describeTransaction(id)).isEqualTo(Errors.TRANSACTIONAL_ID_NOT_FOUND);
    if (cluster.isAtLeast("4.0")) {
      // The answer alone would also fit a load that has yet to begin.
      assertThat(cluster.kafka().node(1).logFile()).content().contains("Failed to load metadata");
      assertThat(describeGroup(1, id).errorCode()).isEqualTo(Errors.NOT_COORDINATOR.code());
    } else {
      assertThat(describeGroup(1, id).groupState()).isEqualTo("Dead");
    }
    var list = new ListGroupsRequest.Builder(new ListGroupsRequestData());
    assertThat(send(1, list, ListGroupsResponse.class).data().errorCode()).isZero();
  }

  private DescribedGroup describeGroup(int nodeId, String id) throws IOException {
    var request =
        new DescribeGroupsRequest.Builder(new DescribeGroupsRequestData().setGroups(List.of(id)));
    return send(nodeId, request, DescribeGroupsResponse.class).data().groups().getFirst();
  }

  private Errors describeTransaction(String id) throws IOException {
    var request =
        new DescribeTransactionsRequest.Builder(
            new DescribeTransactionsRequestData().setTransactionalIds(List.of(id)));
    var response = send(1, request, DescribeTransactionsResponse.class).data();
    return Errors.forCode(response.transactionStates().getFirst().errorCode());
  }

  // ShutdownMonitor relies on this.
  @Test
  void shouldHandOverPartitionsBeforeClosingConnections() throws Exception {
    String topic = createTopic(List.of(DEDICATED_BROKER, 1), Map.of());
    LocalNode broker = cluster.kafka().node(DEDICATED_BROKER);
    Node address = address(DEDICATED_BROKER);

    try (var socket = new Socket(address.host(), address.port())) {
      var stop = CompletableFuture.runAsync(() -> broker.stop(LocalCluster.START_TIMEOUT));
      try {
        socket.getInputStream().transferTo(OutputStream.nullOutputStream());
      } catch (SocketException _) {
        // A reset ends the connection too.
      }
      var partition = metadata(1, topic).topics().find(topic).partitions().getFirst();
      stop.join();
      assertThat(partition.leaderId()).isEqualTo(1);
    }
    eventually().until(() -> metadata(1, topic).brokers().find(DEDICATED_BROKER) == null);
  }

  // StorageProbe relies on this.
  @Test
  void shouldShowEmptiedLogByEndOfOldEpochAlthoughNewRecordsHaveRefilledIt() throws Exception {
    String topic = createTopic(List.of(DEDICATED_BROKER), Map.of());
    produce(topic, 10);
    int epoch =
        metadata(DEDICATED_BROKER, topic)
            .topics()
            .find(topic)
            .partitions()
            .getFirst()
            .leaderEpoch();
    assertThat(endOfEpoch(topic, epoch)).isEqualTo(10);

    LocalNode broker = cluster.kafka().node(DEDICATED_BROKER);
    broker.stop(LocalCluster.START_TIMEOUT);
    Utils.delete(Path.of(broker.properties().getProperty("log.dirs"), topic + "-0").toFile());
    cluster.recover();
    produce(topic, 20);

    assertThat(endOfEpoch(topic, epoch)).isZero();
  }

  private long endOfEpoch(String topic, int epoch) throws IOException {
    var topics = new OffsetForLeaderTopicCollection();
    var partition = new OffsetForLeaderPartition().setPartition(0).setLeaderEpoch(epoch);
    topics.add(new OffsetForLeaderTopic().setTopic(topic).setPartitions(List.of(partition)));
    var request = OffsetsForLeaderEpochRequest.Builder.forConsumer(topics);
    var response = send(DEDICATED_BROKER, request, OffsetsForLeaderEpochResponse.class).data();
    return response.topics().find(topic).partitions().getFirst().endOffset();
  }

  // StorageCheck relies on this.
  @Test
  void shouldKeepEndOffsetOfFollowerWhenRecordsAreDeleted() throws Exception {
    var partition = new TopicPartition(createTopic(List.of(1, 2), Map.of()), 0);
    produce(partition.topic(), 10);

    getResult(
        cluster.admin().deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(10))).all());

    var logEnds =
        NodeConnection.exchange(
            address(2),
            plainConfig(),
            TIMEOUT_MS,
            connection -> EndOffsets.logEnds(connection, List.of(partition)));
    assertThat(logEnds).hasValue(Map.of(partition, 10L));
  }

  // StorageCheck and StorageProbe rely on this.
  @Test
  void shouldListFailedLogDirectoryWithError(@TempDir Path directory) throws Exception {
    LocalNode broker = cluster.kafka().node(DEDICATED_BROKER);
    String good = broker.properties().getProperty("log.dirs");
    Path bad = directory.resolve("bad");
    Files.createDirectory(bad);
    Files.writeString(
        bad.resolve("meta.properties"),
        "version=1\nnode.id=%d\ncluster.id=%s\ndirectory.id=%s\n"
            .formatted(DEDICATED_BROKER, cluster.kafka().clusterId(), Uuid.randomUuid()));
    // The broker does not use a log directory whose lock file it cannot create.
    Files.createSymbolicLink(bad.resolve(".lock"), directory.resolve("missing/lock"));

    String original = Files.readString(broker.propertiesFile());
    try {
      restartWith(broker, Map.of("log.dirs", good + "," + bad));
      var result = cluster.admin().describeLogDirs(List.of(DEDICATED_BROKER)).allDescriptions();
      var directories = Objects.requireNonNull(getResult(result).get(DEDICATED_BROKER));

      assertThat(directories).containsOnlyKeys(good, bad.toString());
      directories.forEach(
          (path, dir) -> assertThat(dir.error() == null).as(path).isEqualTo(path.equals(good)));
    } finally {
      restore(broker, original);
    }
  }

  // AdvertisedListenerProbe relies on this.
  @Test
  void shouldRefuseToDescribeConfigOfAnotherNode() throws Exception {
    var resource =
        new DescribeConfigsResource()
            .setResourceType(ConfigResource.Type.BROKER.id())
            .setResourceName("1");
    var request =
        new DescribeConfigsRequest.Builder(
            new DescribeConfigsRequestData().setResources(List.of(resource)));

    assertThat(send(1, request, DescribeConfigsResponse.class).errorCounts())
        .containsOnlyKeys(Errors.NONE);
    assertThat(send(2, request, DescribeConfigsResponse.class).errorCounts())
        .containsOnlyKeys(Errors.INVALID_REQUEST);
  }

  // CanaryWorker relies on this.
  @Test
  void shouldRejectRecordWithoutKeyOnCompactedTopic() throws Exception {
    String topic = createTopic(List.of(1), Map.of("cleanup.policy", "compact"));

    try (var producer = cluster.clients().producer(Map.of("enable.idempotence", false))) {
      assertThatThrownBy(() -> producer.send(new ProducerRecord<>(topic, "value")).get())
          .hasCauseInstanceOf(InvalidRecordException.class);
    }
  }

  // SecurityConfigs, ListenerMonitor and AdvertisedListenerProbe rely on this.
  @Test
  void shouldRunListenerDifferentlyFromWhatItsConfigsSuggest(@TempDir Path directory)
      throws Exception {
    LocalNode broker = cluster.kafka().node(DEDICATED_BROKER);
    var listener = new Node(0, "127.0.0.1", FreePorts.allocate());
    var authority = TestCertificateAuthority.create("beliefs");
    Path keyStore =
        authority
            .issue("broker", "ip:127.0.0.1")
            .writeKeyStore(directory.resolve("broker.p12"), "PKCS12", PASSWORD);
    authority.root().writeCertificateChain(directory.resolve("ca.crt"));
    Map<String, Object> withoutCertificate = saslConfig(directory.resolve("ca.crt"));
    String mechanisms = "listener.name.secure.sasl.enabled.mechanisms";

    String original = Files.readString(broker.propertiesFile());
    try {
      restartWith(broker, saslListener(broker, listener.port(), keyStore));

      // The login works although ssl.client.auth is required, and the empty host has been replaced.
      String localHost = InetAddress.getLocalHost().getCanonicalHostName();
      eventually().until(() -> registeredHost(listener, withoutCertificate), localHost::equals);
      assertThat(describeBroker().get("super.users").value()).isNull();

      alterBroker(mechanisms, "SCRAM-SHA-512", AlterConfigOp.OpType.SET);
      eventually().until(() -> "SCRAM-SHA-512".equals(describeBroker().get(mechanisms).value()));
      assertThat(describeBroker().get(mechanisms).synonyms())
          .extracting(ConfigSynonym::name, ConfigSynonym::value, ConfigSynonym::source)
          .contains(tuple(mechanisms, "PLAIN", ConfigSource.STATIC_BROKER_CONFIG));
      assertThat(registeredHost(listener, withoutCertificate)).as("PLAIN login").isNotEmpty();
    } finally {
      alterBroker(mechanisms, "", AlterConfigOp.OpType.DELETE);
      restore(broker, original);
    }
  }

  private static Map<String, String> saslListener(LocalNode broker, int port, Path keyStore) {
    var current = broker.properties();
    String protocols = "listener.security.protocol.map";
    return Map.ofEntries(
        Map.entry("listeners", current.get("listeners") + ",SECURE://127.0.0.1:" + port),
        Map.entry(
            "advertised.listeners", current.get("advertised.listeners") + ",SECURE://:" + port),
        Map.entry(protocols, current.get(protocols) + ",SECURE:SASL_SSL"),
        Map.entry("ssl.keystore.location", keyStore.toString()),
        Map.entry("ssl.keystore.password", PASSWORD),
        Map.entry("ssl.client.auth", "required"),
        Map.entry("super.users", "User:admin"),
        Map.entry("listener.name.secure.sasl.enabled.mechanisms", "PLAIN"),
        Map.entry("listener.name.secure.plain.sasl.jaas.config", jaas("user_app")));
  }

  private Map<String, Object> saslConfig(Path trustedCertificate) {
    Map<String, Object> config = new HashMap<>(plainConfig());
    config.put("security.protocol", "SASL_SSL");
    config.put("ssl.truststore.type", "PEM");
    config.put("ssl.truststore.location", trustedCertificate.toString());
    config.put("sasl.mechanism", "PLAIN");
    config.put("sasl.jaas.config", jaas("username=app password"));
    return config;
  }

  private static String jaas(String options) {
    return "%s required %s=\"%s\";".formatted(PlainLoginModule.class.getName(), options, PASSWORD);
  }

  private static String registeredHost(Node listener, Map<String, Object> config)
      throws IOException {
    var request = new DescribeClusterRequest.Builder(new DescribeClusterRequestData());
    var response =
        NodeConnection.exchange(
            listener,
            config,
            TIMEOUT_MS,
            connection -> connection.send(request, DescribeClusterResponse.class));
    var registration = response.orElseThrow().data().brokers().find(DEDICATED_BROKER);
    return registration == null ? "" : registration.host();
  }

  private Config describeBroker() throws Exception {
    var options = new DescribeConfigsOptions().includeSynonyms(true);
    var configs = getResult(cluster.admin().describeConfigs(List.of(resource()), options).all());
    return List.copyOf(configs.values()).getFirst();
  }

  private void alterBroker(String key, String value, AlterConfigOp.OpType type) throws Exception {
    var operations = List.of(new AlterConfigOp(new ConfigEntry(key, value), type));
    getResult(cluster.admin().incrementalAlterConfigs(Map.of(resource(), operations)).all());
  }

  private static ConfigResource resource() {
    return new ConfigResource(ConfigResource.Type.BROKER, Integer.toString(DEDICATED_BROKER));
  }

  private void restartWith(LocalNode broker, Map<String, String> changes) throws Exception {
    broker.stop(LocalCluster.START_TIMEOUT);
    broker.updateProperties(changes);
    cluster.recover();
  }

  /** Leaves the broker stopped. The cluster starts it before the next test. */
  private static void restore(LocalNode broker, String properties) throws IOException {
    broker.stop(LocalCluster.START_TIMEOUT);
    Files.writeString(broker.propertiesFile(), properties);
  }

  private String createTopic(List<Integer> replicas, Map<String, String> configs) throws Exception {
    String topic = "t-" + UUID.randomUUID();
    Map<String, String> withMinIsr = new HashMap<>(configs);
    withMinIsr.put("min.insync.replicas", "1");
    var request = new NewTopic(topic, Map.of(0, replicas)).configs(withMinIsr);
    getResult(cluster.admin().createTopics(List.of(request)).all());
    for (int id : List.of(1, 2, DEDICATED_BROKER)) {
      eventually().until(() -> !metadata(id, topic).topics().find(topic).partitions().isEmpty());
    }
    return topic;
  }

  private void produce(String topic, int count) throws Exception {
    try (var producer = cluster.clients().producer(Map.of())) {
      JavaClients.produce(producer, topic, count);
    }
  }

  private MetadataResponseData metadata(int nodeId, String topic) throws IOException {
    var request = new MetadataRequest.Builder(List.of(topic), false);
    return send(nodeId, request, MetadataResponse.class).data();
  }

  private <R extends AbstractResponse> R send(
      int nodeId, AbstractRequest.Builder<?> request, Class<R> type) throws IOException {
    return NodeConnection.exchange(
            address(nodeId),
            plainConfig(),
            TIMEOUT_MS,
            connection -> connection.send(request, type))
        .orElseThrow();
  }

  private Node address(int nodeId) {
    String address = cluster.kafka().node(nodeId).brokerAddress().orElseThrow();
    return new Node(nodeId, Utils.getHost(address), Utils.getPort(address));
  }

  private Map<String, Object> plainConfig() {
    return Map.of("bootstrap.servers", cluster.kafka().bootstrapServers());
  }

  private static ConditionFactory eventually() {
    return await().atMost(LocalCluster.START_TIMEOUT);
  }
}
