// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller;

import static dev.sluice.integration.fixture.RollTestHarness.ROLL_TIMEOUT;
import static dev.sluice.integration.roller.WatchedCluster.FETCH_BYTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.SoftAssertions.assertSoftly;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.fixture.MinIsrMonitor;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.config.LocalClusterConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * Restarts a healthy broker amid trouble that it did not cause. The cluster has an authorizer, and
 * a dedicated controller, so that freezing a broker does not disturb the quorum.
 */
@Tag("acceptance")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class RollBusyClusterIT {

  /** Makes the check timeout 15 seconds. */
  private static final String OBSERVATION_TIMEOUT = "5s";

  /** A throttled follower makes one fetch a second, so this backlog lasts until it is released. */
  private static final int BACKLOG_FETCHES = 600;

  /** Outlasts both the check timeout and the blocked timeout of these tests. */
  private static final int SLOW_FETCHES = 30;

  /** The verify command runs every five seconds, so these runs outlast the check timeout. */
  private static final int SLOW_VERIFY_RUNS = 6;

  @TempDir private Path dir;
  private WatchedCluster cluster;

  @BeforeAll
  void startCluster(@TempDir Path clusterDir) throws Exception {
    cluster =
        new WatchedCluster(
            LocalClusterConfig.isolated(1, 3)
                .withProperty(
                    "authorizer.class.name",
                    "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
                .withProperty("super.users", "User:ANONYMOUS")
                // By default, a throttled follower fetches in bursts that are ten seconds apart.
                .withProperty("replication.quota.window.num", "2"),
            clusterDir);
  }

  @BeforeEach
  void restoreCluster() throws Exception {
    cluster.restore();
  }

  @AfterAll
  void stopCluster() {
    cluster.close();
  }

  /** A second restart would stop the only in-sync replica of the throttled partition. */
  @Test
  void shouldNotBlameRestartedLeaderForFollowerThatPaused() throws Exception {
    cluster.createBusyTopic();
    var topic = cluster.createThrottledTopic(List.of(1, 2), 1);
    var roller = cluster.roller(dir).withPolicy("observationTimeout", OBSERVATION_TIMEOUT);

    try (var isrMonitor = new MinIsrMonitor(cluster.kafka());
        var roll =
            roller.start("run", "--reason=a test", "--node=1", "--soak=40s", rollbackOption())) {
      awaitUnlessExited(roll, () -> roll.output().contains("soaking"));
      cluster.pauseFollower(2, topic, BACKLOG_FETCHES);
      awaitSlowFetches(roll, topic, 2);
      cluster.removeThrottles();

      int status = roll.awaitExit(ROLL_TIMEOUT);
      assertSoftly(
          softly -> {
            softly.assertThat(status).as("exit status; output: %s", roll.output()).isZero();
            softly.assertThat(cluster.starts()).as("starts").isEqualTo(Map.of(1, 1));
            softly.assertThat(rollbackMarker()).doesNotExist();
            softly.assertThat(isrMonitor.underMinIsrPartitions()).as("outages").isEmpty();
          });
    }
  }

  /** The second replica makes min ISR apply to the partition before that replica is in sync. */
  @Test
  void shouldOnlyWarnOfReassignmentThatTakesUnrelatedPartitionBelowMinIsr() throws Exception {
    cluster.createBusyTopic();
    var topic = cluster.createThrottledTopic(List.of(2), 2);
    cluster.write(topic, BACKLOG_FETCHES, FETCH_BYTES);
    var roller = cluster.roller(dir).withRestartScript("node stop; pause; node start");

    try (var roll = roller.start("run", "--reason=a test", "--node=1")) {
      roller.awaitPause(roll);
      cluster.reassign(topic, List.of(3));
      roller.release();

      cluster.assertExit(roll, 0, 1);
      assertThat(roll.output())
          .contains(topic + "-0", "reassign")
          .doesNotContain("FAILED", "--waive");
    }
    assertThat(cluster.starts()).isEqualTo(Map.of(1, 1));
  }

  @Test
  void shouldWaitBeyondBlockedTimeoutForReassignmentThatCopies() throws Exception {
    var topic = cluster.createThrottledTopic(List.of(2, 3));
    cluster.write(topic, BACKLOG_FETCHES, FETCH_BYTES);
    cluster.reassign(topic, List.of(2, 1));
    var roller = cluster.roller(dir).withPolicy("blockedTimeout", "15s");

    try (var roll = roller.start("run", "--reason=a test", "--node=1")) {
      awaitUnlessExited(roll, () -> roll.output().contains("reassign"));
      awaitSlowFetches(roll, topic, 1);
      awaitUnlessExited(roll, () -> roll.output().contains("records left"));
      assertThat(cluster.starts()).as("starts during the reassignment").isEmpty();
      cluster.removeThrottles();

      cluster.assertExit(roll, 0, 1);
      assertThat(roll.output()).contains("records left");
    }
    assertThat(cluster.starts()).isEqualTo(Map.of(1, 1));
  }

  @Test
  void shouldWaitBeyondCheckTimeoutForVerifyCommandThatSaysNotYet() throws Exception {
    var reason = "consumer lag is 1200";
    var runs = Files.createFile(dir.resolve("runs"));
    var script =
        Files.writeString(
            dir.resolve("verify.sh"),
            """
            cd '%s'
            test -e lagging || exit 0
            echo >>runs
            echo 'asking the consumer group'
            echo '%s'
            exit 75
            """
                .formatted(dir, reason));
    var roller =
        cluster
            .roller(dir)
            .withPolicy("observationTimeout", OBSERVATION_TIMEOUT)
            .withRestartScript("node restart; touch lagging");
    var verify = "--verify-command=sh '%s'".formatted(script);

    try (var roll = roller.start("run", "--reason=a test", "--node=1", verify, rollbackOption())) {
      awaitUnlessExited(
          roll, () -> countLines(runs) >= SLOW_VERIFY_RUNS && roll.output().contains(reason));
      Files.deleteIfExists(dir.resolve("lagging"));

      cluster.assertExit(roll, 0, 1);
      assertThat(roll.output()).contains(reason).doesNotContain("FAILED");
    }
    assertThat(rollbackMarker()).doesNotExist();
    assertThat(cluster.starts()).isEqualTo(Map.of(1, 1));
  }

  private String rollbackOption() {
    return "--rollback-command=touch '%s'".formatted(rollbackMarker());
  }

  private Path rollbackMarker() {
    return dir.resolve("rolled-back");
  }

  /** Waits until a throttled follower has made {@link #SLOW_FETCHES} further fetches. */
  private void awaitSlowFetches(SluiceProcess roll, String topic, int followerId) {
    long initialSize =
        await()
            .atMost(ROLL_TIMEOUT)
            .ignoreExceptionsInstanceOf(ExecutionException.class)
            .until(() -> cluster.replicaSize(topic, followerId), _ -> true);
    long targetSize = initialSize + (long) SLOW_FETCHES * FETCH_BYTES;
    awaitUnlessExited(roll, () -> cluster.replicaSize(topic, followerId) >= targetSize);
  }

  /** Leaves an early exit to the assertions that follow, which show the roll's output. */
  private static void awaitUnlessExited(SluiceProcess roll, Callable<Boolean> condition) {
    await()
        .atMost(ROLL_TIMEOUT)
        .pollInterval(Duration.ofMillis(250))
        .ignoreExceptionsInstanceOf(ExecutionException.class)
        .until(() -> roll.exitsWithin(Duration.ZERO) || condition.call());
  }

  private static int countLines(Path file) throws IOException {
    return Files.readAllLines(file).size();
  }
}
