// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.journal;

import dev.sluice.roller.planner.change.Baseline;
import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.config.SecurityConfigs;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.snapshot.ListenerProperty;
import dev.sluice.roller.planner.snapshot.ListenerReport;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The pods that stand in for the baseline of an <em>unchecked</em> pod: one that got its revision
 * without a baseline, because it was deleted outside the roll, or was down when the roll restarted
 * it. They are in the same StatefulSet, and still have the revision of its oldest pod.
 *
 * <p>The unchecked pod's own state is no measure. It may lack what its revision broke, and have
 * what an undo must take away.
 */
public record OlderPods(List<NodeAssessment> pods) {
  private static final OlderPods NONE = new OlderPods(List.of());

  /** Returns the pods that stand in for the node, or none if it is not an unchecked pod. */
  public static OlderPods of(NodeAssessment node, List<NodeAssessment> nodes, RollHistory history) {
    boolean isAtRest = node.change() instanceof NodeChange.Untouched || node.hasPassed();
    if (node.pod().isEmpty() || !isAtRest || history.forNode(node.nodeId()).hasTriedRevision()) {
      return NONE;
    }
    List<NodeAssessment> older = new ArrayList<>();
    for (NodeAssessment other : nodes) {
      if (isPeer(other, node) && createdAt(other).isBefore(createdAt(node))) {
        older.add(other);
      }
    }
    if (older.isEmpty()) {
      return NONE;
    }
    if (older.stream().anyMatch(other -> reportOf(other).isPresent())) {
      older.removeIf(other -> reportOf(other).isEmpty());
    }
    older.sort(Comparator.comparing(OlderPods::createdAt));
    String oldestRevision = statusOf(older.getFirst()).runningRevision();
    if (oldestRevision.equals(statusOf(node).runningRevision())) {
      return NONE;
    }
    older.removeIf(other -> !statusOf(other).runningRevision().equals(oldestRevision));
    return new OlderPods(older);
  }

  /** The name of a revision includes that of its StatefulSet. A missing pod runs no revision. */
  private static boolean isPeer(NodeAssessment other, NodeAssessment node) {
    return other.pod().isPresent()
        && other.selected()
        && other.roles().equals(node.roles())
        && !statusOf(other).runningRevision().isEmpty()
        && statusOf(other).desiredRevision().equals(statusOf(node).desiredRevision());
  }

  /** Returns whether the roll has yet to replace these pods, which it need not after an undo. */
  public boolean areOutdated() {
    return !pods.isEmpty() && statusOf(pods.getFirst()).isOutdated();
  }

  /** Returns only what all these pods have, because nodes may differ on purpose. */
  public List<ListenerProperty> commonListeners() {
    List<ListenerReport> reports = reports();
    if (reports.isEmpty()) {
      return List.of();
    }
    List<ListenerProperty> common = new ArrayList<>(reports.getFirst().confirmed());
    reports.forEach(report -> common.retainAll(report.confirmed()));
    return common;
  }

  /** Returns the security settings of these pods, or none if they differ or cannot be read. */
  public Map<String, String> commonSecurity() {
    List<Map<String, String>> settings =
        reports().stream().map(ListenerReport::security).distinct().toList();
    return settings.size() == 1 ? settings.getFirst() : Map.of();
  }

  /**
   * Returns the baseline for a restart of the unchecked pod. A pod that is no worse than these pods
   * must keep all that it has, unless the restart undoes its revision.
   */
  Baseline standInFor(Baseline own) {
    List<ListenerProperty> listeners = commonListeners();
    Map<String, String> security = commonSecurity();
    boolean protectsLess =
        !security.isEmpty() && !SecurityConfigs.findWeakened(security, own.security()).isEmpty();
    if (areOutdated() && !protectsLess && own.listeners().containsAll(listeners)) {
      return own;
    }
    return own.withListeners(
        listeners.isEmpty() ? own.listeners() : listeners,
        security.isEmpty() ? own.security() : security);
  }

  private List<ListenerReport> reports() {
    return pods.stream().flatMap(pod -> reportOf(pod).stream()).toList();
  }

  private static Optional<ListenerReport> reportOf(NodeAssessment node) {
    return node.checks().listeners().toOptional().filter(report -> report.obstacle().isEmpty());
  }

  private static PlatformStatus statusOf(NodeAssessment node) {
    return node.platform().orElseThrow();
  }

  private static Instant createdAt(NodeAssessment node) {
    return node.pod().orElseThrow().createdAt();
  }
}
