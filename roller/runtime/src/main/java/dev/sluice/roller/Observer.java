package dev.sluice.roller;

import dev.sluice.planner.RollHistory;
import dev.sluice.planner.RollPolicy;

/** Sees the cluster. */
@FunctionalInterface
public interface Observer {

  /**
   * Looks at everything that a decision needs, within a bound.
   *
   * @param memory together with the policy says whether partitions are needed, by far the most
   *     expensive part
   */
  Observation look(RollHistory memory, RollPolicy policy) throws InterruptedException;
}
