package dev.sluice.proxy;

import dev.sluice.lifecycle.TransitionReason;
import dev.sluice.lifecycle.TransitionReason.Code;
import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.lifecycle.VirtualClusterState;

/** Creates results for commands that are rejected before they reach the lifecycle state machine. */
final class CommandRejections {

  private CommandRejections() {}

  static TransitionResult.Refused of(VirtualClusterState now, String sentence) {
    var code = now.isUnderReload() ? Code.UNDER_RELOAD : Code.NOT_POSSIBLE_NOW;
    return new TransitionResult.Refused(new TransitionReason(code, sentence));
  }

  static TransitionResult.Refused underReload() {
    return new TransitionResult.Refused(
        new TransitionReason(
            Code.UNDER_RELOAD, "A reload of it is under way: ask again when it has ended."));
  }

  static TransitionResult.Refused shuttingDown() {
    return new TransitionResult.Refused(
        new TransitionReason(
            Code.NOT_POSSIBLE_NOW, "The proxy shuts down: nothing begins any more."));
  }
}
