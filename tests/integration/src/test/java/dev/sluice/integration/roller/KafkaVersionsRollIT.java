// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller;

import static dev.sluice.integration.fixture.RollTestHarness.ROLL_TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.MinIsrMonitor;
import dev.sluice.integration.fixture.RollTestHarness;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.CommandPlatformConfig;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.config.LocalClusterConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Rolls older Kafka versions. The roller guide lists each case in its table of versions. */
@Tag("acceptance")
@Execution(ExecutionMode.CONCURRENT)
class KafkaVersionsRollIT {
  @TempDir private Path directory;

  @Test
  void shouldRollKafka36WithDedicatedControllerThroughBrokers() throws Exception {
    try (var harness =
        start(KafkaVersion.V3_6, LocalClusterConfig.isolated(1, 2).withStaticQuorum())) {
      assertThat(roll(harness.kafka(), "")).doesNotContain("kafka-features");
    }
  }

  /** Controllers reject Admin clients first because of their version, then of metadata.version. */
  @Test
  void shouldUpgradeKafka36ThatDoesNotSupportBootstrapControllers() throws Exception {
    try (var harness =
        start(KafkaVersion.V3_6, LocalClusterConfig.combined(3).withStaticQuorum())) {
      var kafka = harness.kafka();
      for (var node : kafka.nodes()) {
        node.updateClasspath(KafkaVersion.V4_4.classpath());
      }
      assertThat(roll(kafka, "bootstrapControllers: '" + kafka.controllerBootstrapServers() + "'"))
          .contains("metadata.version is 3.6-IV2", "upgrade --feature metadata.version=33");
    }
  }

  @Test
  void shouldRollKafka40WithDynamicQuorum() throws Exception {
    try (var harness = start(KafkaVersion.V4_0, LocalClusterConfig.combined(3))) {
      assertThat(roll(harness.kafka(), "")).doesNotContain("kafka-features");
    }
  }

  private RollTestHarness start(KafkaVersion version, LocalClusterConfig config) throws Exception {
    return RollTestHarness.start(config.withClasspath(version.classpath()), directory);
  }

  /**
   * Asserts that a roll discovers each node and safely restarts it once, and returns its output.
   */
  private String roll(LocalCluster kafka, String kafkaOption) throws Exception {
    try (var admin = Admin.create(Map.of("bootstrap.servers", kafka.bootstrapServers()))) {
      JavaClients.getResult(
          admin
              .createTopics(List.of(new NewTopic("orders", Optional.of(3), Optional.empty())))
              .all());
    }
    var clients = new JavaClients(kafka.bootstrapServers());
    try (var producer = clients.producer(Map.of())) {
      JavaClients.produce(producer, "orders", 100);
    }
    var file =
        Files.writeString(
            directory.resolve("roll.yaml"),
            """
        %s
        kafka:
          bootstrapServers: '%s'
          %s
        stateDir: state
        %s"""
                .formatted(
                    CommandPlatformConfig.yaml(kafka, directory).replaceFirst("(?s)nodes:.*", ""),
                    kafka.bootstrapServers(),
                    kafkaOption,
                    RollTestHarness.POLICY));
    try (var isrMonitor = new MinIsrMonitor(kafka);
        var roll = SluiceProcess.start("roll", "run", "-c", file.toString(), "--reason", "test")) {
      assertThat(roll.awaitExit(ROLL_TIMEOUT)).as(roll.output()).isZero();
      assertThat(isrMonitor.pollCount()).isPositive();
      assertThat(isrMonitor.underMinIsrPartitions()).isEmpty();
      assertThat(kafka.statuses()).allMatch(node -> node.alive() && node.startCount() == 2);
      return roll.output();
    }
  }
}
