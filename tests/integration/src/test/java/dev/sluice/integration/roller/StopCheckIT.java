// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller;

import static dev.sluice.integration.fixture.JavaClients.getResult;
import static dev.sluice.integration.fixture.RollTestHarness.ROLL_TIMEOUT;
import static dev.sluice.integration.roller.WatchedCluster.eventually;
import static dev.sluice.localcluster.config.ProcessRole.BROKER;
import static dev.sluice.localcluster.config.ProcessRole.CONTROLLER;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.RollTestHarness;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.CommandPlatformConfig;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.LocalNode;
import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.localcluster.config.LocalNodeConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.QuorumInfo;
import org.apache.kafka.common.Uuid;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Tests that the safety rules apply to a node whose role Kafka reports in a misleading way. Nodes 1
 * to 3 are combined, and node 4 is a broker.
 */
@Tag("acceptance")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Execution(ExecutionMode.SAME_THREAD)
@SuppressWarnings("NullAway.Init")
class StopCheckIT {

  private static final String LISTENER = "ADMIN";
  private static final int BLOCKED = 3;

  @TempDir private Path dir;
  private LocalCluster kafka;
  private Admin admin;

  private record Result(int status, String output) {}

  @BeforeAll
  void startCluster() throws Exception {
    var combined = Set.of(BROKER, CONTROLLER);
    var nodes =
        List.of(
            new LocalNodeConfig(1, combined),
            new LocalNodeConfig(2, combined),
            new LocalNodeConfig(3, combined),
            new LocalNodeConfig(4, Set.of(BROKER)));
    kafka = LocalCluster.start(LocalClusterConfig.of(nodes).withListener(LISTENER, "PLAINTEXT"));
    admin = new JavaClients(kafka.bootstrapServers()).admin();
  }

  @BeforeEach
  void startStoppedNodes() throws Exception {
    kafka.nodes().forEach(LocalNode::start);
    kafka.awaitReady(LocalCluster.START_TIMEOUT);
  }

  @AfterAll
  void stopCluster() {
    admin.close();
    kafka.close();
  }

  @Test
  void shouldBlockBrokersThatLackListenerOfSluice() throws Exception {
    removeListener(kafka.node(3));
    removeListener(kafka.node(4));
    kafka.awaitReady(LocalCluster.START_TIMEOUT);
    var pair =
        new NewTopic("payments", Map.of(0, List.of(3, 4)))
            .configs(Map.of("min.insync.replicas", "1"));
    eventually(() -> assertThat(getResult(admin.describeCluster().nodes())).hasSize(4));
    getResult(admin.createTopics(List.of(pair)).all());
    // A broker that has this later topic also knows the first one.
    String everywhere = new JavaClients(kafka.bootstrapServers()).createTopic(1, 4);
    try {
      String servers = kafka.bootstrapServers(LISTENER);
      String configured = CommandPlatformConfig.yaml(kafka, dir);
      String discovered = configured.substring(0, configured.indexOf("nodes:"));
      String asController = discovered + "nodes: [{ id: 3, roles: [controller] }]\n";
      var softly = new SoftAssertions();

      for (String config : List.of(configured, discovered, asController)) {
        Result result = roll(servers, config, "check", "--node=3");
        softly.assertThat(result.status()).as(result.output()).isEqualTo(BLOCKED);
        softly.assertThat(result.output()).contains("a listener that every broker has");
      }
      Result dedicated = roll(servers, discovered, "check", "--node=4");
      softly.assertThat(dedicated.status()).as(dedicated.output()).isEqualTo(BLOCKED);
      softly.assertThat(dedicated.output()).contains("a listener that every broker has");
      softly
          .assertThat(roll(servers, "", "plan", "--reason=a test").output())
          .containsPattern("(?m)^3 .*(broker,controller|controller,broker) ")
          .containsPattern("(?m)^4 .* broker ");

      // The remedy works.
      awaitAllowed(kafka.bootstrapServers(), configured, 3);

      kafka.node(4).stop();
      Result lastInSync = roll(servers, configured, "check", "--node=3");
      softly.assertThat(lastInSync.status()).as(lastInSync.output()).isEqualTo(BLOCKED);
      softly.assertThat(lastInSync.output()).contains("is needed to maintain min ISR");
      softly.assertAll();
    } finally {
      getResult(admin.deleteTopics(List.of(everywhere, pair.name())).all());
    }
  }

