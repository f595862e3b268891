// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.lifecycle;

import dev.sluice.proxy.lifecycle.LifecycleEvent.ConfigurationAccepted;
import dev.sluice.proxy.lifecycle.LifecycleEvent.ConnectionsAllowed;
import dev.sluice.proxy.lifecycle.LifecycleEvent.DrainRequested;
import dev.sluice.proxy.lifecycle.LifecycleEvent.ShutdownRequested;
import dev.sluice.proxy.lifecycle.LifecycleEvent.StartRequested;
import dev.sluice.proxy.lifecycle.RetryDecision;
import dev.sluice.proxy.lifecycle.StartupBarrier;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy.Retry;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy.Serve;
import dev.sluice.proxy.lifecycle.VirtualClusterLifecycle;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Barrier;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Failed;
import dev.sluice.proxy.lifecycle.VirtualClusterState.GenerationChange;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Initializing;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Serving;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Setup;
import dev.sluice.proxy.lifecycle.VirtualClusterState.StopReason;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Stopped;
import dev.sluice.simulation.SeededRandom;
import dev.sluice.simulation.Simulation;
import dev.sluice.simulation.Trace;
import dev.sluice.simulation.VirtualTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A seeded, single-threaded simulation of virtual cluster lifecycles. Throws {@code
 * InvariantViolation} if a check fails.
 */
public final class LifecycleSimulation implements Simulation {

  private static final List<String> NAMES = List.of("audit", "billing", "orders", "payments");
  private static final int OPERATION_COUNT = 24;
  private static final Duration SETTLE_TIME = Duration.ofMinutes(10);
  private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(4);

  private final VirtualTime time = new VirtualTime();
  private final Trace trace = new Trace();
  private final List<SimVirtualCluster> clusters = new ArrayList<>();
  private final SimReloader reloader = new SimReloader(this);
  private final LifecycleUnderTest logic;
  private final SeededRandom random;
  private final VirtualClusterFailurePolicy policy;
  private final int failureOdds;
  private boolean faultsEnabled = true;
  private boolean shuttingDown;
  private boolean barrierOpen;
  private boolean wereAllPrepared;

  public LifecycleSimulation(long seed, LifecycleUnderTest logic) {
    this.logic = logic;
    random = new SeededRandom(seed);
    policy = new VirtualClusterFailurePolicy(random.oneOf(List.of(Serve.values())), randomRetry());
    failureOdds = random.between(4, 40);
  }

  /**
   * Runs random operations with faults, lets the clusters converge without faults, then shuts down.
   */
  @Override
  public void run() {
    start();
    for (int i = 0; i < OPERATION_COUNT; i++) {
      time.runUntil(time.now().plus(random.durationMs(0, 2_500)));
      runRandomOperation();
    }
    faultsEnabled = false;
    time.runUntil(time.now().plus(SETTLE_TIME));
    checkSettled();
    if (!shuttingDown) {
      shutDown();
    }
    time.runUntil(time.now().plus(SETTLE_TIME));
    for (var cluster : clusters) {
      LifecycleInvariant.EVENTUALLY_CONVERGES.require(
          cluster.state() instanceof Stopped,
          () -> cluster.snapshot().name() + " ends as " + cluster.state());
    }
  }

  @Override
  public Trace trace() {
    return trace;
  }

  VirtualTime time() {
    return time;
  }

  SeededRandom random() {
    return random;
  }

  LifecycleUnderTest logic() {
    return logic;
  }

  List<SimVirtualCluster> clusters() {
    return clusters;
  }

  int maxRetries() {
    return policy
        .retry()
        .map(
            retry -> retry.maxRetries() == Retry.UNLIMITED ? Integer.MAX_VALUE : retry.maxRetries())
        .orElse(0);
  }

  boolean shouldInjectFault() {
    return faultsEnabled && random.oneIn(failureOdds);
  }

  RetryDecision decideRetry(int attempt) {
    return logic.decideRetry(policy, attempt, time.now(), random.nextDouble());
  }

  Instant drainDeadline() {
    return time.now().plus(random.oneIn(5) ? Duration.ZERO : random.durationMs(1, 6_000));
  }

