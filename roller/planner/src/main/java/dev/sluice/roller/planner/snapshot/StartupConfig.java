// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.snapshot;

import dev.sluice.roller.planner.config.ConfigChange;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The parts of the configuration that a node will load at its next start and that can make a
 * restart unsafe.
 *
 * @param voterIds the IDs in {@code controller.quorum.voters}; empty if the setting is not managed
 * @param estimatedChanges if the node's current configuration cannot be read, the destructive
 *     changes relative to its running peers
 * @param typeErrors describes each value that Kafka could not parse
 * @param digest a one-way hash of the whole desired configuration; empty if that is unknown
 */
public record StartupConfig(
    Optional<Set<Integer>> voterIds,
    List<ConfigChange> estimatedChanges,
    List<String> typeErrors,
    Optional<String> digest) {
  public static final StartupConfig UNCHANGED =
      new StartupConfig(Optional.empty(), List.of(), List.of(), Optional.empty());
}
