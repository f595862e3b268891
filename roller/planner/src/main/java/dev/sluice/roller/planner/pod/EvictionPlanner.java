// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.pod;

import dev.sluice.roller.planner.classify.ClusterAssessment;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.BlockReason;
import dev.sluice.roller.planner.model.BlockedNode;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.WaitReason;
import dev.sluice.roller.planner.pod.EvictionApprovals.Approval;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.safety.SafetyChecks;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Decides whether a Kafka pod may be evicted.
 *
 * <p>The caller must read the approvals, then the pods, then the cluster. It may allow an eviction
 * only after it has added an approval by a write that fails if the approvals have changed since.
 */
public final class EvictionPlanner {

  /**
   * How long an approval lasts if its pod does not start terminating, for example because a
   * disruption budget refused the eviction. Exceeds the API server's request timeout of 60 seconds.
   */
  public static final Duration APPROVAL_TIMEOUT = Duration.ofSeconds(90);

  /** The state of a pod that exists. */
  public enum PodState {
    ACTIVE,
    TERMINATING
  }

  private EvictionPlanner() {}

  /**
   * Removes the approvals that were not used in time, and those whose replacement pod is ready.
   * From then on, the safety checks count the node for the partitions whose ISR it has rejoined.
   *
   * @param pods the existing pods, by UID
   * @param expiredTokens the approvals that were older than {@link #APPROVAL_TIMEOUT} before the
   *     pods were read
   */
  public static EvictionApprovals release(
      EvictionApprovals approvals,
      Map<String, PodState> pods,
      Set<String> expiredTokens,
      ClusterSnapshot snapshot,
      RollPolicy policy) {
    Set<Integer> unreadyIds =
        ClusterAssessment.of(snapshot, RollHistory.EMPTY, policy).nodes().stream()
            .filter(node -> !node.isReady())
            .map(NodeAssessment::nodeId)
            .collect(Collectors.toSet());
    return approvals.without(approval -> hasEnded(approval, pods, expiredTokens, unreadyIds));
  }

  private static boolean hasEnded(
      Approval approval,
      Map<String, PodState> pods,
      Set<String> expiredTokens,
      Set<Integer> unreadyIds) {
    PodState approvedPod = pods.get(approval.podUid());
    if (approvedPod == null) {
      // The pod is gone, so the approval lasts until its replacement is ready.
      return !unreadyIds.contains(approval.nodeId());
    }
    boolean unused = approvedPod == PodState.ACTIVE;
    return unused && expiredTokens.contains(approval.token());
  }

  /**
   * Applies the {@link PodReplacementRules} and {@link SafetyChecks#checkStop} to a node, counting
   * every node with an approval as down. While another roller may be acting, only a node that is
   * down may be evicted.
   *
   * @return why the node must not be evicted now, or empty if it may be
   */
  public static Optional<String> findReasonToDeny(
      int nodeId,
      EvictionApprovals approvals,
      ClusterSnapshot snapshot,
      PodReplacementRules replacement,
      RollPolicy policy) {
    var cluster = ClusterAssessment.of(snapshot, RollHistory.EMPTY, policy);
    List<NodeAssessment> nodes = cluster.nodes();
    Optional<NodeAssessment> node =
        nodes.stream().filter(known -> known.nodeId() == nodeId).findFirst();
    if (node.isEmpty()) {
      return Optional.of("node " + nodeId + " has not been observed yet");
    }
    return replacement
        .findReasonToDeny(node.get(), snapshot.node(nodeId).configDiff(), nodes, approvals)
        .or(() -> checkStop(node.get(), approvals, cluster))
        .map(replacement::withPodsThatAreAway);
  }

  private static Optional<String> checkStop(
      NodeAssessment node, EvictionApprovals approvals, ClusterAssessment cluster) {
    Optional<String> concurrentRoll = cluster.snapshot().obstacles().concurrentRoll();
    if (concurrentRoll.isPresent() && !node.isConfirmedDown()) {
      return Optional.of(new WaitReason.ConcurrentRoll(concurrentRoll.get()).message());
    }

    int nodeId = node.nodeId();
    Set<Integer> stoppingIds = new HashSet<>(Set.of(nodeId));
    List<String> inProgress = new ArrayList<>();
    for (Approval approval : approvals.approvals()) {
      if (approval.nodeId() != nodeId
          && cluster.snapshot().nodes().containsKey(approval.nodeId())) {
        stoppingIds.add(approval.nodeId());
        inProgress.add(approval.message());
      }
    }
    List<NodeAssessment> stopping =
        cluster.nodes().stream().filter(other -> stoppingIds.contains(other.nodeId())).toList();
    List<BlockedNode> violations = cluster.safetyChecks().checkStop(List.of(stopping));

    List<String> reasons = new ArrayList<>();
    for (BlockedNode blocked : cluster.policy().withoutExempt(violations)) {
      if (blocked.nodeId() == nodeId) {
        reasons.add(new BlockedNode(nodeId, withOneExample(blocked.reason())).message());
      }
    }
    if (reasons.isEmpty()) {
      return Optional.empty();
    }
    String message = String.join("; ", reasons);
    if (!inProgress.isEmpty()) {
      message += ". Still in progress: " + String.join(", ", inProgress);
    }
    return Optional.of(message);
  }

  /** Keeps the reason short, because {@code kubectl drain} prints it at every attempt. */
  private static BlockReason withOneExample(BlockReason reason) {
    return switch (reason) {
      case BlockReason.InsufficientIsr(var examples, int count) ->
          new BlockReason.InsufficientIsr(examples.subList(0, 1), count);
      case BlockReason.EligibleLeaderReplica(var examples, int count) ->
          new BlockReason.EligibleLeaderReplica(examples.subList(0, 1), count);
      default -> reason;
    };
  }
}
