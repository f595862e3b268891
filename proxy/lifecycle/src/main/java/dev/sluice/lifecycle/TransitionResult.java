package dev.sluice.lifecycle;

import java.util.List;

/** The result of {@link LifecycleStateMachine#on}. */
public sealed interface TransitionResult {

  TransitionReason reason();

  /** A state transition, which is recorded in the history. */
  record Moved(VirtualClusterState state, List<LifecycleAction> actions, TransitionReason reason)
      implements TransitionResult {
    public Moved {
      actions = List.copyOf(actions);
    }
  }

  /**
   * A change within the current state, such as an earlier deadline. Not recorded in the history.
   */
  record Noted(VirtualClusterState state, List<LifecycleAction> actions, TransitionReason reason)
      implements TransitionResult {
    public Noted {
      actions = List.copyOf(actions);
    }
  }

  /** The event was redundant or stale, such as the completion of an aborted setup. */
  record Stayed(TransitionReason reason) implements TransitionResult {}

  /** The command is not allowed in this state. The management API responds with 409. */
  record Refused(TransitionReason reason) implements TransitionResult {}

  /** Returns the actions to execute, in order. */
  default List<LifecycleAction> actions() {
    return switch (this) {
      case Moved moved -> moved.actions;
      case Noted noted -> noted.actions;
      case Stayed _, Refused _ -> List.of();
    };
  }

  /** Returns the new state, or {@code before} if nothing changed. */
  default VirtualClusterState stateAfter(VirtualClusterState before) {
    return switch (this) {
      case Moved moved -> moved.state;
      case Noted noted -> noted.state;
      case Stayed _, Refused _ -> before;
    };
  }
}
