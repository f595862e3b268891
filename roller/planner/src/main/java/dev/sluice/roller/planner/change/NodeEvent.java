// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.change;

import java.time.Instant;
import java.util.List;

/** An input of {@link NodeStateMachine}. */
public sealed interface NodeEvent {

  /** A batch begins with the beforeStop hook, which is the first of the steps. */
  record HookBegan(Instant time, List<MaintenanceStep> steps) implements NodeEvent {}

  /** A batch stops the node, or starts it if it is down. */
  record RestartBegan(Restart restart, Baseline current) implements NodeEvent {}

  /**
   * The restart has begun, but the controller keeps running until the brokers on its host are down.
   */
  record StopDelayed() implements NodeEvent {}

  /** A batch updates the node's dynamic configs. */
  record UpdateBegan(Instant time, Baseline current) implements NodeEvent {}

  /**
   * The node's rollback begins.
   *
   * @param steps begin with the rollback hook, unless it has run for another node on the host
   * @param cause why the node is rolled back, as a clause that names the node
   * @param current the baseline for a node that has no pending change of its own
   */
  record RollbackBegan(Instant time, List<MaintenanceStep> steps, String cause, Baseline current)
      implements NodeEvent {}

  record StepStarted(Instant time) implements NodeEvent {}

  record StepEnded(Instant time, StepResult result) implements NodeEvent {}

  /** The whileStopped hooks of the host have all succeeded. */
  record HostHooksEnded(Instant time) implements NodeEvent {}

  /** The hooks of the host have succeeded, but the node runs a process that started meanwhile. */
  record StartedDuringHook(Instant time, Instant processStartedAt) implements NodeEvent {}

  /** The reboot command starts, on a host that has the given boot ID. */
  record RebootBegan(Instant time, String bootId) implements NodeEvent {}

  /** The node's host reports a new boot ID. */
  record HostRebooted(Instant time) implements NodeEvent {}

  /** A step needs the node to be down, but the node runs and must be stopped again. */
  record FoundRunning(Instant time, StepResult.Failed result) implements NodeEvent {}

  /**
   * An observation shows that the node has neither passed nor failed yet.
   *
   * @param change the pending change, updated with new facts such as how the old process ended
   */
  record Unfinished(Change change, Progress progress, boolean inEffect) implements NodeEvent {}

  /** An observation shows that the node passes every check. */
  record Passed(Change change, NodeChange.Accepted verdict) implements NodeEvent {}

  /** An observation shows that the restart has had no effect within the time allowed for that. */
  record NeverBegan(Change change, Progress progress) implements NodeEvent {}

  /** An observation shows that the node is broken, and the roll is allowed to repair it. */
  record RepairDue(Change change, Progress progress) implements NodeEvent {}

  /** An observation shows that the node has failed, and the roll is not allowed to repair it. */
  record CheckFailed(Change change, Failure failure) implements NodeEvent {}

  /** The roll halts because Kafka rejects its requests, which the node's change may have caused. */
  record AccessLost(Failure failure) implements NodeEvent {}

  /** The operator asks to try again after a halt. */
  record Retried() implements NodeEvent {}

  /** The operator accepts a check of the node's latest failure. */
  record Waived(Failure.Waiver waiver) implements NodeEvent {}

  /**
   * A new roll replaces an unfinished roll. The old roll's remaining commands and hooks are
   * dropped, except for the afterReady hook.
   */
  record RollReplaced() implements NodeEvent {}
}
