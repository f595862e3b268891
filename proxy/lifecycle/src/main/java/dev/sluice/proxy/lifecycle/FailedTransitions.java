// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle;

import static dev.sluice.proxy.lifecycle.TransitionResults.REMOVED;
import static dev.sluice.proxy.lifecycle.TransitionResults.SHUTDOWN;
import static dev.sluice.proxy.lifecycle.TransitionResults.alreadyAllowed;
import static dev.sluice.proxy.lifecycle.TransitionResults.cannot;
import static dev.sluice.proxy.lifecycle.TransitionResults.reason;
import static dev.sluice.proxy.lifecycle.TransitionResults.staleEvent;
import static dev.sluice.proxy.lifecycle.TransitionResults.staleGeneration;
import static dev.sluice.proxy.lifecycle.TransitionResults.transitioned;
import static dev.sluice.proxy.lifecycle.TransitionResults.updated;

import dev.sluice.proxy.lifecycle.LifecycleEvent.ConfigurationAccepted;
import dev.sluice.proxy.lifecycle.LifecycleEvent.ConnectionsAllowed;
import dev.sluice.proxy.lifecycle.LifecycleEvent.DeadlinePassed;
import dev.sluice.proxy.lifecycle.LifecycleEvent.DrainRequested;
import dev.sluice.proxy.lifecycle.LifecycleEvent.PrepareFailed;
import dev.sluice.proxy.lifecycle.LifecycleEvent.Prepared;
import dev.sluice.proxy.lifecycle.LifecycleEvent.Quiesced;
import dev.sluice.proxy.lifecycle.LifecycleEvent.RemovalRequested;
import dev.sluice.proxy.lifecycle.LifecycleEvent.RetryDue;
import dev.sluice.proxy.lifecycle.LifecycleEvent.ShutdownRequested;
import dev.sluice.proxy.lifecycle.LifecycleEvent.StartRequested;
import dev.sluice.proxy.lifecycle.LifecycleEvent.SwitchRequested;
import dev.sluice.proxy.lifecycle.TransitionReason.Code;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Barrier;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Failed;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Initializing;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Setup;
import dev.sluice.proxy.lifecycle.VirtualClusterState.StopReason;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Stopped;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Transitions from the failed state, in which a virtual cluster holds no resources. */
final class FailedTransitions {

  private FailedTransitions() {}

  static TransitionResult handle(Failed state, LifecycleEvent event) {
    return switch (event) {
      case ConfigurationAccepted(int generation) -> onConfigurationAccepted(state, generation);
      case StartRequested _ -> onStartRequested(state);
      case RetryDue(Instant scheduledFor) -> onRetryDue(state, scheduledFor);
      case RemovalRequested _ -> stop(state, StopReason.REMOVED, REMOVED);
      case ShutdownRequested _ -> stop(state, StopReason.SHUT_DOWN, SHUTDOWN);
      case ConnectionsAllowed _ -> onConnectionsAllowed(state);
      case DrainRequested _ -> cannot("drain", state);
      case SwitchRequested _, Prepared _, PrepareFailed _, Quiesced _, DeadlinePassed _ ->
          staleEvent();
    };
  }

  private static TransitionResult onStartRequested(Failed state) {
    var firstAttempt = new Initializing(state.generation(), 1, Setup.FRESH, state.barrier());
    return initialize(state, firstAttempt, reason(Code.RETRY_REQUESTED, "Retry requested."));
  }

  private static TransitionResult onConfigurationAccepted(Failed state, int generation) {
    if (generation <= state.generation()) {
      return staleGeneration(generation, state);
    }
    return initialize(
        state,
        new Initializing(generation, 1, Setup.FRESH, state.barrier()),
        reason(Code.CONFIGURATION_CHANGED, "Retrying with a new configuration."));
  }

  /** Starts the currently scheduled retry and ignores stale timers. */
  private static TransitionResult onRetryDue(Failed state, Instant scheduledFor) {
    if (!state.retryDecision().equals(new RetryDecision.RetryAt(scheduledFor))) {
      return staleEvent();
    }
    int attempt = state.attempts() + 1;
    return transitioned(
        new Initializing(state.generation(), attempt, Setup.FRESH, state.barrier()),
        reason(Code.RETRY_DUE, "Retrying automatically (attempt " + attempt + ")."),
        new LifecycleAction.PrepareGeneration(state.generation(), attempt));
  }

  private static TransitionResult initialize(
      Failed state, Initializing next, TransitionReason reason) {
    var actions = cancelRetryActions(state);
    actions.add(new LifecycleAction.PrepareGeneration(next.generation(), next.attempt()));
    return new TransitionResult.Transitioned(next, actions, reason);
  }

  private static TransitionResult stop(
      Failed state, StopReason stopReason, TransitionReason reason) {
    return new TransitionResult.Transitioned(
        new Stopped(state.generation(), stopReason, Optional.of(state.failure())),
        cancelRetryActions(state),
        reason);
  }

  private static TransitionResult onConnectionsAllowed(Failed state) {
    if (state.barrier() == Barrier.OPEN) {
      return alreadyAllowed();
    }
    return updated(
        new Failed(state.failure(), state.retryDecision(), Barrier.OPEN),
        reason(Code.CONNECTIONS_ALLOWED, "Will accept connections as soon as a retry succeeds."));
  }

  private static List<LifecycleAction> cancelRetryActions(Failed state) {
    var actions = new ArrayList<LifecycleAction>();
    if (state.retryDecision() instanceof RetryDecision.RetryAt) {
      actions.add(new LifecycleAction.CancelRetry());
    }
    return actions;
  }
}
