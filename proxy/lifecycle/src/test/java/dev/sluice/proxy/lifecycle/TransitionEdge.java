// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle;

import dev.sluice.proxy.lifecycle.VirtualClusterState.Draining;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Kind;
import java.util.Comparator;
import java.util.Locale;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;

/**
 * An edge of the state diagram with its reason code. Each drain purpose counts as a separate state.
 */
public record TransitionEdge(String from, String to, TransitionReason.Code code)
    implements Comparable<TransitionEdge> {

  private static final Comparator<TransitionEdge> ORDER =
      Comparator.<TransitionEdge, Kind>comparing(edge -> kind(edge.from))
          .thenComparing(TransitionEdge::from)
          .thenComparing(edge -> kind(edge.to))
          .thenComparing(TransitionEdge::to)
          .thenComparing(TransitionEdge::code);

  /** Finds all edges by applying every sample event to every sample state. */
  public static NavigableSet<TransitionEdge> all() {
    var edges = new TreeSet<TransitionEdge>();
    for (var state : LifecycleSamples.states().values()) {
      for (var event : LifecycleSamples.events().values()) {
        of(state, LifecycleStateMachine.handle(state, event)).ifPresent(edges::add);
      }
    }
    return edges;
  }

  /** Returns the edge for a result, or empty if the result is not a transition. */
  public static Optional<TransitionEdge> of(VirtualClusterState before, TransitionResult result) {
    return result
            instanceof
            TransitionResult.Transitioned(VirtualClusterState after, _, TransitionReason reason)
        ? Optional.of(new TransitionEdge(label(before), label(after), reason.code()))
        : Optional.empty();
  }

  /** Returns the name of a state in generated tables. */
  public static String label(VirtualClusterState state) {
    return state instanceof Draining draining
        ? "draining (" + draining.purpose().label() + ")"
        : state.kind().label();
  }

  @Override
  public int compareTo(TransitionEdge other) {
    return ORDER.compare(this, other);
  }

  @Override
  public String toString() {
    return from + " -> " + to + " [" + code.label() + "]";
  }

  private static Kind kind(String label) {
    return Kind.valueOf(label.replaceAll(" .*", "").toUpperCase(Locale.ROOT));
  }
}
