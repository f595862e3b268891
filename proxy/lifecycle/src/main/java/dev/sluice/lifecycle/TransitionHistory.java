package dev.sluice.lifecycle;

import java.util.ArrayList;
import java.util.List;

/**
 * The last {@link #LENGTH} transitions of a life, oldest first.
 *
 * @param transitions oldest first
 * @param total how many there have been since the life began
 */
public record TransitionHistory(List<Transition> transitions, long total) {

  /** How many transitions are kept. */
  public static final int LENGTH = 100;

  /** Of a life that begins. */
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
