// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller;

import static dev.sluice.integration.fixture.JavaClients.getResult;
import static dev.sluice.integration.fixture.RollTestHarness.ROLL_TIMEOUT;
import static dev.sluice.integration.fixture.RollTestHarness.result;
import static dev.sluice.integration.roller.WatchedCluster.FETCH_BYTES;
import static dev.sluice.integration.roller.WatchedCluster.INTER_BROKER_LISTENER;
import static dev.sluice.integration.roller.WatchedCluster.MAX_REPLICA_LAG;
import static dev.sluice.integration.roller.WatchedCluster.MIN_ISR;
import static dev.sluice.integration.roller.WatchedCluster.NODE_IDS;
import static dev.sluice.integration.roller.WatchedCluster.eventually;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.fixture.MinIsrMonitor;
import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.localcluster.ports.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.FeatureUpdate;
import org.apache.kafka.clients.admin.FeatureUpdate.UpgradeType;
import org.apache.kafka.clients.admin.UpdateFeaturesOptions;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that the roller stops a node only when that is safe, and exits with status 0 only when the
 * cluster is healthy. Eligible leader replicas (ELR) are off, as after an upgrade from Kafka 3.9,
 * unless a test enables them. {@link RollGuaranteesOnKafka39IT} has more cases.
 */
@Tag("acceptance")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Order(4)
class RollGuaranteesIT {

  private static final String ELR_FEATURE = "eligible.leader.replicas.version";
  private static final String UNCLEAN_ELECTION = "unclean.leader.election.enable";
  private static final String VOTERS = "controller.quorum.voters";
  private static final String ADVERTISED_LISTENERS = "advertised.listeners";

  @TempDir private Path dir;
  private WatchedCluster cluster;

  @BeforeAll
  void startCluster(@TempDir Path clusterDir) throws Exception {
    cluster = new WatchedCluster(LocalClusterConfig.combined(3).withStaticQuorum(), clusterDir);
  }

  @BeforeEach
  void restoreCluster() throws Exception {
    cluster.restore();
    setElrEnabled(false);
  }

  @AfterAll
  void stopCluster() {
    cluster.close();
  }

  @ParameterizedTest(name = "ELR enabled: {0}")
  @ValueSource(booleans = {false, true})
  void shouldNotStopOnlyInSyncReplica(boolean elr) throws Exception {
    setElrEnabled(elr);
    var topic = cluster.createTopicWithLaggingFollower(List.of(1, 2));
    cluster.setMinIsr(topic, 2);

    var roller = cluster.roller(dir).withPolicy("blockedTimeout", "8s");
    try (var roll = roller.start("run", "--reason=a test", "--node=1")) {
      cluster.assertExit(roll, 3, 0);
      assertThat(roll.output()).contains(topic + "-0");
    }
    assertThat(cluster.partitions(topic).getFirst().leader()).extracting(Node::id).isEqualTo(1);
  }

  @Test
  void shouldRepairUnreachableLeaderWithNewRequestWhileFollowersAreEligibleLeaders()
      throws Exception {
    setElrEnabled(true);
    var topic = cluster.createBusyTopic();
    int badNodeId = haltAtUnreachableLeader(topic);
    eventually(() -> assertThat(cluster.partitions(topic).get(badNodeId - 1).elr()).isNotEmpty());

    repair(topic, badNodeId, "--reason=a repair", "--node=" + badNodeId);
    assertThat(cluster.starts()).isEqualTo(Map.of(badNodeId, 2));
  }

  @Test
  void shouldNotRepairUnreachableLeaderWhileUncleanElectionWouldDiscardRecords() throws Exception {
    var topic =
        cluster.createTopic(
            List.of(List.of(1, 2, 3), List.of(2, 1, 3)),
            Map.of(MIN_ISR, "1", UNCLEAN_ELECTION, "true"));
    int badNodeId = haltAtUnreachableLeader(cluster.createBusyTopic());
    cluster.assertIsr(topic, badNodeId - 1, List.of(badNodeId));
    cluster.assertWritable(topic);
    long acknowledged = cluster.highWatermark(topic, badNodeId - 1);
    cluster.restoreFiles();

    var remedy = "set " + UNCLEAN_ELECTION + "=false on topic " + topic;
    try (var roll = cluster.roller(dir).start("run", "--reason=a repair", "--node=" + badNodeId)) {
      await()
          .atMost(ROLL_TIMEOUT)
          .until(() -> roll.output().contains(remedy) || roll.exitsWithin(Duration.ZERO));
      cluster.setTopicConfig(topic, UNCLEAN_ELECTION, "false");
      cluster.assertExit(roll, 0, 1);
      assertThat(cluster.highWatermark(topic, badNodeId - 1))
          .as(roll.output())
          .isEqualTo(acknowledged);
    }
  }

