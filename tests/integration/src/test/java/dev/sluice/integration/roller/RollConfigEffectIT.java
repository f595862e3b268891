// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller;

import static dev.sluice.integration.fixture.JavaClients.getResult;
import static dev.sluice.integration.fixture.RollTestHarness.ROLL_TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.fixture.BrokerConfigs;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.OldRecords;
import dev.sluice.integration.fixture.RollTestHarness;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.integration.fixture.Subprocess;
import dev.sluice.localcluster.CommandPlatformConfig;
import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.localcluster.tls.TestCertificateAuthority;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.NotEnoughReplicasException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Judges config changes and Sluice's advice by what clients see, never by DescribeConfigs. */
@Tag("acceptance")
class RollConfigEffectIT {
  private static final int HALTED = 3;
  private static final int BROKER = 1;
  private static final int CONTROLLER = 101;
  private static final String MAX_BYTES = "message.max.bytes";
  private static final String MIN_ISR = "min.insync.replicas";
  private static final String LISTENER = "listener.name.secure.";
  private static final String KEYSTORE = LISTENER + "ssl.keystore.location";
  private static final String KEYSTORE_PASSWORD = LISTENER + "ssl.keystore.password";
  private static final String PASSWORD = "first-password";

  @TempDir private Path dir;

  private final TestCertificateAuthority authority = TestCertificateAuthority.create("ca");

  @Test
  void shouldKeepRecordsWhenLogDefaultChangesOnKafka36() throws Exception {
    var config =
        LocalClusterConfig.combined(1)
            .withClasspath(KafkaVersion.V3_6.classpath())
            .withStaticQuorum()
            .withProperty("log.retention.hours", "720")
            .withProperty("log.retention.check.interval.ms", "200");
    try (var harness = start(config)) {
      var clients = new JavaClients(harness.kafka().bootstrapServers());
      var broker = harness.kafka().node(BROKER);
      var records = OldRecords.produce(clients, BROKER);

      broker.updateProperties(Map.of(MAX_BYTES, "2000000"));
      roll(0, "run");
      assertThat(records.surviveRetentionCheck()).isTrue();
      assertThat(broker.status().startCount()).isEqualTo(2);

      // This is the state in which an earlier Sluice has left such a broker.
      broker.updateProperties(Map.of(MAX_BYTES, "3000000"));
      try (var admin = clients.admin()) {
        BrokerConfigs.set(admin, BROKER, Map.of(MAX_BYTES, "3000000"));
      }
      assertThat(records.surviveRetentionCheck()).isFalse();
      assertThat(roll(0, "plan")).contains("KAFKA-17584", "log.retention.ms=2592000000");

      broker.updateProperties(Map.of("log.retention.ms", "2592000000", MAX_BYTES, "4000000"));
      assertThat(roll(HALTED, "run", "--overwrite-dynamic-config", MAX_BYTES))
          .contains("Kafka 3.9")
          .doesNotContain("kafka-configs");
      assertThat(broker.status().startCount()).isEqualTo(2);

      // While the override differs from the file, each start applies it again.
      broker.updateProperties(Map.of(MAX_BYTES, "2000000"));
      roll(0, "run", "--reason", "retention");
      assertThat(OldRecords.produce(clients, BROKER).surviveRetentionCheck()).isTrue();
      assertThat(roll(0, "plan")).contains("drift").doesNotContain("KAFKA-17584");
    }
  }

