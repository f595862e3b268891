// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.pod;

import dev.sluice.roller.planner.model.BlockReason;
import dev.sluice.roller.planner.model.BlockedNode;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.NodeState;
import dev.sluice.roller.planner.model.WaitReason;
import dev.sluice.roller.planner.snapshot.PodStatus;
import dev.sluice.roller.planner.snapshot.PodStatus.Phase;
import java.util.List;
import java.util.Optional;
import java.util.StringJoiner;

/**
 * Applies the rules that hold only for pods: a running pod stops only if Kubernetes would bring it
 * back, and a roll waits for a pod that a drain or a node failure has taken away.
 */
public final class PodChecks {
  private PodChecks() {}

  /** Returns why Kubernetes would not replace the node's pod now, if it would not. */
  public static Optional<BlockReason> checkRestart(NodeAssessment node) {
    if (node.pod().isEmpty() || node.needsPendingPodReplaced()) {
      return Optional.empty();
    }
    PodStatus pod = node.pod().get();
    if (pod.findObstacle().isPresent()) {
      return pod.findObstacle().map(BlockReason.WaitsForKubernetes::new);
    }
    if (node.state() instanceof NodeState.NotRunning) {
      return Optional.empty();
    }
    if (pod.noAvailableNode().isPresent()) {
      return pod.noAvailableNode().map(BlockReason.WaitsForKubernetes::new);
    }
    return pod.unreadyPredecessor().map(BlockReason.ForbiddenByPlatform::new);
  }

  /**
   * Returns whether the node's pod is <em>away</em>: it does not serve for a reason that the roll
   * has no part in, and Kubernetes is expected to bring it back. Such a pod causes no halt.
   */
  public static boolean isAway(NodeAssessment node) {
    if (node.pod().isEmpty() || !node.selected() || node.needsPendingPodReplaced()) {
      return false;
    }
    PodStatus pod = node.pod().get();
    if (node.change().pending().isPresent()) {
      boolean stopsAsPlanned = pod.phase() == Phase.TERMINATING && pod.unreadyNode().isEmpty();
      return pod.findObstacle().isPresent() && !stopsAsPlanned;
    }
    if (pod.findObstacle().isPresent()) {
      return true;
    }
    if (pod.phase() != Phase.SCHEDULED) {
      // Nothing shows that a drain is the cause, so a pending change may be what lets it run.
      return node.hasPassed() || !node.needsRestart();
    }
    return node.state() instanceof NodeState.Starting
        || (node.state() instanceof NodeState.Recovering(_, var stalledFor)
            && stalledFor.isEmpty());
  }

  /** Says which pods are away, what brings them back, and what blocks the other nodes. */
  public static WaitReason describeWait(List<NodeAssessment> away, List<BlockedNode> blocked) {
    var clauses = new StringJoiner("; ");
    for (NodeAssessment node : away) {
      PodStatus pod = node.pod().orElseThrow();
      String subject = "pod %s (node %d) must be back first".formatted(pod.name(), node.nodeId());
      if (pod.unreadyNode().isPresent()) {
        clauses.add(subject); // Every decision's message begins with such a Kubernetes node.
      } else {
        clauses.add(subject + ": " + pod.findObstacle().orElse("it is " + node.state().message()));
      }
    }
    List<Integer> awayIds = NodeAssessment.ids(away);
    List<BlockedNode> others =
        blocked.stream().filter(node -> !awayIds.contains(node.nodeId())).toList();
    if (!others.isEmpty()) {
      clauses.add(BlockedNode.summarize(others));
    }
    return new WaitReason.WaitsForKubernetes(clauses.toString());
  }
}
