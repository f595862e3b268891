// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.filter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.integration.fixture.EmbeddedProxy;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.RawKafkaClient;
import dev.sluice.integration.fixture.SecuredCluster;
import dev.sluice.integration.fixture.SharedSecuredClusters;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.localcluster.ports.LoopbackAliases;
import dev.sluice.proxy.protocol.Endpoint;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsOptions;
import org.apache.kafka.clients.admin.TransactionDescription;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Commits offsets in transactions on Kafka 3.9. Clients reach each broker through a different proxy
 * process, so the one that gets TxnOffsetCommit has not seen the transaction begin.
 */
@ExtendWith(SharedSecuredClusters.Extension.class)
@Tag("acceptance")
class TenantProducerIdIT {
  private static final String A = "a-" + UUID.randomUUID() + ".";
  private static final String B = "b-" + UUID.randomUUID() + ".";
  private static final String C = "c-" + UUID.randomUUID() + ".";
  private static final ResourcePattern TRANSACTIONAL_IDS =
      new ResourcePattern(ResourceType.TRANSACTIONAL_ID, A, PatternType.PREFIXED);

  private final int saslPort = FreePorts.allocateRange(11);
  private final int plaintextPort = saslPort + 4;
  private final List<SluiceProcess> proxies = new ArrayList<>();
  @TempDir Path directory;

  @BeforeEach
  void assumeAddressForEachProxy() {
    assumeTrue(LoopbackAliases.exist(), LoopbackAliases.SKIP_REASON);
  }

  @AfterEach
  void stopProxies() throws IOException {
    for (var proxy : proxies) {
      proxy.close();
    }
  }

  @Test
  void shouldCommitOffsetsOnlyWithOwnProducerId(SharedSecuredClusters clusters) throws Exception {
    var cluster = clusters.get(KafkaVersion.V3_9);
    var tenant = cluster.newUser();
    var discoveryUser = cluster.newUser();
    for (int broker = 1; broker <= 3; broker++) {
      proxies.add(startProxy(cluster, broker, discoveryUser));
    }
    for (var prefix : List.of(A, B, C + "x.")) {
      cluster.createTopic(prefix + "orders");
    }
    cluster.allow(tenant, SecuredCluster.topic(A + "orders"), AclOperation.READ);
    cluster.allow(tenant, SecuredCluster.group(A + "readers"), AclOperation.READ);
    cluster.allow(tenant, TRANSACTIONAL_IDS, AclOperation.WRITE);
    proxies.forEach(proxy -> proxy.awaitOutput("Discovered brokers"));

    int groupCoordinator = findCoordinator(cluster, CoordinatorType.GROUP, A + "readers");
    var saslId = idWithOtherCoordinator(cluster, A, groupCoordinator);
    var plaintextId = idWithOtherCoordinator(cluster, C + "x.", groupCoordinator);
    var saslConfig = new HashMap<String, Object>(cluster.controllerClientConfig(tenant));
    saslConfig.put("transactional.id", saslId);
    try (var victim =
            new JavaClients(cluster.kafka().bootstrapServers())
                .producer(
                    Map.of("transactional.id", B + "payments", "transaction.timeout.ms", 600_000));
        var sasl = new JavaClients("127.0.0.1:" + saslPort).producer(saslConfig);
        var plaintext =
            new JavaClients("127.0.0.1:" + plaintextPort)
                .producer(Map.of("transactional.id", plaintextId));
        var attacker = login(groupCoordinator, tenant)) {
      List.of(victim, sasl, plaintext).forEach(KafkaProducer::initTransactions);
      sendOffset(victim, B, 1);
      var target =
          JavaClients.getResult(
              cluster
                  .admin()
                  .describeTransactions(List.of(B + "payments"))
                  .description(B + "payments"));

      // The discovery user may not describe transactions yet, so nothing can be verified.
      assertThat(attack(attacker, saslId, target)).isEqualTo(Errors.ILLEGAL_GENERATION);
      assertThatThrownBy(() -> sendOffset(sasl, "", 2)).isInstanceOf(CommitFailedException.class);
      sasl.abortTransaction();
      proxies.get(groupCoordinator - 1).awaitOutput("Describe on the tenant's transactional IDs");

      cluster.allow(discoveryUser, TRANSACTIONAL_IDS, AclOperation.DESCRIBE);
      sendOffset(sasl, "", 3);
      sasl.commitTransaction();
      assertThat(attack(attacker, saslId, target)).isEqualTo(Errors.INVALID_PRODUCER_ID_MAPPING);

      sendOffset(plaintext, "", 4);
      plaintext.commitTransaction();
      victim.commitTransaction();
    }
    assertThat(stableOffset(cluster, B)).isEqualTo(1);
    assertThat(stableOffset(cluster, A)).isEqualTo(3);
    assertThat(stableOffset(cluster, C + "x.")).isEqualTo(4);
  }