  @Test
  void shouldEnforceEditedSecuritySettings() throws Exception {
    var truststore = authority.root().writeTrustStore(dir.resolve("ca.p12"), "PKCS12", PASSWORD);
    var config =
        LocalClusterConfig.isolated(1, 1)
            .withListener("SECURE", "SASL_SSL")
            .withProperty(KEYSTORE, keystore("first", PASSWORD))
            .withProperty(KEYSTORE_PASSWORD, PASSWORD)
            .withProperty("ssl.truststore.location", truststore.toString())
            .withProperty("ssl.truststore.password", PASSWORD)
            .withProperty(LISTENER + "sasl.enabled.mechanisms", "PLAIN")
            .withProperty(LISTENER + "plain.sasl.jaas.config", login("user_app=\"secret\""));
    try (var harness = start(config)) {
      var broker = harness.kafka().node(BROKER);
      Map<String, Object> anonymous =
          Map.of(
              "bootstrap.servers",
              harness.kafka().bootstrapServers("SECURE"),
              "security.protocol",
              "SASL_SSL",
              "sasl.mechanism",
              "PLAIN",
              "sasl.jaas.config",
              login("username=\"app\" password=\"secret\""),
              "ssl.truststore.location",
              truststore.toString(),
              "ssl.truststore.password",
              PASSWORD);
      var certified = new HashMap<>(anonymous);
      certified.put("ssl.keystore.location", keystore("client", PASSWORD));
      certified.put("ssl.keystore.password", PASSWORD);
      var oldTls = new HashMap<>(certified);
      oldTls.putAll(Map.of("ssl.protocol", "TLSv1.2", "ssl.enabled.protocols", "TLSv1.2"));
      connect(anonymous);
      connect(oldTls);
      // This saves the hashes of the passwords, so that later edits do not count as theirs.
      roll(0, "run");

      broker.updateProperties(
          Map.of(
              LISTENER + "ssl.client.auth", "required",
              LISTENER + "ssl.enabled.protocols", "TLSv1.3"));
      // A controller reads this key too, although it concerns groups.
      harness.kafka().node(CONTROLLER).updateProperties(Map.of("group.share.max.size", "100"));
      // The listener check would fail a broker that newly demands a certificate.
      roll(0, "run", "--ignore-listener", "SECURE");
      assertRefused(anonymous);
      assertRefused(oldTls);
      connect(certified);
      assertThat(harness.startCounts()).isEqualTo(Map.of(BROKER, 2, CONTROLLER, 2));

      // An earlier Sluice has applied a new keystore dynamically.
      String second = keystore("second", PASSWORD);
      try (var admin = new JavaClients(harness.kafka().bootstrapServers()).admin()) {
        BrokerConfigs.set(admin, BROKER, Map.of(KEYSTORE, second));
      }
      var third =
          Map.of(KEYSTORE, keystore("third", "next-password"), KEYSTORE_PASSWORD, "next-password");
      broker.updateProperties(third);
      assertThat(roll(HALTED, "run"))
          .contains("put the dynamic value into the file")
          .doesNotContain("kafka-configs", PASSWORD, "next-password");
      assertThat(broker.status().startCount()).isEqualTo(2);

      broker.updateProperties(Map.of(KEYSTORE, second, KEYSTORE_PASSWORD, PASSWORD));
      roll(0, "run");
      broker.updateProperties(third);
      var halt = roll(HALTED, "run");
      assertThat(broker.status().startCount()).isEqualTo(3);
      runPrinted(halt, "kafka-configs.sh", "org.apache.kafka.tools.ConfigCommand", harness);
      broker.updateProperties(
          Map.of(
              LISTENER + "sasl.enabled.mechanisms",
              "SCRAM-SHA-512",
              LISTENER + "scram-sha-512.sasl.jaas.config",
              "org.apache.kafka.common.security.scram.ScramLoginModule required;"));
      roll(0, "run", "--ignore-listener", "SECURE", "--reason", "new keystore");
      assertThatThrownBy(() -> connect(certified)).hasMessageContaining("SCRAM-SHA-512");
    }
  }