  @Test
  void shouldKeepRecordsThatWereWrittenBelowMinIsr() throws Exception {
    var topic = cluster.createTopic(List.of(List.of(1, 2)), Map.of(MIN_ISR, "2"));
    long before = cluster.highWatermark(topic, 0);
    // No fetch reaches this size, so each waits for half a second, and returns one record.
    cluster.kafka().node(1).updateProperties(Map.of("replica.fetch.min.bytes", "1000000000"));

    var roller = cluster.roller(dir).withRestartScript("node stop; pause; node start");
    try (var roll = roller.start("run", "--reason=a test", "--node=1")) {
      roller.awaitPause(roll);
      cluster.writeToLeaderOnly(topic, 30, FETCH_BYTES);
      roller.release();
      cluster.assertExit(roll, 0, 1);
      eventually(
          () ->
              assertThat(cluster.highWatermark(topic, 0)).as(roll.output()).isEqualTo(before + 30));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"plan", "check", "run"})
  void shouldRefuseToLoadTwoVotersThatDoNotExist(String command) throws Exception {
    var newVoters =
        ",4@127.0.0.1:%d,5@127.0.0.1:%d".formatted(FreePorts.allocate(), FreePorts.allocate());
    for (var node : cluster.kafka().nodes()) {
      node.updateProperties(Map.of(VOTERS, node.properties().getProperty(VOTERS) + newVoters));
    }

    var roller = cluster.roller(dir).withDesiredFiles().withPolicy("blockedTimeout", "24h");
    try (var process = roller.start(command, "--node=1")) {
      cluster.assertExit(process, 3, 0);
      assertThat(process.stdout()).contains(VOTERS);
    }
  }

  @Test
  void shouldHaltAfterShutdownThatWasNotControlled() throws Exception {
    cluster.createBusyTopic();
    for (var node : cluster.kafka().nodes()) {
      Files.writeString(dir.resolve("pid" + node.id()), Long.toString(node.pid()));
    }
    var roller =
        cluster
            .roller(dir)
            .withRestartScript(
                """
                pid=$(cat "pid$id")
                kill -KILL "$pid"
                while kill -0 "$pid" 2>/dev/null; do sleep 0.1; done
                node restart""");

    try (var roll = roller.start("run", "--reason=a test", "--node=1,2")) {
      cluster.assertExit(roll, 3, 1);
      int nodeId = cluster.assertHaltNamesOnlyRestartedNode(roll);
      assertThat(result(roll).at("/result/message").asText())
          .contains("node " + nodeId + " was not shut down in a controlled way");
      assertThat(cluster.kafka().node(nodeId).isAlive()).isTrue();
    }
  }

  /** With a refill, only the leader epoch and the journal's baseline show that records are gone. */
  @ParameterizedTest(name = "refilled while no roller runs: {0}")
  @ValueSource(booleans = {false, true})
  void shouldHaltAtEmptyDiskAndContinueOnceItIsBack(boolean refilled) throws Exception {
    var topic = cluster.createTopic(List.of(List.of(1)), Map.of());
    cluster.write(topic, 99, 1);
    var node = cluster.kafka().node(1);
    var data = Path.of(requireNonNull(node.properties().getProperty("log.dirs")));
    var unmounted = data.resolveSibling("unmounted");
    var roller =
        cluster
            .roller(dir)
            .withRestartScript(
                "node stop; mv '%s' '%s'; %s node start"
                    .formatted(data, unmounted, refilled ? "pause;" : ""));
    try {
      if (refilled) {
        try (var killed = roller.start("run", "--reason=a test", "--node=1")) {
          roller.awaitPause(killed);
          killed.signal("KILL");
          killed.awaitExit();
        }
        roller.release();
        cluster.electPreferredLeader(topic);
        cluster.write(topic, 200, 1);
      }
      for (int run = 0; run < 2; run++) {
        try (var roll = roller.start("run", "--reason=a test", "--node=1")) {
          cluster.assertExit(roll, 3, 1);
          assertThat(result(roll).at("/result/message").asText())
              .contains("node 1 lost its storage", topic + "-0 lacks offsets 0 to 99");
          assertThat(roll.output()).doesNotContain("  OK");
        }
      }
      assertThat(cluster.starts()).isEqualTo(Map.of(1, 1));
    } finally {
      if (Files.exists(unmounted)) {
        node.stop();
        Utils.delete(data.toFile());
        Files.move(unmounted, data);
      }
    }

    try (var roll =
        roller
            .withRestartScript("node restart")
            .withPolicy("startupTimeout", "1m")
            .start("run", "--reason=a test", "--node=1")) {
      cluster.assertExit(roll, 0, 1);
    }
  }

