// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.proxy;

import static dev.sluice.integration.fixture.JavaClients.getResult;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.fixture.EmbeddedProxy;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.RawKafkaClient;
import dev.sluice.integration.fixture.SharedClusterExtension;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.proxy.protocol.ApiRegistry;
import dev.sluice.proxy.protocol.Endpoint;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;

/** Sends every API version that a broker advertises through the proxy. */
@ExtendWith(SharedClusterExtension.class)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("integration")
class ApiCompatibilityIT {

  private static final short API_VERSIONS_VERSION = 3;

  /** Inter-broker APIs that a broker also advertises on client listeners. */
  private static final List<ApiKeys> INTER_BROKER_APIS =
      List.of(
          ApiKeys.INITIALIZE_SHARE_GROUP_STATE,
          ApiKeys.READ_SHARE_GROUP_STATE,
          ApiKeys.WRITE_SHARE_GROUP_STATE,
          ApiKeys.DELETE_SHARE_GROUP_STATE,
          ApiKeys.READ_SHARE_GROUP_STATE_SUMMARY);

  private EmbeddedProxy proxy;
  private Endpoint broker;

  @BeforeAll
  void startProxy(LocalCluster kafka) {
    proxy = EmbeddedProxy.startFor(kafka, "orders");
    var address = kafka.node(1).brokerAddress().orElseThrow().split(":", 2);
    broker = new Endpoint(address[0], Integer.parseInt(address[1]));
  }

  @AfterAll
  void stopProxy() {
    proxy.close();
  }

  @Test
  void shouldAdvertiseBrokerApisExceptInterBrokerApis() throws IOException {
    var expected = fetchApiVersions(broker);
    INTER_BROKER_APIS.forEach(expected::remove);
    assertThat(fetchApiVersions(nodeEndpoint(1))).isEqualTo(expected);
  }

  @TestFactory
  Stream<DynamicTest> shouldRoundTripEveryApiVersion() throws IOException {
    var apiVersions = fetchApiVersions(broker);
    INTER_BROKER_APIS.forEach(apiVersions::remove);
    return apiVersions.entrySet().stream()
        .flatMap(
            entry ->
                versions(entry.getKey(), entry.getValue())
                    .mapToObj(version -> roundTrip(entry.getKey(), (short) version)));
  }

  private static IntStream versions(ApiKeys api, VersionRange range) {
    // Brokers advertise old Produce versions that they reject (KAFKA-18659).
    int oldest = Math.max(range.oldest(), api.oldestVersion());
    return IntStream.rangeClosed(oldest, range.newest());
  }

  private DynamicTest roundTrip(ApiKeys api, short version) {
    var decodeMode =
        ApiRegistry.responseDecodeMode(api.id, version).name().toLowerCase(java.util.Locale.ROOT);
    return DynamicTest.dynamicTest(
        api.name + " v" + version + " (" + decodeMode + ")",
        () -> {
          assertThat(ApiRegistry.isDecodable(api.id, version)).isTrue();
          var request = minimalRequest(api, version);
          try (var proxyClient = new RawKafkaClient(nodeEndpoint(1));
              var directClient = new RawKafkaClient(broker)) {
            ApiMessage response;
            Map<Errors, Integer> before;
            var after = errorCounts(api, directClient.sendAndReceive(request, version), version);
            // Repeat if the cluster changed meanwhile, for example by another test's new topic.
            do {
              before = after;
              response = proxyClient.sendAndReceive(request, version);
              after = errorCounts(api, directClient.sendAndReceive(request, version), version);
            } while (!before.equals(after));
            assertThat(errorCounts(api, response, version)).isEqualTo(after);
            assertNoBrokerAddressIn(response);
          }
        });
  }

  private static Map<Errors, Integer> errorCounts(ApiKeys api, ApiMessage response, short version) {
    var bytes = MessageUtil.toByteBufferAccessor(response, version);
    return AbstractResponse.parseResponse(api, bytes, version).errorCounts();
  }

