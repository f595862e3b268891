// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller.belief;

import static dev.sluice.integration.fixture.JavaClients.getResult;
import static dev.sluice.integration.roller.belief.BeliefCluster.DEDICATED_BROKER;
import static dev.sluice.integration.roller.belief.BeliefCluster.DEDICATED_CONTROLLER;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.Subprocess;
import dev.sluice.integration.roller.LogRecoveryGate;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.LocalNode;
import dev.sluice.localcluster.ports.FreePorts;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.QuorumInfo;
import org.apache.kafka.clients.admin.QuorumInfo.ReplicaState;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.awaitility.core.ThrowingRunnable;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** How Kafka reports its quorum, its members and their states. */
abstract class QuorumBeliefs {

  private static final String QUOTA = "controller_mutation_rate";

  private final BeliefCluster cluster;
  private final Admin admin;

  QuorumBeliefs(BeliefCluster cluster) {
    this.cluster = cluster;
    this.admin = cluster.admin();
  }

  // QuorumSafety, QuorumStatus and QuotaLockEntries rely on this.
  @Test
  void shouldReportCurrentTimeForLeaderAndListBrokerAsObserver() {
    eventually(
        () -> {
          long beforeMs = System.currentTimeMillis();
          QuorumInfo quorum = describeQuorum();

          assertThat(entry(quorum.voters(), quorum.leaderId()).lastCaughtUpTimestamp().orElse(0))
              .isBetween(beforeMs, System.currentTimeMillis());
          assertThat(quorum.observers())
              .anyMatch(observer -> observer.replicaId() == DEDICATED_BROKER);
        });
  }

  // QuorumSafety and QuorumStatus rely on this.
  @Test
  void shouldIdentifyDynamicVotersByDirectoryAndKeepRemovedOneAsObserver() throws Exception {
    QuorumInfo quorum = describeQuorum();
    if (!cluster.isAtLeast("3.9")) {
      assertThat(quorum.voters())
          .extracting(ReplicaState::replicaDirectoryId)
          .containsOnly(Uuid.ZERO_UUID);
      return;
    }
    int id = quorum.leaderId() == DEDICATED_CONTROLLER ? 1 : DEDICATED_CONTROLLER;
    Uuid directoryId = entry(quorum.voters(), id).replicaDirectoryId();
    var endpoints = Set.copyOf(requireNonNull(quorum.nodes().get(id)).endpoints());
    assertThat(directoryId).isNotEqualTo(Uuid.ZERO_UUID);

    // The node is stopped, so it is not its own fetches that make it an observer.
    cluster.kafka().node(id).stop();
    getResult(admin.removeRaftVoter(id, directoryId).all());
    try {
      eventually(
          () ->
              assertThat(entry(describeQuorum().observers(), id).replicaDirectoryId())
                  .isEqualTo(directoryId));
    } finally {
      cluster.kafka().node(id).start();
      eventually(() -> getResult(admin.addRaftVoter(id, directoryId, endpoints).all()));
    }
  }

  // ClusterMembershipProbe, ReplicaHolders, QuorumStatus and ProcessExits rely on this.
  @Test
  void shouldFenceStoppedBrokerAndStopAdvancingItsTimestamps() throws Exception {
    String topic = cluster.clients().createTopic(1, 3);

    assertThat(cluster.kafka().node(DEDICATED_BROKER).stop().exitStatus()).hasValue(143);

    eventually(
        () -> {
          assertThat(ids(getResult(admin.describeCluster().nodes())))
              .containsExactlyInAnyOrder(1, 2);
          assertThat(ids(describePartition(admin, topic).isr())).containsExactlyInAnyOrder(1, 2);
        });
    var withFenced = new DescribeClusterOptions().includeFencedBrokers(true);
    if (cluster.isAtLeast("4.0")) {
      eventually(
          () ->
              assertThat(getResult(admin.describeCluster(withFenced).nodes()))
                  .anyMatch(node -> node.id() == DEDICATED_BROKER && node.isFenced()));
    } else {
      assertThatThrownBy(() -> getResult(admin.describeCluster(withFenced).nodes()))
          .hasCauseInstanceOf(UnsupportedVersionException.class);
    }
    eventually(
        () -> {
          QuorumInfo quorum = describeQuorum();
          long nowMs = entry(quorum.voters(), quorum.leaderId()).lastFetchTimestamp().orElseThrow();
          // A leader that was elected after the stop does not list the broker at all.
          assertThat(quorum.observers())
              .filteredOn(observer -> observer.replicaId() == DEDICATED_BROKER)
              .allMatch(observer -> observer.lastCaughtUpTimestamp().orElse(0) < nowMs - 2_000);
        });
    getResult(admin.deleteTopics(List.of(topic)).all());
  }

