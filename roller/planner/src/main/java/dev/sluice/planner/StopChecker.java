package dev.sluice.planner;

import dev.sluice.planner.history.RollHistory;
import dev.sluice.planner.model.BlockReason;
import dev.sluice.planner.model.BlockedNode;
import dev.sluice.planner.model.HaltReason;
import dev.sluice.planner.model.NodeAssessment;
import dev.sluice.planner.model.NodeState;
import dev.sluice.planner.model.SafetyRule;
import dev.sluice.planner.model.StopCheckResult;
import dev.sluice.planner.policy.RollPolicy;
import dev.sluice.planner.snapshot.ClusterSnapshot;
import dev.sluice.planner.snapshot.NodeStatus;
import dev.sluice.planner.snapshot.Observed.Known;
import dev.sluice.planner.snapshot.PartitionTable;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** Implements {@link Planner#checkStop}. */
final class StopChecker {

  private StopChecker() {}

  static StopCheckResult check(Set<Integer> nodeIds, ClusterSnapshot observed, RollPolicy policy) {
    if (nodeIds.isEmpty() || !observed.nodes().keySet().containsAll(nodeIds)) {
      throw new IllegalArgumentException(
          "Cannot check nodes %s. Known nodes: %s."
              .formatted(new TreeSet<>(nodeIds), observed.nodes().keySet()));
    }
    var planner = new NextStepPlanner(observed, RollHistory.EMPTY, policy);
    List<NodeAssessment> nodes =
        planner.nodes().stream().filter(node -> nodeIds.contains(node.nodeId())).toList();
    List<BlockedNode> violations = new ArrayList<>();
    for (NodeAssessment node : nodes) {
      unsafeState(node, planner.snapshot())
          .ifPresent(
              state ->
                  violations.add(
                      new BlockedNode(node.nodeId(), new BlockReason.UnsafeState(state))));
    }
    violations.addAll(planner.safety().blockedTogether(nodes));
    List<BlockedNode> blocked = new ArrayList<>();
    List<BlockedNode> exempted = new ArrayList<>();
    for (BlockedNode violation : violations) {
      boolean exempt = policy.isExempt(violation.nodeId(), violation.reason().rule());
      (exempt ? exempted : blocked).add(violation);
    }
    return new StopCheckResult(
        nodes,
        blocked,
        exempted,
        planner.safety().outages(nodes),
        blocked.isEmpty() ? Optional.empty() : permanentError(blocked, planner.snapshot()));
  }

  private static Optional<NodeState> unsafeState(NodeAssessment node, ClusterSnapshot snapshot) {
    NodeStatus status = Objects.requireNonNull(snapshot.nodes().get(node.nodeId()));
    boolean responds =
        status.responsive() instanceof Known<Boolean>(Boolean responsive, _) && responsive;
    return switch (node.state()) {
      case NodeState.NotRunning _ when responds ->
          Optional.of(
              new NodeState.Unknown(
                  "the platform reports it as stopped, but it responds to requests"));
      case NodeState.Unknown(String reason) when node.fenced() && !responds ->
          Optional.of(new NodeState.Unknown("it may be stopped or in log recovery; " + reason));
      case NodeState.Unknown _,
          NodeState.Starting _,
          NodeState.Recovering _,
          NodeState.CatchingUp _ ->
          Optional.of(node.state());
      case NodeState.Ready _, NodeState.NotReady _, NodeState.NotRunning _ -> Optional.empty();
    };
  }

  private static Optional<HaltReason> permanentError(
      List<BlockedNode> blocked, ClusterSnapshot snapshot) {
    Set<String> acls = new TreeSet<>(snapshot.missingAcls());
    if (!blockedBy(SafetyRule.VISIBILITY, blocked).isEmpty()
        && snapshot.partitions() instanceof Known<PartitionTable>(PartitionTable table, _)) {
      acls.addAll(table.visibility().missingAcls());
    }
    if (!acls.isEmpty()) {
      return Optional.of(new HaltReason.MissingAcls(List.copyOf(acls)));
    }
    if (!snapshot.permanentErrors().isEmpty()) {
      return Optional.of(new HaltReason.PermanentErrors(snapshot.permanentErrors()));
    }
    List<BlockedNode> outages = blockedBy(SafetyRule.OUTAGE, blocked);
    return outages.isEmpty()
        ? Optional.empty()
        : Optional.of(new HaltReason.OutageForbidden(outages));
  }

  private static List<BlockedNode> blockedBy(SafetyRule rule, List<BlockedNode> blocked) {
    return blocked.stream().filter(node -> node.reason().rule() == rule).toList();
  }
}
