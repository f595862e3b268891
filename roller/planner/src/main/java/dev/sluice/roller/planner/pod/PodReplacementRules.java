// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.pod;

import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.config.ConfigDiff;
import dev.sluice.roller.planner.journal.NodeHistory;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.snapshot.Observed;
import dev.sluice.roller.planner.snapshot.OtherRoll;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.planner.snapshot.PodStatus;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Decides whether what Kubernetes does after an eviction is acceptable. {@link EvictionPlanner}
 * decides whether Kafka can spare the pod meanwhile.
 *
 * @param pods the pods by node ID, read after Kafka was observed
 */
public record PodReplacementRules(Map<Integer, PlatformStatus> pods, PodRollJournal journal) {

  /** Returns the roll that keeps the node's pod from being evicted, if there is one. */
  Optional<OtherRoll> findUnresolvedRoll(int nodeId) {
    Map<Integer, String> podNames = new HashMap<>();
    pods.forEach((id, status) -> status.pod().ifPresent(pod -> podNames.put(id, pod.name())));
    return journal.findUnresolvedRoll(nodeId, podNames);
  }

  /** Returns why the node's pod must not be evicted now, or empty if these rules allow it. */
  Optional<String> findReasonToDeny(
      NodeAssessment node,
      Observed<ConfigDiff> configDiff,
      List<NodeAssessment> nodes,
      EvictionApprovals approvals) {
    PlatformStatus status = pods.get(node.nodeId());
    if (status == null || status.pod().isEmpty()) {
      return Optional.of("the pod of node " + node.nodeId() + " could not be read");
    }
    PodStatus pod = status.pod().get();
    // Each retry of the drain would renew an approval, which blocks other evictions.
    if (pod.budgetRefusal().isPresent()) {
      return pod.budgetRefusal();
    }
    if (!status.isRunning()) {
      return Optional.empty();
    }
    // Deny this even if the pod fits no other Kubernetes node. The StatefulSet would recreate the
    // pod only after the roll has replaced the pods with lower ordinals that lack a volume claim.
    // While the evicted pod is missing, min ISR may never allow those restarts.
    if (pod.claimOrder().isPresent()) {
      return Optional.of(describeClaimOrder(pod.claimOrder().get()));
    }
    boolean hangs = node.isConfirmedDown() && !node.servesRequests();
    Optional<String> change = hangs ? Optional.empty() : findUnprovedChange(node, status, nodes);
    if (change.isPresent()) {
      return Optional.of(describeUnproved(change.get(), pod));
    }
    if (node.servesRequests()
        && configDiff instanceof Observed.Missing<ConfigDiff>(String reason)) {
      return Optional.of("it may come back with a changed configuration; " + reason);
    }
    // A pod that fits no other Kubernetes node stays down until the uncordon, whether or not the
    // pods with lower ordinals are ready. Denying its eviction would keep a Kubernetes node with
    // two such pods from ever being drained.
    return pod.noAvailableNode().isPresent() ? Optional.empty() : findOrderConflict(pod, approvals);
  }

  /**
   * Names the new revision or configuration that the replacement pod would start with. Returns
   * empty if nothing would change, or if a pod has already shown that the change works.
   */
  private Optional<String> findUnprovedChange(
      NodeAssessment node, PlatformStatus status, List<NodeAssessment> nodes) {
    if (status.isOutdated() && !isProved(status.desiredRevision(), nodes)) {
      return Optional.of("revision " + status.desiredRevision());
    }
    if (hasChangedConfig(node) && nodes.stream().noneMatch(other -> provesConfigFor(node, other))) {
      return Optional.of("a changed configuration");
    }
    return Optional.empty();
  }

  private boolean isProved(String revision, List<NodeAssessment> nodes) {
    if (!(journal instanceof PodRollJournal.Absent)) {
      return journal instanceof PodRollJournal.Read read
          && read.revisions().proved().contains(revision);
    }
    return nodes.stream()
        .anyMatch(
            other ->
                other.isReady()
                    && other.platform().orElseThrow().runningRevision().equals(revision));
  }

