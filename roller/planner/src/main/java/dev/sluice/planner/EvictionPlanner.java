package dev.sluice.planner;

import dev.sluice.planner.journal.EvictionApprovals;
import dev.sluice.planner.journal.EvictionApprovals.Approval;
import dev.sluice.planner.journal.RollHistory;
import dev.sluice.planner.model.BlockReason;
import dev.sluice.planner.model.BlockedNode;
import dev.sluice.planner.model.NodeAssessment;
import dev.sluice.planner.model.StopCheckResult;
import dev.sluice.planner.model.WaitReason;
import dev.sluice.planner.observe.ClusterSnapshot;
import dev.sluice.planner.policy.RollPolicy;
import java.time.Duration;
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
        Planner.assess(snapshot, RollHistory.EMPTY, policy).stream()
            .filter(node -> !node.isReady())
            .map(NodeAssessment::nodeId)
            .collect(Collectors.toSet());
    return approvals.without(
        approval ->
            pods.containsKey(approval.podUid())
                ? pods.get(approval.podUid()) == PodState.ACTIVE
                    && expiredTokens.contains(approval.token())
                : !unreadyIds.contains(approval.nodeId()));
  }

  /**
   * Applies {@link Planner#checkStop} to a node, counting every node with an approval as down.
   * While another roller may be acting, only a node that is down may be evicted.
   *
   * @return why the node must not be evicted now, or empty if it may be
   */
  public static Optional<String> check(
      int nodeId, EvictionApprovals approvals, ClusterSnapshot snapshot, RollPolicy policy) {
    if (!snapshot.nodes().containsKey(nodeId)) {
      return Optional.of("node " + nodeId + " has not been observed yet");
    }
    List<Approval> others =
        approvals.without(approval -> approval.nodeId() == nodeId).approvals().stream()
            .filter(approval -> snapshot.nodes().containsKey(approval.nodeId()))
            .toList();
    Set<Integer> nodeIds = new HashSet<>(Set.of(nodeId));
    others.forEach(approval -> nodeIds.add(approval.nodeId()));
    StopCheckResult result = Planner.checkStop(nodeIds, snapshot, policy);
    Optional<String> concurrentRoll = snapshot.obstacles().concurrentRoll();
    if (concurrentRoll.isPresent()
        && result.nodes().stream()
            .anyMatch(node -> node.nodeId() == nodeId && !node.isConfirmedDown())) {
      return Optional.of(new WaitReason.ConcurrentRoll(concurrentRoll.get()).message());
    }
    String reasons =
        result.blocked().stream()
            .filter(node -> node.nodeId() == nodeId)
            .map(node -> new BlockedNode(nodeId, withOneExample(node.reason())).message())
            .collect(Collectors.joining("; "));
    if (reasons.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        others.isEmpty()
            ? reasons
            : reasons
                + ". Still in progress: "
                + others.stream().map(Approval::message).collect(Collectors.joining(", ")));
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