  // ReplicaHolders and NodeDiscovery rely on this.
  @Test
  void shouldOmitBrokersThatLackListenerButNameTheirReplicas() throws Exception {
    String topic = "listener-" + Uuid.randomUuid();
    getResult(admin.createTopics(List.of(new NewTopic(topic, Map.of(0, List.of(1, 2))))).all());
    LocalNode broker = cluster.kafka().node(DEDICATED_BROKER);
    String address = "127.0.0.1:" + FreePorts.allocate();
    var additions =
        Map.of(
            "listeners", ",EXTRA://" + address,
            "advertised.listeners", ",EXTRA://" + address,
            "listener.security.protocol.map", ",EXTRA:PLAINTEXT");
    var changes = new HashMap<String, String>();
    additions.forEach((key, text) -> changes.put(key, broker.properties().getProperty(key) + text));
    byte[] original = Files.readAllBytes(broker.propertiesFile());
    broker.updateProperties(changes);
    broker.restart();

    try (var extra = new JavaClients(address).admin()) {
      cluster.kafka().awaitReady(LocalCluster.START_TIMEOUT);
      var options = new DescribeClusterOptions().includeFencedBrokers(cluster.isAtLeast("4.0"));
      eventually(
          () -> {
            assertThat(ids(getResult(extra.describeCluster(options).nodes())))
                .containsExactly(DEDICATED_BROKER);
            TopicPartitionInfo partition = describePartition(extra, topic);
            assertThat(ids(partition.replicas())).containsExactly(1, 2);
            assertThat(ids(partition.isr())).containsExactlyInAnyOrder(1, 2);
            assertThat(partition.leader()).isNull();
          });
    } finally {
      broker.stop();
      Files.write(broker.propertiesFile(), original);
      getResult(admin.deleteTopics(List.of(topic)).all());
    }
  }

  // AdminClients, ApiVersionsProbe and QuorumLossDetector rely on this.
  @Test
  void shouldNameActiveControllerOnlyOnControllerListener() throws Exception {
    var config =
        Map.<String, Object>of(
            AdminClientConfig.BOOTSTRAP_CONTROLLERS_CONFIG,
            cluster.kafka().controllerBootstrapServers());
    try (var controllers = Admin.create(config)) {
      if (!cluster.isAtLeast("3.7")) {
        assertThatThrownBy(() -> getResult(controllers.describeCluster().controller()))
            .hasCauseInstanceOf(UnsupportedVersionException.class);
        return;
      }
      eventually(
          () ->
              assertThat(getResult(controllers.describeCluster().controller()))
                  .extracting(Node::id)
                  .isEqualTo(describeQuorum().leaderId()));
    }
    eventually(
        () ->
            assertThat(getResult(admin.describeCluster().controller()).id())
                .isEqualTo(DEDICATED_BROKER));
  }

  // KafkaRollLock and QuotaLockEntries rely on this.
  @Test
  void shouldStoreExactTimestampAsQuotaAndShowWritesInOrder() throws Exception {
    var first = lockEntry("host-1/a b");
    var second = lockEntry("host-2");
    double expiryMs = 4_102_444_800_001.0;
    setQuota(first, expiryMs);
    setQuota(second, expiryMs + 1);
    try {
      var seen = new AtomicReference<Map<ClientQuotaEntity, Map<String, Double>>>();
      eventually(
          () -> {
            seen.set(getResult(admin.describeClientQuotas(ClientQuotaFilter.all()).entities()));
            assertThat(seen.get()).containsKey(second);
          });

      assertThat(seen.get())
          .containsEntry(first, Map.of(QUOTA, expiryMs))
          .containsEntry(second, Map.of(QUOTA, expiryMs + 1));
    } finally {
      setQuota(first, null);
      setQuota(second, null);
    }
    eventually(
        () ->
            assertThat(getResult(admin.describeClientQuotas(ClientQuotaFilter.all()).entities()))
                .doesNotContainKeys(first, second));
  }

