package dev.sluice.app.proxy.config;

import dev.sluice.app.config.ConfigTreeNode;
import dev.sluice.proxy.config.VirtualClusterConfig;
import java.util.Collection;
import java.util.Collections;

/** Detects conflicting filters on virtual clusters that share a target cluster. */
final class FilterConflictDetector {

  private FilterConflictDetector() {}

  /**
   * Reports conflicts with previously parsed virtual clusters. This finds those that the file
   * shows. The proxy checks again with the cluster IDs that the brokers report.
   */
  static void check(
      ConfigTreeNode section,
      VirtualClusterConfig cluster,
      Collection<VirtualClusterConfig> earlierClusters) {

    for (var other : earlierClusters) {
      boolean sameTarget =
          (cluster.clusterId().isPresent() && other.clusterId().isPresent())
              ? cluster.clusterId().equals(other.clusterId())
              : !Collections.disjoint(cluster.bootstrapServers(), other.bootstrapServers());
      if (sameTarget) {
        cluster.findFilterConflict(other, _ -> true).ifPresent(section::error);
      }
    }
  }
}
