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
import dev.sluice.roller.planner.snapshot.OtherRoll;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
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
    List<OtherRoll> rolls = replacement.findUnresolvedRoll(nodeId).stream().toList();
    ClusterSnapshot withRolls = snapshot.withObstacles(snapshot.obstacles().withOtherRolls(rolls));
    var cluster = ClusterAssessment.of(withRolls, RollHistory.EMPTY, policy);
    List<NodeAssessment> nodes = cluster.nodes();
    Optional<NodeAssessment> node =
        nodes.stream().filter(known -> known.nodeId() == nodeId).findFirst();
    if (node.isEmpty()) {
      return Optional.of("node " + nodeId + " has not been observed yet");
    }

    List<Approval> others = new ArrayList<>(approvals.approvals());
    others.removeIf(
        approval ->
            approval.nodeId() == nodeId || !snapshot.nodes().containsKey(approval.nodeId()));
    List<BlockedNode> blocked = checkStop(nodeId, others, cluster);
    Optional<String> reason =
        replacement.findReasonToDeny(
            node.get(), snapshot.node(nodeId).configDiff(), nodes, approvals);
    if (reason.isEmpty()) {
      reason = findConcurrentRoll(node.get(), snapshot).or(() -> describe(blocked, others));
    } else {
      // If a roll blocks the eviction too, add that reason, because only it names the pod that has
      // failed or is still unchecked.
      for (BlockedNode held : blocked) {
        if (held.reason() instanceof BlockReason.HeldByRoll) {
          reason = Optional.of(reason.get() + ". Also, " + held.message());
        }
      }
    }
    return reason.map(replacement::withPodsThatAreAway);
  }

  /** Returns the rules that the node would violate by stopping along with the approved nodes. */
  private static List<BlockedNode> checkStop(
      int nodeId, List<Approval> others, ClusterAssessment cluster) {
    Set<Integer> stoppingIds = new HashSet<>(Set.of(nodeId));
    others.forEach(approval -> stoppingIds.add(approval.nodeId()));
    List<NodeAssessment> stopping =
        cluster.nodes().stream().filter(node -> stoppingIds.contains(node.nodeId())).toList();
    List<BlockedNode> violations = cluster.safetyChecks().checkStop(List.of(stopping));
    return cluster.policy().withoutExempt(violations).stream()
        .filter(blocked -> blocked.nodeId() == nodeId)
        .toList();
  }

  private static Optional<String> findConcurrentRoll(
      NodeAssessment node, ClusterSnapshot snapshot) {
    if (node.isConfirmedDown()) {
      return Optional.empty();
    }
    return snapshot
        .obstacles()
        .concurrentRoll()
        .map(owner -> new WaitReason.ConcurrentRoll(owner).message());
  }

  private static Optional<String> describe(List<BlockedNode> blocked, List<Approval> inProgress) {
    if (blocked.isEmpty()) {
      return Optional.empty();
    }
    var reasons = new StringJoiner("; ");
    for (BlockedNode node : blocked) {
      reasons.add(new BlockedNode(node.nodeId(), withOneExample(node.reason())).message());
    }
    if (inProgress.isEmpty()) {
      return Optional.of(reasons.toString());
    }
    List<String> approvals = inProgress.stream().map(Approval::message).toList();
    return Optional.of(reasons + ". Still in progress: " + String.join(", ", approvals));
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
