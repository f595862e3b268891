// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe;

import dev.sluice.roller.planner.snapshot.Observed;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.runtime.client.ParallelProbeRunner;
import dev.sluice.roller.runtime.model.RollNode;
import dev.sluice.roller.runtime.platform.Platform;
import java.time.Clock;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Reads the status of many nodes from their platform, without asking Kafka. */
public final class PlatformStatuses {
  private PlatformStatuses() {}

  /** Returns the statuses by node ID, without the nodes whose status could not be read in time. */
  public static Map<Integer, PlatformStatus> read(
      Platform platform, List<RollNode> nodes, Duration timeout) throws InterruptedException {
    try (var runner = new ParallelProbeRunner(Clock.systemUTC(), timeout)) {
      long deadlineNanos = runner.newDeadlineNanos();
      var probes =
          nodes.stream()
              .map(
                  node ->
                      runner.submit(
                          "node " + node.id(), deadlineNanos, () -> platform.status(node)))
              .toList();
      Map<Integer, PlatformStatus> statuses = new HashMap<>();
      for (int i = 0; i < nodes.size(); i++) {
        if (probes.get(i).await() instanceof Observed.Known<PlatformStatus>(var status, _)) {
          statuses.put(nodes.get(i).id(), status);
        }
      }
      return statuses;
    }
  }
}