  /** Checks all clusters and applies the failure policy and the startup barrier. */
  void onTransition(SimVirtualCluster cluster) {
    clusters.forEach(SimVirtualCluster::check);
    wereAllPrepared |= clusters.stream().allMatch(LifecycleSimulation::isPreparedOrStopped);
    if (logic.requiresShutdown(policy, cluster.state()) && !shuttingDown) {
      LifecycleInvariant.SHUTDOWN_ONLY_BY_POLICY.require(
          policy.serve() == Serve.NONE
              && cluster.state() instanceof Failed
              && cluster.checker().isExhausted(),
          () ->
              "down because of "
                  + cluster.snapshot().name()
                  + ", "
                  + cluster.state()
                  + ", under "
                  + policy);
      time.schedule(Duration.ZERO, this::shutDown);
    }
    if (!barrierOpen
        && logic.canOpenBarrier(clusters.stream().map(SimVirtualCluster::state).toList())) {
      barrierOpen = true;
      for (var target : List.copyOf(clusters)) {
        time.schedule(Duration.ZERO, () -> target.handle(new ConnectionsAllowed()));
      }
    }
  }

  void onClientAdmitted() {
    LifecycleInvariant.NO_CLIENTS_BEFORE_BARRIER.require(
        policy.serve() == Serve.REMAINING || wereAllPrepared, () -> "a client is admitted");
  }

  void restart(SimVirtualCluster stopped, Setup setup) {
    if (!shuttingDown) {
      var barrier = barrierOpen ? Barrier.OPEN : StartupBarrier.initialState(policy.serve());
      var next =
          new SimVirtualCluster(this, stopped.snapshot().restart(setup, barrier, time.now()));
      clusters.set(clusters.indexOf(stopped), next);
    }
  }

  private Optional<Retry> randomRetry() {
    return random.oneIn(3)
        ? Optional.empty()
        : Optional.of(
            new Retry(
                random.oneOf(List.of(Retry.UNLIMITED, 1, 2, 3)),
                Duration.ofMillis(500),
                Duration.ofSeconds(4)));
  }

  private void start() {
    int clusterCount = random.between(2, NAMES.size());
    trace.append(policy + ", " + clusterCount + " clusters, one failure in " + failureOdds);
    for (var name : NAMES.subList(0, clusterCount)) {
      clusters.add(
          new SimVirtualCluster(
              this,
              VirtualClusterLifecycle.start(
                  name, Setup.FRESH, StartupBarrier.initialState(policy.serve()), time.now())));
    }
  }

  private void runRandomOperation() {
    var cluster = random.oneOf(clusters);
    switch (random.between(1, 18)) {
      case 1, 2, 3, 4, 5, 6 -> maybeReload();
      case 7, 8, 9 -> cluster.handle(new StartRequested());
      case 10, 11 -> cluster.handle(new DrainRequested(drainDeadline()));
      case 12, 13 -> maybeRestart(cluster);
      case 14 -> {
        if (random.oneIn(6)) {
          shutDown();
        }
      }
      case 15, 16 -> maybeReplaceConfig(cluster);
      default -> {}
    }
  }

  /** Submits a newer configuration while the cluster is still initializing. */
  private static void maybeReplaceConfig(SimVirtualCluster cluster) {
    if (cluster.state() instanceof Initializing) {
      cluster.handle(new ConfigurationAccepted(cluster.snapshot().nextGeneration()));
    }
  }

  private void maybeReload() {
    if (!shuttingDown) {
      reloader.reload();
    }
  }

  private void maybeRestart(SimVirtualCluster cluster) {
    if (cluster.state() instanceof Stopped(_, StopReason stopReason, _)
        && stopReason == StopReason.DRAINED) {
      restart(cluster, Setup.FRESH);
    }
  }

  private void shutDown() {
    shuttingDown = true;
    trace.append(time.now() + " shutdown");
    var limit = time.now().plus(SHUTDOWN_TIMEOUT);
    for (var cluster : List.copyOf(clusters)) {
      var deadline = drainDeadline();
      cluster.handle(new ShutdownRequested(deadline.isBefore(limit) ? deadline : limit));
    }
  }

  private void checkSettled() {
    LifecycleInvariant.EVENTUALLY_CONVERGES.require(
        !reloader.isRunning(),
        () ->
            "reload did not complete: " + clusters.stream().map(SimVirtualCluster::state).toList());
    for (var cluster : clusters) {
      boolean settled =
          switch (cluster.state()) {
            case Serving serving -> serving.change() instanceof GenerationChange.None;
            case Failed _ -> cluster.checker().isExhausted() && policy.serve() == Serve.REMAINING;
            case Stopped _ -> true;
            default -> false;
          };
      LifecycleInvariant.EVENTUALLY_CONVERGES.require(
          settled,
          () -> cluster.snapshot().name() + " is stuck in " + cluster.state() + " under " + policy);
    }
  }

  private static boolean isPreparedOrStopped(SimVirtualCluster cluster) {
    return cluster.state() instanceof Stopped
        || cluster.resources().isComplete(cluster.snapshot().generation());
  }
}
