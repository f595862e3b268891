// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle;

import static dev.sluice.proxy.lifecycle.TransitionResults.ignored;
import static dev.sluice.proxy.lifecycle.TransitionResults.rejected;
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
import dev.sluice.proxy.lifecycle.VirtualClusterState.Stopped;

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
