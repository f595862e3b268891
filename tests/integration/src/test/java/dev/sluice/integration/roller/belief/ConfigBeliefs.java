// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller.belief;

import static dev.sluice.integration.fixture.JavaClients.getResult;
import static dev.sluice.integration.roller.belief.BeliefCluster.DEDICATED_BROKER;
import static dev.sluice.integration.roller.belief.BeliefCluster.DEDICATED_CONTROLLER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.integration.fixture.BrokerConfigs;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.OldRecords;
import dev.sluice.integration.fixture.Subprocess;
import dev.sluice.localcluster.ports.LoopbackAliases;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.BrokerIdNotRegisteredException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Sees each family of {@code DynamicConfigSupport} take effect on a running node. What a node
 * reports about itself is no evidence.
 */
abstract class ConfigBeliefs {
  private static final int BROKER = DEDICATED_BROKER;

  private final BeliefCluster cluster;
  private final List<AutoCloseable> cleanups = new ArrayList<>();

  ConfigBeliefs(BeliefCluster cluster) {
    this.cluster = cluster;
  }

  @AfterEach
  void deleteOverrides() throws Exception {
    for (var cleanup : cleanups.reversed()) {
      cleanup.close();
    }
  }

  @Test
  void shouldResizeThreadPools() throws Exception {
    // A broker spreads the partitions of one leader over its fetchers.
    createTopic(List.of(1, BROKER), 8);
    set(
        BROKER,
        Map.of(
            "num.io.threads", "7",
            "num.network.threads", "3",
            "num.replica.fetchers", "2",
            "background.threads", "3"));
    awaitThreads(BROKER, "data-plane-kafka-request-handler-", 7);
    awaitThreads(BROKER, "data-plane-kafka-network-thread-", 3);
    awaitThreads(BROKER, "ReplicaFetcherThread-\\d+-1\"", 2);
    awaitThreads(BROKER, "kafka-scheduler-", 3);
  }

  /** ThreadPoolResizeRule moves a thread count in steps. */
  @Test
  void shouldRejectMoreThanDoubleTheThreads() {
    assertThatThrownBy(() -> set(BROKER, Map.of("num.io.threads", "9")))
        .hasCauseInstanceOf(InvalidRequestException.class);
  }

  /** Sluice halts instead of restarting a node in this state. */
  @Test
  void shouldDropAllOverridesIfThreadCountIsRejectedAtStartup() throws Exception {
    set(BROKER, Map.of("num.io.threads", "7", "log.cleaner.threads", "2"));
    var broker = cluster.kafka().node(BROKER);
    try {
      broker.updateProperties(Map.of("num.io.threads", "3"));
      broker.restart();
      cluster.recover();
      awaitThreads(BROKER, "data-plane-kafka-request-handler-", 3);
      awaitThreads(BROKER, "kafka-log-cleaner-thread-", 1);
    } finally {
      broker.updateProperties(Map.of("num.io.threads", "4"));
      broker.restart();
      cluster.recover();
    }
  }

  @Test
  void shouldRestartLogCleanerWithNewSettings() throws Exception {
    set(BROKER, Map.of("log.cleaner.threads", "2"));
    awaitThreads(BROKER, "kafka-log-cleaner-thread-", 2);
  }

  @Test
  void shouldEnforceConnectionLimits() throws Exception {
    assertLimitsConnections(BROKER, cluster.kafka().node(BROKER).brokerAddress().orElseThrow());
  }

  /**
   * Kafka 3.6 has no requests for a dedicated controller, and Kafka 3.9 knows only the IDs of a
   * static quorum (QuorumController.ConfigResourceExistenceChecker). Sluice then restarts the node.
   */
  @Test
  void shouldUpdateDedicatedControllerOrRejectUpdate() throws Exception {
    try {
      set(DEDICATED_CONTROLLER, Map.of("num.io.threads", "7", "num.network.threads", "3"));
    } catch (ExecutionException e) {
      assertThat(cluster.isAtLeast("4.3")).as("%s", e).isFalse();
      assertThat(e.getCause())
          .isInstanceOfAny(UnsupportedVersionException.class, BrokerIdNotRegisteredException.class);
      return;
    }
    awaitThreads(DEDICATED_CONTROLLER, "data-plane-kafka-request-handler-", 7);
    awaitThreads(DEDICATED_CONTROLLER, "data-plane-kafka-network-thread-", 3);
    var address = cluster.kafka().node(DEDICATED_CONTROLLER).controllerAddress().orElseThrow();
    assertLimitsConnections(DEDICATED_CONTROLLER, address);
    if (cluster.isAtLeast("3.9")) {
      assertElectsUncleanLeader();
    }
  }

