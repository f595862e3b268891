package dev.sluice.proxy.lifecycle;

import dev.sluice.proxy.lifecycle.VirtualClusterState.Draining;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Failed;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Initializing;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Serving;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Stopped;

/**
 * The virtual cluster lifecycle as a pure function of state and event.
 *
 * <p>All switches are exhaustive, so a new state or event does not compile until every combination
 * is handled.
 */
public final class LifecycleStateMachine {

  private LifecycleStateMachine() {}

  /** Returns the result of an event in the given state. Never throws. */
  public static TransitionResult handle(VirtualClusterState state, LifecycleEvent event) {
    return switch (state) {
      case Initializing current -> InitializingTransitions.handle(current, event);
      case Serving current -> ServingTransitions.handle(current, event);
      case Draining current -> DrainingTransitions.handle(current, event);
      case Failed current -> FailedTransitions.handle(current, event);
      case Stopped current -> StoppedTransitions.handle(current, event);
    };
  }
}
