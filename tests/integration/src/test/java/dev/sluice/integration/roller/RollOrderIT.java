// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller;

import static dev.sluice.integration.roller.WatchedCluster.INTER_BROKER_LISTENER;
import static dev.sluice.integration.roller.WatchedCluster.MIN_ISR;
import static dev.sluice.integration.roller.WatchedCluster.NODE_IDS;
import static dev.sluice.integration.roller.WatchedCluster.eventually;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.localcluster.ports.FreePorts;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the orders that depend on the partitions: which broker starts first, and which is tried.
 */
@Tag("acceptance")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class RollOrderIT {

  private static final String ADVERTISED_LISTENERS = "advertised.listeners";

  @TempDir private Path dir;
  private WatchedCluster cluster;

  @BeforeAll
  void startCluster(@TempDir Path clusterDir) throws Exception {
    cluster = new WatchedCluster(LocalClusterConfig.isolated(1, 3), clusterDir);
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
  void shouldStartLastLeaderBeforeReplicaThatLacksItsRecords() throws Exception {
    var topic =
        cluster.createTopic(
            List.of(List.of(1, 2)), Map.of(MIN_ISR, "1", "unclean.leader.election.enable", "true"));
    cluster.kafka().node(1).stop();
    cluster.assertIsr(topic, 0, List.of(2));
    cluster.write(topic, 100, 1);
    long acknowledged = cluster.highWatermark(topic, 0);
    cluster.kafka().node(2).stop();
    eventually(() -> assertThat(cluster.partitions(topic).getFirst().leader()).isNull());

    try (var roll = cluster.roller(dir).start("run", "--reason=a test", "--node=1,2")) {
      cluster.assertExit(roll, 0, 2);
      eventually(
          () ->
              assertThat(cluster.highWatermark(topic, 0))
                  .as(roll.output())
                  .isEqualTo(acknowledged));
    }
  }

  /** Only a follower notices the wrong port, and no follower connects to broker 1. */
  @Test
  void shouldTryChangeOnBrokerThatLeadsPartitions() throws Exception {
    cluster.createTopic(List.of(List.of(2, 3, 1), List.of(3, 2, 1)), Map.of(MIN_ISR, "2"));
    for (int id : NODE_IDS) {
      var node = cluster.kafka().node(id);
      var listeners = requireNonNull(node.properties().getProperty(ADVERTISED_LISTENERS));
      var wrongListener = INTER_BROKER_LISTENER + "://127.0.0.1:" + FreePorts.allocate();
      node.updateProperties(
          Map.of(
              ADVERTISED_LISTENERS,
              listeners.replaceFirst(INTER_BROKER_LISTENER + "://[^,]+", wrongListener)));
    }

    var roller = cluster.roller(dir);
    try (var roll =
        roller.start(
            "run",
            "--reason=a test",
            "--node=1,2,3",
            "--max-parallel=2",
            "--soak=1s",
            "--ignore-listener=" + INTER_BROKER_LISTENER)) {
      cluster.assertExit(roll, 3, 1);
      assertThat(cluster.assertHaltNamesOnlyRestartedNode(roll)).isEqualTo(2);
    }
  }
}
