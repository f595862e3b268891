// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller;

import static dev.sluice.integration.fixture.RollTestHarness.ROLL_TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.MinIsrMonitor;
import dev.sluice.integration.fixture.RollTestHarness;
import dev.sluice.integration.fixture.SecuredCluster;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.CommandPlatformConfig;
import dev.sluice.localcluster.ProcessStatus;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Rolls a secured cluster that has dynamic configs, through the {@code command} platform. */
@Tag("acceptance")
class RollDynamicConfigIT {
  private static final String RETENTION = "log.retention.ms";
  private static final String THREADS = "num.io.threads";
  private static final String MIN_ISR = "min.insync.replicas";
  private static final String OVERWRITE = "--overwrite-dynamic-config";
  private static final String DESTRUCTIVE = "--allow-destructive-config";
  private static final TopicPartition PARTITION = new TopicPartition("orders", 2);
  private static final int RECORDS = 100;
  private static final int HALTED = 3;

  @TempDir private Path directory;

  /** Each step builds on the configs and fingerprints that the earlier ones left. */
  @Test
  void shouldKeepOperatorConfigsAndRecordsUnlessApproved() throws Exception {
    try (var cluster = startCluster()) {
      produceOldRecords(cluster);
      assertRestartKeepsOperatorConfigs(cluster);
      assertValueIsSetOnOneNode(cluster);
      assertThreadCountChangesInSteps(cluster);
      assertRecordsAreDeletedOnlyWithBothApprovals(cluster);
      assertClusterMinIsrChangesOnlyInApprovedRollOfAllNodes(cluster);
      assertNodeIsNotStartedWithDestructiveConfig(cluster);
      assertThat(cluster.kafka().statuses())
          .extracting(ProcessStatus::startCount)
          .containsExactly(1, 1, 2, 1);
    }
  }

  private void assertRestartKeepsOperatorConfigs(SecuredCluster cluster) throws Exception {
    var before = cluster.dynamicConfigs();
    try (var isrMonitor = new MinIsrMonitor(cluster.kafka())) {
      assertThat(roll(0, "run", "--node", "3", "--reason", "OS patch", "--verbose"))
          .containsPattern(
              "3 +log.retention.ms .* dynamic_cluster +2592000000 +604800000 +2592000000 +drift");
      assertThat(isrMonitor.underMinIsrPartitions()).isEmpty();
    }
    assertThat(cluster.dynamicConfigs()).isEqualTo(before);
  }

  private void assertValueIsSetOnOneNode(SecuredCluster cluster) throws Exception {
    var expected = cluster.dynamicConfigs();
    // The second roll replaces a value that the first one set, which needs no approval.
    for (var threads : List.of("12", "16")) {
      cluster.kafka().node(3).updateProperties(Map.of(THREADS, threads));
      assertThat(roll(0, "run")).contains("1 batch in ");
      expected.put("3", Map.of(THREADS, threads));
      assertThat(cluster.dynamicConfigs()).isEqualTo(expected);
    }
  }

  private void assertThreadCountChangesInSteps(SecuredCluster cluster) throws Exception {
    // A roll without a desired file must not forget that Sluice set the override.
    var file = directory.resolve("cluster.yaml");
    var yaml = Files.readString(file);
    Files.writeString(file, yaml.replaceAll("(?m)^configuration:.*", ""));
    roll(0, "run");
    Files.writeString(file, yaml);

    cluster.kafka().node(3).updateProperties(Map.of(THREADS, "64"));
    assertThat(roll(HALTED, "plan", "--node", "3", "--reason", "OS patch"))
        .contains("Cannot restart node 3");
    roll(0, "run");
    assertThat(cluster.dynamicConfigs().get("3")).containsEntry(THREADS, "64");
  }

  private void assertRecordsAreDeletedOnlyWithBothApprovals(SecuredCluster cluster)
      throws Exception {
    var before = cluster.dynamicConfigs();
    var mapper = new ObjectMapper();
    assertThat(
            mapper
                .readTree(roll(HALTED, "plan", OVERWRITE, RETENTION, "-o", "json"))
                .at("/nodes/2/configs"))
        .contains(
            mapper.readTree(
                """
     {"key": "log.retention.ms", "desiredKey": "log.retention.hours", "action": "set",
      "scope": "dynamic_broker", "source": "dynamic_cluster", "current": "2592000000",
      "desired": "604800000", "resulting": "604800000", "destructive": true}
     """));
    assertThat(roll(HALTED, "run", OVERWRITE, RETENTION))
        .contains(DESTRUCTIVE + " log.retention.hours=168");
    assertThat(cluster.dynamicConfigs()).isEqualTo(before);
    assertThat(logStartOffset(cluster)).isZero();

    roll(0, "run", OVERWRITE, RETENTION, DESTRUCTIVE, RETENTION);
    await().atMost(JavaClients.TIMEOUT).until(() -> logStartOffset(cluster) == RECORDS);
    assertThat(cluster.dynamicConfigs().get("")).isEqualTo(before.get(""));
  }

