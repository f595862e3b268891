// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.reload;

import dev.sluice.proxy.runtime.cluster.ConfigSection;
import java.util.Locale;
import java.util.Set;

/**
 * The effect of a new configuration on one virtual cluster.
 *
 * @param changedSections the sections that differ; empty unless the kind is {@link Kind#CHANGED}
 * @param portOwners the virtual clusters that must first release ports that this one needs
 */
public record ClusterChange(
    String name, Kind kind, Set<ConfigSection> changedSections, Set<String> portOwners) {

  /** The kinds of change. */
  public enum Kind {
    /** The virtual cluster already has the desired configuration, even if it is stopped. */
    UNCHANGED,
    /** The configuration differs from the one that it runs, failed with or stopped with. */
    CHANGED,
    ADDED,
    REMOVED,
    /** The virtual cluster has failed, and its configuration is unchanged. */
    RETRIED;

    /** Returns the name used in the API and metrics. */
    public String label() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** Describes the change to the operator. */
  String message() {
    return switch (kind) {
      case UNCHANGED -> "No changes.";
      case CHANGED -> "Changed " + ConfigSection.labels(changedSections) + ".";
      case ADDED -> "Added to the configuration.";
      case REMOVED -> "Removed from the configuration.";
      case RETRIED -> "Previously failed with the same configuration.";
    };
  }
}