  private static boolean hasChangedConfig(NodeAssessment node) {
    boolean needsRestart =
        node.configDiff().isPresent() && !node.configDiff().get().restartKeys().isEmpty();
    return needsRestart || node.needsConfigUpdate();
  }

  /**
   * Returns whether {@code other} shows that the changed configuration of {@code node} works.
   * Configurations have no revision and differ between nodes, so they cannot be matched directly.
   * Instead, {@code other} must have the same roles, be ready, and have no config change pending.
   * If Sluice rolls or has rolled the cluster, {@code other} must have passed its checks in the
   * unfinished roll, and that roll must have no failed node and no blocking incident.
   */
  private boolean provesConfigFor(NodeAssessment node, NodeAssessment other) {
    boolean hasConfig = other.configDiff().isPresent() && !hasChangedConfig(other);
    if (!other.roles().equals(node.roles()) || !other.isReady() || !hasConfig) {
      return false;
    }
    if (journal instanceof PodRollJournal.Absent) {
      return true;
    }
    RollHistory history = journal.history();
    boolean hasFailure =
        !history.blockingIncidents().isEmpty()
            || history.nodes().values().stream().anyMatch(NodeHistory::hasFailed);
    return !hasFailure && history.forNode(other.nodeId()).change() instanceof NodeChange.Accepted;
  }

  private String describeUnproved(String change, PodStatus pod) {
    if (journal instanceof PodRollJournal.Absent) {
      return "it would come back with %s, which no other pod serves with. Delete one pod and check its replacement, or undo the change"
          .formatted(change);
    }
    var text =
        new StringBuilder(
            "it would come back with %s, which has not proved itself. The wait ends when a pod passes a roll's checks with it, or when you undo the change"
                .formatted(change));
    if (journal instanceof PodRollJournal.Read read) {
      read.standstill().ifPresent(reason -> text.append(". For now, ").append(reason));
    }
    // Every denial already begins with the nodes that are not ready.
    if (pod.noAvailableNode().isPresent() && pod.unreadyNode().isEmpty()) {
      text.append(". The roll can try it only on other pods, because ")
          .append(pod.noAvailableNode().get());
    }
    return text.toString();
  }

  /** A cordon may be what keeps the roll from replacing the lower pods. */
  private String describeClaimOrder(PodStatus.ClaimOrder order) {
    var text = new StringBuilder(order.description());
    for (int lowerId : order.lowerIds()) {
      Optional.ofNullable(pods.get(lowerId))
          .flatMap(PlatformStatus::pod)
          .filter(lower -> lower.unreadyNode().isEmpty())
          .flatMap(PodStatus::noAvailableNode)
          .ifPresent(clause -> text.append(". Also, ").append(clause));
    }
    return text.toString();
  }

  private static Optional<String> findOrderConflict(PodStatus pod, EvictionApprovals approvals) {
    if (pod.unreadyPredecessor().isPresent()) {
      return pod.unreadyPredecessor();
    }
    for (EvictionApprovals.Approval approval : approvals.approvals()) {
      if (pod.predecessorIds().contains(approval.nodeId())) {
        return Optional.of(
            "its StatefulSet is OrderedReady, so Kubernetes would recreate it only after "
                + approval.message());
      }
    }
    return Optional.empty();
  }

  /**
   * Adds to a denial the pods that cannot come back now: those whose Kubernetes node is not ready,
   * that no node can take, or that are missing because of a volume claim. Any denial may be due to
   * such a pod, so the operator needs to see it.
   */
  String withPodsThatAreAway(String reason) {
    var text = new StringBuilder(PodStatus.describeUnreadyNodes(pods.values())).append(reason);
    for (PlatformStatus status : pods.values()) {
      PodStatus pod = status.pod().orElseThrow();
      if (pod.phase() == PodStatus.Phase.UNSCHEDULED && pod.unreadyNode().isEmpty()) {
        pod.noAvailableNode().ifPresent(clause -> text.append(". Also, ").append(clause));
      }
      if (pod.phase() == PodStatus.Phase.MISSING) {
        pod.claimOrder().ifPresent(order -> text.append(". Also, ").append(order.description()));
      }
    }
    return text.toString();
  }
}
