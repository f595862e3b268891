// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.model;

import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import java.util.List;
import java.util.Optional;

/**
 * The result of polling the cluster once.
 *
 * @param snapshot the planner's input
 * @param nodes the hosts and racks of the nodes, which the planner does not need
 * @param canary what the canary has experienced since the previous observation, if there is one
 */
public record Observation(
    ClusterSnapshot snapshot, List<RollNode> nodes, Optional<CanaryStats> canary) {

  public Observation(ClusterSnapshot snapshot, List<RollNode> nodes) {
    this(snapshot, nodes, Optional.empty());
  }

  public Observation {
    nodes = List.copyOf(nodes);
  }

  public Observation withSnapshot(ClusterSnapshot newSnapshot) {
    return new Observation(newSnapshot, nodes, canary);
  }
}