  /** The broker's file has {@code log.retention.hours=720}. */
  @Test
  void shouldApplyLogDefaultAndKeepRetentionFromKafka39() throws Exception {
    var records = OldRecords.produce(cluster.clients(), BROKER);
    String topic = createTopic(List.of(BROKER), 1);
    assertThatThrownBy(() -> produceLargeRecord(topic))
        .hasCauseInstanceOf(RecordTooLargeException.class);
    set(
        BROKER,
        Map.of("num.io.threads", "5", "max.connections", "999", "log.cleaner.threads", "2"));
    assertThat(records.surviveRetentionCheck()).as("after the other families").isTrue();

    set(BROKER, Map.of("message.max.bytes", "3000000"));

    await()
        .atMost(JavaClients.TIMEOUT)
        .ignoreExceptions()
        .untilAsserted(() -> produceLargeRecord(topic));
    assertThat(records.surviveRetentionCheck()).isEqualTo(cluster.isAtLeast("3.9"));
  }

  /** The active controller, not a broker, reads this log default. */
  private void assertElectsUncleanLeader() throws Exception {
    String topic = createTopic(List.of(BROKER, 1), 1);
    for (int id : List.of(1, 2, DEDICATED_CONTROLLER)) {
      set(id, Map.of("unclean.leader.election.enable", "true"));
    }
    cluster.kafka().node(1).stop();
    await()
        .atMost(JavaClients.TIMEOUT)
        .ignoreExceptions()
        .until(() -> inSyncReplicas(topic).equals(List.of(BROKER)));
    cluster.kafka().node(BROKER).stop();
    cluster.kafka().node(1).start();
    await()
        .atMost(JavaClients.TIMEOUT)
        .ignoreExceptions()
        .until(() -> inSyncReplicas(topic).equals(List.of(1)));
    cluster.recover();
  }

  private List<Integer> inSyncReplicas(String topic) throws Exception {
    var topics = getResult(cluster.admin().describeTopics(Set.of(topic)).allTopicNames());
    var partition = topics.values().iterator().next().partitions().getFirst();
    return partition.isr().stream().map(node -> node.id()).toList();
  }

  private void assertLimitsConnections(int nodeId, String address) throws Exception {
    assumeTrue(LoopbackAliases.exist(), "needs the address 127.0.0.2");
    assertThat(answers(address)).isTrue();
    set(
        nodeId,
        Map.of(
            "max.connections.per.ip", "0", "max.connections.per.ip.overrides", "127.0.0.1:9999"));
    await().atMost(JavaClients.TIMEOUT).until(() -> !answers(address));
  }

  /** Sends ApiVersions from another address than the one that the cluster's nodes use. */
  private static boolean answers(String address) throws IOException {
    var source = InetAddress.getByName("127.0.0.2");
    try (var socket = new Socket(Utils.getHost(address), Utils.getPort(address), source, 0)) {
      socket.getOutputStream().write(new byte[] {0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 1, -1, -1});
      return socket.getInputStream().read() >= 0;
    } catch (SocketException _) {
      return false;
    }
  }

  private void produceLargeRecord(String topic) throws Exception {
    var config = Map.<String, Object>of("max.request.size", 4_000_000, "acks", "1");
    try (var producer = cluster.clients().producer(config)) {
      producer
          .send(new ProducerRecord<>(topic, "x".repeat(2_000_000)))
          .get(JavaClients.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }
  }

  private String createTopic(List<Integer> replicas, int partitions) throws Exception {
    String topic = "config-" + UUID.randomUUID();
    var assignment = new HashMap<Integer, List<Integer>>();
    for (int partition = 0; partition < partitions; partition++) {
      assignment.put(partition, replicas);
    }
    getResult(cluster.admin().createTopics(List.of(new NewTopic(topic, assignment))).all());
    cleanups.add(() -> getResult(cluster.admin().deleteTopics(List.of(topic)).all()));
    return topic;
  }

  private void set(int nodeId, Map<String, String> values) throws Exception {
    Admin admin = nodeId == DEDICATED_CONTROLLER ? controllerClient() : cluster.admin();
    BrokerConfigs.set(admin, nodeId, values);
    cleanups.add(() -> BrokerConfigs.delete(admin, nodeId, values.keySet()));
  }

  private Admin controllerClient() {
    var admin =
        Admin.create(Map.of("bootstrap.controllers", cluster.kafka().controllerBootstrapServers()));
    cleanups.add(admin);
    return admin;
  }

  private void awaitThreads(int nodeId, String namePattern, long count) {
    var jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
    var command = List.of(jcmd, Long.toString(cluster.kafka().node(nodeId).pid()), "Thread.print");
    var name = Pattern.compile("(?m)^\"" + namePattern);
    await(namePattern)
        .atMost(JavaClients.TIMEOUT)
        .until(
            () -> name.matcher(Subprocess.run(command, "").output()).results().count(),
            found -> found == count);
  }
}
