// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.cluster;

import dev.sluice.proxy.lifecycle.TransitionReason;
import dev.sluice.proxy.lifecycle.TransitionReason.Code;
import dev.sluice.proxy.lifecycle.TransitionResult;
import dev.sluice.proxy.lifecycle.VirtualClusterState;
import java.util.Optional;

/** Creates results for commands that are rejected before they reach the lifecycle state machine. */
public final class CommandRejections {

  private CommandRejections() {}

  public static TransitionResult.Rejected reloadInProgress() {
    return new TransitionResult.Rejected(
        new TransitionReason(
            Code.RELOAD_IN_PROGRESS, "A reload is in progress. Try again when it completes."));
  }

  public static TransitionResult.Rejected takeOverInProgress() {
    return invalidState("Another process is taking over. Try again when it has finished.");
  }

  static TransitionResult.Rejected shuttingDown() {
    return invalidState("The proxy is shutting down.");
  }

  /** Returns the rejection of a restart in the given state, if it is not possible. */
  static Optional<TransitionResult.Rejected> findRestartRejection(VirtualClusterState state) {
    if (state.isReloading()) {
      return Optional.of(reloadInProgress());
    }
    var message = "Cannot restart a virtual cluster that " + state.kind().verbPhrase() + ".";
    return state instanceof VirtualClusterState.Serving
        ? Optional.empty()
        : Optional.of(invalidState(message));
  }

  private static TransitionResult.Rejected invalidState(String message) {
    return new TransitionResult.Rejected(new TransitionReason(Code.INVALID_STATE, message));
  }
}
