// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime;

import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.runtime.model.Observation;

/** Collects the cluster state that the planner needs. */
@FunctionalInterface
public interface ClusterStateSource {

  /** Polls the cluster and its partitions within a bounded time. */
  Observation observe(RollHistory history, RollPolicy policy) throws InterruptedException;

  /** Makes the next observation include the baselines of a batch that is about to be executed. */
  default void prepare(RollDecision.Execute batch, RollHistory history)
      throws InterruptedException {}
}
