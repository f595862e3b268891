// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller;

import static dev.sluice.integration.fixture.JavaClients.getResult;
import static dev.sluice.integration.fixture.RollTestHarness.ROLL_TIMEOUT;
import static dev.sluice.integration.roller.WatchedCluster.eventually;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.MinIsrMonitor;
import dev.sluice.integration.fixture.RollMarks;
import dev.sluice.integration.fixture.RollTestHarness;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.CommandPlatformConfig;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.config.LocalClusterConfig;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidReplicaAssignmentException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests how a roll handles failed nodes and interruptions. The tests take turns on one cluster of
 * three controllers and three brokers, and each rolls only the nodes that it needs.
 */
@Tag("acceptance")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Order(2)
class RollFailureIT {

  private static final Pattern STATUS_URL =
      Pattern.compile("(http://127[^/]+)/api/v1/rolls/current");
  private static final Pattern RECOVERY_PROGRESS =
      Pattern.compile("node 1 is recovering: (\\d+) logs? and \\d+ segments? left");
  private static final String BLOCKED_AFTER_CONTROLLER =
      "(?s)] node 10\\d  OK.*waiting: all remaining actions are blocked";

  @TempDir private Path dir;
  private RollTestHarness harness;
  private LocalCluster kafka;
  private Admin admin;
  private Map<Integer, Integer> initialStarts = Map.of();

  @BeforeAll
  void startCluster(@TempDir Path clusterDir) throws Exception {
    harness = RollTestHarness.start(LocalClusterConfig.isolated(3, 3), clusterDir);
    kafka = harness.kafka();
    admin =
        Admin.create(
            Map.of("bootstrap.servers", kafka.bootstrapServers(), "request.timeout.ms", "5000"));
  }

  @BeforeEach
  void restoreCluster() throws Exception {
    for (var node : kafka.nodes()) {
      node.resume();
      node.start();
    }
    kafka.awaitReady(LocalCluster.START_TIMEOUT);
    getResult(admin.deleteTopics(getResult(admin.listTopics().names())).all());
    RollMarks.clear(admin);
    harness = harness.withDirectory(dir).withoutLock();
    initialStarts = harness.startCounts();
  }

  @AfterAll
  void stopCluster() {
    admin.close(Duration.ZERO);
    harness.close();
  }

  @Test
  void shouldRollControllerButBlockAtMinIsrWhileBrokerIsPaused() throws Exception {
    harness = harness.withLock(); // Its requests may go to the paused broker.
    var minIsrConfig = Map.of("min.insync.replicas", "2");
    var topics =
        List.of(
            new NewTopic("single", Map.of(0, List.of(1))),
            new NewTopic("tight", Map.of(0, List.of(1, 2))).configs(minIsrConfig),
            new NewTopic("thin", Map.of(0, List.of(1, 2, 3))).configs(minIsrConfig));
    getResult(admin.createTopics(topics).all());
    int controller = followingController();
    kafka.node(3).pause();
    awaitIsrSize("thin", 2);

    // A plan observes only once, and one of its requests may time out on the paused broker.
    await()
        .atMost(ROLL_TIMEOUT)
        .untilAsserted(
            () ->
                assertThat(
                        harness.plan(3, "--reason=a test", "--node=1").path("blocked").toString())
                    .contains("thin-0", "ISR {1, 2}", "; node 3 is ")
                    .doesNotContain("single-0", "tight-0"));
    try (var roll = harness.startRoll("--reason=a test", "--node=1," + controller)) {
      awaitOutput(roll, BLOCKED_AFTER_CONTROLLER);
      assertThat(harness.startsSince(initialStarts)).isEqualTo(Map.of(controller, 1));

      kafka.node(3).resume();
      assertThat(roll.awaitExit(ROLL_TIMEOUT)).as(roll.output()).isZero();
      assertThat(roll.output())
          .contains("will be offline: single-0", "will be below min ISR: tight-0");
      assertThat(RollTestHarness.result(roll).at("/report/maxObservationSeconds").asDouble())
          .isPositive();
    }
    assertThat(harness.startsSince(initialStarts)).isEqualTo(Map.of(1, 1, controller, 1));
  }

