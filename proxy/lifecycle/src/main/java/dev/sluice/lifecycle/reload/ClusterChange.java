package dev.sluice.lifecycle.reload;

import java.util.Collections;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** The effect of a new configuration on one virtual cluster. */
public sealed interface ClusterChange {

  String name();

  /** The cluster already has the desired configuration. */
  record Unchanged(String name) implements ClusterChange {}

  /**
   * The configuration differs from the one the cluster runs or failed with.
   *
   * @param changedSections the sections that differ; not empty
   * @param serving whether the current generation keeps serving while the next one is prepared
   * @param portOwners the clusters that must first release ports this one needs
   */
  record Changed(
      String name,
      Set<ConfigSection> changedSections,
      boolean serving,
      SortedSet<String> portOwners)
      implements ClusterChange {
    public Changed {
      changedSections = Collections.unmodifiableSet(new TreeSet<>(changedSections));
      portOwners = Collections.unmodifiableSortedSet(new TreeSet<>(portOwners));
    }
  }

  /**
   * The cluster is new or was stopped.
   *
   * @param portOwners the clusters that must first release ports this one needs
   * @param renamedFrom a removed cluster with the same gateways and upstream addresses
   */
  record Added(String name, SortedSet<String> portOwners, Optional<String> renamedFrom)
      implements ClusterChange {
    public Added {
      portOwners = Collections.unmodifiableSortedSet(new TreeSet<>(portOwners));
    }
  }

  /** The cluster is no longer configured. */
  record Removed(String name) implements ClusterChange {}

  /**
   * The cluster has failed and its configuration is unchanged.
   *
   * @param portOwners the clusters that must first release ports this one needs
   */
  record Retried(String name, SortedSet<String> portOwners) implements ClusterChange {
    public Retried {
      portOwners = Collections.unmodifiableSortedSet(new TreeSet<>(portOwners));
    }
  }

  /** Returns the clusters that must stop or switch before this one can be prepared. */
  default SortedSet<String> dependencies() {
    return switch (this) {
      case Changed changed -> changed.portOwners();
      case Added added -> added.portOwners();
      case Retried retried -> retried.portOwners();
      case Unchanged _, Removed _ -> Collections.emptySortedSet();
    };
  }

  /** Returns the name used in the API and metrics. */
  default String kind() {
    return switch (this) {
      case Unchanged _ -> "unchanged";
      case Changed _ -> "changed";
      case Added _ -> "added";
      case Removed _ -> "removed";
      case Retried _ -> "retried";
    };
  }

  /** Returns a human-readable description. */
  default String message() {
    return switch (this) {
      case Unchanged _ -> "No changes.";
      case Changed changed -> "Changed " + labels(changed.changedSections()) + ".";
      case Added(_, _, var from) ->
          from.map(oldName -> "Possibly renamed from " + oldName + ".")
              .orElse("Added to the configuration.");
      case Removed _ -> "Removed from the configuration.";
      case Retried _ -> "Previously failed with the same configuration.";
    };
  }

  private static String labels(Set<ConfigSection> changedSections) {
    return changedSections.stream()
        .map(ConfigSection::displayName)
        .collect(Collectors.joining(", "));
  }
}
