package dev.sluice.simulation.reload;

import dev.sluice.lifecycle.LifecycleEvent.DrainRequested;
import dev.sluice.lifecycle.LifecycleEvent.RetryRequested;
import dev.sluice.lifecycle.VirtualClusterState.Barrier;
import dev.sluice.lifecycle.VirtualClusterState.Failed;
import dev.sluice.lifecycle.VirtualClusterState.Fallback;
import dev.sluice.lifecycle.VirtualClusterState.Stopped;
import dev.sluice.lifecycle.listener.ListenerSet;
import dev.sluice.lifecycle.reload.ConfigFingerprint;
import dev.sluice.lifecycle.reload.ReloadMode;
import dev.sluice.lifecycle.reload.ReloadPolicy;
import dev.sluice.lifecycle.reload.ReloadStrategy;
import dev.sluice.simulation.SeededRandom;
import dev.sluice.simulation.Simulation;
import dev.sluice.simulation.Trace;
import dev.sluice.simulation.VirtualTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A seeded simulation of repeated proxy reloads. Throws {@code InvariantViolation} if a check
 * fails.
 */
public final class ReloadSimulation implements Simulation {

  private static final int OPERATION_COUNT = 16;
  private static final Duration SETTLE_TIME = Duration.ofMinutes(1);

  private final VirtualTime time = new VirtualTime();
  private final Trace trace = new Trace();
  private final SeededRandom random;
  private final ConfigGenerator configGenerator;
  private final SimReloadProxy proxy;
  private SortedMap<String, ConfigFingerprint> latestConfig;

  public ReloadSimulation(long seed, ReloadUnderTest logic) {
    random = new SeededRandom(seed);
    configGenerator = new ConfigGenerator(random);
    proxy = new SimReloadProxy(time, random, trace, logic);
    latestConfig = configGenerator.initial();
  }

  /** Runs random operations with faults, usually lets the proxy converge, then shuts down. */
  @Override
  public void run() {
    latestConfig.forEach(
        (name, fingerprint) -> proxy.startCluster(name, Barrier.OPEN, fingerprint));
    int shutdownAt = random.oneIn(4) ? random.between(2, OPERATION_COUNT) : OPERATION_COUNT;
    for (int i = 0; i < shutdownAt; i++) {
      time.runUntil(time.now().plus(random.durationMs(0, 1_500)));
      runRandomOperation();
    }
    if (shutdownAt == OPERATION_COUNT) {
      settle();
    }
    proxy.shutDown();
    time.runUntil(time.now().plus(SETTLE_TIME));
    checkFinalState();
  }

  @Override
  public Trace trace() {
    return trace;
  }

  private void runRandomOperation() {
    switch (random.between(1, 10)) {
      case 1, 2, 3, 4, 5 -> {
        latestConfig = configGenerator.next(latestConfig);
        proxy.submit(latestConfig, randomPolicy());
      }
      case 6, 7 -> proxy.submit(latestConfig, randomPolicy());
      case 8 ->
          randomClusterName()
              .ifPresent(name -> proxy.handleManualCommand(name, new RetryRequested()));
      case 9 ->
          randomClusterName()
              .filter(_ -> random.oneIn(3))
              .ifPresent(
                  name ->
                      proxy.handleManualCommand(
                          name, new DrainRequested(time.now().plusSeconds(1))));
      default -> {}
    }
  }

  private Optional<String> randomClusterName() {
    var names = List.copyOf(proxy.clusters().keySet());
    return names.isEmpty() ? Optional.empty() : Optional.of(random.oneOf(names));
  }

  private ReloadPolicy randomPolicy() {
    return new ReloadPolicy(
        random.oneOf(List.of(ReloadMode.values())),
        random.oneIn(5) ? ReloadStrategy.DRAIN : ReloadStrategy.LEAST_DISRUPTIVE,
        random.oneOf(List.of(Fallback.values())));
  }

  /** Stops injecting faults and checks that reloading the latest configuration applies it. */
  private void settle() {
    proxy.disableFaults();
    time.runUntil(time.now().plus(SETTLE_TIME));
    proxy.clusters().values().forEach(this::checkNoRetryIsLost);
    if (proxy.wouldReject(latestConfig)) {
      // A port swap needs two reloads.
      proxy.submit(new TreeMap<>(), ReloadPolicy.DEFAULT);
      time.runUntil(time.now().plus(SETTLE_TIME));
    }
    proxy.submit(latestConfig, ReloadPolicy.DEFAULT);
    time.runUntil(time.now().plus(SETTLE_TIME));
    ReloadInvariant.EVENTUALLY_CONVERGES.require(
        !proxy.isReloading(), () -> "reload did not complete");
    latestConfig.forEach(
        (name, fingerprint) -> {
          var cluster = Optional.ofNullable(proxy.clusters().get(name));
          ReloadInvariant.EVENTUALLY_CONVERGES.require(
              cluster.filter(candidate -> hasConfig(candidate, fingerprint)).isPresent(),
              () ->
                  name + " is stuck in " + cluster.map(candidate -> candidate.toRunningCluster()));
        });
    ReloadInvariant.EVENTUALLY_CONVERGES.require(
        latestConfig.keySet().containsAll(proxy.servingClusterNames()),
        () -> "serving " + proxy.servingClusterNames() + ", configured " + latestConfig.keySet());
    time.runUntil(time.now().plus(ListenerSet.LINGER_TIMEOUT));
    proxy.clusters().values().forEach(cluster -> cluster.listeners().checkNoneLingers());
  }

  private void checkNoRetryIsLost(SimReloadCluster cluster) {
    boolean overdue =
        cluster.snapshot().state() instanceof Failed failed
            && failed.retryDecision().nextRetry().filter(time.now()::isAfter).isPresent();
    ReloadInvariant.NO_RETRY_IS_LOST.require(
        !overdue,
        () -> cluster.snapshot().name() + " was to be retried: " + cluster.snapshot().state());
  }

  private static boolean hasConfig(SimReloadCluster cluster, ConfigFingerprint fingerprint) {
    return cluster.snapshot().state() instanceof Stopped
        ? cluster.toRunningCluster().fingerprint().equals(fingerprint)
        : cluster.servingConfig().equals(Optional.of(fingerprint));
  }

  private void checkFinalState() {
    proxy.checker().checkAllCompleted();
    for (var cluster : new ArrayList<>(proxy.clusters().values())) {
      ReloadInvariant.RELEASED_ONCE.require(
          cluster.isFullyReleased() && cluster.snapshot().state() instanceof Stopped,
          () -> cluster.snapshot().name() + " ends as " + cluster.snapshot().state());
    }
  }
}
