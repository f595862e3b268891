// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle;

import static dev.sluice.proxy.lifecycle.TransitionResults.DRAIN_REQUESTED;
import static dev.sluice.proxy.lifecycle.TransitionResults.REMOVED;
import static dev.sluice.proxy.lifecycle.TransitionResults.SHUTDOWN;
import static dev.sluice.proxy.lifecycle.TransitionResults.alreadyAllowed;
import static dev.sluice.proxy.lifecycle.TransitionResults.cannot;
import static dev.sluice.proxy.lifecycle.TransitionResults.ignored;
import static dev.sluice.proxy.lifecycle.TransitionResults.reason;
import static dev.sluice.proxy.lifecycle.TransitionResults.reloadInProgress;
import static dev.sluice.proxy.lifecycle.TransitionResults.staleEvent;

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
import dev.sluice.proxy.lifecycle.VirtualClusterState.DrainPurpose;
import dev.sluice.proxy.lifecycle.VirtualClusterState.DrainPurpose.Manual;
import dev.sluice.proxy.lifecycle.VirtualClusterState.DrainPurpose.Reload;
import dev.sluice.proxy.lifecycle.VirtualClusterState.DrainPurpose.Removal;
import dev.sluice.proxy.lifecycle.VirtualClusterState.DrainPurpose.Shutdown;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Draining;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Initializing;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Setup;
import dev.sluice.proxy.lifecycle.VirtualClusterState.StopReason;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Stopped;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Transitions from the draining state. */
final class DrainingTransitions {

  private DrainingTransitions() {}

  static TransitionResult handle(Draining state, LifecycleEvent event) {
    return switch (event) {
      case Quiesced(int generation) when generation == state.generation() ->
          completeDrain(state, reason(Code.DRAINED, "Drain completed."), List.of());
      case DeadlinePassed(Instant deadline) when !deadline.isBefore(state.deadline()) ->
          onDeadlinePassed(state);
      case DrainRequested(Instant deadline) -> onDrainRequested(state, deadline);
      case RemovalRequested(Instant deadline) ->
          tightenDrain(state, new Removal(), deadline, REMOVED);
      case ShutdownRequested(Instant deadline) ->
          tightenDrain(state, new Shutdown(), deadline, SHUTDOWN);
      case ConfigurationAccepted _ -> cannot("reload", state);
      case StartRequested _ -> cannot("start", state);
      case ConnectionsAllowed _ -> alreadyAllowed();
      case SwitchRequested _,
          Quiesced _,
          DeadlinePassed _,
          Prepared _,
          PrepareFailed _,
          RetryDue _ ->
          staleEvent();
    };
  }

  private static TransitionResult onDeadlinePassed(Draining state) {
    var message = "Drain timed out; the remaining connections were closed.";
    var forceClose = new LifecycleAction.ForceCloseConnections(state.generation());
    return completeDrain(state, reason(Code.DEADLINE_PASSED, message), List.of(forceClose));
  }

  /** Ends the drain. A reload continues with its next generation, and any other drain stops. */
  private static TransitionResult completeDrain(
      Draining state, TransitionReason reason, List<LifecycleAction> initialActions) {
    var actions = new ArrayList<>(initialActions);
    return switch (state.purpose()) {
      case Reload(int next) -> {
        actions.add(new LifecycleAction.InstallGeneration(next));
        var setup = new Setup.AfterDrain(state.generation());
        yield new TransitionResult.Transitioned(
            new Initializing(next, 1, setup, Barrier.OPEN), actions, reason);
      }
      case Manual _ -> stop(state, StopReason.DRAINED, actions, reason);
      case Removal _ -> stop(state, StopReason.REMOVED, actions, reason);
      case Shutdown _ -> stop(state, StopReason.SHUT_DOWN, actions, reason);
    };
  }

  private static TransitionResult stop(
      Draining state,
      StopReason stopReason,
      List<LifecycleAction> actions,
      TransitionReason reason) {
    actions.add(new LifecycleAction.ReleaseAll());
    return new TransitionResult.Transitioned(
        new Stopped(state.generation(), stopReason, Optional.empty()), actions, reason);
  }

  private static TransitionResult onDrainRequested(Draining state, Instant deadline) {
    if (state.isReloading()) {
      return reloadInProgress();
    }
    return tightenDrain(state, new Manual(), deadline, DRAIN_REQUESTED);
  }

  /** Merges a request into the current drain: the higher priority and the earlier deadline win. */
  private static TransitionResult tightenDrain(
      Draining state, DrainPurpose purpose, Instant deadline, TransitionReason reason) {
    boolean higherPriority = purpose.priority() > state.purpose().priority();
    boolean earlierDeadline = deadline.isBefore(state.deadline());
    if (!higherPriority && !earlierDeadline) {
      return ignored(Code.NO_CHANGE, "Already draining with the same or an earlier deadline.");
    }
    var actions = new ArrayList<LifecycleAction>();
    if (higherPriority && state.purpose() instanceof Reload(int next)) {
      // The virtual cluster now stops, so the generation that the reload prepared will not serve.
      actions.add(new LifecycleAction.AbortSetup(next));
    }
    if (higherPriority) {
      actions.add(new LifecycleAction.ChangePurpose(purpose));
    }
    if (earlierDeadline) {
      actions.add(new LifecycleAction.TightenDeadline(deadline));
    }
    var mergedPurpose = higherPriority ? purpose : state.purpose();
    var mergedDeadline = earlierDeadline ? deadline : state.deadline();
    var next = new Draining(state.generation(), mergedPurpose, mergedDeadline);
    if (higherPriority) {
      return new TransitionResult.Transitioned(next, actions, reason);
    }
    return new TransitionResult.Updated(
        next, actions, reason(Code.DEADLINE_TIGHTENED, "The drain timeout was shortened."));
  }
}
