// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.availability;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.audit.config.AuditRunId;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.RawKafkaClient;
import dev.sluice.integration.fixture.SecuredCluster;
import dev.sluice.integration.fixture.SharedClusterExtension;
import dev.sluice.localcluster.LocalCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Replaces proxy processes under load. Each test writes a timeline and all logs to a directory in
 * {@code target/high-availability}.
 */
@ExtendWith(SharedClusterExtension.class)
class HighAvailabilityIT {

  @Test
  @Tag("integration")
  void shouldNotLoseRecordsWhenInstancesAreReplaced(LocalCluster kafka) throws Exception {
    var target = new TargetCluster.Plaintext(kafka);
    try (var proxies = ProxyDeployment.loadBalanced("no-delay", target, Duration.ZERO);
        var load = new ClientLoad(proxies)) {
      proxies.start();
      load.start("java-idempotent,java-classic", KafkaVersion.V4_4);

      // Each step moves the clients to the instance that the next one replaces.
      proxies.replace(0, "TERM");
      load.awaitProgress();
      proxies.replace(1, "KILL");
      load.awaitProgress();
      long earlierFailures = proxies.failedLoadBalancerAttempts();
      proxies.takeOver();
      load.awaitProgress();

      assertThat(proxies.failedLoadBalancerAttempts())
          .as("connections refused during the take-over")
          .isEqualTo(earlierFailures);
      AcceptanceCriteria.assertAfterCrash(load.finish());
    }
  }

  @Test
  @Tag("acceptance")
  void shouldKeepServingThroughFailedAndSuccessfulTakeOvers(LocalCluster kafka) throws Exception {
    var target = new TargetCluster.Plaintext(kafka);
    try (var proxies = ProxyDeployment.single("take-over", target);
        var load = new ClientLoad(proxies)) {
      proxies.start();
      load.start("java-acks0,java-idempotent,java-classic,aiokafka", KafkaVersion.V4_4);

      var probe = new ConnectionProbe(proxies.timeline());
      try (probe) {
        var pause = Duration.ofMillis(20);
        probe.start("gateway", pause, connectToNextPort(proxies));
        probe.start("management port", pause, () -> proxies.managementGet(0, "/livez"));
        assertFailedTakeOverClosesNoConnection(proxies, load);
        for (int i = 0; i < 2; i++) {
          proxies.takeOver();
          load.awaitProgress();
        }
      }

      assertThat(probe.failures()).isEmpty();
      assertThat(proxies.forcedConnectionsByDrain()).containsExactly(0L, 0L);
      AcceptanceCriteria.assertAfterPlannedReplacement(load.finish());
    }
  }

  @Test
  @Tag("acceptance")
  void shouldKeepConnectionsToUnreadyInstanceAndSurviveItsCrash(LocalCluster kafka)
      throws Exception {
    var target = new TargetCluster.Plaintext(kafka);
    try (var proxies = ProxyDeployment.loadBalanced("crash", target, Duration.ofHours(1));
        var load = new ClientLoad(proxies)) {
      proxies.start();
      load.start("all", KafkaVersion.V4_4);

      proxies.beginShutdownDelay(0);
      load.awaitProgress();
      assertThat(load.disconnects()).as("disconnects during the shutdown delay").isZero();
      // The first crash moves all clients to the second instance.
      for (int instance = 0; instance < 2; instance++) {
        proxies.replace(instance, "KILL");
        load.awaitProgress();
      }

      assertThat(load.disconnects()).as("disconnects after the crashes").isPositive();
      AcceptanceCriteria.assertAfterCrash(load.finish());
    }
  }

  @Nested
  @Tag("acceptance")
  class WithTlsAndSasl {

    private static TargetCluster.Secured target;

    @BeforeAll
    static void startCluster(@TempDir Path directory) throws Exception {
      var cluster =
          SecuredCluster.start(
              directory,
              _ -> KafkaVersion.V4_4,
              // Otherwise a busy machine would fence brokers.
              config -> config.withProperty("broker.session.timeout.ms", "120000"));
      target = new TargetCluster.Secured(cluster, directory);
    }

    @AfterAll
    static void stopCluster() {
      target.cluster().close();
    }

