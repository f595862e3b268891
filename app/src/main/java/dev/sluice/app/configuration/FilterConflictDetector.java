package dev.sluice.app.configuration;

import dev.sluice.proxy.FilterConfig;
import dev.sluice.proxy.VirtualClusterConfig;
import java.util.Collection;
import java.util.Collections;

/** Detects conflicting filters on virtual clusters that share a target cluster. */
final class FilterConflictDetector {

  private FilterConflictDetector() {}

  /**
   * Reports conflicts with previously parsed virtual clusters. Cluster IDs are not known yet, so a
   * common bootstrap server is taken to mean the same target.
   */
  static void report(
      ConfigNode entry, VirtualClusterConfig spec, Collection<VirtualClusterConfig> before) {
    if (spec.filters().isEmpty()) {
      return;
    }
    for (var other : before) {
      if (!Collections.disjoint(spec.bootstrapServers(), other.bootstrapServers())) {
        report(entry, spec, other);
      }
    }
  }

  private static void report(
      ConfigNode entry, VirtualClusterConfig spec, VirtualClusterConfig other) {
    for (var mine : spec.filters()) {
      for (var theirs : other.filters()) {
        if (isSameType(mine, theirs) && !mine.name().equals(theirs.name())) {
          mine.factory()
              .clash(mine.settings(), theirs.settings())
              .ifPresent(
                  why ->
                      entry.error(
                          "expected filters that go together before one Kafka cluster, found '%s' of"
                                  .formatted(mine.name())
                              + " virtual cluster %s and '%s' of virtual cluster %s: %s"
                                  .formatted(spec.name(), theirs.name(), other.name(), why)));
        }
      }
    }
  }

  private static boolean isSameType(FilterConfig one, FilterConfig other) {
    return one.factory().getClass() == other.factory().getClass();
  }
}