  @Test
  void shouldKeepMinIsrWhenUpgradeIsFinalized() throws Exception {
    var config =
        LocalClusterConfig.isolated(1, 2)
            .withStaticQuorum()
            .withMetadataVersion("3.9")
            .withNodeProperty(1, MIN_ISR, "2")
            .withNodeProperty(2, MIN_ISR, "2");
    try (var harness = start(config);
        var admin = new JavaClients(harness.kafka().bootstrapServers()).admin()) {
      var clients = new JavaClients(harness.kafka().bootstrapServers());
      String topic = clients.createTopic(1, 2);
      String tool = "org.apache.kafka.tools.FeatureCommand";

      runPrinted(roll(0, "plan"), "kafka-features.sh", tool, harness);
      await().atMost(ROLL_TIMEOUT).until(() -> !roll(0, "plan").contains("kafka-features.sh"));
      harness.kafka().node(2).stop();
      assertLacksReplicas(clients, topic);
      assertThat(getResult(admin.describeFeatures().featureMetadata()).finalizedFeatures())
          .containsOnlyKeys("metadata.version");

      // The upgrade guide enables eligible leader replicas in this order.
      BrokerConfigs.setClusterDefault(admin, Map.of(MIN_ISR, "2"));
      runPrinted(
          "kafka-features.sh --bootstrap-server HOST:PORT upgrade --feature eligible.leader.replicas.version=1",
          "kafka-features.sh",
          tool,
          harness);
      // The broker has caught up with the metadata once it has this topic.
      clients.createTopic(1, 1);
      assertLacksReplicas(clients, topic);
    }
  }

  private static void assertLacksReplicas(JavaClients clients, String topic) {
    try (var producer = clients.producer(Map.of("enable.idempotence", false, "retries", 0))) {
      await()
          .atMost(JavaClients.TIMEOUT)
          .untilAsserted(
              () ->
                  assertThatThrownBy(() -> JavaClients.produce(producer, topic, 1))
                      .hasCauseInstanceOf(NotEnoughReplicasException.class));
    }
  }

  /** Runs the command that follows the script's name in the output, up to the end of its line. */
  private static void runPrinted(
      String output, String script, String mainClass, RollTestHarness harness) throws Exception {
    var command = Pattern.compile(Pattern.quote(script) + " (.+)").matcher(output);
    assertThat(command.find()).as(output).isTrue();
    String address = harness.kafka().node(BROKER).brokerAddress().orElseThrow();
    String[] arguments = command.group(1).replace("HOST:PORT", address).split(" ");
    var result = Subprocess.runKafkaTool(mainClass, "", arguments);
    assertThat(result.exitStatus()).as(result.output()).isZero();
  }

  private static void connect(Map<String, Object> config) throws Exception {
    try (var admin = Admin.create(config)) {
      getResult(admin.describeCluster().clusterId());
    }
  }

  private static void assertRefused(Map<String, Object> config) {
    assertThatThrownBy(() -> connect(config)).hasCauseInstanceOf(AuthenticationException.class);
  }

  private static String login(String options) {
    return "org.apache.kafka.common.security.plain.PlainLoginModule required " + options + ";";
  }

  private String keystore(String name, String password) {
    return authority
        .issue("broker", "ip:127.0.0.1")
        .writeKeyStore(dir.resolve(name + ".p12"), "PKCS12", password)
        .toString();
  }

  private RollTestHarness start(LocalClusterConfig config) throws Exception {
    var harness = RollTestHarness.start(config, dir);
    // The revision command would ask for a restart after every change.
    harness.configure(
        CommandPlatformConfig.yaml(harness.kafka(), dir).replaceAll(" +revision:.*\n", "")
            + "configuration: { file: '%s/server-{id}/server.properties' }"
                .formatted(harness.kafka().dir()),
        RollTestHarness.PLAN_POLICY);
    return harness;
  }

  private String roll(int expectedStatus, String command, String... options) throws Exception {
    var arguments = new ArrayList<>(List.of("roll", command, "-c", dir + "/roll.yaml"));
    if (command.equals("run")) {
      arguments.add("--no-lock");
    }
    arguments.addAll(List.of(options));
    try (var process = SluiceProcess.start(arguments.toArray(String[]::new))) {
      int status = process.awaitExit(ROLL_TIMEOUT);
      System.out.println(process.output());
      assertThat(status).as(process.output()).isEqualTo(expectedStatus);
      return process.output();
    }
  }
}
