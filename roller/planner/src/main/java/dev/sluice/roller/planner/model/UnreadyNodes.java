// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.model;

import java.util.List;

/** Finds the nodes that a roll must either wait for or name before it reports success. */
public final class UnreadyNodes {
  private UnreadyNodes() {}

  public static List<NodeAssessment> among(List<NodeAssessment> nodes) {
    return nodes.stream().filter(UnreadyNodes::isUnready).toList();
  }

  private static boolean isUnready(NodeAssessment node) {
    if (node.selected()) {
      return !node.isReady();
    }
    // Sluice need not have access to the host of a node that is not selected, so it is enough that
    // Kafka shows the node serving.
    return !node.seemsActive();
  }
}
