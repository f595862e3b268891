// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller;

import static dev.sluice.integration.fixture.JavaClients.getResult;
import static dev.sluice.integration.fixture.RollTestHarness.ROLL_TIMEOUT;
import static dev.sluice.integration.fixture.RollTestHarness.result;
import static dev.sluice.integration.roller.WatchedCluster.MIN_ISR;
import static dev.sluice.integration.roller.WatchedCluster.eventually;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.MinIsrMonitor;
import dev.sluice.integration.fixture.RollMarks;
import dev.sluice.integration.fixture.Subprocess;
import dev.sluice.localcluster.config.LocalClusterConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.LogDirDescription;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * Continues {@link RollGuaranteesIT} on Kafka 3.9, whose brokers can disagree about min ISR. Node 2
 * has a higher default than the others, and node 1 has a second log directory.
 */
@Tag("acceptance")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Order(3)
class RollGuaranteesOnKafka39IT {

  @TempDir private Path dir;
  private Path secondLogDir;
  private WatchedCluster cluster;

  @BeforeAll
  void startCluster(@TempDir Path clusterDir) throws Exception {
    secondLogDir = clusterDir.resolve("disk2");
    var config =
        LocalClusterConfig.combined(3)
            .withClasspath(KafkaVersion.V3_9.classpath())
            .withProperty(MIN_ISR, "1")
            .withNodeProperty(2, MIN_ISR, "2")
            .withNodeProperty(1, "log.dirs", clusterDir.resolve("disk1") + "," + secondLogDir);
    cluster = new WatchedCluster(config.withStaticQuorum(), clusterDir);
  }

  @BeforeEach
  void restoreCluster() throws Exception {
    cluster.restore();
  }

  @AfterAll
  void stopCluster() {
    cluster.close();
  }

  @Test
  void shouldHaltAfterActiveControllerWasKilled() throws Exception {
    cluster.createBusyTopic();
    int nodeId = cluster.activeController();
    var roller =
        cluster
            .roller(dir)
            .withRestartScript(
                "kill -KILL %1$d; while kill -0 %1$d 2>/dev/null; do sleep 0.1; done; node restart"
                    .formatted(cluster.kafka().node(nodeId).pid()));

    try (var roll = roller.start("run", "--reason=a test", "--node=" + nodeId)) {
      cluster.assertExit(roll, 3, 1);
      assertThat(roll.output())
          .contains("node " + nodeId + " was not shut down in a controlled way")
          .doesNotContain("  OK");
    }
  }

  @Test
  void shouldKeepStrictestMinIsrWhenBrokersDisagree() throws Exception {
    var topic = cluster.createTopicWithLaggingFollower(List.of(2, 3, 1));

    var roller = cluster.roller(dir).withPolicy("blockedTimeout", "8s");
    try (var roll = roller.start("run", "--reason=a test", "--node=3")) {
      cluster.assertExit(roll, 3, 0);
      assertThat(roll.output()).contains(topic + "-0", "min ISR 2");
    }
    cluster.assertWritable(topic);
  }

  @Test
  void shouldRejectRollerOnAnotherMachineAndNameLockOwner() throws Exception {
    cluster.createBusyTopic();
    var owner =
        cluster.roller(dir.resolve("owner")).withLock().withRestartScript("pause; node restart");
    var other = cluster.roller(dir.resolve("other")).withLock();

    try (var isrMonitor = new MinIsrMonitor(cluster.kafka());
        var first = owner.start("run", "--reason=a test", "--node=1")) {
      owner.awaitPause(first);
      try (var second = other.start("run", "--reason=a test", "--node=2")) {
        cluster.assertExit(second, 1, 0);
        assertThat(second.output())
            .contains("holds the lock", System.getProperty("user.name") + "@");
      }
      owner.release();
      cluster.assertExit(first, 0, 1);
      assertThat(isrMonitor.underMinIsrPartitions()).isEmpty();
    }
    assertThat(cluster.starts()).isEqualTo(Map.of(1, 1));
  }

  @Test
  void shouldRejectSecondRollerAfterQuotasWereDeleted() throws Exception {
    var owner = cluster.roller(dir.resolve("owner")).withLock().withRestartScript("pause");
    var other = cluster.roller(dir.resolve("other")).withLock();

    try (var first = owner.start("run", "--reason=a test", "--node=1")) {
      owner.awaitPause(first);
      cluster.deleteQuotas();
      try (var second = other.start("run", "--reason=a test", "--node=2")) {
        cluster.assertExit(second, 1, 0);
        assertThat(second.output()).contains("holds the lock");
      }
      first.awaitOutput("was deleted");
      first.kill();
    }
  }

