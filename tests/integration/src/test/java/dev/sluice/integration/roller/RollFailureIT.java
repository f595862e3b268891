package dev.sluice.integration.roller;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.fixture.RollTestHarness;
import dev.sluice.localcluster.LocalClusterConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests how a roll of a real cluster handles failed nodes, interruptions and configuration changes.
 */
@Tag("acceptance")
class RollFailureIT {

  private static final Duration ROLL_TIMEOUT = Duration.ofMinutes(8);

  /** The observation timeout, which is reached if a request keeps going to the paused broker. */
  private static final int MAX_OBSERVATION_SECONDS = 10;

  private static final String DYNAMIC_KEY = "log.retention.ms";
  private static final String READ_ONLY_KEY = "num.partitions";

  @TempDir private Path dir;

  @Test
  void shouldObserveOtherNodesPromptlyWhenBrokerIsPaused() throws Exception {
    try (var harness = RollTestHarness.start(LocalClusterConfig.isolated(3, 3), dir)) {
      harness.kafka().node(2).pause();
      try (var roll = harness.startRoll("--reason", "a test")) {
        roll.awaitAnyOutput("restart a controller; node", "waiting: ");
        harness.kafka().node(2).resume();
        assertThat(roll.awaitExit(ROLL_TIMEOUT)).as(roll.output()).isZero();
        double maxObservationSeconds =
            RollTestHarness.result(roll).path("report").path("maxObservationSeconds").asDouble(-1);
        System.out.println("The slowest observation took " + maxObservationSeconds + "s");
        assertThat(maxObservationSeconds).isPositive().isLessThan(MAX_OBSERVATION_SECONDS);
      }
      assertThat(harness.startCounts().values()).containsOnly(2);
    }
  }

  @Test
  void shouldRejectSecondRollerAndStopAfterBatchOnSigterm() throws Exception {
    try (var harness = RollTestHarness.start(LocalClusterConfig.combined(3), dir)) {
      try (var roll = harness.startRoll("--reason", "a test")) {
        roll.awaitAnyOutput("restart a combined node; node");
        try (var second = harness.startRoll("--reason", "another test")) {
          assertThat(second.awaitExit(ROLL_TIMEOUT)).as(second.output()).isEqualTo(1);
          assertThat(second.output()).contains("holds the lock for this cluster");
        }
        roll.signal("TERM"); // Background processes started by a shell ignore SIGINT.
        assertThat(roll.awaitExit(ROLL_TIMEOUT)).as(roll.output()).isEqualTo(1);
        assertThat(roll.output()).contains("stopped: received");
        assertThat(RollTestHarness.batches(RollTestHarness.result(roll))).hasSize(1);
      }
      assertThat(harness.downNodeIds()).isEmpty();
      assertThat(harness.startCounts().values()).containsExactlyInAnyOrder(1, 1, 2);
      try (var roll = harness.startRoll("--reason", "a test")) {
        assertThat(roll.awaitExit(ROLL_TIMEOUT)).as(roll.output()).isZero();
      }
      assertThat(harness.startCounts().values()).containsOnly(2);
    }
  }

  @Test
  void shouldHaltWithOneNodeDownWhenBrokerConfigIsInvalid() throws Exception {
    try (var harness = RollTestHarness.start(LocalClusterConfig.combined(3), dir)) {
      harness.configure(
          RollTestHarness.POLICY.replace(
              "restartProgressTimeout: 90s", "restartProgressTimeout: 20s"));
      for (var node : harness.kafka().nodes()) {
        node.updateProperties(Map.of("log.segment.bytes", "1"));
      }
      int downNodeId;
      try (var roll = harness.startRoll()) {
        assertThat(roll.awaitExit(ROLL_TIMEOUT)).as(roll.output()).isEqualTo(3);
        assertThat(harness.downNodeIds()).hasSize(1);
        downNodeId = harness.downNodeIds().getFirst();
        var outcome = RollTestHarness.result(roll).path("result");
        assertThat(outcome.path("message").asText()).contains("node " + downNodeId);
        assertThat(outcome.path("logTail").path("" + downNodeId).toString())
            .contains("log.segment.bytes");
      }
      for (var node : harness.kafka().nodes()) {
        node.updateProperties(Map.of("log.segment.bytes", "104857600"));
      }
      try (var roll = harness.startRoll()) {
        assertThat(roll.awaitExit(ROLL_TIMEOUT)).as(roll.output()).isZero();
        assertThat(RollTestHarness.batches(RollTestHarness.result(roll)).getFirst())
            .isEqualTo(List.of(downNodeId));
      }
      assertThat(harness.downNodeIds()).isEmpty();
    }
  }

