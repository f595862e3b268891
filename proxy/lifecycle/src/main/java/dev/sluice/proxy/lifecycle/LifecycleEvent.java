// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle;

import dev.sluice.proxy.lifecycle.VirtualClusterState.SwitchMode;
import java.time.Instant;

/** A command or notification handled by the virtual cluster state machine. */
public sealed interface LifecycleEvent {

  /**
   * A validated configuration is to become the next generation. A serving cluster keeps serving
   * while it is prepared.
   *
   * @param generation higher than any previous generation of this lifecycle
   */
  record ConfigurationAccepted(int generation) implements LifecycleEvent {}

  /** A generation was prepared or installed. */
  record Prepared(int generation, int attempt) implements LifecycleEvent {}

  /**
   * A generation could not be prepared.
   *
   * @param retryDecision applies only if the cluster enters the failed state
   */
  record PrepareFailed(InitializationFailure failure, RetryDecision retryDecision)
      implements LifecycleEvent {}

  /** The startup barrier opens because all clusters are prepared. */
  record ConnectionsAllowed() implements LifecycleEvent {}

  /**
   * Commits a reload or restart: the prepared generation replaces the serving one.
   *
   * @param deadline the time by which all connections must have left the previous generation
   * @param restart whether a restart, rather than a reload, created the generation
   * @param description what has changed and what that means for clients, for the operator
   */
  record SwitchRequested(
      int generation, SwitchMode mode, Instant deadline, boolean restart, String description)
      implements LifecycleEvent {}

  /** The operator, or a reload with an unchanged configuration, starts a failed cluster. */
  record StartRequested() implements LifecycleEvent {}

  /** An automatic retry is due. */
  record RetryDue(Instant scheduledFor) implements LifecycleEvent {}

  /** The operator requested that the cluster drain and stop. */
  record DrainRequested(Instant deadline) implements LifecycleEvent {}

  /** The cluster was removed from the configuration. */
  record RemovalRequested(Instant deadline) implements LifecycleEvent {}

  /** The proxy is shutting down. */
  record ShutdownRequested(Instant deadline) implements LifecycleEvent {}

  /** The generation has no connections left. */
  record Quiesced(int generation) implements LifecycleEvent {}

  /** The deadline of an earlier action expired. */
  record DeadlinePassed(Instant deadline) implements LifecycleEvent {}
}
