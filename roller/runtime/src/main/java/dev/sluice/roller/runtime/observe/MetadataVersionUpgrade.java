// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe;

import dev.sluice.roller.runtime.client.MetadataVersion;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import org.apache.kafka.clients.admin.FinalizedVersionRange;

/**
 * An upgrade of {@code metadata.version} that the operator can finalize. Sluice only reports it,
 * because it usually cannot be undone.
 *
 * @param uncheckedNodes the nodes to which Sluice has no access, usually dedicated controllers
 */
record MetadataVersionUpgrade(
    MetadataVersion current, MetadataVersion target, SortedSet<Integer> uncheckedNodes) {

  /**
   * The level that a node knows to be finalized, and the highest level that it supports. An absent
   * feature has level 0, as in Kafka (QuorumFeatures.DISABLED).
   *
   * @param isConfluent whether {@code confluent.metadata.version} is finalized, which Confluent
   *     Server uses in place of {@code metadata.version}
   */
  record NodeLevels(int finalized, int supported, boolean isConfluent) {

    static NodeLevels of(Map<String, FinalizedVersionRange> finalized, int supported) {
      return new NodeLevels(
          levelOf(finalized, MetadataVersion.FEATURE),
          supported,
          levelOf(finalized, "confluent.metadata.version") > 0);
    }

    private static int levelOf(Map<String, FinalizedVersionRange> finalized, String feature) {
      FinalizedVersionRange range = finalized.get(feature);
      return range == null ? 0 : range.maxVersionLevel();
    }
  }

  /** Returns the highest upgrade that all the given nodes support, if there is one. */
  static Optional<MetadataVersionUpgrade> find(
      List<NodeLevels> nodes, SortedSet<Integer> uncheckedNodes) {
    int current = nodes.stream().mapToInt(NodeLevels::finalized).max().orElse(0);
    int target = nodes.stream().mapToInt(NodeLevels::supported).min().orElse(0);
    if (target <= current || nodes.stream().anyMatch(NodeLevels::isConfluent)) {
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
