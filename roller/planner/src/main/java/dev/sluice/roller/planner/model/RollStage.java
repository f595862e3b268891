// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.model;

import dev.sluice.roller.planner.change.RestartReason;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;

/**
 * The stages of a roll in order of priority. Unhealthy nodes come first, so that a bad
 * configuration is detected before it affects a healthy node.
 */
public enum RollStage {
  NOT_RUNNING("start stopped nodes"),
  NOT_READY("restart an unready node"),
  RECONFIGURE("update dynamic configs"),
  CONTROLLER("restart a controller"),
  COMBINED("restart a combined node"),
  ACTIVE_CONTROLLER("restart the active controller"),
  BROKER("restart brokers");

  private final String description;

  RollStage(String description) {
    this.description = description;
  }

  public String description() {
    return description;
  }

  /**
   * Describes a batch of this stage, and names the hosts that it reboots or restarts as a whole.
   */
  public String describe(Collection<RequiredAction> actions) {
    Set<String> hosts = new LinkedHashSet<>();
    boolean reboots = false;
    for (RequiredAction action : actions) {
      Optional<RestartReason.HostRestart> host = action.hostRestart();
      if (host.isPresent() && (host.get().reboots() || host.get().nodeIds().size() > 1)) {
        hosts.add(host.get().host());
        reboots |= host.get().reboots();
      }
    }
    if (hosts.isEmpty()) {
      return description;
    }
    String prefix = reboots ? "reboot " : "restart the nodes of ";
    String suffix = this == ACTIVE_CONTROLLER ? " with the active controller" : "";
    return prefix + String.join(", ", hosts) + suffix;
  }

  /** Returns whether the stage restarts nodes that are healthy. */
  public boolean stopsHealthyNodes() {
    return this != NOT_RUNNING && this != NOT_READY && this != RECONFIGURE;
  }
}
