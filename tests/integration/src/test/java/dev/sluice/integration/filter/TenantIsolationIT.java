// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.filter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.fixture.EmbeddedProxy;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.RawKafkaClient;
import dev.sluice.integration.fixture.SharedClusterExtension;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.protocol.Endpoint;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.TopicCollection;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.errors.UnknownTopicIdException;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.ConsumerProtocolSubscription;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Attacks a tenant from another tenant that shares its broker principal. */
@ExtendWith(SharedClusterExtension.class)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("integration")
class TenantIsolationIT {
  private static final short TOPIC_ID_VERSION = 13;

  private EmbeddedProxy proxy;
  private JavaClients direct;
  private String topic;
  private Uuid topicId;

  @BeforeAll
  void startProxy(LocalCluster kafka) throws Exception {
    proxy =
        EmbeddedProxy.start(
            List.of(
                EmbeddedProxy.withPrefix("a.", EmbeddedProxy.virtualClusterConfig("a", kafka)),
                EmbeddedProxy.withPrefix("b.", EmbeddedProxy.virtualClusterConfig("b", kafka))),
            VirtualClusterFailurePolicy.DEFAULT);
    proxy.awaitServing();
    direct = new JavaClients(kafka.bootstrapServers());
  }

  @BeforeEach
  void createVictimTopic() throws Exception {
    topic = "b.secret-" + UUID.randomUUID();
    try (var admin = direct.admin();
        var producer = direct.producer(Map.of())) {
      topicId =
          JavaClients.getResult(
              admin
                  .createTopics(List.of(new NewTopic(topic, Map.of(0, List.of(1, 2, 3)))))
                  .topicId(topic));
      JavaClients.awaitTopicOnAllBrokers(admin, topic);
      JavaClients.produce(producer, topic, 1);
    }
  }

  @AfterAll
  void stopProxy() {
    proxy.close();
  }

  @Test
  void shouldNotFetchForeignTopicById() throws Exception {
    try (var attacker = connect("a", 1)) {
      var response =
          ((FetchResponseData) attacker.sendAndReceive(fetchRequest(topicId), TOPIC_ID_VERSION))
              .responses()
              .getFirst();
      assertThat(response.topicId()).isEqualTo(topicId);
      assertThat(response.partitions().getFirst().errorCode())
          .isEqualTo(Errors.UNKNOWN_TOPIC_ID.code());
    }
  }

  @Test
  void shouldNotProduceToForeignTopicById() throws Exception {
    try (var attacker = connect("a", 1);
        var owner = connect("b", 1)) {
      assertThat(produce(attacker, topicId).errorCode()).isEqualTo(Errors.UNKNOWN_TOPIC_ID.code());
      assertThat(produce(owner, topicId).baseOffset()).isEqualTo(1);
    }
  }

  @Test
  void shouldNotDeleteForeignTopicById() throws Exception {
    var ids = TopicCollection.ofTopicIds(List.of(topicId));
    try (var attacker = new JavaClients(proxy.bootstrapServers("a")).admin();
        var owner = new JavaClients(proxy.bootstrapServers("b")).admin()) {
      assertThatThrownBy(() -> JavaClients.getResult(attacker.deleteTopics(ids).all()))
          .hasCauseInstanceOf(UnknownTopicIdException.class);
      JavaClients.getResult(owner.deleteTopics(ids).all());
    }
  }

