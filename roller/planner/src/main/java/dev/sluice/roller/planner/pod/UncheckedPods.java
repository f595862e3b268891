// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.pod;

import static java.util.stream.Collectors.joining;

import dev.sluice.roller.planner.journal.OlderPods;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.BlockReason;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.SafetyRule;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.ListenerProperty;
import dev.sluice.roller.planner.snapshot.ListenerReport;
import dev.sluice.roller.planner.verify.ClientChecks;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** Holds the roll back while a pod is worse than the {@link OlderPods} that stand in for it. */
public record UncheckedPods(List<NodeAssessment> nodes, RollHistory history) {
  /** Returns why no other healthy node may stop yet, by the ID of each pod that casts doubt. */
  public SortedMap<Integer, BlockReason> findDoubts(RollPolicy policy) {
    SortedMap<Integer, BlockReason> doubts = new TreeMap<>();
    for (NodeAssessment node : nodes) {
      check(node, policy).ifPresent(reason -> doubts.put(node.nodeId(), reason));
    }
    return doubts;
  }

  private Optional<BlockReason> check(NodeAssessment node, RollPolicy policy) {
    var older = OlderPods.of(node, nodes, history);
    boolean isExcused = !node.selected() || policy.isExempt(node.nodeId(), SafetyRule.UNKNOWN);
    // Other rules wait or halt for a pod that is down.
    if (!older.areOutdated() || isExcused || node.isConfirmedDown() || PodChecks.isAway(node)) {
      return Optional.empty();
    }
    String subject =
        "pod %s (node %d) got its revision unchecked, and "
            .formatted(node.pod().orElseThrow().name(), node.nodeId());
    Optional<ListenerReport> report = node.checks().listeners().toOptional();
    if (!node.isReady() || report.isEmpty()) {
      String state = node.isReady() ? "has not been checked yet" : "is " + node.state().message();
      return Optional.of(new BlockReason.UncheckedPod(subject + state, false));
    }
    return compare(report.get(), older, policy)
        .map(defect -> subject + "compared with the older pods, " + defect)
        .map(problem -> new BlockReason.UncheckedPod(problem, true));
  }

  /**
   * Returns whether the node has a revision that the roll has not tried, while older pods are
   * outdated.
   */
  public boolean contains(NodeAssessment node) {
    return OlderPods.of(node, nodes, history).areOutdated();
  }

  private static Optional<String> compare(
      ListenerReport report, OlderPods older, RollPolicy policy) {
    List<ListenerProperty> expected = older.commonListeners();
    List<ListenerProperty> lost = report.findFirstLost(expected);
    if (!lost.isEmpty() && report.obstacle().isPresent()) {
      return Optional.of(
          String.join("", report.findLost(expected)) + ". Undo or correct the change");
    }
    if (!lost.isEmpty()) {
      return Optional.of(
          "%s. Undo or correct the change or, if you intend it, add --ignore-listener=%s to the roller's options, which are extraArgs in its chart"
              .formatted(
                  String.join(", and ", report.findLost(expected)),
                  lost.stream().map(ListenerProperty::listener).collect(joining(","))));
    }
    Map<String, String> security = older.commonSecurity();
    if (security.isEmpty() || report.security().isEmpty()) {
      return Optional.empty();
    }
    return ClientChecks.findWeakening(security, report.security(), policy);
  }
}
