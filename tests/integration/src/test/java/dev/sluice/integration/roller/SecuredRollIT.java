// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller;

import static dev.sluice.integration.fixture.RollTestHarness.ROLL_TIMEOUT;
import static dev.sluice.integration.fixture.SecuredCluster.CLUSTER;
import static dev.sluice.integration.fixture.SecuredCluster.topic;
import static org.apache.kafka.common.acl.AclOperation.ALTER;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE_CONFIGS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.MinIsrMonitor;
import dev.sluice.integration.fixture.SecuredCluster;
import dev.sluice.integration.fixture.SecuredRoller;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.ProcessStatus;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.ListConfigResourcesOptions;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * Verifies that the roller restarts no node of a secured cluster unless it can tell that it is
 * safe.
 */
@Tag("integration")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class SecuredRollIT {

  private static final String USER = "roller";

  private SecuredCluster cluster;
  @TempDir private Path directory;

  @BeforeAll
  void startCluster(@TempDir Path clusterDirectory) throws Exception {
    cluster = SecuredCluster.start(clusterDirectory, KafkaVersion.V4_4);
    cluster.allow(USER, CLUSTER, ALTER, DESCRIBE_CONFIGS);
    new SecuredRoller(cluster, clusterDirectory, USER).grantMinimumAcls();
  }

  @AfterAll
  void stopCluster() {
    cluster.close();
  }

  @Test
  void shouldNotRestartBrokerThatHiddenTopicNeeds() throws Exception {
    var config = cluster.clientConfig(USER);
    try {
      assertHiddenTopicBlocksRestart(cluster, directory);
      assertExit(
          check(cluster.clientConfig("restricted"), "--node=1", "--wait"), 3, "Describe on Topic");
      assertExit(check(config, "--node=1,3"), 3, "payments-0", "may be stopped or in log recovery");
      try (var check = check(config, "--wait", "--node=1")) {
        check.awaitOutput("payments-0");
        cluster.kafka().node(3).start();
        assertThat(check.awaitExit(ROLL_TIMEOUT)).as(check.output()).isZero();
        assertThat(check.stdout()).contains("Node 1 can be stopped now.");
      }
    } finally {
      cluster.kafka().node(3).start();
      cluster.kafka().awaitReady(LocalCluster.START_TIMEOUT);
    }
  }

  @Test
  void shouldNotRestartControllerWhenBrokersRejectCredentials() throws Exception {
    var before = cluster.kafka().statuses();
    var roller =
        new SecuredRoller(cluster, directory, USER).useControllerListener().brokerPassword("wrong");
    try (var roll = roller.start("run", "--reason", "test", "--verbose")) {
      assertThat(roll.awaitExit(ROLL_TIMEOUT)).as(roll.output()).isEqualTo(3);
      assertThat(cluster.kafka().statuses()).isEqualTo(before);
      assertThat(roll.stdout())
          .contains("cannot authenticate with the brokers", "halted: cannot authenticate")
          .doesNotContain("process status");
    }
    assertOutagesAndUnfinishedRollAreReported(roller.brokerPassword(SecuredCluster.PASSWORD));
  }

  @Test
  @Tag("acceptance")
  void shouldStopWaitingOnConnectionErrors() throws Exception {
    assertExit(check(Map.of(), "--node=1", "--wait"), 1, "requires TLS");
    var config = new HashMap<>(cluster.clientConfig(USER));
    var controllers = "--bootstrap-controller=" + cluster.kafka().controllerBootstrapServers();
    assertExit(
        check(config, "--node=1", "--wait", controllers),
        1,
        "does not use TLS",
        "--controller-command-config");
    var wrongPassword = new HashMap<>(cluster.controllerClientConfig(USER));
    wrongPassword.replaceAll((_, value) -> value.replace(SecuredCluster.PASSWORD, "wrong"));
    assertExit(
        check(
            config,
            "--node=1",
            "--wait",
            controllers,
            "--controller-command-config=" + cluster.writeProperties(wrongPassword)),
        1,
        "Cannot discover the controllers: Authentication failed",
        "Check the credentials");
    config.put("sasl.mechanism", "plain");
    assertExit(check(config, "--node=1", "--wait"), 1, "does not offer the sasl.mechanism 'plain'");
    config.put("security.protocol", "SSL");
    assertExit(check(config, "--node=1", "--wait"), 1, "requires SASL. Use SASL_SSL");
    assertExit(
        check(Map.of("security.protocol", "SSL"), "--node=1", "--wait"),
        1,
        "SSL handshake failed",
        "certification path");
  }

  /** The safety checks rely on ListConfigResources to find the topics that ACLs hide. */
  @Test
  void shouldListEveryTopicAsConfigResource() throws Exception {
    var admin = cluster.admin();
    var topic = new NewTopic("configured-by-nobody", Map.of(0, List.of(2)));
    JavaClients.getResult(admin.createTopics(List.of(topic)).all());
    cluster.awaitMetadataPropagation();

    var topics = admin.listTopics(new ListTopicsOptions().listInternal(true)).names();
    var resources =
        admin.listConfigResources(
            Set.of(ConfigResource.Type.TOPIC), new ListConfigResourcesOptions());

    assertThat(JavaClients.getResult(resources.all()))
        .extracting(ConfigResource::name)
        .contains("configured-by-nobody")
        .containsAll(JavaClients.getResult(topics));
  }

  private void assertOutagesAndUnfinishedRollAreReported(SecuredRoller roller) throws Exception {
    JavaClients.getResult(
        cluster.admin().createTopics(List.of(new NewTopic("single", Map.of(0, List.of(1))))).all());
    cluster.awaitMetadataPropagation();
    assertExit(
        roller.start("plan", "--reason=test", "--forbid-outages"),
        3,
        "This plan resumes it",
        "offline: single-0",
        "fewer than 3 voters");
    assertExit(
        roller.start("plan", "--reason=test", "--node=1", "-o=json"),
        0,
        "\"single-0\"",
        "\"not selected\"",
        "\"resumed\" : false");
    var config = cluster.clientConfig(USER);
    assertExit(
        check(config, "--node=1", "--wait", "-o=json"),
        0,
        "\"safe\" : true",
        "\"single-0\"",
        "Cannot connect to the dedicated controllers",
        "does not use TLS");
    assertExit(check(config, "--node=42"), 1, "Unknown node ID 42");
  }

  /** Starts {@code roll check} without a configuration file or a platform. */
  private SluiceProcess check(Map<String, String> clientConfig, String... options)
      throws IOException {
    var command =
        Stream.of(
            "roll",
            "check",
            "--bootstrap-server=" + cluster.bootstrapServers(),
            "--command-config=" + cluster.writeProperties(clientConfig),
            "--state-dir=" + directory.resolve("check-state"));
    return SluiceProcess.start(Stream.concat(command, Stream.of(options)).toArray(String[]::new));
  }

  private static void assertExit(SluiceProcess process, int status, String... expected)
      throws Exception {
    try (process) {
      assertThat(process.awaitExit(ROLL_TIMEOUT)).as(process.output()).isEqualTo(status);
      assertThat(process.output()).contains(expected).doesNotContain(SecuredCluster.PASSWORD);
    }
  }

  /** Leaves broker 3 stopped, so that the hidden topic has no replica to spare. */
  static void assertHiddenTopicBlocksRestart(SecuredCluster cluster, Path directory)
      throws Exception {
    var app =
        new NewTopic("app", Map.of(0, List.of(1, 2))).configs(Map.of("min.insync.replicas", "1"));
    JavaClients.getResult(cluster.admin().createTopics(List.of(app)).all());
    cluster.createTopic("payments");
    cluster.allow("restricted", CLUSTER, DESCRIBE);
    cluster.allow("restricted", topic("app"), DESCRIBE, DESCRIBE_CONFIGS);
    cluster.kafka().node(3).stop();
    try (var isrMonitor = new MinIsrMonitor(cluster.kafka())) {
      assertHalts(
          new SecuredRoller(cluster, directory, "restricted"),
          "run",
          "Describe on Topic",
          "payments");
      assertThat(isrMonitor.pollCount()).isPositive();
      assertThat(isrMonitor.underMinIsrPartitions()).isEmpty();
    }
    assertThat(cluster.kafka().statuses()).extracting(ProcessStatus::startCount).containsOnly(1);
  }

  static void assertHalts(SecuredRoller roller, String subcommand, String... expected)
      throws Exception {
    assertExit(roller.start(subcommand, "--node", "1", "--reason", "test"), 3, expected);
  }
}
