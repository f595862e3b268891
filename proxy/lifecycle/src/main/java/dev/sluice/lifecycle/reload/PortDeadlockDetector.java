package dev.sluice.lifecycle.reload;

import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Detects cycles of clusters that each need a port another releases only after switching.
 *
 * <p>Ports cannot be swapped in one reload, because clients of both clusters would connect to the
 * same port.
 */
final class PortDeadlockDetector {

  private PortDeadlockDetector() {}

  /** Returns an error message if the changes contain a cycle. */
  static Optional<String> detect(Map<String, ClusterChange> changes) {
    var waiting = new TreeMap<String, Set<String>>();
    changes.forEach((name, change) -> waiting.put(name, new TreeSet<>(change.dependencies())));
    while (waiting.values().removeIf(Set::isEmpty)) {
      waiting.values().forEach(dependencies -> dependencies.retainAll(waiting.keySet()));
    }
    while (waiting.keySet().removeIf(name -> hasNoDependents(name, waiting))) {
      // Prune clusters that depend on the cycle but are not part of it.
    }
    return waiting.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "Virtual clusters "
                + String.join(", ", waiting.keySet())
                + " cannot swap ports in one reload. Move one of them to unused ports first.");
  }

  private static boolean hasNoDependents(String name, Map<String, Set<String>> waiting) {
    return waiting.values().stream().noneMatch(dependencies -> dependencies.contains(name));
  }
}
