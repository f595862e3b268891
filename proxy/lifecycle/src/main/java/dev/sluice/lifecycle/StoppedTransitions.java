package dev.sluice.lifecycle;

import static dev.sluice.lifecycle.Steps.outdated;
import static dev.sluice.lifecycle.Steps.refused;
import static dev.sluice.lifecycle.Steps.stayed;

import dev.sluice.lifecycle.LifecycleEvent.BarrierOpened;
import dev.sluice.lifecycle.LifecycleEvent.ConfigurationAccepted;
import dev.sluice.lifecycle.LifecycleEvent.DeadlinePassed;
import dev.sluice.lifecycle.LifecycleEvent.DrainAsked;
import dev.sluice.lifecycle.LifecycleEvent.PrepareFailed;
import dev.sluice.lifecycle.LifecycleEvent.Prepared;
import dev.sluice.lifecycle.LifecycleEvent.Quiesced;
import dev.sluice.lifecycle.LifecycleEvent.ReloadCancelled;
import dev.sluice.lifecycle.LifecycleEvent.RemovalAsked;
import dev.sluice.lifecycle.LifecycleEvent.RetryAsked;
import dev.sluice.lifecycle.LifecycleEvent.RetryDue;
import dev.sluice.lifecycle.LifecycleEvent.ShutdownAsked;
import dev.sluice.lifecycle.LifecycleEvent.SwitchAsked;
import dev.sluice.lifecycle.TransitionReason.Code;
import dev.sluice.lifecycle.VirtualClusterState.Stopped;

/** Handles events in the terminal stopped state by rejecting or ignoring them. */
final class StoppedTransitions {

  private StoppedTransitions() {}

  static TransitionResult on(Stopped now, LifecycleEvent event) {
    return switch (event) {
      case ConfigurationAccepted _, RetryAsked _ ->
          refused(
              Code.STOPPED_IS_FINAL,
              "This life is over ("
                  + now.ending().label()
                  + "): begin a new one with start, or by changing its configuration.");
      case DrainAsked _, RemovalAsked _, ShutdownAsked _ ->
          stayed(Code.ALREADY_SO, "It is stopped already.");
      case BarrierOpened _,
          SwitchAsked _,
          ReloadCancelled _,
          Prepared _,
          PrepareFailed _,
          RetryDue _,
          Quiesced _,
          DeadlinePassed _ ->
          outdated();
    };
  }
}
