package dev.sluice.proxy.cluster;

import dev.sluice.lifecycle.TransitionReason;
import dev.sluice.lifecycle.TransitionReason.Code;
import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.lifecycle.VirtualClusterState;

/** Creates results for commands that are rejected before they reach the lifecycle state machine. */
public final class CommandRejections {

  private CommandRejections() {}

  static TransitionResult.Rejected invalidState(VirtualClusterState state, String message) {
    var code = state.isReloading() ? Code.RELOAD_IN_PROGRESS : Code.INVALID_STATE;
    return new TransitionResult.Rejected(new TransitionReason(code, message));
  }

  public static TransitionResult.Rejected reloadInProgress() {
    return new TransitionResult.Rejected(
        new TransitionReason(
            Code.RELOAD_IN_PROGRESS, "A reload is in progress. Try again when it completes."));
  }

  public static TransitionResult.Rejected takeOverInProgress() {
    return new TransitionResult.Rejected(
        new TransitionReason(
            Code.INVALID_STATE, "Another process is taking over. Try again when it has finished."));
  }

  static TransitionResult.Rejected shuttingDown() {
    return new TransitionResult.Rejected(
        new TransitionReason(Code.INVALID_STATE, "The proxy is shutting down."));
  }
}
