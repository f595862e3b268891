// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle;

import java.util.ArrayList;
import java.util.List;

/**
 * The last {@link #MAX_SIZE} transitions of a virtual cluster.
 *
 * @param transitions oldest first
 * @param total the number of transitions since the cluster first started
 */
public record TransitionHistory(List<Transition> transitions, long total) {

  /** The maximum number of retained transitions. */
  public static final int MAX_SIZE = 100;

  /** The history of a new cluster. */
  public static final TransitionHistory EMPTY = new TransitionHistory(List.of(), 0);

  public TransitionHistory {
    transitions = List.copyOf(transitions);
  }

  TransitionHistory append(Transition next) {
    var retained = new ArrayList<>(transitions);
    if (retained.size() == MAX_SIZE) {
      retained.removeFirst();
    }
    retained.add(next);
    return new TransitionHistory(retained, total + 1);
  }
}
