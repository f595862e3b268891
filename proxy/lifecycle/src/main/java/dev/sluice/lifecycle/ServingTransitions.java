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
import dev.sluice.lifecycle.VirtualClusterState.DrainPurpose;
import dev.sluice.lifecycle.VirtualClusterState.Draining;
import dev.sluice.lifecycle.VirtualClusterState.GenerationChange;
import dev.sluice.lifecycle.VirtualClusterState.GenerationChange.None;
import dev.sluice.lifecycle.VirtualClusterState.GenerationChange.Preparing;
import dev.sluice.lifecycle.VirtualClusterState.GenerationChange.Ready;
import dev.sluice.lifecycle.VirtualClusterState.GenerationChange.Retiring;
import dev.sluice.lifecycle.VirtualClusterState.Serving;
import java.time.Instant;
import java.util.List;

/** Transitions from the serving state. */
final class ServingTransitions {

  private ServingTransitions() {}

  static TransitionResult handle(Serving state, LifecycleEvent event) {
    return switch (event) {
      case ConfigurationAccepted(int generation) -> onConfigurationAccepted(state, generation);
      case Prepared(int generation, int attempt) -> onPrepared(state, generation, attempt);
      case PrepareFailed(InitializationFailure failure, _) -> onPrepareFailed(state, failure);
      case SwitchRequested request -> onSwitchRequested(state, request);
      case ReloadCancelled(int generation) -> onReloadCancelled(state, generation);
      case Quiesced(int generation) -> onQuiesced(state, generation);
      case DeadlinePassed(Instant deadline) -> onDeadlinePassed(state, deadline);
      case DrainRequested(Instant deadline) -> onDrainRequested(state, deadline);
      case RemovalRequested(Instant deadline) ->
          startDrain(
              state,
              new DrainPurpose.Removal(),
              deadline,
              reason(Code.REMOVED, "Removed from the configuration."));
      case ShutdownRequested(Instant deadline) ->
          startDrain(
              state,
              new DrainPurpose.Shutdown(),
              deadline,
              reason(Code.SHUTDOWN, "The proxy is shutting down."));
      case RetryRequested _ ->
          rejectedInState(state, "Cannot retry a virtual cluster that is already serving.");
      case ConnectionsAllowed _ -> ignored(Code.NO_CHANGE, "Connections are already allowed.");
      case RetryDue _ -> staleEvent();
    };
  }

  private static TransitionResult onConfigurationAccepted(Serving state, int generation) {
    if (state.isReloading()) {
      return rejected(
          Code.RELOAD_IN_PROGRESS,
          "A reload or restart is in progress. Try again when it completes.");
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

  private static TransitionResult onPrepared(Serving state, int generation, int attempt) {
    if (!state.change().equals(new Preparing(generation)) || attempt != 1) {
      return staleEvent();
    }
    return updated(
        new Serving(state.generation(), new Ready(generation)),
        reason(
            Code.PREPARED_NEXT_GENERATION,
            "Configuration generation " + generation + " is ready."));
  }

  private static TransitionResult onPrepareFailed(Serving state, InitializationFailure failure) {
    if (!state.change().equals(new Preparing(failure.generation())) || failure.attempt() != 1) {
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
    int next = request.generation();
    if (!state.change().equals(new Ready(next))) {
      return invalidState("Cannot switch to generation " + next + " because it is not ready.");
    }
    return switch (request.mode()) {
      case IN_PLACE ->
          switchGeneration(
              state,
              request,
              reason(
                  request.restart() ? Code.RESTARTED : Code.SWITCHED_IN_PLACE,
                  "Switching existing connections to generation " + next + "."));
      case HANDOVER ->
          switchGeneration(
              state,
              request,
              reason(
                  request.restart() ? Code.RESTARTED : Code.HANDED_OVER,
                  "New connections use generation " + next + "; draining the old connections."));
      case DRAIN -> {
        var purpose = new DrainPurpose.Reload(next, request.fallback());
        yield transitioned(
            new Draining(state.generation(), purpose, request.deadline()),
            reason(
                Code.RELOAD_NEEDS_DRAIN,
                "Closing all connections before switching to generation " + next + "."),
            new LifecycleAction.Quiesce(state.generation(), purpose, request.deadline()));
      }
    };
  }

  private static TransitionResult switchGeneration(
      Serving state, SwitchRequested request, TransitionReason reason) {
    return transitioned(
        new Serving(
            request.generation(),
            new Retiring(state.generation(), request.mode(), request.deadline())),
        reason,
        new LifecycleAction.SwitchGeneration(
            state.generation(), request.generation(), request.mode(), request.deadline()));
  }

  private static TransitionResult onReloadCancelled(Serving state, int generation) {
    return switch (state.change()) {
      case Preparing(int next) when next == generation -> abortNextGeneration(state, next);
      case Ready(int next) when next == generation -> abortNextGeneration(state, next);
      case Retiring _ ->
          rejected(
              Code.RELOAD_IN_PROGRESS,
              "Cannot cancel the reload because the new configuration is already active.");
      case None _, Preparing _, Ready _ -> staleEvent();
    };
  }

  private static TransitionResult abortNextGeneration(Serving state, int next) {
    return updated(
        new Serving(state.generation(), GenerationChange.NONE),
        reason(Code.RELOAD_CANCELLED, "Reload canceled; kept the previous configuration."),
        new LifecycleAction.AbortSetup(next));
  }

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
    return updated(
        new Serving(state.generation(), GenerationChange.NONE),
        reason(
            Code.OLD_CONNECTIONS_FORCE_CLOSED,
            "Drain of generation "
                + previous
                + " timed out; its remaining connections were closed."),
        new LifecycleAction.ForceCloseConnections(previous),
        new LifecycleAction.ReleaseGeneration(previous));
  }

  private static TransitionResult onDrainRequested(Serving state, Instant deadline) {
    if (state.isReloading()) {
      return rejected(
          Code.RELOAD_IN_PROGRESS,
          "A reload or restart is in progress. Try again when it completes.");
    }
    return startDrain(
        state,
        new DrainPurpose.Manual(),
        deadline,
        reason(Code.DRAIN_REQUESTED, "Drain requested by an operator."));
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
