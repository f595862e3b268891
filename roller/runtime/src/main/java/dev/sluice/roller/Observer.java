package dev.sluice.roller;

import dev.sluice.planner.RollHistory;
import dev.sluice.planner.RollPolicy;

/** Collects the cluster state that the planner needs. */
@FunctionalInterface
public interface Observer {

  /**
   * Polls the cluster within a bounded time. The history and the policy determine whether
   * partitions are described, which is by far the most expensive step.
   */
  Observation look(RollHistory memory, RollPolicy policy) throws InterruptedException;
}
