package dev.sluice.roller;

import dev.sluice.planner.snapshot.ClusterSnapshot;
import java.util.List;

/**
 * The result of polling the cluster once.
 *
 * @param snapshot the planner's input
 * @param nodes the hosts and racks of the nodes, which the planner does not need
 */
public record Observation(ClusterSnapshot snapshot, List<RollNode> nodes) {
  public Observation {
    nodes = List.copyOf(nodes);
  }

  public static Observation of(ClusterSnapshot snapshot) {
    return new Observation(snapshot, List.of());
  }

  public Observation withSnapshot(ClusterSnapshot newSnapshot) {
    return new Observation(newSnapshot, nodes);
  }
}
