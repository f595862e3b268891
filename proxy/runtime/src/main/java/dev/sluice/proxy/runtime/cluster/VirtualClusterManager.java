// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.cluster;

import dev.sluice.proxy.lifecycle.DurationFormat;
import dev.sluice.proxy.lifecycle.LifecycleEvent;
import dev.sluice.proxy.lifecycle.StartupBarrier;
import dev.sluice.proxy.lifecycle.TransitionResult;
import dev.sluice.proxy.lifecycle.VirtualClusterLifecycle;
import dev.sluice.proxy.lifecycle.VirtualClusterState;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Barrier;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Draining;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Failed;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Initializing;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Serving;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Setup;
import dev.sluice.proxy.lifecycle.VirtualClusterState.StopReason;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Stopped;
import dev.sluice.proxy.lifecycle.quiesce.DrainCounts;
import dev.sluice.proxy.runtime.config.ProxyConfig;
import dev.sluice.proxy.runtime.config.RoutingSnapshot;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.drain.DrainReport;
import dev.sluice.proxy.runtime.listener.ListenerRegistries;
import dev.sluice.proxy.runtime.net.ProxyContext;
import dev.sluice.proxy.runtime.net.UnexpectedErrors;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Owns the virtual clusters of a proxy and coordinates their startup, failure handling and
 * shutdown.
 *
 * <p>The accessors are thread-safe. All other methods must be called on the control thread.
 */
public final class VirtualClusterManager {

  private static final Logger LOG = LoggerFactory.getLogger(VirtualClusterManager.class);

  /** The number of removed virtual clusters whose history is kept in case they are added again. */
  private static final int MAX_REMOVED_LIFECYCLES = 1_000;

  private final ProxyConfig config;
  private final ProxyContext proxy;
  private final ListenerRegistries listenerRegistries;
  private final Runnable onShutdownComplete;
  private final ClusterRegistries registries;
  private final List<LifecycleListener> listeners = new ArrayList<>();
  private final Map<String, VirtualClusterLifecycle> removedLifecycles = new LinkedHashMap<>();

  /** Copy-on-write. */
  private volatile SequencedMap<String, VirtualCluster> clusters = new LinkedHashMap<>();

  /** Whether startup has ended. Until then, the {@link StartupBarrier} may hold back clients. */
  private boolean barrierOpened;

  /**
   * Whether this process takes over from another, so that only {@link #openBarrier} admits clients.
   */
  private final boolean takingOver;

  private final Map<String, List<String>> failingClients;

  private final CompletableFuture<Boolean> prepared = new CompletableFuture<>();
  private final CompletableFuture<Boolean> shutdownStarted = new CompletableFuture<>();

  /** Set when a shutdown is requested, which precedes its start by the shutdown delay. */
  private volatile @Nullable ShutdownResult shutdownResult;

  /**
   * Creates the virtual clusters without starting them.
   *
   * @param inherited the routing of the previous process, if this one takes over from it
   * @param drained the virtual clusters that were drained in that process, and stay so
   * @param failingClients the clients the previous process cannot serve, by virtual cluster
   * @param onShutdownComplete called during shutdown, possibly more than once, when all clusters
   *     have stopped and released their resources
   */
  public VirtualClusterManager(
      ProxyConfig config,
      ProxyContext proxy,
      ListenerRegistries listenerRegistries,
      List<LifecycleListener> lifecycleListeners,
      ClusterRegistries registries,
      Optional<List<RoutingSnapshot>> inherited,
      Set<String> drained,
      Map<String, List<String>> failingClients,
      Runnable onShutdownComplete) {
    this.failingClients = failingClients;
    this.registries = registries;
    this.config = config;
    this.proxy = proxy;
    this.listenerRegistries = listenerRegistries;
    this.takingOver = inherited.isPresent();
    this.onShutdownComplete = onShutdownComplete;

    listeners.add(new TransitionLogger(name -> cluster(name).orElseThrow().config()));
    listeners.addAll(lifecycleListeners);

    var initialClusters = new LinkedHashMap<String, VirtualCluster>();
    for (var clusterConfig : config.virtualClusters()) {
      var warning = registries.clusterIds().findClusterChangeWarning(clusterConfig);
      warning.ifPresent(text -> LOG.atWarn().log("{}", text));
      var name = clusterConfig.name();
      var lifecycle =
          drained.contains(name)
              ? VirtualClusterLifecycle.drained(name, proxy.clock().instant())
              : newLifecycle(name, Setup.FRESH).snapshot();
      var cluster = createCluster(clusterConfig, lifecycle);
      if (inherited.isPresent()) {
        cluster.generations().inherit(new InheritedRouting(clusterConfig, inherited.get()));
      }
      initialClusters.put(name, cluster);
    }
    clusters = initialClusters;
  }

