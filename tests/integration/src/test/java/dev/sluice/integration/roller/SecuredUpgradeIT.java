// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller;

import static dev.sluice.integration.fixture.RollTestHarness.runOnTerminal;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.audit.Audit;
import dev.sluice.audit.client.LogbackSource;
import dev.sluice.audit.config.AuditConfig;
import dev.sluice.audit.config.ClientSelection;
import dev.sluice.audit.config.LoadProfile;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.integration.fixture.DeliveryAudits;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.LoopbackSshServer;
import dev.sluice.integration.fixture.MinIsrMonitor;
import dev.sluice.integration.fixture.RollTestHarness;
import dev.sluice.integration.fixture.SecuredCluster;
import dev.sluice.integration.fixture.SecuredRoller;
import dev.sluice.integration.fixture.Subprocess;
import dev.sluice.localcluster.LocalNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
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
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Upgrades the secured cluster from Kafka 3.9.1 to 4.4.0 with one command, under load. The command
 * runs on a terminal, and reaches hosts with skewed clocks through a real sshd.
 */
@Tag("integration")
@Isolated("Restarting six secured nodes under load starves any other cluster")
class SecuredUpgradeIT {
  private static final String USER = "roller";
  private static final String NOTICE =
      "metadata.version is 3.9-IV0, and every node supports 4.4-IV2.";
  private static final String BACKOFF_ADVICE = "set replica.fetch.backoff.ms=50";
  private static final Pattern STARTED_VERSION = Pattern.compile("Kafka version: (\\S+)");
  private static final int RECORDS_AFTER_ROLL = 50;

  @TempDir private Path directory;

  @Test
  void shouldUpgradeOverSshWithoutLossAndLeaveFinalizationToOperator() throws Exception {
    try (var sshd = LoopbackSshServer.start(directory);
        var cluster =
            SecuredCluster.start(directory, 3, _ -> KafkaVersion.V3_9, UnaryOperator.identity())) {
      var kafka = cluster.kafka();
      sshd.manage(kafka);
      new SecuredRoller(cluster, directory, USER).grantRunAcls();
      for (var node : kafka.nodes()) {
        assertThat(runningVersion(node)).isEqualTo("3.9.1");
        node.updateClasspath(KafkaVersion.V4_4.classpath());
      }

      var run = "run --expect-version=4.4 " + options(cluster, sshd, RollTestHarness.POLICY);
      try (var audit = startAudit(cluster)) {
        assertThat(audit.warmUp(System.out::println)).as("clients without progress").isEmpty();
        audit.enterPhase(AuditPhase.EVENT);
        try (var isrMonitor = new MinIsrMonitor(kafka)) {
          assertRollsControllersFirst(cluster, run);
          assertThat(isrMonitor.pollCount()).isPositive();
          assertThat(isrMonitor.underMinIsrPartitions()).isEmpty();
        }
        long target = audit.sentCount() + RECORDS_AFTER_ROLL;
        await().atMost(JavaClients.TIMEOUT).until(audit::sentCount, sent -> sent >= target);
        DeliveryAudits.assertNoViolations(audit.finish());
      }
      assertThat(kafka.statuses())
          .hasSize(6)
          .allMatch(node -> node.alive() && node.startCount() == 2);
      for (var node : kafka.nodes()) {
        assertThat(runningVersion(node)).as("%s", node).isEqualTo("4.4.0");
      }

      var plan = "plan " + options(cluster, sshd, RollTestHarness.PLAN_POLICY);
      assertThat(runOnTerminal(plan + " --reason next", "", 0))
          .contains(NOTICE)
          .containsPattern(BACKOFF_ADVICE + " in the properties of nodes \\d+, \\d+, \\d+\\.")
          .containsPattern(" 4\\.4 +ready");
      finalizeUpgrade(cluster);
      assertThat(runOnTerminal(plan, "", 0)).doesNotContain("metadata.version", BACKOFF_ADVICE);
    }
  }

  private void assertRollsControllersFirst(SecuredCluster cluster, String run) throws Exception {
    int activeController =
        JavaClients.getResult(cluster.admin().describeMetadataQuorum().quorumInfo()).leaderId();
    var resultFile = directory.resolve("result.json");

    var output = runOnTerminal(run + " --reason upgrade -o json >" + resultFile, "y", 0);

    System.out.println(output);
    assertThat(output)
        .containsPattern(" 3\\.9 +ready")
        .contains("[y/N]", NOTICE, "upgrade --feature metadata.version=33");
    var result = new ObjectMapper().readTree(resultFile.toFile());
    assertThat(result.required("nodes").findValuesAsText("version")).hasSize(6).containsOnly("4.4");
    var batches = RollTestHarness.batches(result);
    assertThat(batches).hasSize(6).allMatch(batch -> batch.size() == 1);
    assertThat(batches.get(2)).containsExactly(activeController);
    assertThat(batches.subList(3, 6)).containsExactlyInAnyOrder(List.of(1), List.of(2), List.of(3));
    assertThat(result.required("report").required("underMinIsr")).isEmpty();
  }

  private String options(SecuredCluster cluster, LoopbackSshServer sshd, String policy)
      throws IOException {
    return String.join(
        " ",
        "--config=" + Files.writeString(directory.resolve("roll.yaml"), policy),
        "--state-dir=" + directory.resolve("state"),
        "--bootstrap-server=" + cluster.bootstrapServers(),
        "--command-config=" + cluster.writeProperties(cluster.clientConfig(USER)),
        "--bootstrap-controller=" + cluster.kafka().controllerBootstrapServers(),
        "--controller-command-config="
            + cluster.writeProperties(cluster.controllerClientConfig(USER)),
        "--ssh --systemd-unit kafka@{id}",
        sshd.sluiceOptions());
  }

  private static void finalizeUpgrade(SecuredCluster cluster) throws Exception {
    var features =
        Subprocess.runKafkaTool(
            "org.apache.kafka.tools.FeatureCommand",
            "",
            "--bootstrap-server",
            cluster.kafka().bootstrapServers(),
            "upgrade",
            "--feature",
            "metadata.version=33");
    assertThat(features.exitStatus()).as(features.output()).isZero();
    cluster.awaitMetadataPropagation();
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

  private static String runningVersion(LocalNode node) throws IOException {
    return STARTED_VERSION
        .matcher(Files.readString(node.logFile()))
        .results()
        .toList()
        .getLast()
        .group(1);
  }
}
