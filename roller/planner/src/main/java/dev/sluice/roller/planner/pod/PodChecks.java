// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.pod;

import dev.sluice.roller.planner.model.BlockReason;
import dev.sluice.roller.planner.model.BlockedNode;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.NodeState;
import dev.sluice.roller.planner.model.WaitReason;
import dev.sluice.roller.planner.snapshot.PartitionTable;
import dev.sluice.roller.planner.snapshot.PodStatus;
import dev.sluice.roller.planner.snapshot.PodStatus.Phase;
import dev.sluice.roller.planner.snapshot.StorageReport;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;

/**
 * Applies the rules that hold only for pods: a running pod stops only if Kubernetes would bring it
 * back, and a roll waits for a pod that a drain or a node failure has taken away.
 */
public final class PodChecks {
  /** Half of the 1 MiB that a ConfigMap holds. One broker always fits. */
  private static final int MAX_BATCH_BYTES = 500_000;

  /** Estimates of a baseline's JSON without its logs, and of one log without its topic's name. */
  private static final int BASELINE_BYTES = 6_000;

  private static final int LOG_BYTES = 130;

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
   * Returns which pod must be replaced before the node's pod, because that pod lacks a claim.
   *
   * @param replacedIds the nodes that a plan expects to have restarted by then
   */
  public static Optional<BlockReason> checkClaimOrder(
      NodeAssessment node, Set<Integer> replacedIds) {
    Optional<PodStatus.ClaimOrder> order = node.pod().flatMap(PodStatus::claimOrder);
    if (order.isEmpty() || replacedIds.containsAll(order.get().lowerIds())) {
      return Optional.empty();
    }
    return Optional.of(new BlockReason.ForbiddenByPlatform(order.get().description()));
  }

  /**
   * Blocks the node while another pod is missing because pods with lower ordinals lack a volume
   * claim. Only those pods may stop, because replacing them brings the missing pod back.
   */
  public static Optional<BlockReason> checkMissingPods(
      NodeAssessment node, List<NodeAssessment> nodes, Set<Integer> replacedIds) {
    for (NodeAssessment missing : nodes) {
      if (missing.selected() && awaitsLowerPod(missing)) {
        PodStatus.ClaimOrder order = missing.pod().flatMap(PodStatus::claimOrder).orElseThrow();
        if (!order.lowerIds().contains(node.nodeId())
            && !replacedIds.containsAll(order.lowerIds())) {
          return Optional.of(new BlockReason.WaitsForKubernetes(order.description()));
        }
      }
    }
    return Optional.empty();
  }

  /** Returns whether the node's pod is missing until the roll has replaced a lower pod. */
  public static boolean awaitsLowerPod(NodeAssessment node) {
    Optional<PodStatus> pod = node.pod();
    return pod.isPresent()
        && pod.get().phase() == Phase.MISSING
        && pod.get().claimOrder().isPresent();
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
      // The pod is missing or unscheduled, and no cordon or node failure explains that. If it still
      // needs a restart, that restart may be what lets it run, so the roll must not just wait.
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

  /**
   * Returns whether the brokers are OrderedReady pods. Kubernetes recreates those one by one, and
   * none after one that does not come back.
   */
  public static boolean hasOrderedBrokers(List<NodeAssessment> nodes) {
    return nodes.stream()
        .filter(node -> !node.isController())
        .flatMap(node -> node.pod().stream())
        .anyMatch(pod -> !pod.predecessorIds().isEmpty());
  }

  /**
   * Shortens a batch of pods whose baselines would not fit into the journal's ConfigMap. Most of a
   * baseline is the list of the logs that have no other in-sync replica.
   */
  public static List<NodeAssessment> limitToJournalSize(
      List<NodeAssessment> batch, PartitionTable partitions) {
    if (batch.getFirst().pod().isEmpty()) {
      return batch;
    }
    Map<Integer, Integer> onlyCopyCounts = new HashMap<>();
    Map<Integer, Integer> longestTopicNames = new HashMap<>();
    partitions.forEach(
        partition -> {
          if (partition.isrSize() == 1 && !partition.isOffline()) {
            onlyCopyCounts.merge(partition.leaderId(), 1, Integer::sum);
            longestTopicNames.merge(partition.leaderId(), partition.topic().length(), Math::max);
          }
        });
    int size = 0;
    int bytes = 0;
    for (NodeAssessment node : batch) {
      int logs =
          Math.min(onlyCopyCounts.getOrDefault(node.nodeId(), 0), StorageReport.MAX_ONLY_COPIES);
      bytes +=
          BASELINE_BYTES + logs * (LOG_BYTES + longestTopicNames.getOrDefault(node.nodeId(), 0));
      if (bytes <= MAX_BATCH_BYTES) {
        size++;
      }
    }
    return batch.subList(0, size);
  }
}
