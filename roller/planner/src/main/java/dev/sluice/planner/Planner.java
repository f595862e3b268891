package dev.sluice.planner;

import dev.sluice.planner.history.RollHistory;
import dev.sluice.planner.model.BlockedNode;
import dev.sluice.planner.model.NodeAssessment;
import dev.sluice.planner.model.RollDecision;
import dev.sluice.planner.model.RollPlan;
import dev.sluice.planner.model.StopCheckResult;
import dev.sluice.planner.policy.RollPolicy;
import dev.sluice.planner.snapshot.ClusterSnapshot;
import java.util.List;
import java.util.Set;

/** Decides what the roller does next. */
public final class Planner {

  private Planner() {}

  /**
   * Decides the next step. The caller must take a new snapshot before each call; observations that
   * predate the last action are ignored.
   *
   * @param snapshot the observed cluster state, which may be incomplete
   * @param history the result of applying {@link RollHistory#after} to all previous decisions
   */
  public static RollDecision decide(
      ClusterSnapshot snapshot, RollHistory history, RollPolicy policy) {
    return new NextStepPlanner(snapshot, history, policy).decide();
  }

  /**
   * Returns whether a decision needs the partitions, which are by far the most expensive
   * observation.
   */
  public static boolean needsPartitions(
      ClusterSnapshot snapshot, RollHistory history, RollPolicy policy) {
    return new NextStepPlanner(snapshot, history, policy).needsPartitions();
  }

  /**
   * Verifies a batch against a new snapshot, immediately before it is journaled and executed.
   *
   * @param history the history from which the decision was made
   * @return the blocked nodes of the batch; empty if the whole batch is still safe
   */
  public static List<BlockedNode> recheck(
      RollDecision.Execute action,
      ClusterSnapshot snapshot,
      RollHistory history,
      RollPolicy policy) {
    return new NextStepPlanner(snapshot, history, policy).recheck(action);
  }

  /**
   * Decides whether the nodes can be stopped together now, whether or not they need a restart. A
   * node that the platform confirms as stopped is safe, but one that only fails to respond may be
   * in log recovery. Maintenance windows and batch size limits do not apply.
   *
   * @param snapshot must include the partitions for a running broker to be safe
   * @throws IllegalArgumentException if there are no IDs or one is not in the snapshot
   */
  public static StopCheckResult checkStop(
      Set<Integer> nodeIds, ClusterSnapshot snapshot, RollPolicy policy) {
    return StopChecker.check(nodeIds, snapshot, policy);
  }

  /** Returns the state and required action of each node. */
  public static List<NodeAssessment> assess(
      ClusterSnapshot snapshot, RollHistory history, RollPolicy policy) {
    return new NextStepPlanner(snapshot, history, policy).nodes();
  }

  /** Plans all remaining steps, assuming that nothing else changes in the cluster. */
  public static RollPlan plan(ClusterSnapshot snapshot, RollHistory history, RollPolicy policy) {
    return new RollPlanBuilder(new NextStepPlanner(snapshot, history, policy), history, policy)
        .build();
  }
}