  @Test
  void shouldWaitForThrottledReplicaAndShowItsLag() throws Exception {
    var topic = cluster.createThrottledTopic(List.of(2, 3, 1));
    var roller =
        cluster
            .roller(dir)
            .withPolicy("restartProgressTimeout", "50s")
            .withRestartScript("node stop; pause; node start");

    try (var roll =
        roller.start(
            "run",
            "--reason=a test",
            "--node=1",
            "--rollback-command=touch '%s'".formatted(dir.resolve("rolled-back")))) {
      roller.awaitPause(roll);
      cluster.write(topic, 1_000, WatchedCluster.FETCH_BYTES);
      roller.release();
      // A log gets this line every 30 seconds, so the third comes after the timeout.
      await()
          .atMost(ROLL_TIMEOUT)
          .until(
              () ->
                  roll.exitsWithin(Duration.ZERO)
                      || roll.output().split("records behind", -1).length > 3);
      cluster.removeThrottles();

      cluster.assertExit(roll, 0, 1);
      assertThat(roll.output())
          .containsPattern("1 partition, \\d+ records behind, about \\w+ left");
    }
    assertThat(dir.resolve("rolled-back")).doesNotExist();
    assertThat(cluster.starts()).isEqualTo(Map.of(1, 1));
  }

  @Test
  void shouldHaltAtDefaultThatRejectsRecordsWithoutKeyUntilCanaryIsWaived() throws Exception {
    var canary = "--canary=" + Files.writeString(dir.resolve("app.properties"), "");
    cluster.kafka().node(1).updateProperties(Map.of("log.cleanup.policy", "compact"));
    var roller = cluster.roller(dir);

    var approval = "--allow-destructive-config=log.cleanup.policy";

    try (var roll = roller.start("run", "--node=1", canary)) {
      cluster.assertExit(roll, 3, 1);
      assertThat(roll.stdout()).contains("log.cleanup.policy changed from delete to compact");
    }
    try (var roll = roller.start("run", "--node=1", canary, approval)) {
      cluster.assertExit(roll, 3, 1);
      assertThat(roll.stdout()).contains("node 1 failed verification", "without a key");
    }
    String waiver;
    try (var roll = roller.start("run", "--node=1", "--no-resume")) {
      cluster.assertExit(roll, 3, 1);
      assertThat(roll.stdout()).contains("--canary app.properties", "--waive canary-1-");
      waiver = "--waive=" + WatchedCluster.waiverId(roll);
    }

    cluster.resetStarts();
    try (var roll = roller.start("run", "--node=1", waiver, approval)) {
      cluster.assertExit(roll, 0, 1);
      assertThat(result(roll).path("unverified").toString())
          .contains("the canary check of node 1: it was waived");
    }
    assertThat(cluster.starts()).isEmpty();
  }

  @Test
  void shouldChangeNothingIfVerifyCommandAlreadyFails() throws Exception {
    try (var roll =
        cluster
            .roller(dir)
            .withPolicy("blockedTimeout", "8s")
            .start("run", "--reason=a test", "--verify-command=no-such-command {id}")) {
      cluster.assertExit(roll, 3, 0);
      assertThat(roll.stdout()).contains("the verify hook already fails", "no-such-command");
    }
  }

  @Test
  void shouldExecConcurrentCommandsOneAfterAnotherWithoutPlatform() throws Exception {
    var topic = cluster.createBusyTopic();
    var script = "pause; node restart";
    var roller1 =
        cluster.roller(dir.resolve("1")).withLock().withoutPlatform().withRestartScript(script);
    var roller2 =
        cluster.roller(dir.resolve("2")).withLock().withoutPlatform().withRestartScript(script);

    try (var isrMonitor = new MinIsrMonitor(cluster.kafka());
        var exec1 = roller1.startExec(1, "--expect-version=4.4");
        var exec2 = roller2.startExec(2, "--expect-version=4.4")) {
      await()
          .atMost(ROLL_TIMEOUT)
          .until(
              () -> roller1.hasPaused() || roller2.hasPaused() || exec1.exitsWithin(Duration.ZERO));
      int firstId = roller2.hasPaused() ? 2 : 1;
      var first = firstId == 1 ? roller1 : roller2;
      var second = firstId == 1 ? roller2 : roller1;
      first.awaitPause(firstId == 1 ? exec1 : exec2);
      first.release();

      // When the second command begins, the first node has done its whole job.
      second.awaitPause(firstId == 1 ? exec2 : exec1);
      assertThat(cluster.starts()).isEqualTo(Map.of(firstId, 1));
      var partitions = cluster.partitions(topic);
      assertThat(partitions).allSatisfy(partition -> assertThat(partition.isr()).hasSize(3));
      assertThat(partitions.get(firstId - 1).leader()).extracting(Node::id).isEqualTo(firstId);
      second.release();

      cluster.assertExit(exec1, 0, 2);
      cluster.assertExit(exec2, 0, 2);
      assertThat(isrMonitor.underMinIsrPartitions()).isEmpty();
    }
    assertThat(cluster.starts()).isEqualTo(Map.of(1, 1, 2, 1));
  }