  @Test
  void shouldRollControllersButNotBrokersDuringLogRecovery() throws Exception {
    getResult(admin.createTopics(List.of(new NewTopic("recovered", 3, (short) 3))).all());
    JavaClients.awaitTopicOnAllBrokers(admin, "recovered");
    int controller = followingController();
    kafka.node(1).kill();

    try (var recovery = LogRecoveryGate.startBroker(kafka.node(1), "recovered", 3);
        var isrMonitor = new MinIsrMonitor(kafka);
        var roll =
            startRollWithRecoveryProbe(
                "--reason=a test", "--node=1,2," + controller, "--management-port=0")) {
      awaitOutput(roll, BLOCKED_AFTER_CONTROLLER);
      if (OS.LINUX.isCurrentOs()) {
        RollMarks.clear(admin); // The running roll has another journal.
        var withoutProbe = harness.withDirectory(Files.createDirectory(dir.resolve("no-probe")));
        withoutProbe.configure(RollTestHarness.PLAN_POLICY);
        assertThat(withoutProbe.plan(0, "--node=" + controller).toString())
            .contains("recovering: loading its logs");
      }
      for (int log = 0; log < 2; log++) {
        int logsLeft = logsLeft(roll);
        recovery.releaseLog();
        await().atMost(ROLL_TIMEOUT).until(() -> logsLeft(roll), left -> left < logsLeft);
      }
      assertThat(harness.startsSince(initialStarts)).isEqualTo(Map.of(1, 1, controller, 1));

      recovery.releaseLog();
      assertThat(roll.awaitExit(ROLL_TIMEOUT)).as(roll.output()).isZero();
      assertThat(isrMonitor.underMinIsrPartitions()).as("partitions below min ISR").isEmpty();
    }
    assertThat(harness.startsSince(initialStarts)).isEqualTo(Map.of(1, 2, 2, 1, controller, 1));
  }

  @Test
  void shouldRejectSecondRollerAndStopAfterBatchOnSigterm() throws Exception {
    // The restart command waits while this file exists, which keeps the first batch running.
    var gate = Files.createFile(dir.resolve("gate"));
    var gatedRestart =
        "restart: [sh, -c, 'while [ -e \"$0\" ]; do sleep 0.1; done; exec \"$@\"', '%s', "
            .formatted(gate);
    harness.configure(
        CommandPlatformConfig.yaml(kafka, dir).replace("restart: [", gatedRestart),
        RollTestHarness.POLICY);
    kafka.node(1).updateProperties(Map.of("num.partitions", "2"));
    kafka.node(2).updateProperties(Map.of("num.partitions", "2"));

    try (var roll = harness.startRoll("--management-port", "0")) {
      awaitOutput(roll, "\\[1/2] node "); // Printed after the batch is journaled.
      assertStatusShowsRunningRoll(roll);
      try (var second = harness.startRoll("--reason", "another test")) {
        assertThat(second.awaitExit(ROLL_TIMEOUT)).as(second.output()).isEqualTo(1);
        assertThat(second.output()).contains("holds the lock for this cluster");
      }
      roll.signal("TERM"); // Background processes started by a shell ignore SIGINT.
      awaitOutput(roll, "Received SIGTERM. The roll will stop");
      Files.delete(gate);
      assertThat(roll.awaitExit(ROLL_TIMEOUT)).as(roll.output()).isEqualTo(1);
      assertThat(roll.output()).contains("stopped: received");
      assertThat(RollTestHarness.batches(RollTestHarness.result(roll))).hasSize(1);
    }
    assertThat(harness.downNodeIds()).isEmpty();
    assertThat(harness.startsSince(initialStarts).values()).containsExactly(1);

    harness.roll();
    assertThat(harness.startsSince(initialStarts)).isEqualTo(Map.of(1, 1, 2, 1));
    assertThat(lastJournalEntry(0).path("result").asText()).isEqualTo("finished");
    assertThat(harness.status(0))
        .contains(" finished: ", "done: node")
        .doesNotContain("remaining: ");
  }

  @Test
  void shouldHaltWithOneNodeDownWhenBrokerConfigIsInvalid() throws Exception {
    assertThat(harness.status(0)).contains("The journal contains no roll of this cluster");
    var validFiles = new HashMap<Path, String>();
    for (var node : kafka.nodes()) {
      var file = node.propertiesFile();
      validFiles.put(file, Files.readString(file));
      node.updateProperties(Map.of("num.partitions", "0"));
    }
    int downNodeId;
    try {
      downNodeId = assertRollHalts();
    } finally {
      for (var file : validFiles.entrySet()) {
        Files.writeString(file.getKey(), file.getValue());
      }
    }

    harness.configure(RollTestHarness.POLICY);
    harness.roll();
    assertThat(harness.downNodeIds()).isEmpty();
    assertThat(harness.startsSince(initialStarts)).isEqualTo(Map.of(downNodeId, 2));
  }

