package dev.sluice.lifecycle;

import dev.sluice.lifecycle.TransitionReason.Code;
import java.util.List;

/** Short words for steps, so that the switches read as a table. */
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

  /** Refused because of what the state is about, or because of the reload that is under way. */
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