  /** Returns the smallest request to which a broker responds. */
  private static ApiMessage minimalRequest(ApiKeys api, short version) {
    var request = api.messageType.newRequest();
    return switch (request) {
      case ProduceRequestData produce -> produce.setAcks((short) 1).setTimeoutMs(1000);
      case MetadataRequestData metadata -> metadata.setTopics(List.of());
      case DescribeAclsRequestData acls ->
          acls.setResourceTypeFilter(ResourceType.ANY.code())
              .setPatternTypeFilter(PatternType.ANY.code())
              .setOperation(AclOperation.ANY.code())
              .setPermissionType(AclPermissionType.ANY.code());
      case AddPartitionsToTxnRequestData add when version >= 4 -> {
        // Brokers do not respond to an empty batch of transactions.
        var transaction = new AddPartitionsToTxnRequestData.AddPartitionsToTxnTransaction();
        add.transactions().add(transaction.setTransactionalId("none"));
        yield add;
      }
      default -> request;
    };
  }

  private void assertNoBrokerAddressIn(ApiMessage response) {
    assertThat(response.toString()).doesNotContain("port=" + broker.port());
  }

  @Test
  void shouldRewriteMetadataAddressesInEveryVersion() throws IOException {
    for (short version : versionsOf(ApiKeys.METADATA)) {
      try (var client = new RawKafkaClient(nodeEndpoint(2))) {
        var response =
            (MetadataResponseData)
                client.sendAndReceive(new MetadataRequestData().setTopics(List.of()), version);
        var ports =
            response.brokers().stream().map(MetadataResponseData.MetadataResponseBroker::port);
        assertThat(ports)
            .as("version %d", version)
            .containsExactlyInAnyOrderElementsOf(nodePorts());
      }
    }
  }

  @Test
  void shouldRewriteDescribeClusterAddressesInEveryVersion() throws IOException {
    for (short version : versionsOf(ApiKeys.DESCRIBE_CLUSTER)) {
      try (var client = new RawKafkaClient(nodeEndpoint(2))) {
        var response =
            (DescribeClusterResponseData)
                client.sendAndReceive(new DescribeClusterRequestData(), version);
        var ports =
            response.brokers().stream()
                .map(DescribeClusterResponseData.DescribeClusterBroker::port);
        assertThat(ports)
            .as("version %d", version)
            .containsExactlyInAnyOrderElementsOf(nodePorts());
      }
    }
  }

  @Test
  void shouldRewriteCoordinatorAddressesInEveryVersion() throws Exception {
    var clients = new JavaClients(proxy.bootstrapServers("orders"));
    var topic = clients.createTopic();
    try (var consumer = clients.consumer(topic, Map.of())) {
      consumer.subscribe(List.of(topic));
      await("the consumer has joined the group")
          .atMost(JavaClients.TIMEOUT)
          .until(
              () -> {
                consumer.poll(Duration.ofMillis(200));
                return !consumer.assignment().isEmpty();
              });
    }
    await("node 2 returns both coordinators")
        .atMost(JavaClients.TIMEOUT)
        .until(this::coordinatorsAreKnown);
    for (short version : versionsOf(ApiKeys.FIND_COORDINATOR)) {
      try (var client = new RawKafkaClient(nodeEndpoint(2))) {
        var request =
            version < 4
                ? new FindCoordinatorRequestData().setKey("group")
                : new FindCoordinatorRequestData().setCoordinatorKeys(List.of("group", "other"));
        var response = (FindCoordinatorResponseData) client.sendAndReceive(request, version);
        var ports = new ArrayList<Integer>();
        if (version < 4) {
          ports.add(response.port());
        } else {
          response.coordinators().forEach(coordinator -> ports.add(coordinator.port()));
        }
        assertThat(ports).as("version %d: %s", version, response).isSubsetOf(nodePorts());
      }
    }
  }

  private boolean coordinatorsAreKnown() throws IOException {
    try (var client = new RawKafkaClient(nodeEndpoint(2))) {
      var request = new FindCoordinatorRequestData().setCoordinatorKeys(List.of("group", "other"));
      var response =
          (FindCoordinatorResponseData)
              client.sendAndReceive(request, ApiRegistry.maxVersion(ApiKeys.FIND_COORDINATOR.id));
      return response.coordinators().stream().allMatch(coordinator -> coordinator.errorCode() == 0);
    }
  }

