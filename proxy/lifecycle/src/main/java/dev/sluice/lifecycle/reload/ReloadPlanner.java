package dev.sluice.lifecycle.reload;

import dev.sluice.lifecycle.VirtualClusterState;
import dev.sluice.lifecycle.VirtualClusterState.Draining;
import dev.sluice.lifecycle.VirtualClusterState.Failed;
import dev.sluice.lifecycle.VirtualClusterState.Initializing;
import dev.sluice.lifecycle.VirtualClusterState.Serving;
import dev.sluice.lifecycle.VirtualClusterState.StopReason;
import dev.sluice.lifecycle.VirtualClusterState.Stopped;
import dev.sluice.lifecycle.reload.ClusterChange.Added;
import dev.sluice.lifecycle.reload.ClusterChange.Changed;
import dev.sluice.lifecycle.reload.ClusterChange.Removed;
import dev.sluice.lifecycle.reload.ClusterChange.Retried;
import dev.sluice.lifecycle.reload.ClusterChange.Unchanged;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/** Compares the desired configuration with the running virtual clusters. */
public final class ReloadPlanner {

  private final SortedMap<String, RunningCluster> running = new TreeMap<>();
  private final SortedMap<String, RunningCluster> removed = new TreeMap<>();
  private final SortedMap<String, ConfigFingerprint> desired;

  private ReloadPlanner(
      Collection<RunningCluster> clusters, SortedMap<String, ConfigFingerprint> desired) {
    this.desired = desired;
    for (var cluster : clusters) {
      if (!isRemoved(cluster.state())) {
        running.put(cluster.name(), cluster);
        if (!desired.containsKey(cluster.name())) {
          removed.put(cluster.name(), cluster);
        }
      }
    }
  }

  /**
   * Computes the change for each virtual cluster. Never throws.
   *
   * @param clusters all clusters, including stopped ones
   * @param desired the desired configuration by cluster name
   */
  public static ReloadPlan plan(
      Collection<RunningCluster> clusters, SortedMap<String, ConfigFingerprint> desired) {
    return new ReloadPlanner(clusters, desired).buildPlan();
  }

  private ReloadPlan buildPlan() {
    var changes = new TreeMap<String, ClusterChange>();
    removed.keySet().forEach(name -> changes.put(name, new Removed(name)));
    desired.forEach((name, fingerprint) -> changes.put(name, classify(name, fingerprint)));
    return new ReloadPlan(
        new ArrayList<>(changes.values()), warnings(changes), PortDeadlockDetector.detect(changes));
  }

  private ClusterChange classify(String name, ConfigFingerprint fingerprint) {
    var current = Optional.ofNullable(running.get(name));
    if (current.isEmpty()) {
      return new Added(name, portOwners(name, fingerprint), renamedFrom(fingerprint));
    }
    var changedSections = fingerprint.differences(current.get().fingerprint());
    return switch (current.get().state()) {
      case Failed _ when changedSections.isEmpty() ->
          new Retried(name, portOwners(name, fingerprint));
      case Stopped _ when !changedSections.isEmpty() ->
          new Added(name, portOwners(name, fingerprint), Optional.empty());
      case Initializing _, Serving _, Draining _, Failed _, Stopped _ ->
          changedSections.isEmpty()
              ? new Unchanged(name)
              : new Changed(
                  name,
                  changedSections,
                  isServingOrDraining(current.get().state()),
                  portOwners(name, fingerprint));
    };
  }

  private static boolean isServingOrDraining(VirtualClusterState state) {
    return state instanceof Serving || state instanceof Draining;
  }

  /**
   * Returns the other clusters that are about to release an address this one needs. An initializing
   * cluster may not have bound its current addresses, so it needs all of them.
   */
  private SortedSet<String> portOwners(String name, ConfigFingerprint fingerprint) {
    var newAddresses =
        Optional.ofNullable(running.get(name))
            .filter(current -> isServingOrDraining(current.state()))
            .map(current -> fingerprint.bindAddressesNotIn(current.fingerprint()))
            .orElse(fingerprint.bindAddresses());
    var owners = new TreeSet<String>();
    running.forEach(
        (other, cluster) -> {
          if (!other.equals(name)
              && releasedAddresses(cluster).stream()
                  .anyMatch(address -> conflictsWithAny(address, newAddresses))) {
            owners.add(other);
          }
        });
    return owners;
  }

  private static boolean conflictsWithAny(BindAddress address, SortedSet<BindAddress> others) {
    return others.stream().anyMatch(address::conflictsWith);
  }

  /** Returns the addresses a cluster gives up in this reload. */
  private SortedSet<BindAddress> releasedAddresses(RunningCluster cluster) {
    var next = desired.get(cluster.name());
    if (next == null) {
      return cluster.fingerprint().bindAddresses();
    }
    return isListening(cluster)
        ? cluster.fingerprint().bindAddressesNotIn(next)
        : Collections.emptySortedSet();
  }

  private static boolean isListening(RunningCluster cluster) {
    return !(cluster.state() instanceof Failed || cluster.state() instanceof Stopped);
  }

  private Optional<String> renamedFrom(ConfigFingerprint fingerprint) {
    return removed.values().stream()
        .filter(other -> fingerprint.hasSameEndpoints(other.fingerprint()))
        .map(RunningCluster::name)
        .findFirst();
  }

  private static List<String> warnings(Map<String, ClusterChange> changes) {
    var warnings = new ArrayList<String>();
    for (var change : changes.values()) {
      if (change instanceof Added(var name, _, var from) && from.isPresent()) {
        warnings.add(
            "Virtual cluster %s appears to have been renamed to %s. A rename drains and removes the old virtual cluster before starting the new one, so clients cannot connect in between."
                .formatted(from.get(), name));
      }
    }
    return warnings;
  }

  /** Returns whether the cluster is gone. A manually drained cluster is still configured. */
  private static boolean isRemoved(VirtualClusterState state) {
    return state instanceof Stopped(_, var stopReason, _) && stopReason != StopReason.DRAINED;
  }
}
