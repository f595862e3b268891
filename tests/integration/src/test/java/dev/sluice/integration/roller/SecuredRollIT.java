package dev.sluice.integration.roller;

import static dev.sluice.integration.fixture.SecuredCluster.CLUSTER;
import static dev.sluice.integration.fixture.SecuredCluster.topic;
import static org.apache.kafka.common.acl.AclOperation.ALTER;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE_CONFIGS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.MinIsrMonitor;
import dev.sluice.integration.fixture.RollTestHarness;
import dev.sluice.integration.fixture.SecuredCluster;
import dev.sluice.integration.fixture.SecuredRoller;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.ProcessStatus;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Rolls the secured cluster with least-privilege principals. */
@Tag("integration")
class SecuredRollIT {

  private static final Duration ROLL_TIMEOUT = Duration.ofMinutes(4);
  private static final String USER = "roller";
  private static final String OFFSETS = "__consumer_offsets";

  @TempDir private Path directory;
  private final SoftAssertions softly = new SoftAssertions();

  @AfterEach
  void reportFailures() {
    softly.assertAll();
  }

  @Test
  void shouldNotRestartBrokerThatHiddenTopicNeeds() throws Exception {
    try (var cluster = SecuredCluster.start(directory, KafkaVersion.V3_9)) {
      assertHiddenTopicBlocksRestart(cluster);
      assertCheckWaitsForStoppedBroker(cluster);
    }
  }

  @Test
  void shouldNotRestartControllerWhenBrokersRejectCredentials() throws Exception {
    try (var cluster = SecuredCluster.start(directory, KafkaVersion.V4_4)) {
      cluster.allow(USER, CLUSTER, ALTER, DESCRIBE_CONFIGS);
      var roller =
          new SecuredRoller(cluster, directory, USER)
              .grantMinimumAcls()
              .useControllerListener()
              .brokerPassword("wrong")
              .policy("policy: { minReadyTime: 1s }");
      try (var roll = roller.start("run", "--reason", "test")) {
        assertThat(roll.awaitExit()).as(roll.output()).isEqualTo(3);
        assertThat(cluster.kafka().statuses())
            .extracting(ProcessStatus::startCount)
            .containsOnly(1);
        assertThat(roll.stdout())
            .contains("cannot authenticate with the brokers", "halted: cannot authenticate");
      }
      assertOutagesAndUnfinishedRollAreReported(
          cluster, roller.brokerPassword(SecuredCluster.PASSWORD));
    }
  }

  @Tag("acceptance")
  @ParameterizedTest
  @EnumSource(names = {"V3_9", "V4_4"})
  void shouldNameMissingAclsUntilBrokerIsExempt(KafkaVersion version) throws Exception {
    try (var cluster = SecuredCluster.start(directory, version)) {
      var roller = new SecuredRoller(cluster, directory, USER);
      cluster.createTopic(OFFSETS);
      assertHalts(roller, "plan", "Describe on Cluster");
      assertHiddenTopicBlocksRestart(cluster);

      // DescribeConfigs on the cluster switches Kafka 4.4 to ListConfigResources.
      roller.grantMinimumAcls();
      cluster.allow(USER, CLUSTER, DESCRIBE_CONFIGS);
      deny(cluster, OFFSETS, AclOperation.ALL);
      deny(cluster, "payments", DESCRIBE_CONFIGS);
      assertHalts(
          roller.useControllerListener(),
          "run",
          "ACLs: Alter on Cluster; Describe on Topic %1$s; DescribeConfigs on Topic %1$s, payments."
              .formatted(OFFSETS));
      assertThat(cluster.kafka().statuses()).extracting(ProcessStatus::startCount).containsOnly(1);

      cluster.allow(USER, CLUSTER, ALTER);
      cluster.kafka().node(3).start();
      roller.policy(RollTestHarness.POLICY + "  exemptions: [ { node: 1, rule: visibility } ]");
      try (var roll = roller.start("run", "--node", "1", "--reason", "exempt")) {
        assertThat(roll.awaitExit(ROLL_TIMEOUT)).as(roll.output()).isZero();
        assertThat(roll.output()).contains("may host partitions that cannot be checked");
      }
      assertThat(cluster.kafka().node(1).status().startCount()).isEqualTo(2);
    }
  }

  @Tag("acceptance")
  @ParameterizedTest
  @EnumSource(names = {"V3_9", "V4_4"})
  void shouldRollThroughBrokersWithMinimumAcls(KafkaVersion version) throws Exception {
    try (var cluster = SecuredCluster.start(directory, version)) {
      assertFullRoll(cluster, new SecuredRoller(cluster, directory, USER).grantMinimumAcls());
    }
  }

  @Tag("acceptance")
  @Test
  void shouldRollWithSeparateControllerProperties() throws Exception {
    try (var cluster = SecuredCluster.start(directory, KafkaVersion.V4_4)) {
      cluster.allow(USER, CLUSTER, ALTER, DESCRIBE_CONFIGS);
      assertFullRoll(
          cluster,
          new SecuredRoller(cluster, directory, USER).grantMinimumAcls().useControllerListener());
      assertConnectionErrorsEndWait(cluster);
    }
  }

