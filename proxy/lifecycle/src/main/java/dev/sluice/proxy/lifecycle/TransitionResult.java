// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle;

import java.util.List;

/** The result of {@link LifecycleStateMachine#handle}. */
public sealed interface TransitionResult {

  TransitionReason reason();

  /** A state transition, which is recorded in the history. */
  record Transitioned(
      VirtualClusterState state, List<LifecycleAction> actions, TransitionReason reason)
      implements TransitionResult {
    public Transitioned {
      actions = List.copyOf(actions);
    }
  }

  /**
   * A change within the current state, such as an earlier deadline. Not recorded in the history.
   */
  record Updated(VirtualClusterState state, List<LifecycleAction> actions, TransitionReason reason)
      implements TransitionResult {
    public Updated {
      actions = List.copyOf(actions);
    }
  }

  /** The event was redundant or stale, such as the completion of an aborted setup. */
  record Ignored(TransitionReason reason) implements TransitionResult {}

  /** The command was refused and has changed nothing. The management API responds with 409. */
  record Rejected(TransitionReason reason) implements TransitionResult {}

  /** Returns the actions to execute, in order. */
  default List<LifecycleAction> actions() {
    return switch (this) {
      case Transitioned transitioned -> transitioned.actions;
      case Updated updated -> updated.actions;
      case Ignored _, Rejected _ -> List.of();
    };
  }
}
