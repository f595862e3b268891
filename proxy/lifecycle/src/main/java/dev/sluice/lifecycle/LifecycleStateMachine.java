package dev.sluice.lifecycle;

import dev.sluice.lifecycle.VirtualClusterState.Draining;
import dev.sluice.lifecycle.VirtualClusterState.Failed;
import dev.sluice.lifecycle.VirtualClusterState.Initializing;
import dev.sluice.lifecycle.VirtualClusterState.Serving;
import dev.sluice.lifecycle.VirtualClusterState.Stopped;

/**
 * The life of a virtual cluster as one total function: the same state and the same event give the
 * same step, always. No clock, no chance, no memory. Each state has a switch over all events; a new
 * state or event does not compile until every pair has an answer.
 */
public final class LifecycleStateMachine {

  private LifecycleStateMachine() {}

  /** What follows from an event in a state. Never throws. */
  public static TransitionResult on(VirtualClusterState state, LifecycleEvent event) {
    return switch (state) {
      case Initializing now -> InitializingTransitions.on(now, event);
      case Serving now -> ServingTransitions.on(now, event);
      case Draining now -> DrainingTransitions.on(now, event);
      case Failed now -> FailedTransitions.on(now, event);
      case Stopped now -> StoppedTransitions.on(now, event);
    };
  }
}
