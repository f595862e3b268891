package dev.sluice.lifecycle;

import java.util.ArrayList;
import java.util.List;

/**
 * The last {@link #LENGTH} transitions of a virtual cluster.
 *
 * @param transitions oldest first
 * @param total the number of transitions since the cluster started
 */
public record TransitionHistory(List<Transition> transitions, long total) {

  /** The maximum number of retained transitions. */
  public static final int LENGTH = 100;

  /** The history of a newly started cluster. */
  public static final TransitionHistory EMPTY = new TransitionHistory(List.of(), 0);

  public TransitionHistory {
    transitions = List.copyOf(transitions);
  }

  TransitionHistory with(Transition next) {
    var kept = new ArrayList<>(transitions);
    if (kept.size() == LENGTH) {
      kept.removeFirst();
    }
    kept.add(next);
    return new TransitionHistory(kept, total + 1);
  }
}
