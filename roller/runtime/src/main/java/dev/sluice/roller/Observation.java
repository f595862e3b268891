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
 */
public record Observation(
    ClusterSnapshot snapshot,
    List<NonPreferredLeader> nonPreferredLeaders,
    List<String> underMinIsr) {

  /** The maximum number of partitions considered for a preferred leader election. */
  public static final int MAX_NON_PREFERRED_LEADERS = 10_000;

  /** The maximum number of partitions listed in a report. */
  public static final int MAX_UNDER_MIN_ISR = 20;

  public Observation {
    nonPreferredLeaders = List.copyOf(nonPreferredLeaders);
    underMinIsr = List.copyOf(underMinIsr);
  }

  public static Observation of(ClusterSnapshot snapshot) {
    return new Observation(snapshot, List.of(), List.of());
  }

  public Observation withSnapshot(ClusterSnapshot newSnapshot) {
    return new Observation(newSnapshot, nonPreferredLeaders, underMinIsr);
  }

  /**
   * A partition that is not led by its preferred replica.
   *
   * @param preferredReplica the node ID of the preferred replica
   */
  public record NonPreferredLeader(String topic, int partition, int preferredReplica) {}
}
