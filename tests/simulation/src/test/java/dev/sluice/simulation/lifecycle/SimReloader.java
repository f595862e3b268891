package dev.sluice.simulation.lifecycle;

import dev.sluice.lifecycle.LifecycleEvent.ConfigurationAccepted;
import dev.sluice.lifecycle.LifecycleEvent.ReloadCancelled;
import dev.sluice.lifecycle.LifecycleEvent.RemovalRequested;
import dev.sluice.lifecycle.LifecycleEvent.RetryRequested;
import dev.sluice.lifecycle.LifecycleEvent.SwitchRequested;
import dev.sluice.lifecycle.VirtualClusterState.Failed;
import dev.sluice.lifecycle.VirtualClusterState.Fallback;
import dev.sluice.lifecycle.VirtualClusterState.GenerationChange;
import dev.sluice.lifecycle.VirtualClusterState.Serving;
import dev.sluice.lifecycle.VirtualClusterState.Stopped;
import dev.sluice.lifecycle.VirtualClusterState.SwitchMode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Simulates reloads by preparing all affected clusters, switching them and awaiting completion. */
final class SimReloader {

  private static final Duration POLL_INTERVAL = Duration.ofMillis(120);
  private static final List<Fallback> FALLBACKS = List.of(Fallback.values());
  private static final List<SwitchMode> MODES = List.of(SwitchMode.values());

  private record Target(SimVirtualCluster cluster, int generation) {}

  private final LifecycleSimulation simulation;
  private final List<Target> targets = new ArrayList<>();
  private boolean running;

  SimReloader(LifecycleSimulation simulation) {
    this.simulation = simulation;
  }

  boolean isRunning() {
    return running;
  }

  /** Reloads a random subset of the clusters unless a reload is running. */
  void reload() {
    if (running) {
      return;
    }
    running = true;
    targets.clear();
    for (var cluster : List.copyOf(simulation.clusters())) {
      if (simulation.random().oneIn(2)) {
        applyRandomChange(cluster);
      }
    }
    boolean atomic = simulation.random().oneIn(3);
    simulation.time().schedule(POLL_INTERVAL, () -> awaitPrepared(atomic));
  }

  private void applyRandomChange(SimVirtualCluster cluster) {
    if (cluster.state() instanceof Stopped) {
      simulation.restart(cluster);
      return;
    }
    if (simulation.random().oneIn(6)) {
      cluster.handle(new RemovalRequested(simulation.drainDeadline()));
      return;
    }
    if (cluster.state() instanceof Failed && simulation.random().oneIn(2)) {
      cluster.handle(new RetryRequested());
      return;
    }
    int generation = cluster.snapshot().nextGeneration();
    cluster.handle(new ConfigurationAccepted(generation));
    targets.add(new Target(cluster, generation));
  }

  private void awaitPrepared(boolean atomic) {
    if (targets.stream().anyMatch(SimReloader::isPreparing)) {
      simulation.time().schedule(POLL_INTERVAL, () -> awaitPrepared(atomic));
      return;
    }
    boolean cancelled =
        atomic
            && targets.stream()
                .anyMatch(target -> target.cluster.state() instanceof Serving && !isReady(target));
    for (var target : targets) {
      if (isReady(target)) {
        target.cluster.handle(
            cancelled ? new ReloadCancelled(target.generation) : switchRequested(target));
      } else if (simulation.random().oneIn(3)) {
        target.cluster.handle(switchRequested(target)); // Simulates a stale request.
      }
    }
    awaitCompletion();
  }

  private void awaitCompletion() {
    if (targets.stream().anyMatch(target -> target.cluster.state().isReloading())) {
      simulation.time().schedule(POLL_INTERVAL, this::awaitCompletion);
      return;
    }
    running = false;
  }

  private SwitchRequested switchRequested(Target target) {
    return new SwitchRequested(
        target.generation,
        simulation.random().oneOf(MODES),
        simulation.random().oneOf(FALLBACKS),
        simulation.drainDeadline(),
        /* restart= */ target.generation % 3 == 0);
  }

  private static boolean isPreparing(Target target) {
    return target.cluster.state() instanceof Serving serving
        && serving.change().equals(new GenerationChange.Preparing(target.generation));
  }

  private static boolean isReady(Target target) {
    return target.cluster.state() instanceof Serving serving
        && serving.change().equals(new GenerationChange.Ready(target.generation));
  }
}