  /** One controller would restore the majority here, but a larger quorum may need several. */
  @Test
  void shouldStartDownControllersTogetherWhenQuorumIsLost() throws Exception {
    try (var harness = RollTestHarness.start(LocalClusterConfig.isolated(3, 1), dir)) {
      harness.kafka().node(102).kill();
      harness.kafka().node(103).kill();
      try (var roll = harness.startRoll("--reason", "a test")) {
        assertThat(roll.awaitExit(ROLL_TIMEOUT)).as(roll.output()).isZero();
        System.out.println(roll.output());
        assertThat(RollTestHarness.batches(RollTestHarness.result(roll)).getFirst())
            .containsExactly(102, 103);
      }
      assertThat(harness.startCounts().values()).containsOnly(2);
    }
  }

  @Test
  void shouldRestartForReadOnlyConfigButNotForDynamicConfig() throws Exception {
    try (var harness = RollTestHarness.start(LocalClusterConfig.combined(3), dir);
        var admin = admin(harness)) {
      setBrokerOverride(admin, 2);
      for (var node : harness.kafka().nodes()) {
        node.updateProperties(Map.of(DYNAMIC_KEY, "7200000"));
      }
      assertRollSucceeds(
          harness,
          "--overwrite-dynamic-config",
          DYNAMIC_KEY,
          "--allow-destructive-config",
          DYNAMIC_KEY);
      assertThat(harness.startCounts().values()).as("starts").containsOnly(1);
      for (var node : harness.kafka().nodes()) {
        assertThat(configValue(admin, node.id(), DYNAMIC_KEY)).isEqualTo("7200000");
      }
      for (var node : harness.kafka().nodes()) {
        node.updateProperties(Map.of(READ_ONLY_KEY, "7"));
      }
      assertRollSucceeds(harness);
      assertThat(harness.startCounts().values()).as("starts").containsOnly(2);
      assertThat(configValue(admin, 1, READ_ONLY_KEY)).isEqualTo("7");
    }
  }

  @Test
  void shouldBlockAtMinIsrOnlyWhenReplicationFactorExceedsIt() throws Exception {
    try (var harness = RollTestHarness.start(LocalClusterConfig.isolated(1, 3), dir);
        var admin = admin(harness)) {
      var minIsrConfig = Map.of("min.insync.replicas", "2");
      admin
          .createTopics(
              List.of(
                  new NewTopic("single", Map.of(0, List.of(1))),
                  new NewTopic("tight", Map.of(0, List.of(1, 2))).configs(minIsrConfig),
                  new NewTopic("thin", Map.of(0, List.of(1, 2, 3))).configs(minIsrConfig)))
          .all()
          .get(30, TimeUnit.SECONDS);
      harness.kafka().node(3).pause();
      awaitIsrSize(admin, "thin", 2);

      harness.configure(RollTestHarness.POLICY + "  startupTimeout: 10s\n");
      var plan = harness.plan(3, "--reason", "a test");
      var blocked = plan.path("blocked").toString();
      assertThat(blocked).contains("thin-0", "ISR {1, 2}", "; node 3 is ");
      assertThat(blocked).doesNotContain("single-0", "tight-0");

      harness.configure(RollTestHarness.POLICY);
      harness.kafka().node(3).resume();
      awaitIsrSize(admin, "thin", 3);
      try (var roll = harness.startRoll("--reason", "a test")) {
        assertThat(roll.awaitExit(ROLL_TIMEOUT)).as(roll.output()).isZero();
        assertThat(roll.output())
            .containsPattern("will be offline for about \\w+: single-0")
            .containsPattern("will be below min ISR for about \\w+: tight-0");
      }
    }
  }

  private static void assertRollSucceeds(RollTestHarness harness, String... options)
      throws Exception {
    try (var roll = harness.startRoll(options)) {
      assertThat(roll.awaitExit(ROLL_TIMEOUT)).as(roll.output()).isZero();
    }
  }

  /** Sets a per-broker value, which takes precedence over the cluster-wide default. */
  private static void setBrokerOverride(Admin admin, int broker) throws Exception {
    admin
        .incrementalAlterConfigs(
            Map.of(
                new ConfigResource(ConfigResource.Type.BROKER, "" + broker),
                List.of(
                    new AlterConfigOp(
                        new ConfigEntry(DYNAMIC_KEY, "3600000"), AlterConfigOp.OpType.SET))))
        .all()
        .get(30, TimeUnit.SECONDS);
  }

  private static String configValue(Admin admin, int broker, String key) throws Exception {
    var resource = new ConfigResource(ConfigResource.Type.BROKER, "" + broker);
    return requireNonNull(
            admin.describeConfigs(List.of(resource)).all().get(30, TimeUnit.SECONDS).get(resource))
        .get(key)
        .value();
  }

  /** Retries on errors, because a request may go to the paused or fenced broker. */
  private static void awaitIsrSize(Admin admin, String topic, int size) {
    await(topic + " has " + size + " in-sync replicas")
        .atMost(Duration.ofSeconds(90))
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

  private static Admin admin(RollTestHarness harness) {
    return Admin.create(
        Map.of(
            "bootstrap.servers", harness.kafka().bootstrapServers(), "request.timeout.ms", "3000"));
  }
}
