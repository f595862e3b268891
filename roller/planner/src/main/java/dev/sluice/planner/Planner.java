package dev.sluice.planner;

import dev.sluice.planner.snapshot.ClusterSnapshot;
import java.util.List;

/** Decides what the roller does next. */
public final class Planner {

  private Planner() {}

  /**
   * Decides the next step. The caller must take a new snapshot before each call; observations that
   * predate the last action are ignored.
   *
   * @param view the observed cluster state, which may be incomplete
   * @param memory the result of applying {@link RollHistory#after} to all previous decisions
   */
  public static RollDecision next(ClusterSnapshot view, RollHistory memory, RollPolicy policy) {
    return new NextStepPlanner(view, memory, policy).plan();
  }

  /**
   * Returns whether a decision needs the partitions, which are by far the most expensive
   * observation.
   */
  public static boolean looksAtPartitions(
      ClusterSnapshot view, RollHistory memory, RollPolicy policy) {
    return new NextStepPlanner(view, memory, policy).looksAtPartitions();
  }

  /**
   * Verifies a batch against a new snapshot, immediately before it is journaled and executed.
   *
   * @param memory the history from which the decision was made
   * @return the blocked nodes of the batch; empty if the whole batch is still safe
   */
  public static List<BlockedNode> recheck(
      RollDecision.Act act, ClusterSnapshot fresh, RollHistory memory, RollPolicy policy) {
    return new NextStepPlanner(fresh, memory, policy).recheck(act);
  }

  /** Returns the state and required action of each node. */
  public static List<NodeAssessment> assess(
      ClusterSnapshot view, RollHistory memory, RollPolicy policy) {
    return new NextStepPlanner(view, memory, policy).servers();
  }

  /** Plans all remaining steps, assuming that nothing else changes in the cluster. */
  public static RollPlan forecast(ClusterSnapshot view, RollHistory memory, RollPolicy policy) {
    return new RollPlanBuilder(new NextStepPlanner(view, memory, policy), memory, policy)
        .forecast();
  }
}
