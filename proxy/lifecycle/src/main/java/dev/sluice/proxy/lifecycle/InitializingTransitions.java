// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle;

import static dev.sluice.proxy.lifecycle.TransitionResults.REMOVED;
import static dev.sluice.proxy.lifecycle.TransitionResults.SHUTDOWN;
import static dev.sluice.proxy.lifecycle.TransitionResults.alreadyAllowed;
import static dev.sluice.proxy.lifecycle.TransitionResults.cannot;
import static dev.sluice.proxy.lifecycle.TransitionResults.reason;
import static dev.sluice.proxy.lifecycle.TransitionResults.reloadInProgress;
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
import dev.sluice.proxy.lifecycle.VirtualClusterState.GenerationChange;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Initializing;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Serving;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Setup;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Setup.AfterDrain;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Setup.Fresh;
import dev.sluice.proxy.lifecycle.VirtualClusterState.StopReason;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Stopped;
import java.util.Optional;

/** Transitions from the initializing state. */
final class InitializingTransitions {

  private InitializingTransitions() {}

  static TransitionResult handle(Initializing state, LifecycleEvent event) {
    return switch (event) {
      case ConfigurationAccepted(int generation) -> onConfigurationAccepted(state, generation);
      case Prepared completion -> onPrepared(state, completion);
      case PrepareFailed completion -> onPrepareFailed(state, completion);
      case ConnectionsAllowed _ -> onConnectionsAllowed(state);
      case StartRequested _ -> cannot("start", state);
      case DrainRequested _ -> cannot("drain", state);
      case RemovalRequested _ -> stop(state, StopReason.REMOVED, REMOVED);
      case ShutdownRequested _ -> stop(state, StopReason.SHUT_DOWN, SHUTDOWN);
      case SwitchRequested _, RetryDue _, Quiesced _, DeadlinePassed _ -> staleEvent();
    };
  }

  private static TransitionResult onConfigurationAccepted(Initializing state, int generation) {
    if (state.isReloading()) {
      return reloadInProgress();
    }
    if (generation <= state.generation()) {
      return staleGeneration(generation, state);
    }
    // At startup, a prepared virtual cluster waits at a barrier for the others. This one must
    // prepare a new configuration, so it no longer counts as waiting there.
    var barrier = state.barrier() == Barrier.REACHED ? Barrier.CLOSED : state.barrier();
    return transitioned(
        new Initializing(generation, 1, state.setup(), barrier),
        reason(
            Code.CONFIGURATION_CHANGED,
            "A newer configuration superseded generation " + state.generation() + "."),
        new LifecycleAction.AbortSetup(state.generation()),
        new LifecycleAction.PrepareGeneration(generation, 1));
  }

  private static TransitionResult onPrepared(Initializing state, Prepared event) {
    if (!isCurrentAttempt(state, event.generation(), event.attempt())) {
      return staleEvent();
    }
    if (state.barrier() == Barrier.CLOSED) {
      return updated(
          new Initializing(state.generation(), state.attempt(), Setup.FRESH, Barrier.REACHED),
          reason(
              Code.PREPARED_NOT_SERVING,
              "Initialized. Will accept connections when all virtual clusters have started."));
    }
    var serving = new Serving(state.generation(), GenerationChange.NONE);
    var reason = reason(Code.PREPARED, "Initialization completed.");
    var admit = new LifecycleAction.AdmitClients(state.generation());
    if (state.setup() instanceof AfterDrain(int drained)) {
      return transitioned(serving, reason, admit, new LifecycleAction.ReleaseGeneration(drained));
    }
    return transitioned(serving, reason, admit);
  }

  private static TransitionResult onPrepareFailed(Initializing state, PrepareFailed event) {
    var failure = event.failure();
    if (!isCurrentAttempt(state, failure.generation(), failure.attempt())) {
      return staleEvent();
    }
    var reason = reason(Code.PREPARE_FAILED, failure.cause());
    return switch (state.setup()) {
      case Fresh _ -> fail(state, event, reason);
      case Setup.Tentative(var stopReason) -> stop(state, stopReason, reason);
      // A reload prepares the new configuration before it drains the old one. No preparation runs
      // after the drain, so this failure is from an earlier attempt.
      case AfterDrain _ -> staleEvent();
    };
  }

  private static TransitionResult fail(
      Initializing state, PrepareFailed event, TransitionReason reason) {
    var failed = new Failed(event.failure(), event.retryDecision(), state.barrier());
    var release = new LifecycleAction.ReleaseAll();
    return switch (event.retryDecision()) {
      case RetryDecision.Exhausted _ -> transitioned(failed, reason, release);
      case RetryDecision.RetryAt(var at) ->
          transitioned(failed, reason, release, new LifecycleAction.ScheduleRetry(at));
    };
  }

  /** Opens the startup barrier. A generation that has already reached it starts to serve. */
  private static TransitionResult onConnectionsAllowed(Initializing state) {
    return switch (state.barrier()) {
      case OPEN -> alreadyAllowed();
      case CLOSED ->
          updated(
              new Initializing(state.generation(), state.attempt(), state.setup(), Barrier.OPEN),
              reason(
                  Code.CONNECTIONS_ALLOWED,
                  "Will accept connections as soon as initialization completes."));
      case REACHED ->
          transitioned(
              new Serving(state.generation(), GenerationChange.NONE),
              reason(Code.CONNECTIONS_ALLOWED, "Initialization completed."),
              new LifecycleAction.AdmitClients(state.generation()));
    };
  }

  private static TransitionResult stop(
      Initializing state, StopReason stopReason, TransitionReason reason) {
    return transitioned(
        new Stopped(state.generation(), stopReason, Optional.empty()),
        reason,
        new LifecycleAction.ReleaseAll());
  }

  private static boolean isCurrentAttempt(Initializing state, int generation, int attempt) {
    boolean stillPreparing = state.barrier() != Barrier.REACHED;
    return stillPreparing && state.generation() == generation && state.attempt() == attempt;
  }
}