  @Test
  void shouldApplyQuorumRuleBeforeAndAfterVoterWithNewDiskIsAddedAgain() throws Exception {
    QuorumInfo quorum = getResult(admin.describeMetadataQuorum().quorumInfo());
    var followers = new ArrayList<>(quorum.voters());
    followers.removeIf(voter -> voter.replicaId() == quorum.leaderId());
    int id = followers.get(0).replicaId();
    int otherId = followers.get(1).replicaId();
    var endpoints = Set.copyOf(requireNonNull(quorum.nodes().get(id)).endpoints());
    String servers = kafka.bootstrapServers();
    String config = CommandPlatformConfig.yaml(kafka, dir);

    Uuid newDirectory = replaceDisk(kafka.node(id));
    kafka.awaitReady(LocalCluster.START_TIMEOUT);
    assertNeededByQuorum(servers, config, otherId);
    awaitAllowed(servers, config, id);

    getResult(admin.removeRaftVoter(id, followers.get(0).replicaDirectoryId()).all());
    eventually(() -> getResult(admin.addRaftVoter(id, newDirectory, endpoints).all()));
    kafka.node(otherId).stop();
    assertNeededByQuorum(servers, config, id);

    kafka.node(otherId).start();
    awaitAllowed(servers, config, otherId);
  }

  private void assertNeededByQuorum(String servers, String config, int id) {
    // Until the nodes have settled, the check can be blocked for another reason.
    eventually(
        () -> {
          Result result = roll(servers, config, "check", "--node=" + id);
          if (result.status() == 0) {
            throw new IllegalStateException("Allowed to stop: " + result.output());
          }
          assertThat(result.output()).contains("is needed by the quorum");
        });
  }

  private void awaitAllowed(String servers, String config, int id) throws Exception {
    Result result = roll(servers, config, "check", "--node=" + id, "--wait=5m");
    assertThat(result.status()).as(result.output()).isZero();
  }

  private static void removeListener(LocalNode node) {
    var changes = new HashMap<String, String>();
    for (String key : List.of("listeners", "advertised.listeners")) {
      String listeners = node.properties().getProperty(key);
      changes.put(key, listeners.replaceFirst("," + LISTENER + "://[^,]+", ""));
    }
    node.updateProperties(changes);
    node.restart();
  }

  /** Restarts a node with an empty, formatted directory, and returns the directory's ID. */
  private static Uuid replaceDisk(LocalNode node) throws IOException {
    node.stop();
    Path data = Path.of(node.properties().getProperty("log.dirs"));
    Path meta = data.resolve("meta.properties");
    Uuid directoryId = Uuid.randomUuid();
    String formatted =
        Files.readString(meta).replaceFirst("directory.id=.*", "directory.id=" + directoryId);
    try (var paths = Files.walk(data)) {
      for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(path);
      }
    }
    Files.createDirectories(data);
    Files.writeString(meta, formatted);
    node.start();
    return directoryId;
  }

  /** Runs a command with a state directory of its own, so that it remembers no nodes. */
  private Result roll(String servers, String config, String... command) throws Exception {
    Path work = Files.createTempDirectory(dir, "roll");
    Path file = work.resolve("roll.yaml");
    Files.writeString(file, config + RollTestHarness.PLAN_POLICY + "stateDir: state\n");
    var arguments = new ArrayList<>(List.of("roll"));
    arguments.addAll(List.of(command));
    arguments.addAll(List.of("-c", file.toString(), "--bootstrap-server=" + servers));
    try (var process = SluiceProcess.start(arguments.toArray(String[]::new))) {
      return new Result(process.awaitExit(ROLL_TIMEOUT), process.output());
    }
  }
}
