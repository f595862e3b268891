// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.cluster;

import dev.sluice.proxy.lifecycle.VirtualClusterState.SwitchMode;
import dev.sluice.proxy.runtime.connection.quiesce.ConnectionImpact;
import dev.sluice.proxy.runtime.connection.quiesce.Successor;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * How a prepared generation replaces the serving one. Reloads, restarts and their dry runs all get
 * it from {@link #choose}.
 *
 * @param changedSections the sections in which the generations differ; empty in a restart
 * @param reason why all connections are closed, as a sentence fragment; empty if they are kept
 */
public record SwitchDecision(SwitchMode mode, Set<ConfigSection> changedSections, String reason) {

  /**
   * Chooses the least disruptive mode that is safe, unless the operator asks for new connections.
   */
  static SwitchDecision choose(Generation current, Generation next, boolean closeConnections) {
    var changed = new TreeSet<>(ConfigSection.differences(current.config(), next.config()));
    return choose(changed, current.clusterId(), next.clusterId(), closeConnections);
  }

  static SwitchDecision choose(
      Set<ConfigSection> changed,
      Optional<String> currentClusterId,
      Optional<String> nextClusterId,
      boolean closeConnections) {
    if (changed.contains(ConfigSection.UPSTREAM_ADDRESSES)) {
      // Without both cluster IDs, assume a different Kafka cluster. A consumer that stayed
      // connected could otherwise commit the old cluster's offsets to the new cluster.
      if (currentClusterId.isEmpty() || nextClusterId.isEmpty()) {
        var reason = "the upstream addresses changed and the cluster ID could not be verified";
        return new SwitchDecision(SwitchMode.DRAIN, changed, reason);
      }
      if (!currentClusterId.equals(nextClusterId)) {
        return new SwitchDecision(
            SwitchMode.DRAIN, changed, "the target is a different Kafka cluster");
      }
    }
    // The changed section that needs the most disruptive mode decides.
    for (var mode : List.of(SwitchMode.DRAIN, SwitchMode.HANDOVER)) {
      var causes = changed.stream().filter(section -> section.minimumMode() == mode).toList();
      if (!causes.isEmpty()) {
        return new SwitchDecision(mode, changed, ConfigSection.labels(causes) + " changed");
      }
    }
    if (closeConnections) {
      return new SwitchDecision(SwitchMode.HANDOVER, changed, "the restart closes all connections");
    }
    return new SwitchDecision(SwitchMode.IN_PLACE, changed, "");
  }

  /** Tells the operator what changes, and why clients must reconnect if they must. */
  public String message() {
    var change =
        changedSections.isEmpty()
            ? "Restarted."
            : "Changed " + ConfigSection.labels(changedSections) + ".";
    if (mode == SwitchMode.IN_PLACE) {
      return change;
    }
    return change + " Clients must reconnect because " + reason + ".";
  }

  /**
   * Returns what the next generation means for the open connections.
   *
   * @param restart whether the clients that stay connected get new broker connections
   */
  static Successor successor(SwitchMode mode, String reason, Generation next, boolean restart) {
    if (mode == SwitchMode.IN_PLACE) {
      return new Successor.InPlace(next.connections().context(), restart);
    }
    return new Successor.None(ConnectionImpact.reconnect(reason));
  }
}
