// SPDX-License-Identifier: Apache-2.0
package dev.sluice.localcluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.localcluster.config.LocalNodeConfig;
import dev.sluice.localcluster.config.ProcessRole;
import dev.sluice.localcluster.ports.ListenerProbe;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayNameGeneration;
import org.junit.jupiter.api.DisplayNameGenerator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests a shared cluster of three nodes, which are restored before each test. */
@DisplayNameGeneration(DisplayNameGenerator.ReplaceUnderscores.class)
@Timeout(value = 4, unit = TimeUnit.MINUTES)
@Tag("acceptance")
class LocalClusterTest {

  private static final Duration READY_TIMEOUT = LocalCluster.START_TIMEOUT;

  /** Node 3 is only a broker, so it starts after an election, and stopping it causes none. */
  private static final LocalClusterConfig CONFIG =
      LocalClusterConfig.of(
          List.of(
              new LocalNodeConfig(1, Set.of(ProcessRole.values())),
              new LocalNodeConfig(2, Set.of(ProcessRole.values())),
              new LocalNodeConfig(3, Set.of(ProcessRole.BROKER))));

  private static LocalCluster cluster;

  @BeforeAll
  static void startCluster() throws Exception {
    cluster = LocalCluster.start(CONFIG);
  }

  @AfterAll
  static void stopCluster() {
    if (cluster != null) {
      cluster.close();
      assertThat(cluster.dir()).doesNotExist();
    }
  }

  @BeforeEach
  void restoreNodes() throws Exception {
    for (LocalNode node : cluster.nodes()) {
      node.resume();
      node.start();
    }
    cluster.awaitReady(READY_TIMEOUT);
  }

  @Test
  void shouldStopPausedNodeWithSigterm() {
    cluster.node(3).pause();

    var stopped = cluster.node(3).stop();

    assertThat(stopped.alive()).isFalse();
    assertThat(stopped.exitStatus()).hasValue(128 + 15);
    assertThat(cluster.node(3).lastLogLines(400))
        .anyMatch(line -> line.contains("BrokerServer id=3] shut down completed"));
  }

  @Test
  void shouldRecoverKilledNode() throws Exception {
    var topic = TopicFixture.create(cluster, "killed").produce(20);

    var killed = cluster.node(3).kill();
    assertThat(killed.alive()).isFalse();
    assertThat(killed.exitStatus()).hasValue(128 + 9);

    cluster.node(3).start();
    cluster.awaitReady(READY_TIMEOUT);
    assertThat(topic.consume(20)).isEqualTo(TopicFixture.expectedValues(20));
  }

  @Test
  void shouldNotRespondWhilePaused() throws Exception {
    var node = cluster.node(3);
    String address = node.brokerAddress().orElseThrow();

    assertThat(node.pause().paused()).isTrue();
    assertThat(node.isAlive()).isTrue();
    assertThat(ListenerProbe.isResponding(address)).isFalse();

    assertThat(node.resume().paused()).isFalse();
    cluster.awaitReady(READY_TIMEOUT);
    await().atMost(READY_TIMEOUT).until(() -> ListenerProbe.isResponding(address));
  }

  @Test
  void shouldIgnoreSigint() throws Exception {
    long nodePid = cluster.node(1).pid();
    for (long pid : List.of(nodePid, cluster.supervisorPid())) {
      Process kill = new ProcessBuilder("/bin/sh", "-c", "kill -INT " + pid).start();
      assertThat(kill.waitFor()).isZero();
    }

    assertThat(cluster.node(3).pause().paused())
        .as("the supervisor still handles commands")
        .isTrue();
    assertThat(cluster.node(3).resume().paused()).isFalse();
    assertThat(cluster.node(1).pid()).isEqualTo(nodePid);
    assertThat(cluster.node(1).isAlive()).isTrue();
  }

