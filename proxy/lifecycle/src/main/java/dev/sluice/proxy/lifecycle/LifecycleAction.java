// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle;

import dev.sluice.proxy.lifecycle.VirtualClusterState.DrainPurpose;
import dev.sluice.proxy.lifecycle.VirtualClusterState.SwitchMode;
import java.time.Instant;

/**
 * A side effect that the runtime executes for one virtual cluster.
 *
 * <p>Actions run sequentially and never throw; failures are reported as events.
 */
public sealed interface LifecycleAction {

  /**
   * Acquires a generation's resources while the current generation, if any, keeps serving.
   * Completes with {@link LifecycleEvent.Prepared} or {@link LifecycleEvent.PrepareFailed} for the
   * same generation and attempt.
   */
  record PrepareGeneration(int generation, int attempt) implements LifecycleAction {}

  /**
   * Makes a prepared generation the successor of the drained one. Completes with {@link
   * LifecycleEvent.Prepared}, with attempt 1.
   */
  record InstallGeneration(int generation) implements LifecycleAction {}

  /** Starts serving new and queued connections with this generation. */
  record AdmitClients(int generation) implements LifecycleAction {}

  /**
   * Switches generations in place or by handover. Completes with {@link LifecycleEvent.Quiesced}
   * once {@code from} has no connections, or with {@link LifecycleEvent.DeadlinePassed}.
   *
   * @param restart whether a restart command asked for the switch. In a restart, clients that stay
   *     connected get new broker connections.
   */
  record SwitchGeneration(int from, int to, SwitchMode mode, Instant deadline, boolean restart)
      implements LifecycleAction {}

  /**
   * Quiesces all connections. New connections are queued during a reload and are otherwise not
   * served. Completes with {@link LifecycleEvent.Quiesced} or {@link
   * LifecycleEvent.DeadlinePassed}.
   */
  record Quiesce(int generation, DrainPurpose purpose, Instant deadline)
      implements LifecycleAction {}

  /** Changes the purpose of the current drain and closes connections queued for a reload. */
  record ChangePurpose(DrainPurpose purpose) implements LifecycleAction {}

  /** Replaces the drain deadline with an earlier one. */
  record TightenDeadline(Instant deadline) implements LifecycleAction {}

  /**
   * Closes the remaining connections of this and all earlier generations and reports the losses.
   */
  record ForceCloseConnections(int generation) implements LifecycleAction {}

  /**
   * Cancels the setup of a generation that is not serving and ignores its result. Releases its
   * resources, including any acquired before the cancellation takes effect.
   */
  record AbortSetup(int generation) implements LifecycleAction {}

  /** Releases the resources of a generation that has finished serving. */
  record ReleaseGeneration(int generation) implements LifecycleAction {}

  /** Releases all of the cluster's sockets, queued connections and pending setups. */
  record ReleaseAll() implements LifecycleAction {}

  /** Schedules a {@link LifecycleEvent.RetryDue} event that carries the given time. */
  record ScheduleRetry(Instant at) implements LifecycleAction {}

  /** Cancels the scheduled retry. */
  record CancelRetry() implements LifecycleAction {}
}
