// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime;

import dev.sluice.roller.planner.model.BlockedNode;
import dev.sluice.roller.planner.model.Incident;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.RollPlan;
import dev.sluice.roller.runtime.model.CanaryStats;
import dev.sluice.roller.runtime.model.Observation;
import dev.sluice.roller.runtime.model.RollOutcome;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Receives the events of a roll synchronously on the roll thread. */
public interface RollListener {

  /** Called before the first observation of a roll, which may be a resumed one. */
  default void onRollRequested(String clusterId, Optional<String> reason) {}

  /** Called after each observation with its duration. */
  default void onObservation(Duration duration) {}

  /** Called after each observation with what the canary has experienced since the previous one. */
  default void onCanaryStats(CanaryStats stats) {}

  /**
   * Called before each decision with the plan for the rest of the roll.
   *
   * @param planSupplier computes the plan on every call; may be called from any thread
   */
  default void onPlan(Supplier<RollPlan> planSupplier) {}

  /** Called when the planner has made a decision. */
  default void onDecision(Observation observation, RollDecision decision) {}

  /** Called when a batch fails the safety recheck. */
  default void onBatchDropped(RollDecision.Execute batch, List<BlockedNode> blockedNodes) {}

  /** Called after a batch is journaled and before it is executed. */
  default void onBatchStarted(RollDecision.Execute batch) {}

  /** Called when Kubernetes or Kafka has rejected an action of the latest batch. */
  default void onActionFailed(int nodeId, String reason) {}

  /** Called once for each problem of the cluster in which the roll has no part. */
  default void onUnrelatedTrouble(Incident trouble) {}

  /** Called when a drain or a deletion has given a pod another revision, without any check. */
  default void onUnverifiedPod(Instant time, String message) {}

  /** Called when the rollback of a failed node begins. */
  default void onRollbackStarted(int nodeId, String cause) {}

  /** Called when a maintenance step starts or ends. */
  default void onNodeEvent(Instant time, String message) {}

  /** Called when a host is back from its reboot, and when a hook or a reboot is postponed. */
  default void onHostEvent(Instant time, String message) {}

  /** Called when the roll has finished, halted or stopped. */
  default void onRollEnded(RollOutcome outcome) {}
}