  // BrokerStateMetricMapper, NodeClassifier and SystemdPlatform rely on this.
  @Test
  void shouldShowLogRecoveryInMetricsAndThreadsAndStayFenced() throws Exception {
    String topic = "recovery-" + Uuid.randomUuid();
    var assignment = Map.of(0, List.of(DEDICATED_BROKER, 1, 2));
    getResult(admin.createTopics(List.of(new NewTopic(topic, assignment))).all());
    JavaClients.awaitTopicOnAllBrokers(admin, topic);
    try (var producer = cluster.clients().producer(Map.of())) {
      JavaClients.produce(producer, topic, 1);
    }
    LocalNode broker = cluster.kafka().node(DEDICATED_BROKER);
    Path logDir = Path.of(broker.properties().getProperty("log.dirs"));
    eventually(() -> assertThat(logDir.resolve(topic + "-0/leader-epoch-checkpoint")).exists());
    broker.kill();

    try (var _ = LogRecoveryGate.startBroker(broker, topic, 1)) {
      eventually(
          () -> {
            JsonNode metrics = readBrokerState(broker);
            assertThat(metrics.path("brokerState").asInt()).isIn(1, 2);
            assertThat(metrics.at("/recoveryState/remainingLogsToRecover").asInt()).isPositive();
            assertThat(ids(getResult(admin.describeCluster().nodes())))
                .doesNotContain(DEDICATED_BROKER);
          });
      String jstack = Path.of(System.getProperty("java.home"), "bin", "jstack").toString();
      assertThat(Subprocess.run(List.of(jstack, Long.toString(broker.pid())), "").output())
          .contains("\"log-recovery-");
    }

    cluster.kafka().awaitReady(LocalCluster.START_TIMEOUT);
    eventually(() -> assertThat(readBrokerState(broker).path("brokerState").asInt()).isEqualTo(3));
    getResult(admin.deleteTopics(List.of(topic)).all());
  }

  /** The node's agent reads the same MBeans as JmxProbe. */
  private static JsonNode readBrokerState(LocalNode broker) throws IOException {
    String port = Files.readString(broker.propertiesFile().resolveSibling("agent.port"));
    URI uri = URI.create("http://127.0.0.1:" + port + "/v1/broker-state");
    try (var body = uri.toURL().openStream()) {
      return new ObjectMapper().readTree(body);
    }
  }

  private static ClientQuotaEntity lockEntry(String owner) {
    return new ClientQuotaEntity(
        Map.of(ClientQuotaEntity.USER, "no-such-user", ClientQuotaEntity.CLIENT_ID, owner));
  }

  private void setQuota(ClientQuotaEntity entity, @Nullable Double value) throws Exception {
    var operations = List.of(new ClientQuotaAlteration.Op(QUOTA, value));
    getResult(
        admin.alterClientQuotas(List.of(new ClientQuotaAlteration(entity, operations))).all());
  }

  private QuorumInfo describeQuorum() throws Exception {
    return getResult(admin.describeMetadataQuorum().quorumInfo());
  }

  private static TopicPartitionInfo describePartition(Admin client, String topic) throws Exception {
    var topics = getResult(client.describeTopics(List.of(topic)).allTopicNames());
    return requireNonNull(topics.get(topic)).partitions().getFirst();
  }

  private static ReplicaState entry(List<ReplicaState> replicas, int id) {
    return replicas.stream()
        .filter(replica -> replica.replicaId() == id)
        .findFirst()
        .orElseThrow(() -> new AssertionError("No entry for node " + id + " in " + replicas));
  }

  private static List<Integer> ids(Collection<Node> nodes) {
    return nodes.stream().map(Node::id).toList();
  }

  private static void eventually(ThrowingRunnable assertion) {
    await()
        .atMost(JavaClients.TIMEOUT)
        .pollDelay(Duration.ZERO)
        .ignoreExceptionsMatching(
            e ->
                e instanceof ExecutionException
                    || e instanceof TimeoutException
                    || e instanceof IOException)
        .untilAsserted(assertion);
  }
}
