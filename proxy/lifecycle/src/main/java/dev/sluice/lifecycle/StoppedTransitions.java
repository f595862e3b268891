package dev.sluice.lifecycle;

import static dev.sluice.lifecycle.TransitionResults.ignored;
import static dev.sluice.lifecycle.TransitionResults.rejected;
import static dev.sluice.lifecycle.TransitionResults.staleEvent;

import dev.sluice.lifecycle.LifecycleEvent.ConfigurationAccepted;
import dev.sluice.lifecycle.LifecycleEvent.ConnectionsAllowed;
import dev.sluice.lifecycle.LifecycleEvent.DeadlinePassed;
import dev.sluice.lifecycle.LifecycleEvent.DrainRequested;
import dev.sluice.lifecycle.LifecycleEvent.PrepareFailed;
import dev.sluice.lifecycle.LifecycleEvent.Prepared;
import dev.sluice.lifecycle.LifecycleEvent.Quiesced;
import dev.sluice.lifecycle.LifecycleEvent.RemovalRequested;
import dev.sluice.lifecycle.LifecycleEvent.RetryDue;
import dev.sluice.lifecycle.LifecycleEvent.ShutdownRequested;
import dev.sluice.lifecycle.LifecycleEvent.StartRequested;
import dev.sluice.lifecycle.LifecycleEvent.SwitchRequested;
import dev.sluice.lifecycle.TransitionReason.Code;
import dev.sluice.lifecycle.VirtualClusterState.Stopped;

/** Handles events in the terminal stopped state by rejecting or ignoring them. */
final class StoppedTransitions {

  private StoppedTransitions() {}

  static TransitionResult handle(Stopped state, LifecycleEvent event) {
    return switch (event) {
      case ConfigurationAccepted _, StartRequested _ -> rejectAsStopped(state);
      case DrainRequested _, RemovalRequested _, ShutdownRequested _ ->
          ignored(Code.NO_CHANGE, "Already stopped.");
      case ConnectionsAllowed _,
          SwitchRequested _,
          Prepared _,
          PrepareFailed _,
          RetryDue _,
          Quiesced _,
          DeadlinePassed _ ->
          staleEvent();
    };
  }

  private static TransitionResult rejectAsStopped(Stopped state) {
    var why =
        switch (state.stopReason()) {
          case REMOVED -> "removed";
          case DRAINED -> "drained";
          case SHUT_DOWN -> "shut down";
        };
    return rejected(
        Code.STOPPED_IS_FINAL, "The virtual cluster is stopped (" + why + "). Start it first.");
  }
}
