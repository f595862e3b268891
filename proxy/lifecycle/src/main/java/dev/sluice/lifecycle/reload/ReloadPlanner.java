package dev.sluice.lifecycle.reload;

import dev.sluice.lifecycle.VirtualClusterState;
import dev.sluice.lifecycle.VirtualClusterState.Draining;
import dev.sluice.lifecycle.VirtualClusterState.Ending;
import dev.sluice.lifecycle.VirtualClusterState.Failed;
import dev.sluice.lifecycle.VirtualClusterState.Initializing;
import dev.sluice.lifecycle.VirtualClusterState.Serving;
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
  private final SortedMap<String, RunningCluster> leaving = new TreeMap<>();
  private final SortedMap<String, ConfigFingerprint> asked;

  private ReloadPlanner(
      Collection<RunningCluster> present, SortedMap<String, ConfigFingerprint> asked) {
    this.asked = asked;
    for (var one : present) {
      if (!isForgotten(one.state())) {
        running.put(one.name(), one);
        if (!asked.containsKey(one.name())) {
          leaving.put(one.name(), one);
        }
      }
    }
  }

  /**
   * Computes the change for each virtual cluster. Never throws.
   *
   * @param present all clusters, including stopped ones
   * @param asked the desired configuration by cluster name
   */
  public static ReloadPlan of(
      Collection<RunningCluster> present, SortedMap<String, ConfigFingerprint> asked) {
    return new ReloadPlanner(present, asked).plan();
  }

  private ReloadPlan plan() {
    var changes = new TreeMap<String, ClusterChange>();
    leaving.keySet().forEach(name -> changes.put(name, new Removed(name)));
    asked.forEach((name, blueprint) -> changes.put(name, change(name, blueprint)));
    return new ReloadPlan(
        new ArrayList<>(changes.values()), warnings(changes), PortDeadlockDetector.among(changes));
  }

  private ClusterChange change(String name, ConfigFingerprint wanted) {
    var now = Optional.ofNullable(running.get(name));
    if (now.isEmpty()) {
      return new Added(name, formerOwners(name, wanted), renamedFrom(wanted));
    }
    var aspects = wanted.differences(now.get().blueprint());
    return switch (now.get().state()) {
      case Failed _ when aspects.isEmpty() -> new Retried(name, formerOwners(name, wanted));
      case Stopped _ when !aspects.isEmpty() ->
          new Added(name, formerOwners(name, wanted), Optional.empty());
      case Initializing _, Serving _, Draining _, Failed _, Stopped _ ->
          aspects.isEmpty()
              ? new Unchanged(name)
              : new Changed(name, aspects, isBeside(now.get().state()), formerOwners(name, wanted));
    };
  }

  private static boolean isBeside(VirtualClusterState state) {
    return state instanceof Serving || state instanceof Draining;
  }

  /** Returns the other clusters that are about to release an address this one needs. */
  private SortedSet<String> formerOwners(String name, ConfigFingerprint wanted) {
    var fresh =
        Optional.ofNullable(running.get(name))
            .filter(ReloadPlanner::listens)
            .map(now -> wanted.placesBeyond(now.blueprint()))
            .orElse(wanted.places());
    var owners = new TreeSet<String>();
    running.forEach(
        (other, present) -> {
          if (!other.equals(name) && givenUp(present).stream().anyMatch(one -> meets(one, fresh))) {
            owners.add(other);
          }
        });
    return owners;
  }

  private static boolean meets(BindAddress one, SortedSet<BindAddress> others) {
    return others.stream().anyMatch(one::meets);
  }

  /** Returns the addresses a cluster gives up in this reload. */
  private SortedSet<BindAddress> givenUp(RunningCluster present) {
    var next = asked.get(present.name());
    if (next == null) {
      return present.blueprint().places();
    }
    return listens(present) ? present.blueprint().placesBeyond(next) : Collections.emptySortedSet();
  }

  private static boolean listens(RunningCluster present) {
    return !(present.state() instanceof Failed || present.state() instanceof Stopped);
  }

  private Optional<String> renamedFrom(ConfigFingerprint wanted) {
    return leaving.values().stream()
        .filter(other -> wanted.looksLike(other.blueprint()))
        .map(RunningCluster::name)
        .findFirst();
  }

  private static List<String> warnings(Map<String, ClusterChange> changes) {
    var warnings = new ArrayList<String>();
    for (var change : changes.values()) {
      if (change instanceof Added(var name, _, var from) && from.isPresent()) {
        warnings.add(
            name
                + " looks like "
                + from.get()
                + " under another name. A name is an identity: "
                + from.get()
                + " is drained and removed, and then "
                + name
                + " begins; its clients are served by neither in between.");
      }
    }
    return warnings;
  }

  /** Returns whether the cluster is gone. A manually drained cluster is still configured. */
  private static boolean isForgotten(VirtualClusterState state) {
    return state instanceof Stopped(_, var ending, _) && ending != Ending.DRAINED;
  }
}
