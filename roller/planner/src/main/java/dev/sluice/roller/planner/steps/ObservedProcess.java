// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.steps;

import dev.sluice.roller.planner.change.Change;
import dev.sluice.roller.planner.change.Restart;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.NodeStatus;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import java.util.Optional;

/** A node's process, compared with the one that the roll set out to stop. */
enum ObservedProcess {
  ORIGINAL,
  STOPPED,
  REPLACED,
  UNKNOWN;

  static ObservedProcess of(NodeAssessment node, ClusterSnapshot snapshot) {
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
}
