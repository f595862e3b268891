// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.pod;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * The pods that the eviction webhook or a roll has approved for termination and whose replacements
 * are not ready yet.
 *
 * <p>All webhook replicas and the roller share one copy, and replace it only by a conditional write
 * before they let a pod terminate.
 *
 * @param approvals at most one for each node, ordered by node ID
 * @param lastEvictionToken the token of the latest approval by the webhook, even if it has been
 *     released; empty if there was none
 */
public record EvictionApprovals(List<Approval> approvals, String lastEvictionToken) {

  public static final EvictionApprovals NONE = new EvictionApprovals(List.of(), "");

  /** The component that gave an approval. */
  public enum Approver {
    WEBHOOK,
    ROLL
  }

  /**
   * The permission to terminate one pod.
   *
   * @param token unique to this approval
   */
  public record Approval(
      int nodeId, String podName, String podUid, Approver approver, String token) {

    public Approval {
      Objects.requireNonNull(podName, "podName");
      Objects.requireNonNull(podUid, "podUid");
      Objects.requireNonNull(approver, "approver");
      Objects.requireNonNull(token, "token");
    }

    /** Describes the approval in a noun phrase. */
    public String message() {
      return "the %s of pod %s (node %d)"
          .formatted(approver == Approver.WEBHOOK ? "eviction" : "restart", podName, nodeId);
    }
  }

  public EvictionApprovals {
    approvals = approvals.stream().sorted(Comparator.comparingInt(Approval::nodeId)).toList();
    Objects.requireNonNull(lastEvictionToken, "lastEvictionToken");
  }

  /** Returns a copy in which the approval replaces any earlier one for its node. */
  public EvictionApprovals with(Approval approval) {
    // If the webhook has approved this node, keep it marked as evicted. The roll's own request may
    // fail while that eviction still takes effect.
    var approver = hasEviction(approval.nodeId()) ? Approver.WEBHOOK : approval.approver();
    var updated = new ArrayList<>(approvals);
    updated.removeIf(earlier -> earlier.nodeId() == approval.nodeId());
    updated.add(
        new Approval(
            approval.nodeId(), approval.podName(), approval.podUid(), approver, approval.token()));
    return new EvictionApprovals(
        updated, approval.approver() == Approver.WEBHOOK ? approval.token() : lastEvictionToken);
  }

  /** Returns a copy without the matching approvals. */
  public EvictionApprovals without(Predicate<Approval> released) {
    return new EvictionApprovals(
        approvals.stream().filter(released.negate()).toList(), lastEvictionToken);
  }

  /** Returns whether the pod has an approval with the given token. */
  public boolean contains(String podUid, String token) {
    return approvals.stream()
        .anyMatch(approval -> approval.podUid().equals(podUid) && approval.token().equals(token));
  }

  /** Returns the approvals that the webhook gave. */
  public List<Approval> evictions() {
    return approvals.stream().filter(approval -> approval.approver() == Approver.WEBHOOK).toList();
  }

  /**
   * Returns why a roll must not stop a running node now. A roll's own safety checks do not count
   * evictions, so it waits until there are none. It may restart an evicted node, which already
   * counts as down.
   *
   * @param observedEvictionToken the {@link #lastEvictionToken} when the roll observed the cluster
   */
  public Optional<String> findReasonToDelayRestart(int nodeId, String observedEvictionToken) {
    if (!hasEviction(nodeId) && !evictions().isEmpty()) {
      return Optional.of(evictions().getFirst().message() + " is in progress");
    }
    return lastEvictionToken.equals(observedEvictionToken)
        ? Optional.empty()
        : Optional.of("an eviction was approved after the roll checked the cluster");
  }

  private boolean hasEviction(int nodeId) {
    return evictions().stream().anyMatch(approval -> approval.nodeId() == nodeId);
  }
}
