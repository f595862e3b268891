// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.host;

import dev.sluice.roller.planner.change.Change;
import dev.sluice.roller.planner.change.NodeEvent;
import dev.sluice.roller.planner.change.Restart;
import dev.sluice.roller.planner.change.StepResult;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.PlannerMessageFormat;
import dev.sluice.roller.planner.policy.RollTimeouts;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.NodeStatus;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/** A node's process, compared with the one that the roll set out to stop. */
public enum ObservedProcess {
  ORIGINAL,
  STOPPED,
  REPLACED,
  UNKNOWN;

  public static ObservedProcess of(NodeAssessment node, ClusterSnapshot snapshot) {
    NodeStatus status = snapshot.node(node.nodeId());
    Optional<PlatformStatus> platform = status.platform().toOptional();
    Optional<Restart> restart = node.change().unaccepted().flatMap(Change::restart);
    if (restart.isEmpty() || platform.isEmpty()) {
      return UNKNOWN;
    }
    if (restart.get().hasReplacedProcess(platform.get())) {
      return REPLACED;
    }
    if (platform.get().isRunning()) {
      return ORIGINAL;
    }
    // A failed service counts as stopped, because systemd reports a JVM that exits on SIGTERM as
    // failed. If Kafka still responds, the platform is not watching the right process.
    if (platform.get().isStopped() && !status.responds()) {
      return STOPPED;
    }
    return UNKNOWN;
  }

  /**
   * Fails a step that needs the node to be stopped, once it has waited too long. Returns empty
   * until then.
   */
  public Optional<NodeEvent> awaitStop(NodeAssessment node, RollTimeouts timeouts, Instant now) {
    Duration timeout = timeouts.restartProgressTimeout();
    if (now.isBefore(node.change().progress().progressAt().plus(timeout))) {
      return Optional.empty();
    }
    var failure =
        new StepResult.Failed(
            "cannot run because the node was not seen stopped within %s; it is %s"
                .formatted(PlannerMessageFormat.duration(timeout), node.state().message()));
    if (this == ORIGINAL) {
      return Optional.of(new NodeEvent.FoundRunning(now, failure));
    }
    return Optional.of(new NodeEvent.StepEnded(now, failure));
  }
}
