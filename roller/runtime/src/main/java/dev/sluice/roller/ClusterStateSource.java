package dev.sluice.roller;

import dev.sluice.planner.history.RollHistory;
import dev.sluice.planner.policy.RollPolicy;

/** Collects the cluster state that the planner needs. */
@FunctionalInterface
public interface ClusterStateSource {

  /**
   * Polls the cluster within a bounded time. The history and the policy determine whether
   * partitions are described, which is by far the most expensive step.
   */
  Observation observe(RollHistory history, RollPolicy policy) throws InterruptedException;
}
