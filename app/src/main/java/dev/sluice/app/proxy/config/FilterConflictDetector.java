package dev.sluice.app.proxy.config;

import dev.sluice.app.config.ConfigTreeNode;
import dev.sluice.proxy.config.FilterConfig;
import dev.sluice.proxy.config.VirtualClusterConfig;
import java.util.Collection;
import java.util.Collections;

/** Detects conflicting filters on virtual clusters that share a target cluster. */
final class FilterConflictDetector {

  private FilterConflictDetector() {}

  /**
   * Reports conflicts with previously parsed virtual clusters. Cluster IDs are not known yet, so a
   * common bootstrap server is taken to mean the same target.
   */
  static void check(
      ConfigTreeNode section,
      VirtualClusterConfig cluster,
      Collection<VirtualClusterConfig> earlierClusters) {
    if (cluster.filters().isEmpty()) {
      return;
    }
    for (var other : earlierClusters) {
      if (!Collections.disjoint(cluster.bootstrapServers(), other.bootstrapServers())) {
        check(section, cluster, other);
      }
    }
  }

  private static void check(
      ConfigTreeNode section, VirtualClusterConfig cluster, VirtualClusterConfig other) {
    for (var filter : cluster.filters()) {
      for (var otherFilter : other.filters()) {
        if (isSameType(filter, otherFilter) && !filter.name().equals(otherFilter.name())) {
          filter
              .factory()
              .findConflict(filter.settings(), otherFilter.settings())
              .ifPresent(
                  reason ->
                      section.error(
                          "filter '%s' of virtual cluster %s conflicts with filter '%s' of virtual cluster %s on the same target cluster: %s"
                              .formatted(
                                  filter.name(),
                                  cluster.name(),
                                  otherFilter.name(),
                                  other.name(),
                                  reason)));
        }
      }
    }
  }

  private static boolean isSameType(FilterConfig filter, FilterConfig other) {
    return filter.factory().getClass() == other.factory().getClass();
  }
}