  private void assertClusterMinIsrChangesOnlyInApprovedRollOfAllNodes(SecuredCluster cluster)
      throws Exception {
    var expected = cluster.dynamicConfigs();
    cluster.kafka().nodes().forEach(node -> node.updateProperties(Map.of(MIN_ISR, "3")));
    cluster
        .kafka()
        .node(SecuredCluster.CONTROLLER_ID)
        .updateProperties(Map.of("max.connections", "5000"));

    assertThat(roll(HALTED, "run", "--verbose"))
        .contains(OVERWRITE + " " + MIN_ISR, "set max.connections")
        .as("the report has one batch")
        .containsPattern("(?m)^1 +\\d{4}-")
        .doesNotContainPattern("(?m)^2 +\\d{4}-");
    assertThat(roll(HALTED, "run", "--node", "3", OVERWRITE, MIN_ISR)).contains("excludes nodes");
    assertThat(cluster.dynamicConfigs()).isEqualTo(expected);

    roll(0, "run", OVERWRITE, MIN_ISR);
    expected.put("", Map.of(RETENTION, "2592000000", MIN_ISR, "3"));
    assertThat(cluster.dynamicConfigs()).isEqualTo(expected);
  }

  private void assertNodeIsNotStartedWithDestructiveConfig(SecuredCluster cluster)
      throws Exception {
    var broker = cluster.kafka().node(3);
    broker.stop();
    broker.updateProperties(Map.of("log.retention.bytes", "1"));
    assertThat(roll(HALTED, "run", "--node", "3", "--reason", "disk replaced"))
        .contains(DESTRUCTIVE + " log.retention.bytes");
    assertThat(broker.isAlive()).isFalse();
  }

  private SecuredCluster startCluster() throws Exception {
    var cluster =
        SecuredCluster.start(
            directory,
            _ -> KafkaVersion.V4_4,
            config ->
                config
                    .withProperty(THREADS, "8")
                    .withProperty("log.initial.task.delay.ms", "1000")
                    .withProperty("log.retention.check.interval.ms", "500"));
    try {
      cluster.allow(
          "roller",
          SecuredCluster.CLUSTER,
          AclOperation.DESCRIBE,
          AclOperation.DESCRIBE_CONFIGS,
          AclOperation.ALTER,
          AclOperation.ALTER_CONFIGS);
      cluster.allow(
          "roller",
          SecuredCluster.topic("*"),
          AclOperation.DESCRIBE,
          AclOperation.DESCRIBE_CONFIGS);
      // With a revision command, every edit of a file would also restart its node.
      var platform =
          CommandPlatformConfig.yaml(cluster.kafka(), directory).replaceAll(" +revision:.*\n", "");
      Files.writeString(
          directory.resolve("cluster.yaml"),
          platform
              + """
     kafka:
       bootstrapServers: '%s'
       bootstrapControllers: '%s'
       propertiesFile: '%s'
       controllerPropertiesFile: '%s'
     configuration: { file: '%s/server-{id}/server.properties' }
     stateDir: state
     """
                  .formatted(
                      cluster.bootstrapServers(),
                      cluster.kafka().controllerBootstrapServers(),
                      cluster.writeProperties(cluster.clientConfig("roller")),
                      cluster.writeProperties(cluster.controllerClientConfig("roller")),
                      cluster.kafka().dir()));
      return cluster;
    } catch (Throwable t) {
      cluster.close();
      throw t;
    }
  }

  private String roll(int expectedStatus, String command, String... options) throws Exception {
    var file =
        Files.writeString(
            directory.resolve("roll.yaml"),
            Files.readString(directory.resolve("cluster.yaml"))
                + (command.equals("plan") ? RollTestHarness.PLAN_POLICY : RollTestHarness.POLICY));
    var arguments = new ArrayList<>(List.of("roll", command, "-c", file.toString()));
    if (command.equals("run")) {
      arguments.add("--no-lock");
    }
    arguments.addAll(List.of(options));
    try (var process = SluiceProcess.start(arguments.toArray(String[]::new))) {
      assertThat(process.awaitExit(ROLL_TIMEOUT)).as(process.output()).isEqualTo(expectedStatus);
      return process.stdout();
    }
  }

  /** Produces records that the operator's 30 days retain and the files' 7 days do not. */
  private static void produceOldRecords(SecuredCluster cluster) throws Exception {
    cluster.createTopic(PARTITION.topic());
    long timestamp = Instant.now().minus(Duration.ofDays(10)).toEpochMilli();
    try (var producer = new JavaClients(cluster.kafka().bootstrapServers()).producer(Map.of())) {
      for (int i = 0; i < RECORDS; i++) {
        producer
            .send(
                new ProducerRecord<>(
                    PARTITION.topic(), PARTITION.partition(), timestamp, "key", "value"))
            .get(JavaClients.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
      }
    }
  }

  private static long logStartOffset(SecuredCluster cluster) throws Exception {
    return JavaClients.getResult(
            cluster
                .admin()
                .listOffsets(Map.of(PARTITION, OffsetSpec.earliest()))
                .partitionResult(PARTITION))
        .offset();
  }
}
