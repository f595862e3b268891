// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle;

import dev.sluice.proxy.lifecycle.TransitionReason.Code;
import java.util.List;

/** Factory methods for {@link TransitionResult}. */
final class TransitionResults {

  static final TransitionReason DRAIN_REQUESTED =
      reason(Code.DRAIN_REQUESTED, "Drain requested by an operator.");
  static final TransitionReason REMOVED = reason(Code.REMOVED, "Removed from the configuration.");
  static final TransitionReason SHUTDOWN = reason(Code.SHUTDOWN, "The proxy is shutting down.");

  private TransitionResults() {}

  static TransitionResult transitioned(
      VirtualClusterState next, TransitionReason reason, LifecycleAction... actions) {
    return new TransitionResult.Transitioned(next, List.of(actions), reason);
  }

  static TransitionResult updated(
      VirtualClusterState next, TransitionReason reason, LifecycleAction... actions) {
    return new TransitionResult.Updated(next, List.of(actions), reason);
  }

  static TransitionResult ignored(Code code, String message) {
    return new TransitionResult.Ignored(new TransitionReason(code, message));
  }

  static TransitionResult staleEvent() {
    return ignored(Code.OUTDATED, "Ignored a stale event.");
  }

  static TransitionResult rejected(Code code, String message) {
    return new TransitionResult.Rejected(new TransitionReason(code, message));
  }

  /** Rejects a command with a code that reflects whether a reload is in progress. */
  static TransitionResult cannot(String command, VirtualClusterState state) {
    return rejected(
        state.isReloading() ? Code.RELOAD_IN_PROGRESS : Code.INVALID_STATE,
        "Cannot " + command + " a virtual cluster that " + state.kind().verbPhrase() + ".");
  }

  static TransitionResult reloadInProgress() {
    return rejected(
        Code.RELOAD_IN_PROGRESS,
        "A reload or restart is in progress. Try again when it completes.");
  }

  static TransitionResult alreadyAllowed() {
    return ignored(Code.NO_CHANGE, "Connections are already allowed.");
  }

  static TransitionResult invalidState(String message) {
    return rejected(Code.INVALID_STATE, message);
  }

  static TransitionResult staleGeneration(int generation, VirtualClusterState state) {
    return invalidState(
        "Generation "
            + generation
            + " is not newer than the current generation "
            + state.generation()
            + ".");
  }

  static TransitionReason reason(Code code, String message) {
    return new TransitionReason(code, message);
  }
}