  @Test
  void shouldApplyPropertiesAndKeepRecordsOnRestart() throws Exception {
    var node = cluster.node(3);
    var topic = TopicFixture.create(cluster, "restarted").produce(20);
    var before = node.status();
    assertThat(before.isOutdated()).isFalse();

    node.updateProperties(Map.of("message.max.bytes", "654321"));
    assertThat(node.status().isOutdated()).isTrue();

    var after = node.restart();
    cluster.awaitReady(READY_TIMEOUT);
    assertThat(after.startCount()).isEqualTo(before.startCount() + 1);
    assertThat(after.pid()).isNotEqualTo(before.pid());
    assertThat(after.startedAt()).isAfter(before.startedAt());
    assertThat(node.status().isOutdated()).isFalse();
    assertThat(describeConfig(3, "message.max.bytes")).isEqualTo("654321");
    assertThat(describeConfig(1, "message.max.bytes")).isNotEqualTo("654321");
    assertThat(topic.consume(20)).isEqualTo(TopicFixture.expectedValues(20));
  }

  @Test
  void shouldAttachByDirectory() throws Exception {
    try (var attached = LocalCluster.attach(cluster.dir())) {
      assertThat(attached.clusterId()).isEqualTo(cluster.clusterId());
      assertThat(attached.bootstrapServers()).isEqualTo(cluster.bootstrapServers());
      assertThat(attached.node(1).roles()).containsExactlyInAnyOrder(ProcessRole.values());

      assertThat(attached.node(3).pause().paused()).isTrue();
      assertThat(cluster.node(3).status().paused()).isTrue();
      assertThat(attached.node(3).resume().paused()).isFalse();
      attached.awaitReady(READY_TIMEOUT);
    }
    assertThat(cluster.statuses()).hasSize(3).allMatch(ProcessStatus::alive);
  }

  @Test
  void shouldRejectInvalidToken() throws Exception {
    var addressFile = cluster.dir().resolve("supervisor.properties");
    var address = SupervisorAddress.read(addressFile);
    var unauthorizedClient =
        new SupervisorClient(new SupervisorAddress(address.port(), "guessed", address.pid()));

    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(addressFile)))
        .isEqualTo("rw-------");
    assertThatThrownBy(unauthorizedClient::statuses)
        .isInstanceOf(UncheckedIOException.class)
        .hasRootCauseMessage("Unexpected response to 'facts -1 0': (empty)");
  }

  @Test
  void shouldRejectUnknownNodeId() {
    var client =
        new SupervisorClient(
            SupervisorAddress.read(cluster.dir().resolve("supervisor.properties")));

    assertThatThrownBy(() -> client.send(SupervisorCommand.START, 77, Duration.ZERO))
        .hasRootCauseMessage("Unexpected response to 'start 77 0': failed Unknown node ID 77");
  }

  @Test
  void shouldEnableAllGroupTypes() throws Exception {
    try (Admin admin = Admin.create(TopicFixture.clientConfig(cluster))) {
      var features = admin.describeFeatures().featureMetadata().get(60, TimeUnit.SECONDS);

      assertThat(features.finalizedFeatures())
          .containsKeys("group.version", "share.version", "streams.version", "transaction.version");
    }
  }

  @Test
  void shouldUseReplicationFactorThreeAndMinIsrTwo() throws Exception {
    assertThat(describeConfig(1, "default.replication.factor")).isEqualTo("3");
    assertThat(describeConfig(1, "offsets.topic.replication.factor")).isEqualTo("3");
    assertThat(describeConfig(1, "min.insync.replicas")).isEqualTo("2");
  }

  private static String describeConfig(int id, String name) throws Exception {
    var broker = new ConfigResource(ConfigResource.Type.BROKER, Integer.toString(id));
    try (Admin admin = Admin.create(TopicFixture.clientConfig(cluster))) {
      var configs = admin.describeConfigs(List.of(broker)).all().get(60, TimeUnit.SECONDS);
      return Objects.requireNonNull(configs.get(broker)).get(name).value();
    }
  }
}