  @Test
  void shouldRewriteLeaderEndpointWhenProducingToFollower() throws Exception {
    var topic = createTwoReplicaTopic();
    for (short version : versionsOf(ApiKeys.PRODUCE)) {
      if (version < 10) {
        continue; // Before KIP-951.
      }
      var partition =
          new ProduceRequestData.PartitionProduceData()
              .setIndex(0)
              .setRecords(
                  MemoryRecords.withRecords(
                      Compression.NONE,
                      new SimpleRecord("v".getBytes(java.nio.charset.StandardCharsets.UTF_8))));
      var data = new ProduceRequestData.TopicProduceData().setPartitionData(List.of(partition));
      if (version < 13) {
        data.setName(topic.name());
      } else {
        data.setTopicId(topic.topicId());
      }
      var request = new ProduceRequestData().setAcks((short) 1).setTimeoutMs(5000);
      request.topicData().add(data);
      try (var client = new RawKafkaClient(nodeEndpoint(follower(topic)))) {
        var response = (ProduceResponseData) client.sendAndReceive(request, version);
        assertThat(response.nodeEndpoints())
            .as("version %d: %s", version, response)
            .singleElement()
            .satisfies(
                leader -> {
                  assertThat(leader.nodeId()).isEqualTo(leader(topic));
                  assertThat(leader.port()).isEqualTo(nodeEndpoint(leader(topic)).port());
                });
      }
    }
  }

  @Test
  void shouldRewriteLeaderEndpointWhenFetchingFromNonReplica() throws Exception {
    var topic = createTwoReplicaTopic();
    for (short version : versionsOf(ApiKeys.FETCH)) {
      if (version < 16) {
        continue; // Before KIP-951.
      }
      var partition =
          new FetchRequestData.FetchPartition()
              .setPartition(0)
              .setPartitionMaxBytes(1024 * 1024)
              .setCurrentLeaderEpoch(-1);
      var request =
          new FetchRequestData()
              .setMaxWaitMs(100)
              .setMinBytes(0)
              .setMaxBytes(1024 * 1024)
              .setTopics(
                  List.of(
                      new FetchRequestData.FetchTopic()
                          .setTopicId(topic.topicId())
                          .setPartitions(List.of(partition))));
      try (var client = new RawKafkaClient(nodeEndpoint(nonReplica(topic)))) {
        var response = (FetchResponseData) client.sendAndReceive(request, version);
        assertThat(response.nodeEndpoints())
            .as("version %d: %s", version, response)
            .singleElement()
            .satisfies(
                leader -> assertThat(leader.port()).isEqualTo(nodeEndpoint(leader(topic)).port()));
      }
    }
  }

  @Test
  void shouldRewriteLeaderEndpointWhenShareFetchingFromFollower() throws Exception {
    var topic = createTwoReplicaTopic();
    for (short version : versionsOf(ApiKeys.SHARE_FETCH)) {
      var request =
          new ShareFetchRequestData()
              .setGroupId("share-" + topic.name())
              .setMemberId(Uuid.randomUuid().toString())
              .setShareSessionEpoch(0)
              .setMaxWaitMs(100)
              .setMaxBytes(1024 * 1024)
              .setMaxRecords(10)
              .setBatchSize(10);
      var fetchTopic = new ShareFetchRequestData.FetchTopic().setTopicId(topic.topicId());
      fetchTopic.partitions().add(new ShareFetchRequestData.FetchPartition().setPartitionIndex(0));
      request.topics().add(fetchTopic);
      try (var client = new RawKafkaClient(nodeEndpoint(follower(topic)))) {
        var response = (ShareFetchResponseData) client.sendAndReceive(request, version);
        assertThat(response.nodeEndpoints())
            .as("version %d: %s", version, response)
            .singleElement()
            .satisfies(
                leader -> assertThat(leader.port()).isEqualTo(nodeEndpoint(leader(topic)).port()));
      }
    }
  }

