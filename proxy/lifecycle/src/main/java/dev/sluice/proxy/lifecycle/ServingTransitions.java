// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle;

import static dev.sluice.proxy.lifecycle.TransitionResults.DRAIN_REQUESTED;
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
import dev.sluice.proxy.lifecycle.VirtualClusterState.DrainPurpose;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Draining;
import dev.sluice.proxy.lifecycle.VirtualClusterState.GenerationChange;
import dev.sluice.proxy.lifecycle.VirtualClusterState.GenerationChange.None;
import dev.sluice.proxy.lifecycle.VirtualClusterState.GenerationChange.Preparing;
import dev.sluice.proxy.lifecycle.VirtualClusterState.GenerationChange.Ready;
import dev.sluice.proxy.lifecycle.VirtualClusterState.GenerationChange.Retiring;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Serving;
import dev.sluice.proxy.lifecycle.VirtualClusterState.SwitchMode;
import java.time.Instant;
import java.util.List;

/**
 * Transitions from the serving state.
 *
 * <p>A reload or restart stays in this state. Its {@link GenerationChange} goes from {@link
 * Preparing} to {@link Ready}, then to {@link Retiring} while the previous generation still has
 * connections, and back to {@link None}. Only a change that needs a drain leaves the state.
 */
final class ServingTransitions {

  private ServingTransitions() {}

  static TransitionResult handle(Serving state, LifecycleEvent event) {
    return switch (event) {
      case ConfigurationAccepted(int generation) -> onConfigurationAccepted(state, generation);
      case Prepared(int generation, int attempt) -> onPrepared(state, generation, attempt);
      case PrepareFailed(InitializationFailure failure, _) -> onPrepareFailed(state, failure);
      case SwitchRequested request -> onSwitchRequested(state, request);
      case Quiesced(int generation) -> onQuiesced(state, generation);
      case DeadlinePassed(Instant deadline) -> onDeadlinePassed(state, deadline);
      case DrainRequested(Instant deadline) -> onDrainRequested(state, deadline);
      case RemovalRequested(Instant deadline) ->
          startDrain(state, new DrainPurpose.Removal(), deadline, REMOVED);
      case ShutdownRequested(Instant deadline) ->
          startDrain(state, new DrainPurpose.Shutdown(), deadline, SHUTDOWN);
      case StartRequested _ -> cannot("start", state);
      case ConnectionsAllowed _ -> alreadyAllowed();
      case RetryDue _ -> staleEvent();
    };
  }

  private static TransitionResult onConfigurationAccepted(Serving state, int generation) {
    if (state.isReloading()) {
      return reloadInProgress();
    }
    if (generation <= state.generation()) {
      return staleGeneration(generation, state);
    }
    return updated(
        new Serving(state.generation(), new Preparing(generation)),
        reason(
            Code.PREPARING_NEXT_GENERATION,
            "Preparing configuration generation " + generation + "."),
        new LifecycleAction.PrepareGeneration(generation, 1));
  }

  /** Returns whether a result belongs to the preparation in progress, which is never a retry. */
  private static boolean isCurrentAttempt(Serving state, int generation, int attempt) {
    return state.change().equals(new Preparing(generation)) && attempt == 1;
  }

  private static TransitionResult onPrepared(Serving state, int generation, int attempt) {
    if (!isCurrentAttempt(state, generation, attempt)) {
      return staleEvent();
    }
    return updated(
        new Serving(state.generation(), new Ready(generation)),
        reason(
            Code.PREPARED_NEXT_GENERATION,
            "Configuration generation " + generation + " is ready."));
  }

  private static TransitionResult onPrepareFailed(Serving state, InitializationFailure failure) {
    if (!isCurrentAttempt(state, failure.generation(), failure.attempt())) {
      return staleEvent();
    }
    return updated(
        new Serving(state.generation(), GenerationChange.NONE),
        reason(
            Code.PREPARE_FAILED_NEXT_GENERATION,
            "Kept the previous configuration: " + failure.cause()),
        new LifecycleAction.AbortSetup(failure.generation()));
  }

  private static TransitionResult onSwitchRequested(Serving state, SwitchRequested request) {
    int current = state.generation();
    int next = request.generation();
    var deadline = request.deadline();
    if (!state.change().equals(new Ready(next))) {
      return staleEvent();
    }
    if (request.mode() == SwitchMode.DRAIN) {
      var purpose = new DrainPurpose.Reload(next);
      return transitioned(
          new Draining(current, purpose, deadline),
          reason(Code.RELOAD_NEEDS_DRAIN, request.description()),
          new LifecycleAction.Quiesce(current, purpose, deadline));
    }
    return transitioned(
        new Serving(next, new Retiring(current, request.mode(), deadline)),
        reason(request.restart() ? Code.RESTARTED : Code.RELOADED, request.description()),
        new LifecycleAction.SwitchGeneration(
            current, next, request.mode(), deadline, request.restart()));
  }

  /**
   * Completes a reload, once it has stopped waiting for the connections that use the previous
   * configuration.
   */
  private static TransitionResult onQuiesced(Serving state, int generation) {
    if (!(state.change() instanceof Retiring(int previous, _, _)) || previous != generation) {
      return staleEvent();
    }
    return updated(
        new Serving(state.generation(), GenerationChange.NONE),
        reason(
            Code.OLD_CONNECTIONS_DRAINED,
            "Switch from generation " + previous + " to " + state.generation() + " completed."),
        new LifecycleAction.ReleaseGeneration(previous));
  }

  private static TransitionResult onDeadlinePassed(Serving state, Instant expiredDeadline) {
    if (!(state.change() instanceof Retiring(int previous, _, Instant deadline))
        || expiredDeadline.isBefore(deadline)) {
      return staleEvent();
    }
    var message =
        "Drain of generation " + previous + " timed out; its remaining connections were closed.";
    return updated(
        new Serving(state.generation(), GenerationChange.NONE),
        reason(Code.OLD_CONNECTIONS_FORCE_CLOSED, message),
        new LifecycleAction.ForceCloseConnections(previous),
        new LifecycleAction.ReleaseGeneration(previous));
  }

  private static TransitionResult onDrainRequested(Serving state, Instant deadline) {
    if (state.isReloading()) {
      return reloadInProgress();
    }
    return startDrain(state, new DrainPurpose.Manual(), deadline, DRAIN_REQUESTED);
  }

  /** Aborts any pending generation. The drain includes connections of a retiring generation. */
  private static TransitionResult startDrain(
      Serving state, DrainPurpose purpose, Instant deadline, TransitionReason reason) {
    var quiesce = new LifecycleAction.Quiesce(state.generation(), purpose, deadline);
    List<LifecycleAction> actions =
        switch (state.change()) {
          case None _, Retiring _ -> List.of(quiesce);
          case Preparing(int next) -> List.of(new LifecycleAction.AbortSetup(next), quiesce);
          case Ready(int next) -> List.of(new LifecycleAction.AbortSetup(next), quiesce);
        };
    return new TransitionResult.Transitioned(
        new Draining(state.generation(), purpose, deadline), actions, reason);
  }
}
