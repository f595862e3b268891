package dev.sluice.planner.model;

import dev.sluice.planner.change.NodeChange;
import dev.sluice.planner.observe.ListenerReport;
import dev.sluice.planner.observe.NodeChecks;
import dev.sluice.planner.observe.Observed;
import dev.sluice.planner.observe.StorageReport;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/** Names what a roll cannot verify, or could not verify of the nodes that it has accepted. */
public final class UnverifiedChecks {

  /** What the same finding on several nodes has in common. */
  private record Finding(String subject, String problem) {}

  private UnverifiedChecks() {}

  /** Returns the nodes that a summary reports on. */
  public static List<NodeAssessment> accepted(List<NodeAssessment> nodes) {
    return nodes.stream().filter(node -> node.change() instanceof NodeChange.Accepted).toList();
  }

  /** Returns one clause for each finding about the selected nodes. Nodes share equal findings. */
  public static List<String> describe(List<NodeAssessment> nodes) {
    return describe(nodes, UnverifiedChecks::findings);
  }

  /** Like {@link #describe}, for the limits that a node has before any change, in every roll. */
  public static List<String> describeLimits(List<NodeAssessment> nodes) {
    return describe(
        nodes, node -> node.state().isServing() ? findings(node.checks().listeners()) : Map.of());
  }

  /** Like {@link #describe}, for the checks that accepted nodes passed without evidence. */
  public static List<String> describeSkippedChecks(List<NodeAssessment> nodes) {
    return describe(nodes, UnverifiedChecks::skippedChecks);
  }

  /** Returns one clause for each distinct finding, which names all the nodes that have it. */
  private static List<String> describe(
      List<NodeAssessment> nodes, Function<NodeAssessment, Map<Finding, String>> findingsOfNode) {
    Map<Finding, List<Integer>> nodeIds = new LinkedHashMap<>();
    Map<Finding, String> examples = new HashMap<>();
    for (NodeAssessment node : nodes) {
      if (!node.selected()) {
        continue;
      }
      for (var finding : findingsOfNode.apply(node).entrySet()) {
        nodeIds.computeIfAbsent(finding.getKey(), _ -> new ArrayList<>()).add(node.nodeId());
        examples.putIfAbsent(finding.getKey(), finding.getValue());
      }
    }
    List<String> clauses = new ArrayList<>();
    for (var entry : nodeIds.entrySet()) {
      Finding finding = entry.getKey();
      String subject = finding.subject() + " of " + PlannerMessageFormat.nodes(entry.getValue());
      clauses.add(subject + ": " + finding.problem() + examples.get(finding));
    }
    return clauses;
  }

  private static Map<Finding, String> findings(NodeAssessment node) {
    Map<Finding, String> findings = findings(node.checks().listeners());
    findings.putAll(skippedChecks(node));
    if (!(node.change() instanceof NodeChange.Accepted)
        && node.checks().storage() instanceof Observed.Known<StorageReport>(var storage, _)
        && !node.checks().equals(NodeChecks.NONE)) {
      storage.findGap().ifPresent(gap -> findings.put(new Finding("the storage check", gap), ""));
    }
    return findings;
  }

  private static Map<Finding, String> skippedChecks(NodeAssessment node) {
    Map<Finding, String> findings = new LinkedHashMap<>();
    if (node.change() instanceof NodeChange.Accepted accepted) {
      for (var check : accepted.describeChecksNotPassed().entrySet()) {
        findings.put(new Finding("the " + check.getKey().label() + " check", check.getValue()), "");
      }
    }
    return findings;
  }

  /** Returns the first failure of each listener, with the details that differ between nodes. */
  private static Map<Finding, String> findings(Observed<ListenerReport> listeners) {
    ListenerReport report =
        switch (listeners) {
          case Observed.Known<ListenerReport>(ListenerReport known, _) -> known;
          case Observed.Missing<ListenerReport>(String reason) -> ListenerReport.unlisted(reason);
        };
    Map<Finding, String> findings = new LinkedHashMap<>();
    report
        .obstacle()
        .ifPresent(
            reason -> findings.put(new Finding("the listeners and security settings", reason), ""));

    Set<String> named = new HashSet<>();
    for (ListenerReport.Check check : report.checks()) {
      String listener = check.property().listener();
      if (check.failure().isPresent() && named.add(listener)) {
        findings.put(
            new Finding(
                "listener " + listener, "cannot confirm that it " + check.property().predicate()),
            " (%s: %s)".formatted(check.address(), check.failure().get()));
      }
    }
    return findings;
  }
}