    @Test
    void shouldMoveEveryClientWhenInstancesAreReplaced() throws Exception {
      try (var proxies = ProxyDeployment.loadBalanced("replace", target, Duration.ofSeconds(2));
          var load = new ClientLoad(proxies)) {
        proxies.start();
        load.start(
            "java,confluent-kafka,kafka-python,kafkajs,franz-go,sarama,kcat",
            KafkaVersion.V4_4,
            KafkaVersion.V3_9);

        long earlierFailures = proxies.failedLoadBalancerAttempts();
        var probe = new ConnectionProbe(proxies.timeline());
        try (probe) {
          probe.start("gateway", Duration.ofMillis(200), connectToNextPort(proxies));
          for (int instance = 0; instance < 2; instance++) {
            proxies.replace(instance, "TERM");
            load.awaitProgress();
          }
          proxies.takeOver();
          load.awaitProgress();
        }

        assertThat(probe.failures()).isEmpty();
        assertThat(proxies.failedLoadBalancerAttempts())
            .as("connections refused to HAProxy")
            .isEqualTo(earlierFailures);
        assertThat(proxies.forcedConnectionsByDrain()).containsExactly(0L, 0L, 0L);
        AcceptanceCriteria.assertAfterPlannedReplacement(load.finish());
      }
    }

    @Test
    void shouldRouteFirstConnectionAndResumeClientsAfterOnlyInstanceCrashes() throws Exception {
      var topic = AuditRunId.PREFIX + "leaders";
      target.cluster().createTopic(topic);
      try (var proxies = ProxyDeployment.single("restart", target);
          var load = new ClientLoad(proxies)) {
        proxies.start();
        assertPortLeadsToBroker(proxies, 3, topic);
        load.start(
            "java-idempotent,java-classic,java-consumer", KafkaVersion.V4_4, KafkaVersion.V3_9);

        proxies.replace(0, "KILL");
        load.awaitProgress();

        AcceptanceCriteria.assertAfterCrash(load.finish());
      }
    }

    /** Only a partition's leader answers ListOffsets, which shows where the connection leads. */
    private static void assertPortLeadsToBroker(ProxyDeployment proxies, int nodeId, String topic)
        throws IOException {
      var partition =
          new ListOffsetsRequestData.ListOffsetsPartition()
              .setPartitionIndex(nodeId - 1)
              .setTimestamp(ListOffsetsRequest.LATEST_TIMESTAMP);
      var request =
          new ListOffsetsRequestData()
              .setReplicaId(ListOffsetsRequest.CONSUMER_REPLICA_ID)
              .setTopics(
                  List.of(
                      new ListOffsetsRequestData.ListOffsetsTopic()
                          .setName(topic)
                          .setPartitions(List.of(partition))));
      try (var client = proxies.connect(nodeId)) {
        target.authenticate(client);
        var response = (ListOffsetsResponseData) client.sendAndReceive(request, (short) 5);
        assertThat(Errors.forCode(response.topics().getFirst().partitions().getFirst().errorCode()))
            .as("ListOffsets on the port of broker %d", nodeId)
            .isEqualTo(Errors.NONE);
      }
    }
  }

  private static ConnectionProbe.Attempt connectToNextPort(ProxyDeployment proxies) {
    var count = new AtomicLong();
    return () -> {
      int nodeId = (int) (count.getAndIncrement() % (ProxyDeployment.BROKERS + 1));
      try (var client = proxies.connect(nodeId)) {
        sendApiVersions(client);
      }
    };
  }

  /** Checks that the clients' connections, and an idle one on each port, stay open. */
  private static void assertFailedTakeOverClosesNoConnection(
      ProxyDeployment proxies, ClientLoad load) throws Exception {
    var idle = new ArrayList<RawKafkaClient>();
    try {
      for (int nodeId = 0; nodeId <= ProxyDeployment.BROKERS; nodeId++) {
        idle.add(proxies.connect(nodeId));
        sendApiVersions(idle.getLast());
      }
      proxies.failTakeOver();
      load.awaitProgress();
      for (var client : idle) {
        sendApiVersions(client);
      }
      assertThat(load.disconnects()).as("disconnects of Java clients").isZero();
    } finally {
      for (var client : idle) {
        client.close();
      }
    }
  }

  private static void sendApiVersions(RawKafkaClient client) throws IOException {
    var _ = client.sendAndReceive(new ApiVersionsRequestData(), (short) 0);
  }
}