  @SuppressWarnings("removal") // The group has no consumer that could provide the metadata.
  private static void sendOffset(KafkaProducer<?, ?> producer, String prefix, long offset) {
    producer.beginTransaction();
    producer.sendOffsetsToTransaction(
        Map.of(new TopicPartition(prefix + "orders", 0), new OffsetAndMetadata(offset)),
        new ConsumerGroupMetadata(prefix + "readers"));
  }

  private static long stableOffset(SecuredCluster cluster, String prefix) throws Exception {
    var options = new ListConsumerGroupOffsetsOptions().requireStable(true);
    var partition = new TopicPartition(prefix + "orders", 0);
    return await()
        .atMost(JavaClients.TIMEOUT)
        .until(
            () ->
                JavaClients.getResult(
                    cluster
                        .admin()
                        .listConsumerGroupOffsets(prefix + "readers", options)
                        .partitionsToOffsetAndMetadata()),
            offsets -> offsets.get(partition) != null)
        .values()
        .iterator()
        .next()
        .offset();
  }

  private static Errors attack(
      RawKafkaClient client, String transactionalId, TransactionDescription target)
      throws IOException {
    var topic =
        new TxnOffsetCommitRequestTopic()
            .setName("orders")
            .setPartitions(List.of(new TxnOffsetCommitRequestPartition().setCommittedOffset(9)));
    var request =
        new TxnOffsetCommitRequestData()
            .setTransactionalId(transactionalId)
            .setGroupId("readers")
            .setProducerId(target.producerId())
            .setProducerEpoch((short) (target.producerEpoch() + 1))
            .setTopics(List.of(topic));
    var response = (TxnOffsetCommitResponseData) client.sendAndReceive(request, (short) 3);
    assertThat(response.topics().getFirst().name()).isEqualTo("orders");
    return Errors.forCode(response.topics().getFirst().partitions().getFirst().errorCode());
  }

  private static String idWithOtherCoordinator(SecuredCluster cluster, String prefix, int broker)
      throws IOException {
    for (int i = 0; i < 10; i++) {
      if (findCoordinator(cluster, CoordinatorType.TRANSACTION, prefix + "app" + i) != broker) {
        return "app" + i;
      }
    }
    throw new AssertionError("Broker " + broker + " coordinates every transaction");
  }

  private static int findCoordinator(SecuredCluster cluster, CoordinatorType type, String key)
      throws IOException {
    var request = new FindCoordinatorRequestData().setKeyType(type.id()).setKey(key);
    var broker = EmbeddedProxy.parseEndpoints(cluster.kafka().bootstrapServers()).getFirst();
    try (var client = new RawKafkaClient(broker)) {
      return await()
          .atMost(JavaClients.TIMEOUT)
          .until(
              () -> (FindCoordinatorResponseData) client.sendAndReceive(request, (short) 3),
              response -> response.errorCode() == Errors.NONE.code())
          .nodeId();
    }
  }

  private RawKafkaClient login(int broker, String user) throws IOException {
    var client = new RawKafkaClient(new Endpoint("127.0.0." + broker, saslPort + broker));
    client.sendAndReceive(new SaslHandshakeRequestData().setMechanism("PLAIN"), (short) 1);
    var token = ("\0" + user + "\0" + SecuredCluster.PASSWORD).getBytes(StandardCharsets.UTF_8);
    client.sendAndReceive(new SaslAuthenticateRequestData().setAuthBytes(token), (short) 2);
    return client;
  }

  /** Starts the process that listens on the address that all of them advertise for a broker. */
  private SluiceProcess startProxy(SecuredCluster cluster, int broker, String discoveryUser)
      throws IOException {
    var gateway =
        """
        { name: plain, portIdentifiesNode: { bootstrapAddress: "127.0.0.%d:%d", \
        bindAddress: "127.0.0.%1$d", advertisedBrokerAddressPattern: "127.0.0.$(nodeId)", \
        nodeIdRanges: [{ name: brokers, start: 1, end: 3 }] } }""";
    var config =
        """
        management: { port: %d }
        filterDefinitions:
          - { name: a, type: TopicPrefix, timeout: 60s, config: { prefix: "%s" } }
          - { name: c, type: TopicPrefix, timeout: 60s, config: { prefix: "%s" } }
          - { name: x, type: TopicPrefix, timeout: 60s, config: { prefix: "x." } }
        virtualClusters:
          - name: a
            targetCluster:
              bootstrapServers: "%s"
              tls: { trust: { storeFile: '%s' } }
              discovery: { propertiesFile: '%s' }
            filters: [a]
            gateways: [%s]
          - name: c
            targetCluster: { bootstrapServers: "%s" }
            filters: [x, c] # The lookups of x must pass through c.
            gateways: [%s]
        """
            .formatted(
                saslPort + 7 + broker,
                A,
                C,
                cluster.bootstrapServers(),
                cluster.caCertificate(),
                cluster.writeProperties(cluster.clientConfig(discoveryUser)),
                gateway.formatted(broker, saslPort),
                cluster.kafka().bootstrapServers(),
                gateway.formatted(broker, plaintextPort));
    var file = Files.writeString(directory.resolve("proxy-" + broker + ".yaml"), config);
    return SluiceProcess.start("proxy", "-c", file.toString());
  }
}
