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
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Verifies that the proxy rewrites the leader endpoint in ShareAcknowledge responses.
 *
 * <p>Altering the group's offsets after a fetch fences the share partition, which makes the broker
 * include the endpoint.
 */
@ExtendWith(SharedClusterExtension.class)
@Tag("acceptance")
class ShareAcknowledgeIT {

  private static final byte ACCEPT = 1;

  private final String memberId = Uuid.randomUuid().toString();

  @TestFactory
  Stream<DynamicTest> shouldRewriteLeaderEndpointWhenAcknowledgementIsFenced(LocalCluster kafka) {
    return IntStream.rangeClosed(
            ApiRegistry.minDecodableVersion(ApiKeys.SHARE_ACKNOWLEDGE.id),
            ApiRegistry.maxVersion(ApiKeys.SHARE_ACKNOWLEDGE.id))
        .mapToObj(
            version ->
                DynamicTest.dynamicTest(
                    "version " + version,
                    () -> {
                      try (var proxy = EmbeddedProxy.startFor(kafka, "orders")) {
                        verifyFencedAcknowledgement(proxy, (short) version);
                      }
                    }));
  }

  private void verifyFencedAcknowledgement(EmbeddedProxy proxy, short version) throws Exception {
    var clients = new JavaClients(proxy.bootstrapServers("orders"));
    var topic = clients.createTopic();
    var group = "shared-" + topic;
    createGroup(clients, group, topic);
    try (var producer = clients.producer(Map.of());
        var admin = clients.admin()) {
      var descriptions = getResult(admin.describeTopics(List.of(topic)).allTopicNames());
      var description = Objects.requireNonNull(descriptions.get(topic));
      var leader = description.partitions().getFirst().leader().id();
      try (var client = new RawKafkaClient(nodeEndpoint(proxy, leader))) {
        long offset =
            fetchOne(
                client,
                group,
                description.topicId(),
                () -> producer.send(new ProducerRecord<>(topic, 0, null, null)).get());
        alterOffsets(admin, group, new TopicPartition(topic, 0));

        var response = acknowledge(client, group, description.topicId(), offset, version);

        assertThat(response.nodeEndpoints())
            .as("%s", response)
            .singleElement()
            .satisfies(
                endpoint -> {
                  assertThat(endpoint.nodeId()).isEqualTo(leader);
                  assertThat(endpoint.port()).isEqualTo(nodeEndpoint(proxy, leader).port());
                });
      }
    }
  }

  /** Produces until a record is consumed, because a new share group starts at the latest offset. */
  private static void createGroup(JavaClients clients, String group, String topic) {
    try (var consumer = clients.shareConsumer(group);
        var producer = clients.producer(Map.of())) {
      consumer.subscribe(List.of(topic));
      await()
          .atMost(JavaClients.TIMEOUT)
          .until(
              () -> {
                JavaClients.produce(producer, topic, 10);
                return !consumer.poll(Duration.ofSeconds(1)).isEmpty();
              });
    }
  }

  /**
   * Retries with a new record, because the share partition may still be initializing, and it then
   * starts at the latest offset.
   */
  private long fetchOne(RawKafkaClient client, String group, Uuid topic, Callable<?> produce) {
    return await()
        .atMost(JavaClients.TIMEOUT)
        .until(
            () -> {
              produce.call();
              return acquireOffsets(client, group, topic);
            },
            offsets -> !offsets.isEmpty())
        .getFirst();
  }

  /** Fetches in a new share session. */
  private List<Long> acquireOffsets(RawKafkaClient client, String group, Uuid topic)
      throws IOException {
    var request =
        new ShareFetchRequestData()
            .setGroupId(group)
            .setMemberId(memberId)
            .setShareSessionEpoch(0)
            .setMaxWaitMs(10_000)
            .setMinBytes(1)
            .setMaxBytes(1024 * 1024)
            .setMaxRecords(1)
            .setBatchSize(1);
    var partition = new ShareFetchRequestData.FetchPartition().setPartitionIndex(0);
    var fetchTopic = new ShareFetchRequestData.FetchTopic().setTopicId(topic);
    fetchTopic.partitions().add(partition);
    request.topics().add(fetchTopic);
    var response =
        (ShareFetchResponseData)
            client.sendAndReceive(request, ApiRegistry.maxVersion(ApiKeys.SHARE_FETCH.id));
    return response.responses().stream()
        .flatMap(data -> data.partitions().stream())
        .flatMap(data -> data.acquiredRecords().stream())
        .map(acquired -> acquired.firstOffset())
        .toList();
  }

  private static void alterOffsets(
      org.apache.kafka.clients.admin.Admin admin, String group, TopicPartition partition) {
    await()
        .atMost(JavaClients.TIMEOUT)
        .ignoreExceptionsInstanceOf(ExecutionException.class) // The consumer is still leaving.
        .until(
            () -> {
              getResult(admin.alterShareGroupOffsets(group, Map.of(partition, 0L)).all());
              return true;
            });
  }

  private ShareAcknowledgeResponseData acknowledge(
      RawKafkaClient client, String group, Uuid topic, long offset, short version)
      throws IOException {
    var batch =
        new ShareAcknowledgeRequestData.AcknowledgementBatch()
            .setFirstOffset(offset)
            .setLastOffset(offset)
            .setAcknowledgeTypes(List.of(ACCEPT));
    var partition =
        new ShareAcknowledgeRequestData.AcknowledgePartition()
            .setPartitionIndex(0)
            .setAcknowledgementBatches(List.of(batch));
    var acknowledgeTopic = new ShareAcknowledgeRequestData.AcknowledgeTopic().setTopicId(topic);
    acknowledgeTopic.partitions().add(partition);
    var request =
        new ShareAcknowledgeRequestData()
            .setGroupId(group)
            .setMemberId(memberId)
            .setShareSessionEpoch(1);
    request.topics().add(acknowledgeTopic);
    var response = (ShareAcknowledgeResponseData) client.sendAndReceive(request, version);
    assertThat(response.responses().stream().flatMap(data -> data.partitions().stream()))
        .as("%s", response)
        .allMatch(data -> data.errorCode() == Errors.NOT_LEADER_OR_FOLLOWER.code());
    return response;
  }

  private static Endpoint nodeEndpoint(EmbeddedProxy proxy, int id) {
    var gateway =
        proxy.proxy().virtualCluster("orders").orElseThrow().config().gateways().getFirst();
    return new Endpoint("127.0.0.1", gateway.nodeStartPort() + id - 1);
  }
}