  private void assertCheckWaitsForStoppedBroker(SecuredCluster cluster) throws Exception {
    new SecuredRoller(cluster, directory, USER).grantMinimumAcls();
    var config = cluster.clientConfig(USER);
    assertExit(
        check(cluster, cluster.clientConfig("restricted"), "--node=1", "--wait"),
        3,
        "Describe on Topic");
    assertExit(
        check(cluster, config, "--node=1,3"), 3, "payments-0", "may be stopped or in log recovery");
    try (var check = check(cluster, config, "--wait", "--node=1")) {
      await().atMost(ROLL_TIMEOUT).until(() -> check.output().contains("payments-0"));
      cluster.kafka().node(3).start();
      assertThat(check.awaitExit(ROLL_TIMEOUT)).as(check.output()).isZero();
      assertThat(check.stdout()).contains("Node 1 can be stopped now.");
    }
  }

  private void assertOutagesAndUnfinishedRollAreReported(
      SecuredCluster cluster, SecuredRoller roller) throws Exception {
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
    assertExit(check(cluster, config, "--node=1", "-o=json"), 0, "\"safe\" : true", "\"single-0\"");
    assertExit(check(cluster, config, "--node=42"), 1, "Unknown node ID 42");
  }

  private void assertConnectionErrorsEndWait(SecuredCluster cluster) throws Exception {
    assertExit(check(cluster, Map.of(), "--node=1", "--wait"), 1, "requires TLS");
    var config = new HashMap<>(cluster.clientConfig(USER));
    var controllers = "--bootstrap-controller=" + cluster.kafka().controllerBootstrapServers();
    assertExit(
        check(cluster, config, "--node=1", "--wait", controllers),
        1,
        "does not use TLS",
        "--controller-command-config");
    var wrongPassword = new HashMap<>(cluster.controllerClientConfig(USER));
    wrongPassword.replaceAll((_, value) -> value.replace(SecuredCluster.PASSWORD, "wrong"));
    assertExit(
        check(
            cluster,
            config,
            "--node=1",
            "--wait",
            controllers,
            "--controller-command-config=" + cluster.writeProperties(wrongPassword)),
        1,
        "Cannot discover the controllers: Authentication failed",
        "Check the credentials");
    config.put("security.protocol", "SSL");
    assertExit(check(cluster, config, "--node=1", "--wait"), 1, "requires SASL. Use SASL_SSL");
    assertExit(
        check(cluster, Map.of("security.protocol", "SSL"), "--node=1", "--wait"),
        1,
        "SSL handshake failed",
        "certification path");
  }

  /** Starts {@code roll check} without a configuration file or a platform. */
  private SluiceProcess check(
      SecuredCluster cluster, Map<String, String> clientConfig, String... options)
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

  private void assertExit(SluiceProcess process, int status, String... expected) throws Exception {
    try (process) {
      softly.assertThat(process.awaitExit()).as(process.output()).isEqualTo(status);
      softly
          .assertThat(process.output())
          .contains(expected)
          .doesNotContain(SecuredCluster.PASSWORD);
    }
  }

  /** Leaves broker 3 stopped, so that the hidden topic has no replica to spare. */
  private void assertHiddenTopicBlocksRestart(SecuredCluster cluster) throws Exception {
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

  private static void assertHalts(SecuredRoller roller, String subcommand, String... expected)
      throws Exception {
    try (var roll = roller.start(subcommand, "--node", "1", "--reason", "test")) {
      assertThat(roll.awaitExit()).as(roll.output()).isEqualTo(3);
      assertThat(roll.stdout()).contains(expected);
      assertThat(roll.output()).doesNotContain(SecuredCluster.PASSWORD);
    }
  }

  private static void assertFullRoll(SecuredCluster cluster, SecuredRoller roller)
      throws Exception {
    cluster.createTopic("payments");
    try (var isrMonitor = new MinIsrMonitor(cluster.kafka());
        var roll = roller.start("run", "--reason", "test")) {
      assertThat(roll.awaitExit(ROLL_TIMEOUT)).as(roll.output()).isZero();
      assertThat(isrMonitor.pollCount()).isPositive();
      assertThat(isrMonitor.underMinIsrPartitions()).isEmpty();
    }
    assertThat(cluster.kafka().statuses()).extracting(ProcessStatus::startCount).containsOnly(2);
  }

  private static void deny(SecuredCluster cluster, String topic, AclOperation operation)
      throws Exception {
    var entry = new AccessControlEntry("User:" + USER, "*", operation, AclPermissionType.DENY);
    JavaClients.getResult(
        cluster.admin().createAcls(List.of(new AclBinding(topic(topic), entry))).all());
    cluster.awaitMetadataPropagation();
  }
}
