package dev.sluice.lifecycle;

import static dev.sluice.lifecycle.TransitionResults.ignored;
import static dev.sluice.lifecycle.TransitionResults.invalidState;
import static dev.sluice.lifecycle.TransitionResults.reason;
import static dev.sluice.lifecycle.TransitionResults.rejected;
import static dev.sluice.lifecycle.TransitionResults.rejectedInState;
import static dev.sluice.lifecycle.TransitionResults.staleEvent;
import static dev.sluice.lifecycle.TransitionResults.staleGeneration;
import static dev.sluice.lifecycle.TransitionResults.transitioned;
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
import dev.sluice.lifecycle.VirtualClusterState.Fallback;
import dev.sluice.lifecycle.VirtualClusterState.GenerationChange;
import dev.sluice.lifecycle.VirtualClusterState.Initializing;
import dev.sluice.lifecycle.VirtualClusterState.Serving;
import dev.sluice.lifecycle.VirtualClusterState.Setup.AfterDrain;
import dev.sluice.lifecycle.VirtualClusterState.Setup.Fresh;
import dev.sluice.lifecycle.VirtualClusterState.Setup.Rollback;
import dev.sluice.lifecycle.VirtualClusterState.StopReason;
import dev.sluice.lifecycle.VirtualClusterState.Stopped;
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
      case SwitchRequested _, ReloadCancelled _ ->
          invalidState(
              "An initializing virtual cluster has no pending generation to switch to or cancel.");
      case RetryRequested _ -> rejectedInState(state, "Initialization is already in progress.");
      case DrainRequested _ ->
          rejectedInState(state, "Cannot drain a virtual cluster that is initializing.");
      case RemovalRequested _ ->
          stop(
              state,
              StopReason.REMOVED,
              reason(Code.REMOVED, "Removed from the configuration during initialization."));
      case ShutdownRequested _ ->
          stop(
              state,
              StopReason.SHUT_DOWN,
              reason(
                  Code.SHUTDOWN,
                  "Initialization was canceled because the proxy is shutting down."));
      case RetryDue _, Quiesced _, DeadlinePassed _ -> staleEvent();
    };
  }

  private static TransitionResult onConfigurationAccepted(Initializing state, int generation) {
    if (state.setup() instanceof Rollback) {
      return rejected(
          Code.RELOAD_IN_PROGRESS,
          "A rollback to generation "
              + state.generation()
              + " is in progress. Try again when it completes.");
    }
    if (generation <= state.generation()) {
      return staleGeneration(generation, state);
    }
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
    var serving = new Serving(state.generation(), GenerationChange.NONE);
    var admit = new LifecycleAction.AdmitClients(state.generation());
    return switch (state.setup()) {
      case Fresh _ when state.barrier() == Barrier.CLOSED ->
          updated(
              new Initializing(state.generation(), state.attempt(), state.setup(), Barrier.REACHED),
              reason(
                  Code.PREPARED_NOT_SERVING,
                  "Initialized. Will accept connections when the startup or reload completes."));
      case Fresh _ ->
          transitioned(serving, reason(Code.PREPARED, "Initialization completed."), admit);
      case AfterDrain afterDrain ->
          transitioned(
              serving,
              reason(
                  Code.PREPARED,
                  "Switched to generation " + state.generation() + " after the drain."),
              admit,
              new LifecycleAction.ReleaseGeneration(afterDrain.retainedGeneration()));
      case Rollback rollback ->
          transitioned(
              serving,
              reason(
                  Code.ROLLED_BACK,
                  "Rolled back to the previous configuration: " + rollback.cause().cause()),
              admit);
    };
  }

  private static TransitionResult onPrepareFailed(Initializing state, PrepareFailed event) {
    var failure = event.failure();
    if (!isCurrentAttempt(state, failure.generation(), failure.attempt())) {
      return staleEvent();
    }
    return switch (state.setup()) {
      case Fresh _ -> fail(state, event, reason(Code.PREPARE_FAILED, failure.cause()));
      case AfterDrain(int retained, Fallback fallback, var holdUntil)
          when fallback == Fallback.ROLL_BACK ->
          transitioned(
              new Initializing(retained, 1, new Rollback(failure, holdUntil), state.barrier()),
              reason(
                  Code.ROLLING_BACK,
                  "Rolling back because generation "
                      + state.generation()
                      + " failed: "
                      + failure.cause()),
              new LifecycleAction.AbortSetup(state.generation()),
              new LifecycleAction.RestoreGeneration(retained));
      case AfterDrain _ -> fail(state, event, reason(Code.PREPARE_FAILED, failure.cause()));
      case Rollback rollback ->
          fail(
              state,
              event,
              reason(
                  Code.ROLL_BACK_FAILED,
                  "The new configuration failed (%s) and the rollback also failed: %s"
                      .formatted(rollback.cause().cause(), failure.cause())));
    };
  }

  private static TransitionResult fail(
      Initializing state, PrepareFailed event, TransitionReason reason) {
    var failed = new Failed(event.failure(), event.retryDecision(), state.barrier());
    return switch (event.retryDecision()) {
      case RetryDecision.Exhausted _ ->
          transitioned(failed, reason, new LifecycleAction.ReleaseAll());
      case RetryDecision.RetryAt(var at) ->
          transitioned(
              failed,
              reason,
              new LifecycleAction.ReleaseAll(),
              new LifecycleAction.ScheduleRetry(at));
    };
  }

  private static TransitionResult onConnectionsAllowed(Initializing state) {
    return switch (state.barrier()) {
      case OPEN -> ignored(Code.NO_CHANGE, "Connections are already allowed.");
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
    return state.barrier() != Barrier.REACHED
        && state.generation() == generation
        && state.attempt() == attempt;
  }
}