  @Test
  void shouldRunExecCommandAgainIfItFailedAfterRestart() throws Exception {
    var roller =
        cluster
            .roller(dir)
            .withoutPlatform()
            .withRestartScript("node restart; test -e ran || { touch ran; exit 7; }");

    try (var exec = roller.startExec(1)) {
      cluster.assertExit(exec, 3, 1);
    }
    try (var exec = roller.startExec(1)) {
      cluster.assertExit(exec, 0, 1);
    }

    assertThat(cluster.starts()).isEqualTo(Map.of(1, 2));
  }

  @Test
  void shouldNotRunExecCommandAgainAfterRollerWasKilled() throws Exception {
    var roller = cluster.roller(dir).withoutPlatform().withRestartScript("node restart; pause");

    try (var exec = roller.startExec(1)) {
      roller.awaitPause(exec);
      exec.kill();
      exec.awaitExit();
    }
    roller.release();
    try (var exec = roller.startExec(1)) {
      cluster.assertExit(exec, 0, 1);
    }

    assertThat(cluster.starts()).isEqualTo(Map.of(1, 1));
  }

  @Test
  void shouldHaltWhenExecCommandRestartsNothing() throws Exception {
    var roller =
        cluster
            .roller(dir)
            .withoutPlatform()
            .withPolicy("startupTimeout", "15s")
            .withRestartScript("echo ran >>runs");

    try (var exec = roller.startExec(1)) {
      cluster.assertExit(exec, 3, 0);
      assertThat(result(exec).at("/result/message").asText()).contains("node 1");
    }
    assertThat(dir.resolve("runs")).exists();
  }

  /**
   * Rolls out a wrong inter-broker port, and returns the only node that has loaded it. The listener
   * is not probed, as if Sluice could not reach it, so only replication reveals the fault.
   */
  private int haltAtUnreachableLeader(String topic) throws Exception {
    for (var node : cluster.kafka().nodes()) {
      var listeners = requireNonNull(node.properties().getProperty(ADVERTISED_LISTENERS));
      var wrongListener = INTER_BROKER_LISTENER + "://127.0.0.1:" + FreePorts.allocate();
      node.updateProperties(
          Map.of(
              ADVERTISED_LISTENERS,
              listeners.replaceFirst(INTER_BROKER_LISTENER + "://[^,]+", wrongListener)));
    }

    // Without acknowledged writes a node leads for twice this long, and the ISR shrinks first.
    var minReadyTime = MAX_REPLICA_LAG.toSeconds() + "s";
    var roller = cluster.roller(dir).withPolicy("minReadyTime", minReadyTime);
    try (var isrMonitor = new MinIsrMonitor(cluster.kafka());
        var roll =
            roller.start(
                "run",
                "--reason=a test",
                "--node=1,2",
                "--ignore-listener=" + INTER_BROKER_LISTENER)) {
      cluster.assertExit(roll, 3, 1);
      int badNodeId = cluster.assertHaltNamesOnlyRestartedNode(roll);
      cluster.assertIsr(topic, badNodeId - 1, List.of(badNodeId));
      assertThat(isrMonitor.underMinIsrPartitions())
          .allMatch(partition -> partition.startsWith(topic + "-" + (badNodeId - 1)));
      return badNodeId;
    }
  }

  /** Corrects the files, and asserts that a roll without an exemption heals the cluster. */
  private void repair(String topic, int badNodeId, String... options) throws Exception {
    cluster.restoreFiles();
    try (var roll = cluster.roller(dir).start("run", options)) {
      cluster.assertExit(roll, 0, 2);
      assertThat(roll.output())
          .containsPattern("will be (offline|below min ISR).*" + topic + "-" + (badNodeId - 1));
    }
    for (int id : NODE_IDS) {
      cluster.assertIsr(topic, id - 1, NODE_IDS);
    }
    cluster.assertWritable(topic);
  }

  private void setElrEnabled(boolean enabled) {
    var admin = cluster.admin();
    var update =
        enabled
            ? new FeatureUpdate((short) 1, UpgradeType.UPGRADE)
            : new FeatureUpdate((short) 0, UpgradeType.SAFE_DOWNGRADE);
    eventually(
        () -> {
          getResult(
              admin.updateFeatures(Map.of(ELR_FEATURE, update), new UpdateFeaturesOptions()).all());
          var features = getResult(admin.describeFeatures().featureMetadata()).finalizedFeatures();
          var level = features.get(ELR_FEATURE);
          assertThat(level != null && level.maxVersionLevel() > 0).isEqualTo(enabled);
        });
  }
}