  @Test
  void shouldReturnUnsupportedVersionForUnknownApiVersionsVersion() throws IOException {
    try (var client = new java.net.Socket(nodeEndpoint(1).host(), nodeEndpoint(1).port())) {
      client.setSoTimeout((int) JavaClients.TIMEOUT.toMillis());
      var out = ByteBuffer.allocate(4 + 10);
      out.putInt(10).putShort(ApiKeys.API_VERSIONS.id).putShort((short) 99).putInt(7);
      out.putShort((short) -1);
      client.getOutputStream().write(out.array());
      var in = new java.io.DataInputStream(client.getInputStream());
      in.readInt();
      assertThat(in.readInt()).as("correlation id").isEqualTo(7);
      assertThat(in.readShort()).as("error").isEqualTo((short) 35);
    }
  }

  private record VersionRange(int oldest, int newest) {}

  private static Map<ApiKeys, VersionRange> fetchApiVersions(Endpoint endpoint) throws IOException {
    var request =
        new ApiVersionsRequestData()
            .setClientSoftwareName("sluice-test")
            .setClientSoftwareVersion("1");
    try (var client = new RawKafkaClient(endpoint)) {
      var response = (ApiVersionsResponseData) client.sendAndReceive(request, API_VERSIONS_VERSION);
      var apiVersions = new TreeMap<ApiKeys, VersionRange>();
      response
          .apiKeys()
          .forEach(
              api ->
                  apiVersions.put(
                      ApiKeys.forId(api.apiKey()),
                      new VersionRange(api.minVersion(), api.maxVersion())));
      return apiVersions;
    }
  }

  private static List<Short> versionsOf(ApiKeys api) {
    return IntStream.rangeClosed(
            ApiRegistry.minDecodableVersion(api.id), ApiRegistry.maxVersion(api.id))
        .mapToObj(version -> (short) version)
        .toList();
  }

  /** Creates a single-partition topic on brokers 1 and 2, so that broker 3 is not a replica. */
  private TopicDescription createTwoReplicaTopic() throws Exception {
    var clients = new JavaClients(proxy.bootstrapServers("orders"));
    var name = "led-" + Uuid.randomUuid();
    try (var admin = clients.admin()) {
      getResult(
          admin
              .createTopics(
                  List.of(
                      new org.apache.kafka.clients.admin.NewTopic(name, Map.of(0, List.of(1, 2)))))
              .all());
      await("the topic is ready on every broker")
          .atMost(JavaClients.TIMEOUT)
          .until(
              () -> isTopicReadyOn(1, name) && isTopicReadyOn(2, name) && isTopicReadyOn(3, name));
      return Objects.requireNonNull(
          getResult(admin.describeTopics(List.of(name)).allTopicNames()).get(name));
    }
  }

  private boolean isTopicReadyOn(int id, String topic) throws IOException {
    try (var client = new RawKafkaClient(nodeEndpoint(id))) {
      var request = new MetadataRequestData().setAllowAutoTopicCreation(false);
      request.setTopics(List.of(new MetadataRequestData.MetadataRequestTopic().setName(topic)));
      var response =
          (MetadataResponseData)
              client.sendAndReceive(request, ApiRegistry.maxVersion(ApiKeys.METADATA.id));
      var metadata = Objects.requireNonNull(response.topics().find(topic));
      return metadata.errorCode() == 0
          && metadata.partitions().getFirst().leaderId() > 0
          && metadata.partitions().getFirst().isrNodes().size() == 2;
    }
  }

  private static int leader(TopicDescription topic) {
    return topic.partitions().getFirst().leader().id();
  }

  private static int follower(TopicDescription topic) {
    return 3 - leader(topic);
  }

  private static int nonReplica(TopicDescription topic) {
    return topic.partitions().getFirst().replicas().size() + 1;
  }

  private Endpoint nodeEndpoint(int id) {
    var gateway =
        proxy.proxy().virtualCluster("orders").orElseThrow().config().gateways().getFirst();
    return new Endpoint("127.0.0.1", gateway.nodeStartPort() + id - 1);
  }

  private List<Integer> nodePorts() {
    return List.of(nodeEndpoint(1).port(), nodeEndpoint(2).port(), nodeEndpoint(3).port());
  }
}
