package dev.sluice.planner;

import dev.sluice.planner.snapshot.ClusterSnapshot;
import java.util.List;

/** Decides what the roller does next. */
public final class Planner {

  private Planner() {}

  /**
   * The next plan. Whoever obeys it observes again before asking for another: no plan outlives the
   * view that it was made from, and readings taken before the last action do not decide.
   *
   * @param view what was seen, complete or not
   * @param memory what {@link RollHistory#after} made of the plans before
   */
  public static RollDecision next(ClusterSnapshot view, RollHistory memory, RollPolicy policy) {
    return new NextStepPlanner(view, memory, policy).plan();
  }

  /**
   * Whether a decision about this view needs its partitions. They are by far the most expensive
   * fact, and nobody describes them when there is nothing to do.
   */
  public static boolean looksAtPartitions(
      ClusterSnapshot view, RollHistory memory, RollPolicy policy) {
    return new NextStepPlanner(view, memory, policy).looksAtPartitions();
  }

  /**
   * Whether a batch is still allowed, by a fresh look taken immediately before it is acted on and
   * before it is written down.
   *
   * @param act the plan
   * @param memory what the plan was made from
   * @return who of the batch may not be acted upon now, and why; empty when all may, together
   */
  public static List<BlockedNode> recheck(
      RollDecision.Act act, ClusterSnapshot fresh, RollHistory memory, RollPolicy policy) {
    return new NextStepPlanner(fresh, memory, policy).recheck(act);
  }

  /** How every server is, as of a view. */
  public static List<NodeAssessment> assess(
      ClusterSnapshot view, RollHistory memory, RollPolicy policy) {
    return new NextStepPlanner(view, memory, policy).servers();
  }

  /** All that is needed, in batches, as it will go when nothing changes meanwhile. */
  public static RollPlan forecast(ClusterSnapshot view, RollHistory memory, RollPolicy policy) {
    return new RollPlanBuilder(new NextStepPlanner(view, memory, policy), memory, policy)
        .forecast();
  }
}
