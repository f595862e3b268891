// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.lifecycle;

import dev.sluice.proxy.lifecycle.LifecycleEvent.ConfigurationAccepted;
import dev.sluice.proxy.lifecycle.LifecycleEvent.RemovalRequested;
import dev.sluice.proxy.lifecycle.LifecycleEvent.StartRequested;
import dev.sluice.proxy.lifecycle.LifecycleEvent.SwitchRequested;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Failed;
import dev.sluice.proxy.lifecycle.VirtualClusterState.GenerationChange;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Serving;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Setup;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Stopped;
import dev.sluice.proxy.lifecycle.VirtualClusterState.SwitchMode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Simulates reloads by preparing the affected clusters, committing each and awaiting completion.
 */
final class SimReloader {

  private static final Duration POLL_INTERVAL = Duration.ofMillis(120);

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

    simulation.time().schedule(POLL_INTERVAL, this::awaitPrepared);
  }

  private void applyRandomChange(SimVirtualCluster cluster) {
    if (cluster.state() instanceof Stopped stopped) {
      simulation.restart(cluster, new Setup.Tentative(stopped.stopReason()));
      return;
    }
    if (simulation.random().oneIn(6)) {
      cluster.handle(new RemovalRequested(simulation.drainDeadline()));
      return;
    }
    if (cluster.state() instanceof Failed && simulation.random().oneIn(2)) {
      cluster.handle(new StartRequested());
      return;
    }
    int generation = cluster.snapshot().nextGeneration();
    cluster.handle(new ConfigurationAccepted(generation));
    targets.add(new Target(cluster, generation));
  }

  private void awaitPrepared() {
    if (targets.stream().anyMatch(SimReloader::isPreparing)) {
      simulation.time().schedule(POLL_INTERVAL, this::awaitPrepared);
      return;
    }
    for (var target : targets) {
      // A request for a generation that is not ready is stale.
      if (isReady(target) || simulation.random().oneIn(3)) {
        target.cluster.handle(switchRequested(target));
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
        simulation.drainDeadline(),
        /* restart= */ target.generation % 3 == 0,
        "Simulated.");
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
