package dev.sluice.planner;

import java.util.List;
import java.util.stream.Collectors;

/** A node and the reason why its required action is blocked. */
public record BlockedNode(int server, BlockReason why) {

  public String sentence() {
    return "server " + server + " " + why.sentence();
  }

  static String said(List<BlockedNode> all) {
    return all.isEmpty()
        ? ""
        : ": " + all.stream().map(BlockedNode::sentence).collect(Collectors.joining("; "));
  }
}
