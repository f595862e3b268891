// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.health;

import dev.sluice.roller.planner.classify.ClusterAssessment;
import dev.sluice.roller.planner.journal.RollDirection;
import dev.sluice.roller.planner.model.BlockReason;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.NodeState;
import dev.sluice.roller.planner.model.UnreadyNodes;
import dev.sluice.roller.planner.policy.RollPolicy;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Keeps a roll from finishing until every selected node is ready, whether or not the roll has
 * changed that node. A node that the operator has excused gets a warning instead.
 */
public record ReadinessCheck(
    List<NodeAssessment> nodes, RollPolicy policy, RollDirection direction) {

  public static ReadinessCheck of(ClusterAssessment cluster) {
    return new ReadinessCheck(cluster.nodes(), cluster.policy(), cluster.history().direction());
  }

  private enum Excuse {
    NOT_SELECTED("which is not selected"),
    ROLLBACK("which a rollback does not start"),
    CONTINUE_WITH_NODES_DOWN("which policy.continueWithNodesDown covers"),
    EXEMPTION("which an exemption covers");

    private final String clause;

    Excuse(String clause) {
      this.clause = clause;
    }
  }

  /** Describes each node that must become ready before the roll can finish. */
  public List<String> findAwaitedNodes() {
    List<String> problems = new ArrayList<>();
    for (NodeAssessment node : UnreadyNodes.among(nodes)) {
      if (findExcuse(node).isEmpty()) {
        problems.add("node %d is %s".formatted(node.nodeId(), node.stateMessage()));
      }
    }
    return problems;
  }

  /** Describes each node that is not ready, and that the roll may leave as it is. */
  public List<String> warnings() {
    List<String> warnings = new ArrayList<>();
    for (NodeAssessment node : UnreadyNodes.among(nodes)) {
      boolean awaitsAction = node.selected() && !node.isUpToDate();
      boolean awaitsVerdict = node.change().pending().isPresent();
      Optional<Excuse> excuse = findExcuse(node);
      if (excuse.isPresent() && !awaitsAction && !awaitsVerdict) {
        warnings.add(
            "node %d, %s, is %s"
                .formatted(node.nodeId(), excuse.get().clause, node.stateMessage()));
      }
    }
    return warnings;
  }

  private Optional<Excuse> findExcuse(NodeAssessment node) {
    if (!node.selected()) {
      return Optional.of(Excuse.NOT_SELECTED);
    }
    if (!direction.isForward()) {
      return Optional.of(Excuse.ROLLBACK);
    }
    Optional<BlockReason> state = BlockReason.UnsafeState.of(node);
    if (state.isPresent() && policy.isExempt(node.nodeId(), state.get().rule())) {
      return Optional.of(Excuse.EXEMPTION);
    }
    // An unknown node is not known to be down, and blocks the roll despite this setting.
    boolean unknown = node.state() instanceof NodeState.Unknown;
    if (policy.continueWithNodesDown() && !unknown) {
      return Optional.of(Excuse.CONTINUE_WITH_NODES_DOWN);
    }
    return Optional.empty();
  }
}