  /** Returns the virtual clusters in configuration order. */
  public SequencedMap<String, VirtualCluster> clusters() {
    return Collections.unmodifiableSequencedMap(clusters);
  }

  public Optional<VirtualCluster> cluster(String name) {
    return Optional.ofNullable(clusters.get(name));
  }

  public ClusterRegistries registries() {
    return registries;
  }

  /** Returns a stage that completes when a shutdown starts, before the virtual clusters drain. */
  public CompletionStage<?> whenShuttingDown() {
    return shutdownStarted;
  }

  /** Returns the cause of the shutdown, if one has been requested. */
  public Optional<ShutdownResult> shutdownResult() {
    return Optional.ofNullable(shutdownResult);
  }

  /** Returns whether the shutdown delay has passed. Use only on the control thread. */
  public boolean isShuttingDown() {
    return shutdownStarted.isDone();
  }

  /** Starts all virtual clusters, except those that were drained in the previous process. */
  public void start() {
    for (var cluster : clusters.values()) {
      if (!(cluster.state() instanceof Stopped)) {
        cluster.initialize(/* startedLater= */ false, initialPreviousConfig(cluster.config()));
      }
    }
    if (takingOver) {
      maybeCompleteStartupOrShutdown(); // There may be no virtual clusters.
    }
  }

  private PreviousConfig initialPreviousConfig(VirtualClusterConfig cluster) {
    if (takingOver) {
      // Treat every setting as new, so that all logins are tested before this process replaces the
      // old one. A login may fail only if it also fails in the old process.
      return new PreviousConfig(
          Optional.empty(), failingClients.getOrDefault(cluster.name(), List.of()));
    }
    // No setting counts as new, so that one rejected login cannot keep the process from starting.
    return PreviousConfig.of(cluster);
  }

  /**
   * In a take-over, completes once all virtual clusters wait for {@link #openBarrier}. Fails if one
   * of them fails or a shutdown starts.
   */
  public CompletionStage<?> whenPrepared() {
    return prepared;
  }

  /** Lets all virtual clusters accept connections. */
  public void openBarrier() {
    barrierOpened = true;
    clusters.values().forEach(cluster -> cluster.handle(new LifecycleEvent.ConnectionsAllowed()));
  }

  /** Starts a lifecycle. If the name was removed earlier, the lifecycle records how that ended. */
  private VirtualClusterLifecycle.Update newLifecycle(String name, Setup setup) {
    var now = proxy.clock().instant();
    var previous = removedLifecycles.remove(name);
    if (previous != null) {
      return previous.restart(setup, currentBarrier(), now);
    }
    return VirtualClusterLifecycle.start(name, setup, currentBarrier(), now);
  }

  private VirtualCluster createCluster(
      VirtualClusterConfig cluster, VirtualClusterLifecycle initial) {
    return new VirtualCluster(
        cluster, initial, config, proxy, listenerRegistries, registries, this::onTransition);
  }

  /** Returns whether a virtual cluster that starts now may serve without waiting for the others. */
  private Barrier currentBarrier() {
    if (barrierOpened) {
      return Barrier.OPEN;
    }
    return takingOver ? Barrier.CLOSED : StartupBarrier.initialState(config.onFailure().serve());
  }

