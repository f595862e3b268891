// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.pod;

import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.model.BlockReason;
import dev.sluice.roller.planner.model.NodeAssessment;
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
 * Checks the pods that got the new revision outside the roll, as after a {@code kubectl delete}.
 * The roll has no baseline of such a pod, so the older pods of its StatefulSet stand in for one.
 */
public final class UncheckedPods {
  private UncheckedPods() {}

  /** Returns why no healthy node may stop yet, if an unchecked pod casts doubt on its revision. */
  public static Optional<BlockReason> check(List<NodeAssessment> nodes, RollPolicy policy) {
    for (NodeAssessment node : nodes) {
      List<NodeAssessment> older = findOlderPods(node, nodes);
      // Other rules wait or halt for a pod that is down, unless the operator has excused it.
      if (older.isEmpty() || !node.selected() || node.isConfirmedDown() || PodChecks.isAway(node)) {
        continue;
      }
      String subject =
          "pod %s (node %d) got the new revision outside the roll, and "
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
  public static boolean isUnchecked(NodeAssessment node, List<NodeAssessment> nodes) {
    return !findOlderPods(node, nodes).isEmpty();
  }

  /**
   * After an undo, the pods that the roll never touched have the desired revision too. They are not
   * unchecked, and they are older than the outdated pods.
   */
  private static List<NodeAssessment> findOlderPods(
      NodeAssessment node, List<NodeAssessment> nodes) {
    if (node.pod().isEmpty() || !(node.change() instanceof NodeChange.Untouched)) {
      return List.of();
    }
    PlatformStatus status = node.platform().orElseThrow();
    if (status.isOutdated()) {
      return List.of();
    }
    List<NodeAssessment> older = new ArrayList<>();
    for (NodeAssessment other : nodes) {
      if (other.pod().isPresent()) {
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
        older.stream().flatMap(node -> node.checks().listeners().toOptional().stream()).toList();
    if (references.isEmpty()) {
      return Optional.empty();
    }
    List<ListenerProperty> expected = new ArrayList<>(references.getFirst().confirmed());
    references.forEach(reference -> expected.retainAll(reference.confirmed()));
    Set<String> losses = report.findLost(expected);
    if (!losses.isEmpty()) {
      return Optional.of(String.join(", and ", losses) + ". Undo or correct the change");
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