  @Test
  void shouldContinueAfterOperatorHasRestoredLostQuorum() throws Exception {
    harness = harness.withLock(); // It cannot be taken until the quorum is back.
    kafka.node(102).kill();
    kafka.node(103).kill();
    try (var roll = harness.startRoll("--reason=a test", "--node=103")) {
      awaitOutput(roll, "Start them yourself.*empty logs");
      assertThat(harness.startsSince(initialStarts)).isEmpty();

      // This restores the majority, so the roll can start the other controller.
      kafka.node(102).start();

      assertThat(roll.awaitExit(ROLL_TIMEOUT)).as(roll.output()).isZero();
      assertThat(RollTestHarness.batches(RollTestHarness.result(roll)))
          .containsExactly(List.of(103));
    }
    assertThat(harness.startsSince(initialStarts)).isEqualTo(Map.of(102, 1, 103, 1));
  }

  @Test
  void shouldNameBrokersToStartIfOnlyControllersRespond() throws Exception {
    List.of(1, 2, 3).forEach(id -> kafka.node(id).kill());

    try (var roll = harness.startRoll("--reason=a test")) {
      assertThat(roll.awaitExit(ROLL_TIMEOUT)).as(roll.output()).isEqualTo(1);
      assertThat(roll.output())
          .contains("No broker responds", "brokers: nodes 1, 2, 3")
          .doesNotContain("empty logs");
    }
    assertThat(harness.startsSince(initialStarts)).isEmpty();
  }

  @Test
  void shouldPlanStandbyControllerWithoutBootstrapControllers() throws Exception {
    int id = followingController();
    var quorum = getResult(admin.describeMetadataQuorum().quorumInfo());
    var directoryId =
        quorum.voters().stream()
            .filter(voter -> voter.replicaId() == id)
            .findFirst()
            .orElseThrow()
            .replicaDirectoryId();
    var endpoints = Set.copyOf(requireNonNull(quorum.nodes().get(id)).endpoints());
    getResult(admin.removeRaftVoter(id, directoryId).all());
    try {
      eventually(
          () ->
              assertThat(getResult(admin.describeMetadataQuorum().quorumInfo()).observers())
                  .anyMatch(observer -> observer.replicaId() == id));
      eventually(
          () -> {
            try (var plan =
                SluiceProcess.start(
                    "roll",
                    "plan",
                    "--bootstrap-server=" + kafka.bootstrapServers(),
                    "--state-dir=" + dir)) {
              assertThat(plan.awaitExit(ROLL_TIMEOUT)).as(plan.output()).isZero();
              assertThat(plan.output()).containsPattern("(?m)^" + id + " .* controller ");
            }
          });
    } finally {
      eventually(() -> getResult(admin.addRaftVoter(id, directoryId, endpoints).all()));
    }
  }

  @Test
  void shouldRunCanaryWhileAnotherBrokerIsCordoned() throws Exception {
    // Kafka could not create the offsets topic on the other two brokers.
    getResult(admin.listConsumerGroupOffsets("any").all());
    int controller = followingController();
    var canary = Files.writeString(dir.resolve("client.properties"), "");
    alterCordon(3, AlterConfigOp.OpType.SET);
    try {
      var probe = List.of(new NewTopic("probe", Map.of(0, List.of(3))));
      var validateOnly = new CreateTopicsOptions().validateOnly(true);
      eventually(
          () ->
              assertThatThrownBy(() -> getResult(admin.createTopics(probe, validateOnly).all()))
                  .hasCauseInstanceOf(InvalidReplicaAssignmentException.class));

      harness.roll("--reason=a test", "--node=" + controller, "--canary=" + canary);
    } finally {
      alterCordon(3, AlterConfigOp.OpType.DELETE);
    }
    assertThat(harness.startsSince(initialStarts)).isEqualTo(Map.of(controller, 1));
  }

  private void alterCordon(int brokerId, AlterConfigOp.OpType type) throws Exception {
    var broker = new ConfigResource(ConfigResource.Type.BROKER, Integer.toString(brokerId));
    var operation = new AlterConfigOp(new ConfigEntry("cordoned.log.dirs", "*"), type);
    getResult(admin.incrementalAlterConfigs(Map.of(broker, List.of(operation))).all());
  }