  /**
   * Adds a virtual cluster, starts a stopped one with this configuration, or retries a failed one.
   *
   * @param setup what happens if an added or stopped virtual cluster cannot start
   */
  public TransitionResult start(VirtualClusterConfig clusterConfig, Setup setup) {
    return start(clusterConfig, setup, PreviousConfig.of(clusterConfig));
  }

  /**
   * Like {@link #start(VirtualClusterConfig, Setup)}, for a virtual cluster that a reload adds.
   *
   * @param previousConfig the configuration that its clients have used so far, such as before a
   *     rename
   */
  public TransitionResult start(
      VirtualClusterConfig clusterConfig, Setup setup, PreviousConfig previousConfig) {
    if (isShuttingDown()) {
      return CommandRejections.shuttingDown();
    }
    var name = clusterConfig.name();
    var existing = clusters.get(name);
    if (existing != null) {
      return existing.start(clusterConfig, setup, currentBarrier());
    }
    var initial = newLifecycle(name, setup);
    var added = createCluster(clusterConfig, initial.snapshot());
    added.initialize(/* startedLater= */ true, previousConfig);
    var updated = new LinkedHashMap<>(clusters);
    updated.put(name, added);
    clusters = updated;
    notifyListeners(name, listener -> listener.onAdded(name));
    return initial.result();
  }

  /** Drains a virtual cluster and removes it once it has stopped. */
  public TransitionResult remove(VirtualCluster cluster) {
    var result = cluster.handle(new LifecycleEvent.RemovalRequested(cluster.drainDeadline()));
    if (cluster.state() instanceof Stopped) {
      deregister(cluster);
    }
    return result;
  }

  /** Moves the named virtual clusters to the front, in the given order. */
  public void reorder(List<String> names) {
    var reordered = new LinkedHashMap<String, VirtualCluster>();
    for (var name : names) {
      cluster(name).ifPresent(cluster -> reordered.put(name, cluster));
    }
    clusters.forEach(reordered::putIfAbsent);
    clusters = reordered;
  }

  private void deregister(VirtualCluster cluster) {
    var name = cluster.lifecycle().name();
    if (!clusters.containsKey(name)) {
      return;
    }
    var remaining = new LinkedHashMap<>(clusters);
    remaining.remove(name);
    clusters = remaining;
    removedLifecycles.put(name, cluster.lifecycle());
    if (removedLifecycles.size() > MAX_REMOVED_LIFECYCLES) {
      removedLifecycles.remove(removedLifecycles.keySet().iterator().next());
    }

    cluster.onRemoved();
    notifyListeners(name, listener -> listener.onRemoved(name));
  }

  private void onTransition(
      VirtualClusterLifecycle before, VirtualClusterLifecycle after, TransitionResult result) {
    notifyListeners(after.name(), listener -> listener.onTransition(before, after, result));
    if (!after.equals(before)) {
      // Deferred so that the actions of this transition run first.
      proxy.controlExecutor().execute(() -> afterTransition(before, after));
    }
  }

  private void notifyListeners(String name, Consumer<LifecycleListener> notification) {
    for (var listener : listeners) {
      try {
        notification.accept(listener);
      } catch (RuntimeException | Error e) {
        LOG.atError()
            .addKeyValue("virtualCluster", name)
            .setCause(e)
            .log("Uncaught exception in lifecycle listener");
      }
    }
  }

  private void afterTransition(VirtualClusterLifecycle before, VirtualClusterLifecycle after) {
    if (after.state() instanceof Stopped(_, var stopReason, _)
        && stopReason == StopReason.REMOVED) {
      var cluster = clusters.get(after.name());
      // A virtual cluster of the same name may have been added since the transition.
      if (cluster != null && cluster.lifecycle().equals(after)) {
        deregister(cluster);
      }
    }
    if (after.state() instanceof Failed failed && !(before.state() instanceof Failed)) {
      onFailed(after, failed);
    }
    maybeCompleteStartupOrShutdown();
  }

