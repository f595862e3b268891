package dev.sluice.lifecycle;

import static dev.sluice.lifecycle.TransitionResults.ignored;
import static dev.sluice.lifecycle.TransitionResults.invalidState;
import static dev.sluice.lifecycle.TransitionResults.reason;
import static dev.sluice.lifecycle.TransitionResults.staleEvent;
import static dev.sluice.lifecycle.TransitionResults.staleGeneration;
import static dev.sluice.lifecycle.TransitionResults.updated;

import dev.sluice.lifecycle.LifecycleEvent.ConfigurationAccepted;
import dev.sluice.lifecycle.LifecycleEvent.ConnectionsAllowed;
import dev.sluice.lifecycle.LifecycleEvent.DeadlinePassed;
import dev.sluice.lifecycle.LifecycleEvent.DrainRequested;
import dev.sluice.lifecycle.LifecycleEvent.PrepareFailed;
import dev.sluice.lifecycle.LifecycleEvent.Prepared;
import dev.sluice.lifecycle.LifecycleEvent.Quiesced;
import dev.sluice.lifecycle.LifecycleEvent.ReloadCancelled;
import dev.sluice.lifecycle.LifecycleEvent.RemovalRequested;
import dev.sluice.lifecycle.LifecycleEvent.RetryDue;
import dev.sluice.lifecycle.LifecycleEvent.RetryRequested;
import dev.sluice.lifecycle.LifecycleEvent.ShutdownRequested;
import dev.sluice.lifecycle.LifecycleEvent.SwitchRequested;
import dev.sluice.lifecycle.TransitionReason.Code;
import dev.sluice.lifecycle.VirtualClusterState.Barrier;
import dev.sluice.lifecycle.VirtualClusterState.Failed;
import dev.sluice.lifecycle.VirtualClusterState.Initializing;
import dev.sluice.lifecycle.VirtualClusterState.Setup;
import dev.sluice.lifecycle.VirtualClusterState.StopReason;
import dev.sluice.lifecycle.VirtualClusterState.Stopped;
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
      case RetryRequested _ ->
          initialize(
              state,
              new Initializing(state.generation(), 1, new Setup.Fresh(), state.barrier()),
              reason(Code.RETRY_REQUESTED, "Retry requested."));
      case RetryDue(Instant scheduledFor) -> onRetryDue(state, scheduledFor);
      case RemovalRequested _ ->
          stop(state, StopReason.REMOVED, reason(Code.REMOVED, "Removed from the configuration."));
      case ShutdownRequested _ ->
          stop(state, StopReason.SHUT_DOWN, reason(Code.SHUTDOWN, "The proxy is shutting down."));
      case ConnectionsAllowed _ -> onConnectionsAllowed(state);
      case DrainRequested _ -> invalidState("Cannot drain a virtual cluster that has failed.");
      case SwitchRequested _, ReloadCancelled _ ->
          invalidState(
              "A failed virtual cluster has no pending generation to switch to or cancel.");
      case Prepared _, PrepareFailed _, Quiesced _, DeadlinePassed _ -> staleEvent();
    };
  }

  private static TransitionResult onConfigurationAccepted(Failed state, int generation) {
    if (generation <= state.generation()) {
      return staleGeneration(generation, state);
    }
    return initialize(
        state,
        new Initializing(generation, 1, new Setup.Fresh(), state.barrier()),
        reason(Code.CONFIGURATION_CHANGED, "Retrying with a new configuration."));
  }

  /** Starts the currently scheduled retry and ignores stale timers. */
  private static TransitionResult onRetryDue(Failed state, Instant scheduledFor) {
    if (!state.retryDecision().equals(new RetryDecision.RetryAt(scheduledFor))) {
      return staleEvent();
    }
    int attempt = state.attempts() + 1;
    return TransitionResults.transitioned(
        new Initializing(state.generation(), attempt, new Setup.Fresh(), state.barrier()),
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
    return state.barrier() == Barrier.OPEN
        ? ignored(Code.NO_CHANGE, "Connections are already allowed.")
        : updated(
            new Failed(state.failure(), state.retryDecision(), Barrier.OPEN),
            reason(
                Code.CONNECTIONS_ALLOWED, "Will accept connections as soon as a retry succeeds."));
  }

  private static List<LifecycleAction> cancelRetryActions(Failed state) {
    var actions = new ArrayList<LifecycleAction>();
    if (state.retryDecision() instanceof RetryDecision.RetryAt) {
      actions.add(new LifecycleAction.CancelRetry());
    }
    return actions;
  }
}
