// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller;

import static dev.sluice.integration.fixture.RollTestHarness.ROLL_TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.RollTestHarness;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.CommandPlatformConfig;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.LocalNode;
import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.localcluster.config.LocalNodeConfig;
import dev.sluice.localcluster.config.ProcessRole;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Discovers and starts nodes that are down on Kafka 3.9, which does not list fenced brokers. */
@Tag("acceptance")
class NodeDiscoveryIT {
  private static final String POLICY = RollTestHarness.policyWith("continueWithNodesDown: true");

  @TempDir private Path dir;

  @Test
  void shouldDiscoverStartAndForgetNodesThatAreDown() throws Exception {
    var combined = Set.of(ProcessRole.BROKER, ProcessRole.CONTROLLER);
    var config =
        LocalClusterConfig.of(
                List.of(
                    new LocalNodeConfig(1, combined),
                    new LocalNodeConfig(2, combined),
                    new LocalNodeConfig(3, Set.of(ProcessRole.CONTROLLER)),
                    new LocalNodeConfig(4, Set.of(ProcessRole.BROKER))))
            .withClasspath(KafkaVersion.V3_9.classpath())
            .withNodeProperty(1, "broker.rack", "rack-a");
    try (var harness = RollTestHarness.start(config, dir)) {
      var kafka = harness.kafka();
      var withNodes =
          CommandPlatformConfig.yaml(kafka, dir)
              .replace("\"{id}\"]", "\"{id}\", \"{host}\"]")
              .replace("] }", "], variables: { host: localhost } }");
      var withoutNodes = withNodes.substring(0, withNodes.indexOf("nodes:"));
      try (var admin = admin(kafka)) {
        admin
            .createTopics(
                List.of(new NewTopic("orders", Map.of(0, List.of(1, 2, 4), 1, List.of(4, 2, 1)))))
            .all()
            .get();
      }
      assertThat(roll(kafka, withoutNodes.replace("{id}", "1"), "shared", 1, "plan"))
          .contains("share the command");

      kafka.node(4).stop();
      kafka.node(2).stop();
      Files.createFile(dir.resolve("unwritable"));
      assertThat(roll(kafka, "", "unwritable", 3, "plan"))
          .containsPattern("(?m)^2 .*(broker,controller|controller,broker) ")
          .containsPattern("(?m)^3 .* controller ")
          .containsPattern("(?m)^4 .* broker ")
          .contains("rack-a");
      assertThat(roll(kafka, withoutNodes, "partial", 3, "run"))
          .contains("node 4 cannot be restarted: Kafka reports no valid host");

      verifyStoppedCluster(harness, withNodes, withoutNodes);
      verifyStoppedBootstrapServer(kafka, withoutNodes);

      assertThat(roll(kafka, "", "state", 1, "forget", "--node", "4"))
          .contains("Kafka still reports node 4");
      try (var admin = admin(kafka)) {
        admin.deleteTopics(List.of("orders")).all().get();
      }
      kafka.node(4).stop();
      assertThat(roll(kafka, "", "state", 3, "plan")).containsPattern("(?m)^4 ");
      await()
          .atMost(ROLL_TIMEOUT)
          .untilAsserted(() -> roll(kafka, "", "state", 0, "forget", "--node", "4"));
      assertThat(roll(kafka, "", "state", 0, "plan")).doesNotContainPattern("(?m)^4 ");
    }
  }

