// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.pod;

import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.BlockReason;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.SafetyRule;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.ListenerProperty;
import dev.sluice.roller.planner.snapshot.ListenerReport;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.planner.verify.ClientChecks;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The pods that got the new revision without a baseline from the old one, because they were deleted
 * outside the roll, or were down when the roll restarted them. The older pods of the same
 * StatefulSet stand in for that baseline.
 */
public record UncheckedPods(List<NodeAssessment> nodes, RollHistory history) {
  /** Returns why no healthy node may stop yet, if an unchecked pod casts doubt on its revision. */
  public Optional<BlockReason> check(RollPolicy policy) {
    for (NodeAssessment node : nodes) {
      List<NodeAssessment> older = findOlderPods(node);
      boolean isExcused = !node.selected() || policy.isExempt(node.nodeId(), SafetyRule.UNKNOWN);
      // Other rules wait or halt for a pod that is down.
      if (older.isEmpty() || isExcused || node.isConfirmedDown() || PodChecks.isAway(node)) {
        continue;
      }
      String subject =
          "pod %s (node %d) got the new revision unchecked, and "
              .formatted(node.pod().orElseThrow().name(), node.nodeId());
      Optional<ListenerReport> report = node.checks().listeners().toOptional();
      if (!node.isReady() || report.isEmpty()) {
        String state = node.isReady() ? "has not been checked yet" : "is " + node.state().message();
        return Optional.of(new BlockReason.UncheckedPod(subject + state, false));
      }
      Optional<String> defect = compare(report.get(), older, policy);
      if (defect.isPresent()) {
        String problem = subject + "compared with the older pods, " + defect.get();
        return Optional.of(new BlockReason.UncheckedPod(problem, true));
      }
    }
    return Optional.empty();
  }

  /** Returns whether the node has a revision that the roll has yet to give to older pods. */
  public boolean contains(NodeAssessment node) {
    return !findOlderPods(node).isEmpty();
  }

  /**
   * After an undo, the pods that the roll never touched have the desired revision too. They are not
   * unchecked, and they are older than the outdated pods.
   */
  private List<NodeAssessment> findOlderPods(NodeAssessment node) {
    boolean isAtRest = node.change() instanceof NodeChange.Untouched || node.hasPassed();
    if (node.pod().isEmpty() || !isAtRest || history.forNode(node.nodeId()).hasTriedRevision()) {
      return List.of();
    }
    PlatformStatus status = node.platform().orElseThrow();
    if (status.isOutdated()) {
      return List.of();
    }
    List<NodeAssessment> older = new ArrayList<>();
    for (NodeAssessment other : nodes) {
      if (other.pod().isPresent() && other.selected() && other.roles().equals(node.roles())) {
        PlatformStatus otherStatus = other.platform().orElseThrow();
        boolean awaitsSameRevision =
            otherStatus.isOutdated()
                && otherStatus.desiredRevision().equals(status.runningRevision());
        if (awaitsSameRevision
            && other.pod().get().createdAt().isBefore(node.pod().get().createdAt())) {
          older.add(other);
        }
      }
    }
    return older;
  }

  /** Requires only what all older pods have, because nodes may differ on purpose. */
  private static Optional<String> compare(
      ListenerReport report, List<NodeAssessment> older, RollPolicy policy) {
    List<ListenerReport> references =
        older.stream()
            .flatMap(node -> node.checks().listeners().toOptional().stream())
            .filter(reference -> reference.obstacle().isEmpty())
            .toList();
    if (references.isEmpty()) {
      return Optional.empty();
    }
    List<ListenerProperty> expected = new ArrayList<>(references.getFirst().confirmed());
    references.forEach(reference -> expected.retainAll(reference.confirmed()));
    Set<String> losses = report.findLost(expected);
    if (!losses.isEmpty()) {
      return Optional.of(
          String.join(", and ", losses)
              + ". Undo or correct the change or, if you intend it, pass --ignore-listener");
    }
    Map<String, String> security = references.getFirst().security();
    boolean isComparable =
        !security.isEmpty()
            && !report.security().isEmpty()
            && references.stream().allMatch(reference -> reference.security().equals(security));
    if (!isComparable) {
      return Optional.empty();
    }
    return ClientChecks.findWeakening(security, report.security(), policy);
  }
}
