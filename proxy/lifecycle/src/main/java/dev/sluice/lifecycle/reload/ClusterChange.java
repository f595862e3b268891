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
   * @param aspects the sections that differ; not empty
   * @param beside whether the current generation keeps serving while the next one is prepared
   * @param after the clusters that must first release ports this one needs
   */
  record Changed(String name, Set<ConfigSection> aspects, boolean beside, SortedSet<String> after)
      implements ClusterChange {
    public Changed {
      aspects = Collections.unmodifiableSet(new TreeSet<>(aspects));
      after = Collections.unmodifiableSortedSet(new TreeSet<>(after));
    }
  }

  /**
   * The cluster is new or was stopped.
   *
   * @param after the clusters that must first release ports this one needs
   * @param renamedFrom a removed cluster with the same gateways and upstream addresses
   */
  record Added(String name, SortedSet<String> after, Optional<String> renamedFrom)
      implements ClusterChange {
    public Added {
      after = Collections.unmodifiableSortedSet(new TreeSet<>(after));
    }
  }

  /** The cluster is no longer configured. */
  record Removed(String name) implements ClusterChange {}

  /**
   * The cluster has failed and its configuration is unchanged.
   *
   * @param after the clusters that must first release ports this one needs
   */
  record Retried(String name, SortedSet<String> after) implements ClusterChange {
    public Retried {
      after = Collections.unmodifiableSortedSet(new TreeSet<>(after));
    }
  }

  /** Returns the clusters that must stop or switch before this one can be prepared. */
  default SortedSet<String> waitsFor() {
    return switch (this) {
      case Changed changed -> changed.after();
      case Added added -> added.after();
      case Retried retried -> retried.after();
      case Unchanged _, Removed _ -> Collections.emptySortedSet();
    };
  }

  /** Returns whether a failure of this change aborts an atomic reload. */
  default boolean hasVeto() {
    return this instanceof Changed || this instanceof Added;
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
  default String sentence() {
    return switch (this) {
      case Unchanged _ -> "It runs as configured.";
      case Changed changed -> "It changes in " + labels(changed.aspects()) + ".";
      case Added(_, _, var from) ->
          from.map(old -> "It looks like " + old + " under another name.")
              .orElse("It is newly configured.");
      case Removed _ -> "It is no longer configured.";
      case Retried _ -> "It had failed with this configuration.";
    };
  }

  private static String labels(Set<ConfigSection> aspects) {
    return aspects.stream().map(ConfigSection::label).collect(Collectors.joining(", "));
  }
}
