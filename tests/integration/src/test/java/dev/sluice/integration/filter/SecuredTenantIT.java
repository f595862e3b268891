// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.filter;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.RawKafkaClient;
import dev.sluice.integration.fixture.RollTestHarness;
import dev.sluice.integration.fixture.SecuredCluster;
import dev.sluice.integration.fixture.SharedSecuredClusters;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.protocol.Endpoint;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.UUID;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs a tenant's clients through a proxy process that has no Kafka credentials. */
@ExtendWith(SharedSecuredClusters.Extension.class)
@Tag("acceptance")
class SecuredTenantIT {
  private static final int RECORDS = 30;
  private static final short FETCH_VERSION = 13;

  private final int managementPort = FreePorts.allocateRange(5);
  private final int port = managementPort + 1;
  @TempDir Path directory;
  private final String prefix = "a-" + UUID.randomUUID() + ".";
  private String user = "";
  private int revision;

  @ParameterizedTest
  @EnumSource(names = {"V3_9", "V4_4"})
  void shouldServeCachedTopicIdsAfterReloadAndRestart(
      KafkaVersion version, SharedSecuredClusters clusters) throws Exception {
    var cluster = clusters.get(version);
    user = cluster.newUser();
    var foreignTopic = "b-" + UUID.randomUUID() + ".orders";
    for (var topic : List.of(prefix + "orders", foreignTopic)) {
      cluster.createTopic(topic);
      cluster.allow(user, SecuredCluster.topic(topic), AclOperation.READ, AclOperation.WRITE);
    }
    cluster.allow(user, SecuredCluster.group(prefix + "readers"), AclOperation.READ);
    var own = topicId(cluster, prefix + "orders");
    var foreign = topicId(cluster, foreignTopic);
    var config = new HashMap<String, Object>(cluster.clientConfig(user));
    config.put("security.protocol", "SASL_PLAINTEXT");
    config.put("group.protocol", version == KafkaVersion.V3_9 ? "classic" : "consumer");
    config.put("enable.auto.commit", "false");
    var clients = new JavaClients("127.0.0.1:" + port);
    var proxy = startProxy(cluster);
    try {
      checkIdsWithEmptyCache(cluster, own, foreign);
      try (var producer = clients.producer(config);
          var consumer = clients.consumer("readers", config)) {
        consumer.subscribe(List.of("orders"));
        for (int round = 0; round < 3; round++) {
          if (round == 1) {
            reload(cluster);
          } else if (round == 2) {
            proxy.signal("KILL");
            proxy.awaitExit();
            proxy.close();
            proxy = startProxy(cluster);
          }
          JavaClients.produce(producer, "orders", RECORDS);
          assertThat(JavaClients.consume(consumer, RECORDS))
              .hasSize(RECORDS)
              .doesNotHaveDuplicates();
          consumer.commitSync();
          assertThat(proxy.output()).doesNotContain("filter 'prefix'");
        }
      }
    } finally {
      proxy.close();
    }
  }

  /** Acts as a client that got its metadata from another proxy instance, and never retries. */
  private void checkIdsWithEmptyCache(SecuredCluster cluster, Uuid own, Uuid foreign)
      throws Exception {
    try (var bootstrap = login(port)) {
      bootstrap.sendAndReceive(new MetadataRequestData(), (short) 12); // Brokers only, no topics.
    }
    try (var client = login(port + 1)) {
      assertThat(
              partitionError(
                  client.sendAndReceive(TenantIsolationIT.fetchRequest(foreign), FETCH_VERSION)))
          .isEqualTo(Errors.UNKNOWN_TOPIC_ID);
      assertThat(
              partitionError(
                  client.sendAndReceive(TenantIsolationIT.fetchRequest(own), FETCH_VERSION)))
          .isEqualTo(Errors.NONE);

      // A partition with an error is in every response of a session, although no request names it.
      var full = TenantIsolationIT.fetchRequest(own).setSessionEpoch(0);
      full.topics().getFirst().partitions().getFirst().setFetchOffset(1000);
      int session = ((FetchResponseData) client.sendAndReceive(full, FETCH_VERSION)).sessionId();
      reload(cluster);
      var incremental = new FetchRequestData().setSessionId(session).setSessionEpoch(1);
      assertThat(partitionError(client.sendAndReceive(incremental, FETCH_VERSION)))
          .isEqualTo(Errors.OFFSET_OUT_OF_RANGE);
    }
  }

  private static Errors partitionError(ApiMessage response) {
    return Errors.forCode(
        ((FetchResponseData) response).responses().getFirst().partitions().getFirst().errorCode());
  }

  private static Uuid topicId(SecuredCluster cluster, String name) throws Exception {
    return requireNonNull(
            JavaClients.getResult(cluster.admin().describeTopics(List.of(name)).allTopicNames())
                .get(name))
        .topicId();
  }

  private RawKafkaClient login(int port) throws IOException {
    var client = new RawKafkaClient(new Endpoint("127.0.0.1", port));
    client.sendAndReceive(new SaslHandshakeRequestData().setMechanism("PLAIN"), (short) 1);
    client.sendAndReceive(
        new SaslAuthenticateRequestData()
            .setAuthBytes(
                ("\0" + user + "\0" + SecuredCluster.PASSWORD).getBytes(StandardCharsets.UTF_8)),
        (short) 2);
    return client;
  }

  private void reload(SecuredCluster cluster) throws Exception {
    writeConfig(cluster);
    assertThat(
            RollTestHarness.runSluice(
                List.of("reload", "--management-url", "http://127.0.0.1:" + managementPort)))
        .contains("Reload applied");
  }

  private SluiceProcess startProxy(SecuredCluster cluster) throws IOException {
    var process = SluiceProcess.start("proxy", "-c", writeConfig(cluster).toString());
    process.awaitOutput("serving");
    return process;
  }

  /** Changes the audit filter every time, so that a reload recreates the filters in place. */
  private Path writeConfig(SecuredCluster cluster) throws IOException {
    return Files.writeString(
        directory.resolve("proxy.yaml"),
        """
        management: { port: %d }
        reload: { watch: false }
        filterDefinitions:
          - { name: prefix, type: TopicPrefix, timeout: 60s, config: { prefix: "%s" } }
          - { name: audit, type: AuditLog, timeout: %ds }
        virtualClusters:
          - name: a
            targetCluster:
              bootstrapServers: "%s"
              tls: { trust: { storeFile: '%s' } }
            filters: [prefix, audit]
            gateways:
              - name: plain
                portIdentifiesNode:
                  bootstrapAddress: "127.0.0.1:%d"
                  nodeIdRanges: [{ name: brokers, start: 1, end: 3 }]
        """
            .formatted(
                managementPort,
                prefix,
                60 + revision++,
                cluster.bootstrapServers(),
                cluster.caCertificate(),
                port));
  }
}
