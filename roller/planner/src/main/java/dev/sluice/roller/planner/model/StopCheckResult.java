// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.model;

import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Whether a set of nodes can be stopped together now.
 *
 * @param nodes the checked nodes, ordered by ID
 * @param blocked the rule violations; empty if stopping is safe
 * @param exempted the rule violations that the operator's exemptions allow
 * @param outages the outages that stopping the nodes causes
 * @param permanentError why the nodes are blocked, if waiting cannot help
 */
public record StopCheckResult(
    List<NodeAssessment> nodes,
    List<BlockedNode> blocked,
    List<BlockedNode> exempted,
    List<Outage> outages,
    Optional<HaltReason> permanentError) {

  public StopCheckResult {
    nodes = List.copyOf(nodes);
    blocked = List.copyOf(blocked);
    exempted = List.copyOf(exempted);
    outages = List.copyOf(outages);
  }

  public boolean isSafe() {
    return blocked.isEmpty();
  }

  /** States the verdict in one sentence. */
  public String message() {
    String ids =
        nodes.stream()
            .map(node -> Integer.toString(node.nodeId()))
            .collect(Collectors.joining(", "));
    String verb = isSafe() ? "can" : "cannot";
    return nodes.size() == 1
        ? "Node %s %s be stopped now.".formatted(ids, verb)
        : "Nodes %s %s be stopped together now.".formatted(ids, verb);
  }
}
