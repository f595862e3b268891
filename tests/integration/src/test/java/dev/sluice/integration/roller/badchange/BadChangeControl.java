// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller.badchange;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.localcluster.LocalNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The control for {@link BadChangeIT}: restarts one broker at a time, and waits until no partition
 * is under-replicated. It runs only when it is named, as by {@code tools/build/bad-changes}.
 */
class BadChangeControl {

  private static final Duration REPLICATION_TIMEOUT = Duration.ofSeconds(90);

  static Stream<BadChange> changes() {
    return BadChangeScenario.selected().stream().map(BadChangeScenario::change).distinct();
  }

  /** Each change gets a cluster of its own, because nothing undoes it. */
  @ParameterizedTest
  @MethodSource("changes")
  @Execution(ExecutionMode.CONCURRENT)
  void shouldRecordEffectOfChange(BadChange change, @TempDir Path dir) throws Exception {
    try (var cluster = BadChangeCluster.start(dir, change.version());
        var _ = cluster.startLoad()) {
      assertThat(cluster.findClientFailure()).as("clients before the change").isEmpty();
      cluster.apply(change);
      int touched = 0;
      for (int id : BadChangeCluster.BROKER_IDS) {
        touched++;
        if (!restart(cluster, cluster.kafka().node(id))) {
          break;
        }
      }
      var failure = cluster.findClientFailure();
      System.out.printf(
          "Control of %s touched %d; clients: %s%n", change, touched, failure.orElse("work"));
      for (var scenario : BadChangeScenario.values()) {
        if (scenario.change() == change) {
          BadChangePage.update(
              scenario.title(),
              BadChangePage.CONTROL,
              touched + (failure.isEmpty() ? ", clients work" : ", clients fail"));
        }
      }
    }
  }

  /** Returns whether the replicas caught up. Waiting for a broker that has exited is pointless. */
  private static boolean restart(BadChangeCluster cluster, LocalNode broker) {
    broker.restart();
    try {
      await()
          .atMost(REPLICATION_TIMEOUT)
          .pollInterval(Duration.ofSeconds(1))
          .until(() -> !broker.isAlive() || cluster.isFullyReplicated());
      return broker.isAlive();
    } catch (ConditionTimeoutException _) {
      return false;
    }
  }
}
