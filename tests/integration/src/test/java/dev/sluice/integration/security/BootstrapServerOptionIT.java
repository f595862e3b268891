// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.app.console.ExitStatus;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.RollTestHarness;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.localcluster.config.LocalNodeConfig;
import dev.sluice.localcluster.config.ProcessRole;
import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.localcluster.tls.TestCertificateAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code sluice proxy --bootstrap-server} in front of a SASL_SSL listener. */
@Tag("acceptance")
@Tag("tls")
class BootstrapServerOptionIT {

  private static final int FIRST_BROKER = 1001;

  /** Prefers the same port as {@link Integer#MAX_VALUE}, whose port a restart therefore changes. */
  private static final int LATE_BROKER = 63;

  private static final String PASSWORD = "test-password";
  private static final String LOGIN =
      "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"app\" password=\"%s\""
          .formatted(PASSWORD);

  /** Like Java clients before 4.0, these never return to their bootstrap servers. */
  private static final Map<String, Object> CLIENT_CONFIG =
      Map.of(
          "security.protocol", "SASL_PLAINTEXT",
          "sasl.mechanism", "PLAIN",
          "sasl.jaas.config", LOGIN + ";",
          "enable.auto.commit", "false",
          "metadata.recovery.strategy", "none");

  @TempDir private Path dir;
  private final int managementPort = FreePorts.allocateRange(66);
  private final String listen = "localhost:" + (managementPort + 1);
  private final List<TopicPartition> partitions = new ArrayList<>();

  @Test
  void shouldServeAnyBrokerIdsAcrossBrokerJoinAndProcessRestart() throws Exception {
    try (var kafka = LocalCluster.start(clusterConfig());
        var direct = Admin.create(Map.of("bootstrap.servers", kafka.bootstrapServers()))) {
      kafka.node(LATE_BROKER).stop();
      await()
          .atMost(JavaClients.TIMEOUT)
          .until(() -> JavaClients.getResult(direct.describeCluster().nodes()).size() == 2);
      createTopic(direct, FIRST_BROKER);
      createTopic(direct, Integer.MAX_VALUE);
      var server = kafka.node(FIRST_BROKER).brokerAddress("CLIENT").orElseThrow();
      try (var plaintext = start(server)) {
        plaintext.awaitOutput("--upstream-tls");
        plaintext.signal("TERM");
        plaintext.awaitExit();
      }

      var ca = dir.resolve("ca.crt").toString();
      var clients = new JavaClients(listen);
      try (var first = start(server, "--upstream-ca", ca)) {
        first.awaitOutput("to=\"serving\"");
        try (var producer = clients.producer(CLIENT_CONFIG);
            var consumer = clients.consumer("readers", CLIENT_CONFIG)) {
          assertDelivered(producer, consumer, "started");
          consumer.commitSync();

          kafka.node(LATE_BROKER).start();
          kafka.awaitReady(LocalCluster.START_TIMEOUT);
          createTopic(direct, LATE_BROKER);
          assertDelivered(producer, consumer, "joined");
          var before = status();
          assertThat(before)
              .contains(
                  "Gateway local advertises broker 63 at",
                  "broker 2147483647 at localhost:" + (managementPort + 65));

          first.signal("HUP");
          first.awaitOutput("SIGHUP");
          assertThat(sluice("reload")).contains("the command line");
          sluice("restart", "kafka");
          assertDelivered(producer, consumer, "reloaded");

          var file = dir.resolve("printed.yaml");
          try (var printer = start(server, "--upstream-ca", ca, "--print-config")) {
            assertThat(printer.awaitExit()).isZero();
            Files.writeString(file, printer.stdout());
          }
          first.signal("KILL");
          first.awaitExit();
          try (var _ = SluiceProcess.start("proxy", "-c", file.toString())) {
            assertDelivered(producer, consumer, "restarted");
            consumer.commitSync();
            assertThat(status())
                .contains("broker 2147483647 at")
                .doesNotContain("localhost:" + (managementPort + 65));
          }
        }
      }
    }
  }

  private void createTopic(Admin admin, int leader) throws Exception {
    var topic = new NewTopic("led-by-" + leader, Map.of(0, List.of(leader)));
    JavaClients.getResult(admin.createTopics(List.of(topic)).all());
    partitions.add(new TopicPartition(topic.name(), 0));
  }

  /** Sends a record to each broker and expects to read exactly those. */
  private void assertDelivered(
      KafkaProducer<String, String> producer, KafkaConsumer<String, String> consumer, String value)
      throws Exception {
    consumer.assign(partitions);
    for (var partition : partitions) {
      producer
          .send(new ProducerRecord<>(partition.topic(), value))
          .get(JavaClients.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }
    assertThat(JavaClients.consume(consumer, partitions.size()))
        .hasSameSizeAs(partitions)
        .containsOnly(value);
  }

  private SluiceProcess start(String bootstrapServer, String... options) throws IOException {
    var common =
        Stream.of(
            "proxy",
            "--bootstrap-server=" + bootstrapServer,
            "--listen=" + listen,
            "--management-port=" + managementPort);
    return SluiceProcess.start(Stream.concat(common, Stream.of(options)).toArray(String[]::new));
  }

  /** The last health probe of a broker that has just started may have failed. */
  private String status() throws Exception {
    try (var status =
        SluiceProcess.start(
            "status", "kafka", "--management-url", "http://127.0.0.1:" + managementPort)) {
      assertThat(status.awaitExit()).isIn(ExitStatus.SUCCESS, ExitStatus.WARNING);
      return status.output();
    }
  }

  private String sluice(String... arguments) throws Exception {
    var url = Stream.of("--management-url", "http://127.0.0.1:" + managementPort);
    return RollTestHarness.runSluice(Stream.concat(Stream.of(arguments), url).toList());
  }

  private LocalClusterConfig clusterConfig() {
    var authority = TestCertificateAuthority.create("brokers");
    authority.root().writeCertificateChain(dir.resolve("ca.crt"));
    var keyStore =
        authority
            .issue("broker", "ip:127.0.0.1", "dns:localhost")
            .writeKeyStore(dir.resolve("broker.p12"), "PKCS12", PASSWORD);
    return LocalClusterConfig.of(
            List.of(
                new LocalNodeConfig(
                    FIRST_BROKER, Set.of(ProcessRole.BROKER, ProcessRole.CONTROLLER)),
                new LocalNodeConfig(Integer.MAX_VALUE, Set.of(ProcessRole.BROKER)),
                new LocalNodeConfig(LATE_BROKER, Set.of(ProcessRole.BROKER))))
        .withListener("CLIENT", "SASL_SSL")
        .withProperty("ssl.keystore.location", keyStore.toString())
        .withProperty("ssl.keystore.password", PASSWORD)
        .withProperty("sasl.enabled.mechanisms", "PLAIN")
        .withProperty(
            "listener.name.client.plain.sasl.jaas.config",
            LOGIN + " user_app=\"" + PASSWORD + "\";")
        .withProperty("offsets.topic.replication.factor", "1")
        .withProperty("min.insync.replicas", "1")
        .withProperty("auto.create.topics.enable", "false");
  }
}
