// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.session;

import dev.sluice.roller.planner.model.BlockedNode;
import dev.sluice.roller.planner.model.Incident;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.RollPlan;
import dev.sluice.roller.runtime.RollListener;
import dev.sluice.roller.runtime.model.CanaryStats;
import dev.sluice.roller.runtime.model.Observation;
import dev.sluice.roller.runtime.model.RollOutcome;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Forwards roll events to several listeners in order. */
public record CompositeRollListener(List<RollListener> listeners) implements RollListener {

  public CompositeRollListener {
    listeners = List.copyOf(listeners);
  }

  @Override
  public void onRollRequested(String clusterId, Optional<String> reason) {
    listeners.forEach(listener -> listener.onRollRequested(clusterId, reason));
  }

  @Override
  public void onObservation(Duration duration) {
    listeners.forEach(listener -> listener.onObservation(duration));
  }

  @Override
  public void onPlan(Supplier<RollPlan> planSupplier) {
    listeners.forEach(listener -> listener.onPlan(planSupplier));
  }

  @Override
  public void onDecision(Observation observation, RollDecision decision) {
    listeners.forEach(listener -> listener.onDecision(observation, decision));
  }

  @Override
  public void onBatchDropped(RollDecision.Execute batch, List<BlockedNode> blockedNodes) {
    listeners.forEach(listener -> listener.onBatchDropped(batch, blockedNodes));
  }

  @Override
  public void onBatchStarted(RollDecision.Execute batch) {
    listeners.forEach(listener -> listener.onBatchStarted(batch));
  }

  @Override
  public void onActionFailed(int nodeId, String reason) {
    listeners.forEach(listener -> listener.onActionFailed(nodeId, reason));
  }

  @Override
  public void onUnrelatedTrouble(Incident trouble) {
    listeners.forEach(listener -> listener.onUnrelatedTrouble(trouble));
  }

  @Override
  public void onRollEnded(RollOutcome outcome) {
    listeners.forEach(listener -> listener.onRollEnded(outcome));
  }

  @Override
  public void onNodeEvent(Instant time, String message) {
    listeners.forEach(listener -> listener.onNodeEvent(time, message));
  }

  @Override
  public void onCanaryStats(CanaryStats stats) {
    listeners.forEach(listener -> listener.onCanaryStats(stats));
  }

  @Override
  public void onRollbackStarted(int nodeId, String cause) {
    listeners.forEach(listener -> listener.onRollbackStarted(nodeId, cause));
  }

  @Override
  public void onHostEvent(Instant time, String message) {
    listeners.forEach(listener -> listener.onHostEvent(time, message));
  }

  @Override
  public void onUnverifiedPod(Instant time, String message) {
    listeners.forEach(listener -> listener.onUnverifiedPod(time, message));
  }
}