  /** A node's agent moves to another port when the node restarts, which ends its probes. */
  private SluiceProcess startRollWithRecoveryProbe(String... options) throws IOException {
    var platform = CommandPlatformConfig.yaml(kafka, dir);
    for (var node : kafka.nodes()) {
      var port = Files.readString(node.propertiesFile().resolveSibling("agent.port"));
      var entry = "{ id: %d,".formatted(node.id());
      platform =
          platform.replace(entry, entry + " variables: { agentPort: '%s' },".formatted(port));
    }
    harness.configure(
        platform + "recovery: { agent: 'http://127.0.0.1:{agentPort}' }", RollTestHarness.POLICY);
    return harness.startRoll(options);
  }

  /** Asserts that the roll takes down only one node, and returns its ID. */
  private int assertRollHalts() throws Exception {
    // The short timeout applies only once the node has failed, so it cannot fire too early.
    try (var roll = harness.startRoll()) {
      await()
          .atMost(ROLL_TIMEOUT)
          .until(
              () ->
                  !Collections.disjoint(
                      harness.startsSince(initialStarts).keySet(), harness.downNodeIds()));
      roll.signal("KILL");
      roll.awaitExit();
    }
    int downNodeId = harness.downNodeIds().getFirst();
    harness.configure(RollTestHarness.policyWith("restartProgressTimeout: 1s"));
    try (var roll = harness.startRoll()) {
      assertThat(roll.awaitExit(ROLL_TIMEOUT)).as(roll.output()).isEqualTo(3);
      var outcome = RollTestHarness.result(roll).path("result");
      assertThat(outcome.path("failedNodeIds")).hasToString("[" + downNodeId + "]");
      assertThat(outcome.path("logTail").path("" + downNodeId).toString())
          .contains("num.partitions");
    }
    assertThat(harness.downNodeIds()).containsExactly(downNodeId);

    var entry = lastJournalEntry(3);
    assertThat(entry.path("result").asText()).isEqualTo("halted");
    // The journal has fractional seconds, but the command prints whole ones.
    var reason =
        entry.path("message").asText().replaceFirst("^halted: ", "").replaceAll("\\.\\d+Z", "Z");
    assertThat(reason).contains("node " + downNodeId);
    assertThat(harness.status(3)).contains(" halted: " + reason);
    return downNodeId;
  }

  private void assertStatusShowsRunningRoll(SluiceProcess roll) throws Exception {
    assertThat(lastJournalEntry(0).path("type").asText()).isIn("batch", "event");
    var url = managementUrl(roll);
    var status =
        new ObjectMapper()
            .readTree(
                RollTestHarness.runSluice(
                    List.of("roll", "status", "--management-url", url, "-o", "json")));
    assertThat(status.path("state").asText()).isNotEmpty().isNotEqualTo("idle");
    assertThat(status.path("nodes")).hasSize(6);
  }

  private JsonNode lastJournalEntry(int expectedStatus) throws Exception {
    var entries =
        new ObjectMapper().readTree(harness.status(expectedStatus, "-o", "json")).path("journal");
    return entries.required(entries.size() - 1);
  }

  private int followingController() throws Exception {
    return harness.activeController() == 101 ? 102 : 101;
  }

  private static String managementUrl(SluiceProcess roll) {
    return STATUS_URL.matcher(roll.output()).results().findFirst().orElseThrow().group(1);
  }

  /** Returns the progress that the roller reports now. */
  private static int logsLeft(SluiceProcess roll) throws IOException {
    try (var status =
        URI.create(managementUrl(roll) + "/api/v1/rolls/current").toURL().openStream()) {
      return RECOVERY_PROGRESS
          .matcher(new ObjectMapper().readTree(status).path("message").asText())
          .results()
          .mapToInt(line -> Integer.parseInt(line.group(1)))
          .findFirst()
          .orElse(Integer.MAX_VALUE);
    }
  }

  private static void awaitOutput(SluiceProcess roll, String pattern) {
    await()
        .atMost(Duration.ofMinutes(3))
        .untilAsserted(() -> assertThat(roll.output()).containsPattern(pattern));
  }

  /** Retries on errors, because a request may go to the paused or fenced broker. */
  private void awaitIsrSize(String topic, int size) {
    await(topic + " has " + size + " in-sync replicas")
        .atMost(ROLL_TIMEOUT)
        .ignoreExceptionsInstanceOf(ExecutionException.class)
        .ignoreExceptionsInstanceOf(TimeoutException.class)
        .until(
            () -> {
              var descriptions =
                  admin.describeTopics(Set.of(topic)).allTopicNames().get(20, TimeUnit.SECONDS);
              var partition = requireNonNull(descriptions.get(topic)).partitions().getFirst();
              return partition.isr().size() == size;
            });
  }
}
