package dev.sluice.lifecycle;

import java.util.List;

/** The answer of {@link LifecycleStateMachine#on} to an event. */
public sealed interface TransitionResult {

  TransitionReason reason();

  /** An edge of the transition table: an entry in the history. */
  record Moved(VirtualClusterState state, List<LifecycleAction> actions, TransitionReason reason)
      implements TransitionResult {
    public Moved {
      actions = List.copyOf(actions);
    }
  }

  /**
   * A fact within the state changed (a reload prepares beside it, a deadline came nearer); no edge
   * of the table, no entry in the history.
   */
  record Noted(VirtualClusterState state, List<LifecycleAction> actions, TransitionReason reason)
      implements TransitionResult {
    public Noted {
      actions = List.copyOf(actions);
    }
  }

  /** Nothing changed: a benign race, such as the answer of an abandoned set-up. */
  record Stayed(TransitionReason reason) implements TransitionResult {}

  /** Nothing changed: this cannot be asked of it now. The API answers 409. */
  record Refused(TransitionReason reason) implements TransitionResult {}

  /** What the shell has to do, in order. */
  default List<LifecycleAction> actions() {
    return switch (this) {
      case Moved moved -> moved.actions;
      case Noted noted -> noted.actions;
      case Stayed _, Refused _ -> List.of();
    };
  }

  /** The state after it. */
  default VirtualClusterState stateAfter(VirtualClusterState before) {
    return switch (this) {
      case Moved moved -> moved.state;
      case Noted noted -> noted.state;
      case Stayed _, Refused _ -> before;
    };
  }
}
