// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.snapshot;

import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * What fails when Sluice opens new connections to a node. Sluice tries that only while a changed
 * node fails a check, at that node and at some others, to see whether they fail alike. An open
 * connection would show nothing, because it outlives the credentials that it logged in with.
 *
 * @param sluice how a connection with Sluice's own settings fails
 * @param canaries by the canary's name, how a connection with its settings fails
 * @param listeners the properties that a changed node has lost, and that fail here too. Lacks those
 *     that are known to have failed here before.
 */
public record AccessReport(
    Optional<ConnectionFailure> sluice,
    Map<String, ConnectionFailure> canaries,
    Set<ListenerProperty> listeners) {

  /** Nothing has failed, or nothing was tried. */
  public static final AccessReport NONE = new AccessReport(Optional.empty(), Map.of(), Set.of());

  public AccessReport {
    canaries = Map.copyOf(canaries);
    listeners = Set.copyOf(listeners);
  }

  public Optional<ConnectionFailure> canary(String name) {
    return Optional.ofNullable(canaries.get(name));
  }
}