  @ParameterizedTest
  @ValueSource(shorts = {12, 13})
  void shouldNotReadOrCloseForeignFetchSession(short version) throws Exception {
    try (var attacker = connect("a", 1);
        var owner = connect("b", 1)) {
      var full = fetchRequest(topicId).setSessionEpoch(0);
      full.topics().getFirst().setTopic(topic.substring("b.".length()));
      int session = ((FetchResponseData) owner.sendAndReceive(full, version)).sessionId();
      assertThat(session).isNotZero();
      var response =
          (FetchResponseData)
              attacker.sendAndReceive(
                  new FetchRequestData().setSessionId(session).setSessionEpoch(1), version);
      assertThat(response.responses()).isEmpty();
      assertThat(response.errorCode()).isEqualTo(Errors.FETCH_SESSION_ID_NOT_FOUND.code());
      attacker.sendAndReceive(new FetchRequestData().setSessionId(session), version); // Closes it.
      var next = new FetchRequestData().setSessionId(session).setSessionEpoch(1);
      assertThat(owner.sendAndReceive(next, version))
          .extracting("errorCode", "sessionId")
          .containsExactly(Errors.NONE.code(), session);
    }
  }

  @Test
  void shouldRejectSubscriptionWithTrailingByte() throws Exception {
    var group = UUID.randomUUID().toString();
    var heartbeat =
        new ConsumerGroupHeartbeatRequestData()
            .setGroupId(group)
            .setMemberId(group)
            .setRebalanceTimeoutMs(30_000)
            .setSubscribedTopicNames(List.of("own"))
            .setTopicPartitions(List.of());
    var subscription =
        MessageUtil.toVersionPrefixedBytes(
            (short) 0, new ConsumerProtocolSubscription().setTopics(List.of(topic)));
    var join =
        new JoinGroupRequestData()
            .setGroupId(group)
            .setGroupInstanceId("attacker")
            .setProtocolType("consumer")
            .setSessionTimeoutMs(30_000)
            .setRebalanceTimeoutMs(30_000);
    join.protocols()
        .add(
            new JoinGroupRequestData.JoinGroupRequestProtocol()
                .setName("range")
                .setMetadata(Arrays.copyOf(subscription, subscription.length + 1)));
    try (var attacker = connect("a", coordinator(group))) {
      await()
          .atMost(JavaClients.TIMEOUT)
          .until(
              () ->
                  ((ConsumerGroupHeartbeatResponseData)
                              attacker.sendAndReceive(heartbeat, (short) 1))
                          .errorCode()
                      == 0);
      assertThat(((JoinGroupResponseData) attacker.sendAndReceive(join, (short) 5)).errorCode())
          .isEqualTo(Errors.INVALID_REQUEST.code());
    }
  }

  private int coordinator(String group) throws IOException {
    try (var client = connect("a", 1)) {
      return await()
          .atMost(JavaClients.TIMEOUT)
          .until(
              () ->
                  (FindCoordinatorResponseData)
                      client.sendAndReceive(
                          new FindCoordinatorRequestData().setKey(group), (short) 3),
              response -> response.errorCode() == 0)
          .nodeId();
    }
  }

  private RawKafkaClient connect(String tenant, int brokerId) throws IOException {
    var bootstrap = EmbeddedProxy.parseEndpoints(proxy.bootstrapServers(tenant)).getFirst();
    return new RawKafkaClient(new Endpoint(bootstrap.host(), bootstrap.port() + brokerId));
  }

  static FetchRequestData fetchRequest(Uuid id) {
    var partition = new FetchRequestData.FetchPartition().setPartitionMaxBytes(1 << 20);
    return new FetchRequestData()
        .setTopics(
            List.of(
                new FetchRequestData.FetchTopic()
                    .setTopicId(id)
                    .setPartitions(List.of(partition))));
  }

  static ProduceResponseData.PartitionProduceResponse produce(RawKafkaClient client, Uuid id)
      throws IOException {
    var records = MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[1]));
    var request = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(30_000);
    request
        .topicData()
        .add(
            new ProduceRequestData.TopicProduceData()
                .setTopicId(id)
                .setPartitionData(
                    List.of(new ProduceRequestData.PartitionProduceData().setRecords(records))));
    return ((ProduceResponseData) client.sendAndReceive(request, TOPIC_ID_VERSION))
        .responses()
        .iterator()
        .next()
        .partitionResponses()
        .getFirst();
  }
}
