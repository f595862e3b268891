// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.session;

import dev.sluice.roller.planner.Planner;
import dev.sluice.roller.planner.journal.ManagedConfigs;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.StopCheckResult;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.runtime.RollLoopConfig;
import dev.sluice.roller.runtime.observe.ClusterObserver;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Observes the cluster for those who stop nodes outside a roll: {@code roll check} and the eviction
 * webhook. Takes no lock. Not thread-safe.
 */
public final class OutsideStops {
  private final ManagedCluster cluster;

  public OutsideStops(ManagedCluster cluster) {
    this.cluster = cluster;
  }

  /**
   * Checks whether the nodes can be stopped together, without taking the lock.
   *
   * @param maxWait how long to repeat the check while waiting may help
   * @param onWait receives each result that is followed by another check
   * @throws IOException if a node ID is unknown
   */
  public StopCheckResult checkStop(
      Set<Integer> nodeIds, Duration maxWait, Consumer<StopCheckResult> onWait)
      throws IOException, InterruptedException {
    cluster.checkNodesExist(nodeIds);
    long startNanos = System.nanoTime();
    try (var observer = new ClusterObserver(cluster.context(), cluster.clock())) {
      while (true) {
        ClusterSnapshot snapshot = observer.observe(RollHistory.EMPTY, cluster.policy()).snapshot();
        StopCheckResult result = Planner.checkStop(nodeIds, snapshot, cluster.policy());
        Duration remaining = maxWait.minusNanos(System.nanoTime() - startNanos);
        boolean waitingMayHelp = !result.isSafe() && result.permanentError().isEmpty();
        if (!waitingMayHelp || !remaining.isPositive()) {
          return result;
        }
        onWait.accept(result);
        Thread.sleep(Collections.min(List.of(remaining, RollLoopConfig.DEFAULT.pollInterval())));
      }
    }
  }

  /**
   * Rediscovers the nodes and observes the cluster with all its partitions. Takes no lock, but
   * reports a roller that holds the lock in Kafka as a concurrent roll.
   *
   * @param ignoredOwnerPrefix selects the rollers that the caller coordinates with by other means
   */
  public ClusterSnapshot observe(String ignoredOwnerPrefix)
      throws IOException, InterruptedException {
    cluster.refreshNodes();
    try (var observer = new ClusterObserver(cluster.context(), cluster.clock())) {
      var history = RollHistory.EMPTY.withManagedConfigs(readManagedConfigsOrNone());
      var snapshot = observer.observe(history, cluster.policy()).snapshot();
      var holder = cluster.lockInspector().describeHolder(ignoredOwnerPrefix);
      return snapshot.withObstacles(snapshot.obstacles().withConcurrentRoll(holder));
    }
  }

  /** Without the saved hashes, every file that is newer than its process counts as changed. */
  private ManagedConfigs readManagedConfigsOrNone() {
    try {
      return cluster.store().readManagedConfigs();
    } catch (IOException _) {
      return ManagedConfigs.NONE; // A denial that results from this names the journal's problem.
    }
  }
}
