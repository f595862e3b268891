// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime;

import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.PlannerMessageFormat;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.NodeStatus;
import dev.sluice.roller.planner.snapshot.Observed.Known;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** Detects node restarts that this roll did not initiate. Use only on the roll thread. */
final class ExternalRestartDetector {

  private final Map<Integer, Instant> startTimes = new HashMap<>();
  private Optional<String> lastRestartMessage = Optional.empty();
  private Instant lastDetectedAt = Instant.MIN;

  /**
   * Returns a copy of the snapshot that reports any external restart within the cooldown period.
   */
  ClusterSnapshot detect(ClusterSnapshot snapshot, RollHistory history, Duration cooldown) {

    for (NodeStatus node : snapshot.nodes().values()) {
      if (node.platform() instanceof Known<PlatformStatus>(var process, _) && process.isRunning()) {
        boolean causedByRoll = history.forNode(node.id()).hasPendingRestart();
        recordStartTime(node.id(), process.since(), snapshot.now(), causedByRoll);
      }
    }
    boolean inCooldown = Duration.between(lastDetectedAt, snapshot.now()).compareTo(cooldown) < 0;
    Optional<String> recentRestart = inCooldown ? lastRestartMessage : Optional.empty();
    return snapshot.withObstacles(snapshot.obstacles().withConcurrentRoll(recentRestart));
  }

  private void recordStartTime(int nodeId, Instant startedAt, Instant now, boolean causedByRoll) {
    Instant previous = startTimes.put(nodeId, startedAt);
    boolean restarted = previous != null && !previous.equals(startedAt);

    if (restarted && !causedByRoll) {
      lastRestartMessage =
          Optional.of(
              "node "
                  + nodeId
                  + " was restarted outside this roll at "
                  + PlannerMessageFormat.time(startedAt));
      lastDetectedAt = now;
    }
  }
}
