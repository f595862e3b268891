package dev.sluice.integration.roller;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.audit.Audit;
import dev.sluice.audit.client.LogbackSource;
import dev.sluice.audit.config.AuditConfig;
import dev.sluice.audit.config.ClientSelection;
import dev.sluice.audit.config.LoadProfile;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.integration.fixture.AuditPair;
import dev.sluice.integration.fixture.DeliveryAudits;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.MinIsrMonitor;
import dev.sluice.integration.fixture.SecuredCluster;
import dev.sluice.integration.fixture.SecuredRoller;
import dev.sluice.integration.fixture.Subprocess;
import dev.sluice.localcluster.LocalNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Upgrades the secured cluster from Kafka 3.9.1 to 4.4.0 with one command, under load. */
@Tag("acceptance")
class SecuredUpgradeIT {
  private static final Duration ROLL_TIMEOUT = Duration.ofMinutes(10);
  private static final String NOTICE =
      "metadata.version is 3.9-IV0, and every node supports 4.4-IV2.";
  private static final Pattern STARTED_VERSION = Pattern.compile("Kafka version: (\\S+)");

  @TempDir private Path directory;

  @Test
  void shouldUpgradeWithoutLossAndLeaveFinalizationToOperator() throws Exception {
    try (var cluster =
        SecuredCluster.start(directory, 3, _ -> KafkaVersion.V3_9, UnaryOperator.identity())) {
      var kafka = cluster.kafka();
      cluster.allow(
          "roller", SecuredCluster.CLUSTER, AclOperation.ALTER, AclOperation.DESCRIBE_CONFIGS);
      var roller =
          new SecuredRoller(cluster, directory, "roller")
              .grantMinimumAcls()
              .useControllerListener();
      for (var node : kafka.nodes()) {
        assertThat(runningVersion(node)).isEqualTo("3.9.1");
        node.updateClasspath(KafkaVersion.V4_4.classpath());
      }

      try (var audit = startAudit(cluster)) {
        assertThat(audit.warmUp(System.out::println)).as("clients without progress").isEmpty();
        audit.enterPhase(AuditPhase.EVENT);
        try (var isrMonitor = new MinIsrMonitor(kafka)) {
          assertThat(run(roller, "run")).contains(NOTICE, "upgrade --release-version 4.4-IV2");
          assertThat(isrMonitor.pollCount()).isGreaterThan(100);
          assertThat(isrMonitor.underMinIsrPartitions()).isEmpty();
        }
        AuditPair.awaitLoad(audit, 20);
        DeliveryAudits.assertNoViolations(audit.finish());
      }
      assertThat(kafka.statuses())
          .hasSize(6)
          .allMatch(node -> node.alive() && node.startCount() == 2);
      for (var node : kafka.nodes()) {
        assertThat(runningVersion(node)).as("%s", node).isEqualTo("4.4.0");
      }

      assertThat(run(roller, "plan")).contains(NOTICE);
      var features =
          Subprocess.runKafkaTool(
              "org.apache.kafka.tools.FeatureCommand",
              "",
              "--bootstrap-server",
              kafka.bootstrapServers(),
              "upgrade",
              "--release-version",
              "4.4-IV2");
      assertThat(features.exitStatus()).as(features.output()).isZero();
      cluster.awaitMetadataPropagation();
      assertThat(run(roller, "plan")).doesNotContain("metadata.version");
    }
  }

  private static Audit startAudit(SecuredCluster cluster) throws Exception {
    for (var type :
        List.of(ResourceType.TOPIC, ResourceType.GROUP, ResourceType.TRANSACTIONAL_ID)) {
      cluster.allow("app", new ResourcePattern(type, "*", PatternType.LITERAL), AclOperation.ALL);
    }
    return Audit.start(
        AuditConfig.of(cluster.bootstrapServers())
            .withClientConfigs(cluster.clientConfig("app"))
            .withDirectBootstrapServers(cluster.kafka().bootstrapServers())
            .withClients(ClientSelection.parse("java-idempotent,java-transactional"))
            .withLoad(new LoadProfile(50, 200)),
        new LogbackSource());
  }

  private static String run(SecuredRoller roller, String subcommand) throws Exception {
    try (var roll = roller.start(subcommand)) {
      assertThat(roll.awaitExit(ROLL_TIMEOUT)).as(roll.output()).isZero();
      return roll.stdout();
    }
  }

  private static String runningVersion(LocalNode node) throws IOException {
    return STARTED_VERSION
        .matcher(Files.readString(node.logFile()))
        .results()
        .toList()
        .getLast()
        .group(1);
  }
}
