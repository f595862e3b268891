// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.model;

import dev.sluice.roller.planner.change.Progress;
import java.time.Duration;

/** What shows that a node is in log recovery, and how far it has come. */
public sealed interface RecoveryEvidence {

  Progress.Milestone milestone();

  String message();

  /** Kafka's own count of the remaining work, from JMX or an agent. */
  record Metrics(int remainingLogs, int remainingSegments) implements RecoveryEvidence {
    @Override
    public Progress.Milestone milestone() {
      return Progress.Milestone.recovering(((long) remainingLogs << 32) + remainingSegments);
    }

    @Override
    public String message() {
      return "%s and %s left"
          .formatted(
              PlannerMessageFormat.count(remainingLogs, "log"),
              PlannerMessageFormat.count(remainingSegments, "segment"));
    }
  }

  /**
   * The platform sees Kafka's log recovery threads. A clean start runs them too, so they are only a
   * reason to wait, and do not prove that the node was killed.
   */
  record Threads(Duration cpuTime) implements RecoveryEvidence {
    /** The remaining work is unknown, but it shrinks while the threads use CPU time. */
    @Override
    public Progress.Milestone milestone() {
      return Progress.Milestone.recovering(Long.MAX_VALUE - cpuTime.toMillis());
    }

    @Override
    public String message() {
      return "loading its logs (" + PlannerMessageFormat.duration(cpuTime) + " of CPU time so far)";
    }
  }
}
