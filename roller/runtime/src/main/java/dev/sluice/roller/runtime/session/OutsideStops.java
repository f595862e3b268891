// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.session;

import dev.sluice.roller.planner.Planner;
import dev.sluice.roller.planner.journal.ManagedConfigs;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.StopCheckResult;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.Obstacles;
import dev.sluice.roller.planner.snapshot.OtherRoll;
import dev.sluice.roller.runtime.RollLoopConfig;
import dev.sluice.roller.runtime.lock.RollMark;
import dev.sluice.roller.runtime.observe.ClusterObserver;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.kafka.common.errors.ClusterAuthorizationException;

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
        StopCheckResult result =
            Planner.checkStop(nodeIds, withOtherRolls(snapshot), cluster.policy());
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
   * Adds the rolls that Kafka knows of. Reads the lock before the marks, because a roller writes
   * its last mark before it releases the lock. Reads both after the snapshot was taken, so that a
   * roll that has begun meanwhile counts.
   */
  private ClusterSnapshot withOtherRolls(ClusterSnapshot snapshot) throws InterruptedException {
    Obstacles obstacles = snapshot.obstacles();
    try {
      Set<String> owners = cluster.lockInspector().owners().keySet();
      Collection<RollMark> marks = RollMark.readAll(cluster.markEntries()).values();
      return snapshot.withObstacles(obstacles.withOtherRolls(describeRolls(owners, marks)));
    } catch (IOException e) {

      if (e.getCause() instanceof ClusterAuthorizationException) {
        String acl = "DescribeConfigs on Cluster, to read the lock and the marks of rolls";
        obstacles = obstacles.plusErrors(List.of(acl), List.of());
      }
      var unknown =
          new OtherRoll.MayBeRunning(
              "a roll may be running, and its lock or mark cannot be read: " + e.getMessage());
      return snapshot.withObstacles(obstacles.withOtherRolls(List.of(unknown)));
    }
  }

  /** Returns what the holders of the lock and the marks mean to a script. */
  public static List<OtherRoll> describeRolls(Set<String> lockOwners, Collection<RollMark> marks) {
    if (lockOwners.isEmpty()) {
      return marks.stream().map(RollMark::toOtherRoll).toList();
    }
    // The mark of a running roll needs no action, and only tells which roll that is.
    String reason =
        marks.stream()
            .map(RollMark::reason)
            .filter(text -> !text.isEmpty())
            .findFirst()
            .map(" (%s)"::formatted)
            .orElse("");
    String description =
        "a roll%s is running: %s holds the lock in Kafka. Check again when that roll has ended, or pass --wait"
            .formatted(reason, String.join(" and ", lockOwners));
    return List.of(new OtherRoll.MayBeRunning(description));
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
