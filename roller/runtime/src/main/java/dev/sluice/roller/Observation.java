package dev.sluice.roller;

import dev.sluice.planner.snapshot.ClusterSnapshot;
import java.util.List;

/**
 * The result of polling the cluster once.
 *
 * @param view the planner's input
 * @param astray partitions whose preferred replica is in sync but not the leader, at most {@link
 *     #ASTRAY_MAX}
 * @param starving partitions below min ISR whose replication factor exceeds min ISR, at most {@link
 *     #STARVING_MAX}
 */
public record Observation(ClusterSnapshot view, List<Astray> astray, List<String> starving) {

  /** The maximum number of partitions considered for a preferred leader election. */
  public static final int ASTRAY_MAX = 10_000;

  /** The maximum number of partitions listed in a report. */
  public static final int STARVING_MAX = 20;

  public Observation {
    astray = List.copyOf(astray);
    starving = List.copyOf(starving);
  }

  public static Observation of(ClusterSnapshot view) {
    return new Observation(view, List.of(), List.of());
  }

  Observation with(ClusterSnapshot other) {
    return new Observation(other, astray, starving);
  }

  /**
   * A partition that is not led by its preferred replica.
   *
   * @param preferred the node ID of the preferred replica
   */
  public record Astray(String topic, int partition, int preferred) {}
}
