// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller;

import static dev.sluice.integration.fixture.RollTestHarness.ROLL_TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.RollTestHarness;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.CommandPlatformConfig;
import dev.sluice.localcluster.config.LocalClusterConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Changes configs that Kafka does not report, without a revision command or access to the
 * controller.
 */
@Tag("acceptance")
@Execution(ExecutionMode.CONCURRENT)
class RollHiddenConfigIT {
  @TempDir private Path dir;

  @ParameterizedTest
  @EnumSource(names = {"V3_9", "V4_4"})
  void shouldRestartOnceForEachChange(KafkaVersion version) throws Exception {
    var config =
        LocalClusterConfig.isolated(1, 1)
            .withClasspath(version.classpath())
            .withProperty("super.users", "User:alice;User:bob")
            .withProperty("ssl.key.password", "hunter2")
            .withProperty("old.plugin.key", "1")
            .withProperty("config.providers", "file")
            .withProperty(
                "config.providers.file.class",
                "org.apache.kafka.common.config.provider.FileConfigProvider")
            .withProperty(
                "num.partitions",
                "${file:" + Files.writeString(dir.resolve("values"), "n=3") + ":n}");
    try (var harness = RollTestHarness.start(config, dir)) {
      var kafka = harness.kafka();
      var broker =
          kafka.nodes().stream()
              .filter(node -> node.brokerAddress().isPresent())
              .findFirst()
              .orElseThrow();
      var controller =
          kafka.nodes().stream().filter(node -> node.id() != broker.id()).findFirst().orElseThrow();
      var yaml =
          CommandPlatformConfig.yaml(kafka, dir).replaceAll(" +revision:.*\n", "")
              + "stateDir: state\nkafka: { bootstrapServers: '"
              + kafka.bootstrapServers()
              + "' }\n";
      assertThat(roll("plan", yaml)).contains("Configuration is not compared");
      yaml += "configuration: { file: '" + kafka.dir() + "/server-{id}/server.properties' }\n";
      assertThat(roll("plan", yaml))
          .contains("nothing to do")
          .containsPattern("num.partitions .* unresolved");

      broker.updateProperties(Map.of("super.users", "User:alice"));
      assertThat(roll("run", yaml)).contains("super.users");
      assertThat(harness.startCounts()).isEqualTo(Map.of(broker.id(), 2, controller.id(), 1));

      broker.updateProperties(
          Map.of(
              "ssl.key.password",
              "hunter3",
              "listener.name.other.plain.sasl.jaas.config",
              "hunter4",
              "broker.rack",
              "moved",
              "listeners",
              broker.properties().getProperty("listeners").replaceAll("//[^:]+:", "//:")));
      var file = broker.propertiesFile();
      Files.writeString(file, Files.readString(file).replace("old.plugin.key", "new.plugin.key"));
      controller.updateProperties(Map.of("super.users", "User:alice"));
      assertThat(roll("run", yaml))
          .contains(
              "one or more of these static configs: config.providers.file.class, old.plugin.key, ssl.key.password, super.users",
              "one or more of these static configs: broker.rack, config.providers.file.class, listener.name.other.plain.sasl.jaas.config, listeners, new.plugin.key, old.plugin.key, ssl.key.password, super.users");

      broker.updateProperties(Map.of("log.cleaner.backoff.ms", "1234"));
      assertThat(roll("run", yaml)).contains("set log.cleaner.backoff.ms");
      assertThat(harness.startCounts()).isEqualTo(Map.of(broker.id(), 3, controller.id(), 2));
      assertThat(
              harness.readJournal()
                  + Files.readString(
                      dir.resolve("state/" + kafka.clusterId() + "/managed-configs.json")))
          .doesNotContain("hunter", "alice");
    }
  }

  private String roll(String command, String yaml) throws Exception {
    boolean plan = command.equals("plan");
    var policy = plan ? RollTestHarness.PLAN_POLICY : RollTestHarness.POLICY;
    var file = Files.writeString(dir.resolve("roll.yaml"), yaml + policy);
    try (var process =
        plan
            ? SluiceProcess.start("roll", command, "-c", file.toString())
            : SluiceProcess.start(
                "roll", command, "-c", file.toString(), "--verbose", "--no-lock")) {
      assertThat(process.awaitExit(ROLL_TIMEOUT)).as(process.output()).isZero();
      assertThat(process.output()).doesNotContain("hunter", "alice");
      return process.stdout();
    }
  }
}
