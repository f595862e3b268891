package dev.sluice.lifecycle.reload;

import dev.sluice.lifecycle.InitializationFailure;
import dev.sluice.lifecycle.RetryDecision;
import dev.sluice.lifecycle.VirtualClusterState;
import dev.sluice.lifecycle.VirtualClusterState.Barrier;
import dev.sluice.lifecycle.VirtualClusterState.DrainPurpose;
import dev.sluice.lifecycle.VirtualClusterState.Draining;
import dev.sluice.lifecycle.VirtualClusterState.Failed;
import dev.sluice.lifecycle.VirtualClusterState.Fallback;
import dev.sluice.lifecycle.VirtualClusterState.GenerationChange;
import dev.sluice.lifecycle.VirtualClusterState.Initializing;
import dev.sluice.lifecycle.VirtualClusterState.Serving;
import dev.sluice.lifecycle.VirtualClusterState.Setup;
import dev.sluice.lifecycle.VirtualClusterState.StopReason;
import dev.sluice.lifecycle.VirtualClusterState.Stopped;
import dev.sluice.lifecycle.reload.ClusterChange.Added;
import dev.sluice.lifecycle.reload.ClusterChange.Changed;
import dev.sluice.lifecycle.reload.ClusterChange.Removed;
import dev.sluice.lifecycle.reload.ClusterChange.Retried;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** States, changes and plans for reload tests. */
final class ReloadPlanFixtures {

  static final Instant NOON = Instant.parse("2026-01-01T12:00:00Z");
  static final VirtualClusterState SERVING = new Serving(3, GenerationChange.NONE);
  static final VirtualClusterState INITIALIZING =
      new Initializing(1, 1, new Setup.Fresh(), Barrier.OPEN);
  static final VirtualClusterState DRAINING = new Draining(3, new DrainPurpose.Manual(), NOON);
  static final VirtualClusterState FAILED =
      new Failed(
          new InitializationFailure(NOON, 3, 1, "port_busy", "Port 9192 is taken."),
          new RetryDecision.Exhausted(),
          Barrier.OPEN);
  static final VirtualClusterState DRAINED = new Stopped(3, StopReason.DRAINED, Optional.empty());
  static final VirtualClusterState REMOVED = new Stopped(3, StopReason.REMOVED, Optional.empty());

  static final ReloadPolicy ATOMIC =
      new ReloadPolicy(ReloadMode.ATOMIC, ReloadStrategy.LEAST_DISRUPTIVE, Fallback.ROLL_BACK);
  static final ReloadPolicy KEEP_NEW =
      new ReloadPolicy(ReloadMode.BEST_EFFORT, ReloadStrategy.LEAST_DISRUPTIVE, Fallback.KEEP_NEW);

  private ReloadPlanFixtures() {}

  static ConfigFingerprint fingerprint(String limits, String upstream, int port) {
    return new ConfigFingerprint(
        Map.of(
            ConfigSection.LIMITS, limits,
            ConfigSection.UPSTREAM_ADDRESSES, upstream,
            ConfigSection.GATEWAYS, "localhost:" + port),
        new TreeSet<>(Set.of(new BindAddress("", port))));
  }

  static Changed changed(String name, ConfigSection... changedSections) {
    return new Changed(name, Set.of(changedSections), true, new TreeSet<>());
  }

  static Changed changedAfter(String name, String portOwner) {
    return new Changed(
        name, Set.of(ConfigSection.GATEWAYS), true, new TreeSet<>(Set.of(portOwner)));
  }

  static Changed notServing(String name) {
    return new Changed(name, Set.of(ConfigSection.LIMITS), false, new TreeSet<>());
  }

  static Added added(String name) {
    return new Added(name, new TreeSet<>(), Optional.empty());
  }

  static Added renamed(String from, String to) {
    return new Added(to, new TreeSet<>(Set.of(from)), Optional.of(from));
  }

  static Removed removed(String name) {
    return new Removed(name);
  }

  static Retried retried(String name) {
    return new Retried(name, new TreeSet<>());
  }

  static ReloadPlan plan(ClusterChange... changes) {
    return new ReloadPlan(List.of(changes), List.of(), Optional.empty());
  }
}