  /**
   * In the first outage, Sluice knows the nodes from the file, and in the second from the
   * inventory.
   */
  private void verifyStoppedCluster(RollTestHarness harness, String withNodes, String withoutNodes)
      throws Exception {
    var kafka = harness.kafka();
    var hookPasses = dir.resolve("hook-passes");
    var hook =
        "hooks: { afterReady: { command: [test, -e, '%s'] } }\n    restart:".formatted(hookPasses);
    String[] run = {"run", "--reason=outage", "--node=4"};

    killAllAndAssertRefusal(harness, withNodes, run);
    for (int id : List.of(1, 2, 3)) {
      kafka.node(id).start();
    }
    try (var admin = admin(kafka)) {
      await()
          .atMost(ROLL_TIMEOUT)
          .ignoreExceptions()
          .until(() -> admin.describeCluster().nodes().get().size() == 2);
    }
    // The roll starts node 4 of the running cluster, and the hook then leaves the roll unfinished.
    assertThat(roll(kafka, withNodes.replace("restart:", hook), "state", 3, run))
        .contains("the afterReady hook of node 4");
    assertThat(harness.downNodeIds()).isEmpty();

    var platform = withoutNodes.replace("restart:", hook);
    var journal = dir.resolve("state/" + kafka.clusterId() + "/journal.jsonl");
    var entries = Files.readString(journal);
    Files.createFile(hookPasses);
    killAllAndAssertRefusal(harness, platform, run);
    assertThat(journal).hasContent(entries);

    for (var node : kafka.nodes()) {
      node.start();
    }
    kafka.awaitReady(LocalCluster.START_TIMEOUT);
    assertThat(roll(kafka, platform, "state", 0, run)).contains("Resuming");
    assertThat(harness.startCounts().values()).containsOnly(3);
  }

  private void killAllAndAssertRefusal(RollTestHarness harness, String platform, String... command)
      throws Exception {
    harness.kafka().nodes().stream().filter(LocalNode::isAlive).forEach(LocalNode::kill);
    var starts = harness.startCounts();

    assertThat(roll(harness.kafka(), platform, "state", 1, command))
        .containsSubsequence(
            "Nothing was changed", "controllers: nodes 1, 2, 3", "brokers: node 4", "empty logs");
    assertThat(harness.startsSince(starts)).isEmpty();
  }

  /** A failed hook leaves the only bootstrap server stopped. */
  private void verifyStoppedBootstrapServer(LocalCluster kafka, String restartPlatform)
      throws Exception {
    String server;
    try (var admin = admin(kafka)) {
      var broker =
          admin.describeCluster().nodes().get().stream()
              .filter(node -> node.id() == 4)
              .findFirst()
              .orElseThrow();
      server = "--bootstrap-server=" + broker.host() + ":" + broker.port();
    }
    var repaired = dir.resolve("repaired");
    var platform =
        restartPlatform.replaceFirst(
            "restart:(.*) restart,(.*)",
            "stop:$1 stop,$2\n    start:$1 start,$2\n    hooks: { whileStopped: { command: [test, -e, '"
                + repaired
                + "'] } }");
    String[] run = {"run", server, "--reason=patch", "--node=4"};

    assertThat(roll(kafka, platform, "single", 3, run)).contains("node 4 was left stopped");
    assertThat(roll(kafka, platform, "single", 1, "plan", server))
        .contains("a new roll cannot start", "--reason 'patch' --node 4");

    var clusterId = kafka.clusterId();
    Files.copy(
        dir.resolve("single/" + clusterId + "/inventory.json"),
        Files.createDirectories(dir.resolve("reused/other")).resolve("inventory.json"));
    assertThat(roll(kafka, "", "reused", 1, "check", server, "--node=1"))
        .contains("another cluster, " + clusterId);

    Files.createFile(repaired);
    assertThat(roll(kafka, platform, "single", 0, run))
        .contains("An earlier run began the restart of node 4")
        .doesNotContain("--no-resume");
  }

  private static Admin admin(LocalCluster kafka) {
    return Admin.create(Map.of("bootstrap.servers", kafka.bootstrapServers()));
  }

  private String roll(
      LocalCluster kafka, String platform, String stateDir, int expectedStatus, String... command)
      throws Exception {
    var file =
        Files.writeString(dir.resolve("roll.yaml"), platform + POLICY + "stateDir: " + stateDir);
    var arguments = new ArrayList<>(List.of("roll"));
    arguments.addAll(List.of(command));
    arguments.addAll(List.of("-c", file.toString()));
    if (arguments.stream().noneMatch(argument -> argument.startsWith("--bootstrap-server"))) {
      arguments.add("--bootstrap-server=" + kafka.bootstrapServers());
    }
    try (var process = SluiceProcess.start(arguments.toArray(String[]::new))) {
      assertThat(process.awaitExit(ROLL_TIMEOUT)).as(process.output()).isEqualTo(expectedStatus);
      return process.output();
    }
  }
}
