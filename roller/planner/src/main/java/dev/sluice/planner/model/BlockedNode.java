package dev.sluice.planner.model;

import java.util.List;
import java.util.stream.Collectors;

/** A node and the reason why its required action is blocked. */
public record BlockedNode(int nodeId, BlockReason reason) {

  public String message() {
    return "node " + nodeId + " " + reason.message();
  }

  static String formatSuffix(List<BlockedNode> blockedNodes) {
    return blockedNodes.isEmpty()
        ? ""
        : ": " + blockedNodes.stream().map(BlockedNode::message).collect(Collectors.joining("; "));
  }
}
