// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe;

import dev.sluice.roller.runtime.client.MetadataVersion;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;

/**
 * An upgrade of {@code metadata.version} that the operator can finalize. Sluice only reports it,
 * because it usually cannot be undone.
 *
 * @param uncheckedNodes the nodes to which Sluice has no access, usually dedicated controllers
 */
record MetadataVersionUpgrade(
    MetadataVersion current, MetadataVersion target, SortedSet<Integer> uncheckedNodes) {

  /** The level that a node knows to be finalized, and the highest level that it supports. */
  record NodeLevels(int finalized, int supported) {}

  /** Returns the highest upgrade that all the given nodes support, if there is one. */
  static Optional<MetadataVersionUpgrade> find(
      List<NodeLevels> nodes, SortedSet<Integer> uncheckedNodes) {
    int current = nodes.stream().mapToInt(NodeLevels::finalized).max().orElse(0);
    int target = nodes.stream().mapToInt(NodeLevels::supported).min().orElse(0);
    if (target <= current) {
      return Optional.empty();
    }
    return Optional.of(
        new MetadataVersionUpgrade(
            new MetadataVersion(current), new MetadataVersion(target), uncheckedNodes));
  }

  String message(String bootstrapServer) {
    String support =
        uncheckedNodes.isEmpty()
            ? "every node supports %s.".formatted(target)
            : "every running broker supports %s. Sluice cannot read the version of nodes %s; check that they were upgraded too."
                .formatted(target, uncheckedNodes);
    return """
        metadata.version is %s, and %s
        When you no longer need to downgrade Kafka, finalize the upgrade:
          kafka-features.sh --bootstrap-server %s upgrade %s"""
        .formatted(current, support, bootstrapServer, target.upgradeOption());
  }
}
