package dev.sluice.planner;

import java.util.List;
import java.util.stream.Collectors;

/** A server, and why it is not acted upon now. */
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
