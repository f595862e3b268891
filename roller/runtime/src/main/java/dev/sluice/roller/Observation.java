package dev.sluice.roller;

import dev.sluice.planner.snapshot.ClusterSnapshot;
import java.util.List;

/**
 * The result of polling the cluster once.
 *
 * @param snapshot the planner's input
 * @param nonPreferredLeaders partitions whose preferred replica is in sync but not the leader, at
 *     most {@link #MAX_NON_PREFERRED_LEADERS}
 * @param underMinIsr partitions below min ISR whose replication factor exceeds min ISR, at most
 *     {@link #MAX_UNDER_MIN_ISR}
 * @param nodes the hosts and racks of the nodes, which the planner does not need
 */
public record Observation(
    ClusterSnapshot snapshot,
    List<NonPreferredLeader> nonPreferredLeaders,
    List<String> underMinIsr,
    List<RollNode> nodes) {

  /** The maximum number of partitions considered for a preferred leader election. */
  public static final int MAX_NON_PREFERRED_LEADERS = 10_000;

  /** The maximum number of partitions listed in a report. */
  public static final int MAX_UNDER_MIN_ISR = 20;

  public Observation {
    nonPreferredLeaders = List.copyOf(nonPreferredLeaders);
    underMinIsr = List.copyOf(underMinIsr);
    nodes = List.copyOf(nodes);
  }

  public Observation(
      ClusterSnapshot snapshot,
      List<NonPreferredLeader> nonPreferredLeaders,
      List<String> underMinIsr) {
    this(snapshot, nonPreferredLeaders, underMinIsr, List.of());
  }

  public static Observation of(ClusterSnapshot snapshot) {
    return new Observation(snapshot, List.of(), List.of());
  }

  public Observation withSnapshot(ClusterSnapshot newSnapshot) {
    return new Observation(newSnapshot, nonPreferredLeaders, underMinIsr, nodes);
  }

  public Observation withNodes(List<RollNode> newNodes) {
    return new Observation(snapshot, nonPreferredLeaders, underMinIsr, newNodes);
  }

  /**
   * A partition that is not led by its preferred replica.
   *
   * @param preferredReplica the node ID of the preferred replica
   */
  public record NonPreferredLeader(String topic, int partition, int preferredReplica) {}
}