  @Test
  void shouldShowLockAndReleaseItOnlyAfterRollerWasKilled() throws Exception {
    var owner = cluster.roller(dir.resolve("owner")).withLock().withRestartScript("pause");
    var other = cluster.roller(dir.resolve("other")).withLock();

    try (var roll = owner.start("run", "--reason=a test", "--node=1")) {
      owner.awaitPause(roll);
      try (var unlock = other.start("unlock")) {
        cluster.assertExit(unlock, 1, 0);
        assertThat(unlock.output()).contains("still renewing");
      }
      roll.kill();
      roll.awaitExit();
    }
    try (var status = other.start("status")) {
      cluster.assertExit(status, 0, 0);
      assertThat(result(status).at("/locks/0/owner").asText())
          .startsWith(System.getProperty("user.name") + "@");
    }
    try (var unlock = other.start("unlock")) {
      cluster.assertExit(unlock, 0, 0);
      assertThat(unlock.output()).contains("Released the lock");
    }
    // The killed roller's node is still unchecked, and only its journal knows that.
    String markId;
    try (var status = other.start("status")) {
      cluster.assertExit(status, 3, 0);
      markId = result(status).at("/marks/0/id").asText();
    }
    try (var roll = other.start("run")) {
      cluster.assertExit(roll, 1, 0);
      assertThat(roll.output()).contains(dir.resolve("owner").toString(), "--waive " + markId);
    }
    try (var roll = other.start("run", "--waive=" + markId)) {
      cluster.assertExit(roll, 0, 0);
    }
  }

  @Test
  void shouldRunExecAgainAfterNodeCouldNotStart() throws Exception {
    var roller =
        cluster
            .roller(dir)
            .withoutPlatform()
            .withRestartScript("test -e ran || { touch ran; node stop; exit 7; }; node restart");
    try (var exec = roller.startExec(3)) {
      cluster.assertExit(exec, 3, 1);
    }

    try (var exec = roller.startExec(3)) {
      exec.awaitOutput("If it is stopped, start it yourself");
      cluster.kafka().node(3).start();
      cluster.assertExit(exec, 0, 1);
    }
    assertThat(cluster.starts()).isEqualTo(Map.of(3, 2));
  }

  @Test
  void shouldCompleteRestartCommandAfterCtrlC() throws Exception {
    Subprocess.assumeInstalled("setsid");
    var roller =
        cluster
            .roller(dir)
            .withRestartScript(
                """
                trap 'echo interrupted >>ends; exit 130' INT
                node stop
                pause
                node start
                echo completed >>ends""");

    try (var roll = roller.startInProcessGroup("run", "--reason=a test", "--node=1,2")) {
      roller.awaitPause(roll);
      // A terminal signals the whole foreground process group.
      var kill = Subprocess.run(List.of("bash", "-c", "kill -INT -- -" + roll.pid()), "");
      assertThat(kill.exitStatus()).as(kill.output()).isZero();
      roller.release();

      eventually(() -> assertThat(dir.resolve("ends")).isNotEmptyFile());
      assertThat(dir.resolve("ends")).hasContent("completed");
      cluster.assertExit(roll, 1, 1);
    }
    assertThat(cluster.starts().values()).containsExactly(1);
    assertThat(getResult(cluster.admin().describeCluster().nodes())).hasSize(3);
  }

  @Test
  void shouldHaltAndNameLogDirectoryThatDoesNotComeBack() throws Exception {
    // Kafka puts one partition in each directory.
    var topic = cluster.createTopic(List.of(List.of(1), List.of(1)), Map.of(MIN_ISR, "1"));
    var lostPartition =
        describeSecondLogDir().replicaInfos().keySet().stream()
            .filter(partition -> partition.topic().equals(topic))
            .findFirst()
            .orElseThrow();
    // The next process cannot lock the directory. Unlike permissions, this also works for root.
    var lockFile = secondLogDir.resolve(".lock");
    Files.delete(lockFile);
    Files.createSymbolicLink(lockFile, Path.of("missing", "lock"));

    var roller = cluster.roller(dir);
    try (var roll = roller.start("run", "--reason=a test", "--node=1")) {
      roll.awaitExit(ROLL_TIMEOUT);
      assertOffline(lostPartition);
      cluster.assertExit(roll, 3, 1);
      assertThat(cluster.assertHaltNamesOnlyRestartedNode(roll)).isEqualTo(1);
      assertThat(result(roll).at("/result/message").asText()).contains(secondLogDir.toString());

      RollMarks.clear(cluster.admin());
      try (var plan = cluster.roller(dir.resolve("other")).start("plan")) {
        assertThat(plan.awaitExit()).as(plan.output()).isIn(0, 3);
        assertThat(result(plan).path("nodes").findValues("offlineLogDirs").toString())
            .containsOnlyOnce(secondLogDir.toString());
        assertThat(result(plan).path("warnings").toString())
            .contains(secondLogDir.toString(), lostPartition.toString());
      }
    } finally {
      Files.deleteIfExists(lockFile);
      cluster.kafka().node(1).restart();
    }
  }

  @Test
  void shouldShowKafkaVersionOfEachNodeInPlan() throws Exception {
    try (var plan = cluster.roller(dir).start("plan")) {
      cluster.assertExit(plan, 0, 0);
      assertThat(result(plan).path("nodes"))
          .hasSize(3)
          .allSatisfy(node -> assertThat(node.path("version").asText()).startsWith("3.9"));
    }
  }

  private void assertOffline(TopicPartition partition) {
    eventually(
        () -> {
          assertThat(describeSecondLogDir().error()).isNotNull();
          assertThat(cluster.partitions(partition.topic()).get(partition.partition()).leader())
              .isNull();
        });
  }

  private LogDirDescription describeSecondLogDir() throws Exception {
    var brokers = getResult(cluster.admin().describeLogDirs(List.of(1)).allDescriptions());
    return requireNonNull(requireNonNull(brokers.get(1)).get(secondLogDir.toString()));
  }
}
