package dev.sluice.lifecycle;

import dev.sluice.lifecycle.TransitionReason.Code;
import java.util.List;

/** Factory methods for {@link TransitionResult}. */
final class Steps {

  private Steps() {}

  static TransitionResult moved(
      VirtualClusterState next, TransitionReason reason, LifecycleAction... actions) {
    return new TransitionResult.Moved(next, List.of(actions), reason);
  }

  static TransitionResult noted(
      VirtualClusterState next, TransitionReason reason, LifecycleAction... actions) {
    return new TransitionResult.Noted(next, List.of(actions), reason);
  }

  static TransitionResult stayed(Code code, String sentence) {
    return new TransitionResult.Stayed(new TransitionReason(code, sentence));
  }

  static TransitionResult outdated() {
    return stayed(Code.OUTDATED, "This is about something that is over: nothing to do.");
  }

  static TransitionResult refused(Code code, String sentence) {
    return new TransitionResult.Refused(new TransitionReason(code, sentence));
  }

  /** Rejects an event with a code that reflects whether a reload is in progress. */
  static TransitionResult refusedBy(VirtualClusterState now, String sentence) {
    return refused(now.isUnderReload() ? Code.UNDER_RELOAD : Code.NOT_POSSIBLE_NOW, sentence);
  }

  static TransitionResult refusedNow(String sentence) {
    return refused(Code.NOT_POSSIBLE_NOW, sentence);
  }

  static TransitionResult notNewer(int generation, VirtualClusterState now) {
    return refusedNow(
        "Generation "
            + generation
            + " is not newer than "
            + now.generation()
            + ": number it anew.");
  }

  static TransitionReason because(Code code, String sentence) {
    return new TransitionReason(code, sentence);
  }
}