  private void onFailed(VirtualClusterLifecycle lifecycle, Failed state) {
    var subject = "Virtual cluster " + lifecycle.name() + " has failed";
    var cause = state.failure().cause();
    if (takingOver && !barrierOpened) {
      // The previous process keeps serving, so the failure policy does not apply.
      prepared.completeExceptionally(new IllegalStateException(subject + ": " + cause));
      return;
    }
    notifyListeners(lifecycle.name(), listener -> listener.onFailed(lifecycle, state));
    if (config.onFailure().requiresShutdown(state)) {
      var reason =
          subject
              + ", which stops the proxy because proxy.onVirtualClusterFailure.serve is 'none' (use 'remaining' to keep it running): ";
      requestShutdown(
          new ShutdownResult(true, reason + cause, DrainCounts.NONE), config.shutdown().delay());
    }
  }

  private void maybeCompleteStartupOrShutdown() {
    if (isShuttingDown()) {
      if (states().stream().allMatch(Stopped.class::isInstance)) {
        completeShutdownWhenReleased();
      }
      return;
    }
    if (barrierOpened || !StartupBarrier.canOpen(states())) {
      return;
    }
    if (takingOver) {
      prepared.complete(true); // The take-over decides when to open the barrier.
    } else {
      openBarrier();
    }
  }

  private List<VirtualClusterState> states() {
    return clusters.values().stream().map(VirtualCluster::state).toList();
  }

  /**
   * Shuts down after a delay, during which all virtual clusters work as usual. The delay is skipped
   * if none of them could have clients. The first request determines the result.
   */
  public void requestShutdown(ShutdownResult result, Duration delay) {
    boolean first = shutdownResult == null;
    if (first) {
      shutdownResult = result;
    }
    if (delay.isZero() || states().stream().noneMatch(VirtualClusterManager::mayHaveClients)) {
      shutdown();
    } else if (first) {
      LOG.atInfo()
          .addKeyValue("reason", result.reason())
          .log(
              "Reporting unready and serving for another {} (shutdown.delay) before shutting down",
              DurationFormat.format(delay));
      var _ =
          proxy.controlExecutor().schedule(this::shutdown, delay.toMillis(), TimeUnit.MILLISECONDS);
    }
  }

  private static boolean mayHaveClients(VirtualClusterState state) {
    return switch (state) {
      case Serving _, Draining _ -> true;
      // After the drain of a reload, clients wait on the open ports for the next generation.
      case Initializing initializing -> initializing.setup() instanceof Setup.AfterDrain;
      case Failed _, Stopped _ -> false;
    };
  }

  private void shutdown() {
    if (!shutdownStarted.complete(true)) {
      return; // The shutdown has already started.
    }
    prepared.completeExceptionally(new IllegalStateException("This process was asked to stop."));
    listenerRegistries.sockets().closeUnusedInherited();
    LOG.atInfo()
        .addKeyValue("reason", shutdownResult().orElseThrow().reason())
        .addKeyValue("shutdownTimeout", DurationFormat.format(config.network().shutdownTimeout()))
        .log("Shutting down");

    var hardLimit = proxy.clock().instant().plus(config.network().shutdownTimeout());
    for (var cluster : clusters.values()) {
      var deadline = Collections.min(List.of(cluster.drainDeadline(), hardLimit));
      cluster.handle(new LifecycleEvent.ShutdownRequested(deadline));
      UnexpectedErrors.watch(
          cluster.activeDrainReport().thenAccept(report -> report.ifPresent(this::onDrained)));
    }
    maybeCompleteStartupOrShutdown();
  }

  private void onDrained(DrainReport report) {
    shutdownResult = shutdownResult().orElseThrow().plus(report.counts());
  }

  private void completeShutdownWhenReleased() {
    var released =
        clusters.values().stream()
            .map(cluster -> cluster.whenReleased().toCompletableFuture())
            .toArray(CompletableFuture<?>[]::new);
    UnexpectedErrors.watch(
        CompletableFuture.allOf(released).whenComplete((_, _) -> onShutdownComplete.run()));
  }
}
