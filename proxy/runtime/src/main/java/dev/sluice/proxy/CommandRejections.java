package dev.sluice.proxy;

import dev.sluice.lifecycle.TransitionReason;
import dev.sluice.lifecycle.TransitionReason.Code;
import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.lifecycle.VirtualClusterState;

/** Refusals of what the proxy itself is asked for: the same as the lifecycle's own. */
final class CommandRejections {

  private CommandRejections() {}

  /** It cannot be asked of a virtual cluster in this state. */
  static TransitionResult.Refused of(VirtualClusterState now, String sentence) {
    var code = now.isUnderReload() ? Code.UNDER_RELOAD : Code.NOT_POSSIBLE_NOW;
    return new TransitionResult.Refused(new TransitionReason(code, sentence));
  }

  /** A reload does something to it, or is about to. */
  static TransitionResult.Refused underReload() {
    return new TransitionResult.Refused(
        new TransitionReason(
            Code.UNDER_RELOAD, "A reload of it is under way: ask again when it has ended."));
  }

  /** The proxy is going. */
  static TransitionResult.Refused shuttingDown() {
    return new TransitionResult.Refused(
        new TransitionReason(
            Code.NOT_POSSIBLE_NOW, "The proxy shuts down: nothing begins any more."));
  }
}
