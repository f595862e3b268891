package dev.sluice.proxy.cluster;

import dev.sluice.lifecycle.DurationFormat;
import dev.sluice.lifecycle.LifecycleEvent;
import dev.sluice.lifecycle.RetryDecision;
import dev.sluice.lifecycle.StartupBarrier;
import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.lifecycle.VirtualClusterLifecycle;
import dev.sluice.lifecycle.VirtualClusterState;
import dev.sluice.lifecycle.VirtualClusterState.Barrier;
import dev.sluice.lifecycle.VirtualClusterState.Draining;
import dev.sluice.lifecycle.VirtualClusterState.Failed;
import dev.sluice.lifecycle.VirtualClusterState.Initializing;
import dev.sluice.lifecycle.VirtualClusterState.Serving;
import dev.sluice.lifecycle.VirtualClusterState.Setup;
import dev.sluice.lifecycle.VirtualClusterState.StopReason;
import dev.sluice.lifecycle.VirtualClusterState.Stopped;
import dev.sluice.proxy.config.ProxyConfig;
import dev.sluice.proxy.config.RoutingSnapshot;
import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.proxy.drain.DrainReport;
import dev.sluice.proxy.listener.ListenerRegistries;
import dev.sluice.proxy.net.ControlExecutor;
import dev.sluice.proxy.net.ProxyContext;
import dev.sluice.proxy.upstream.ClusterIdRegistry;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import io.netty.util.concurrent.PromiseCombiner;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadLocalRandom;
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
  private final ProxyContext network;
  private final ListenerRegistries listenerContext;
  private final Runnable onShutdownComplete;
  private final ClusterIdRegistry clusterIds;
  private final List<LifecycleListener> listeners = new CopyOnWriteArrayList<>();
  private final Map<String, VirtualClusterLifecycle> removedLifecycles = new LinkedHashMap<>();

  /** Copy-on-write. */
  private volatile SequencedMap<String, VirtualCluster> clusters = new LinkedHashMap<>();

  /** Succeeds once all removed virtual clusters have released their resources. */
  private Future<?> removalFuture;

  private @Nullable ReloadHooks reloadHooks;
  private boolean barrierOpened;

  /**
   * Whether this process takes over from another, so that only {@link #openBarrier} admits clients.
   */
  private final boolean takingOver;

  private final CompletableFuture<Boolean> prepared = new CompletableFuture<>();

  /** Set when a shutdown is requested, which precedes its start by the shutdown delay. */
  private volatile @Nullable ShutdownResult shutdownResult;

  private boolean shuttingDown;

  /**
   * Creates the virtual clusters without starting them.
   *
   * @param inherited the routing of the previous process, if this one takes over from it
   * @param onShutdownComplete called during shutdown, possibly more than once, when all clusters
   *     have stopped and released their resources
   */
  public VirtualClusterManager(
      ProxyConfig config,
      ProxyContext network,
      ListenerRegistries listenerContext,
      LifecycleListener listener,
      ClusterIdRegistry clusterIds,
      Optional<List<RoutingSnapshot>> inherited,
      Runnable onShutdownComplete) {
    this.clusterIds = clusterIds;
    this.config = config;
    this.network = network;
    this.listenerContext = listenerContext;
    this.takingOver = inherited.isPresent();
    this.onShutdownComplete = onShutdownComplete;
    this.removalFuture = network.controlExecutor().newSucceededFuture(null);
    listeners.add(new TransitionLogger(name -> cluster(name).orElseThrow().config()));
    listeners.add(listener);

    var initialClusters = new LinkedHashMap<String, VirtualCluster>();
    for (var clusterConfig : config.virtualClusters()) {
      clusterIds.changeWarning(clusterConfig).ifPresent(warning -> LOG.atWarn().log("{}", warning));
      var cluster = createCluster(clusterConfig, currentBarrier());
      inherited.ifPresent(
          routing -> cluster.generations().inherit(new InheritedRouting(clusterConfig, routing)));
      initialClusters.put(clusterConfig.name(), cluster);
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

  public ClusterIdRegistry clusterIds() {
    return clusterIds;
  }

  public List<LifecycleListener> listeners() {
    return listeners;
  }

  /** Registers the reload hooks. Call once, from the constructing thread, before {@link #start}. */
  public void registerReloadHooks(ReloadHooks hooks) {
    reloadHooks = hooks;
    listeners.add(hooks);
  }

  private ReloadHooks reloadHooks() {
    return Objects.requireNonNull(reloadHooks, "reloadHooks");
  }

  /** Returns the cause of the shutdown, if one has been requested. */
  public Optional<ShutdownResult> shutdownResult() {
    return Optional.ofNullable(shutdownResult);
  }

  /** Returns whether the shutdown delay has passed. Use only on the control thread. */
  public boolean isShuttingDown() {
    return shuttingDown;
  }

  public void start() {
    clusters.values().forEach(VirtualCluster::start);
    if (takingOver) {
      maybeCompleteStartupOrShutdown(); // There may be no virtual clusters.
    }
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

  /** Opens a virtual cluster's barrier, unless the startup barrier is still closed. */
  public TransitionResult admit(VirtualCluster cluster) {
    return barrierOpened
        ? cluster.handle(new LifecycleEvent.ConnectionsAllowed())
        : new TransitionResult.Ignored(cluster.lifecycle().reason());
  }

  private VirtualCluster createCluster(VirtualClusterConfig clusterConfig, Barrier barrier) {
    var now = network.clock().instant();
    var previous = removedLifecycles.remove(clusterConfig.name());
    var initial =
        previous == null
            ? VirtualClusterLifecycle.start(clusterConfig.name(), barrier, now)
            : previous.restart(barrier, now);
    return new VirtualCluster(
        clusterConfig,
        initial,
        config,
        network,
        listenerContext,
        clusterIds,
        this::decideRetry,
        new ClusterListener());
  }

  private Barrier currentBarrier() {
    if (barrierOpened) {
      return Barrier.OPEN;
    }
    return takingOver ? Barrier.CLOSED : StartupBarrier.initialState(config.onFailure().serve());
  }

  /** Adds a virtual cluster, or starts a stopped one of the same name. */
  public TransitionResult add(VirtualClusterConfig clusterConfig) {
    return add(clusterConfig, currentBarrier());
  }

  /** Adds or starts a virtual cluster with the given barrier, which {@link #admit} opens. */
  public TransitionResult add(VirtualClusterConfig clusterConfig, Barrier barrier) {
    if (shuttingDown) {
      return CommandRejections.shuttingDown();
    }
    var existing = clusters.get(clusterConfig.name());
    if (existing != null) {
      return existing.startAgain(clusterConfig, barrier);
    }
    var added = createCluster(clusterConfig, barrier);
    added.markStartedLater();
    var updated = new LinkedHashMap<>(clusters);
    updated.put(clusterConfig.name(), added);
    clusters = updated;
    notifyListeners(clusterConfig.name(), listener -> listener.onAdded(clusterConfig.name()));
    // A removed cluster may still hold one of the ports.
    removalFuture.addListener(_ -> added.start());
    return added.initialTransition();
  }

  /** Drains a virtual cluster and removes it once it has stopped. */
  public TransitionResult remove(VirtualCluster cluster) {
    var result = cluster.handle(new LifecycleEvent.RemovalRequested(drainDeadline(cluster)));
    if (cluster.state() instanceof Stopped) {
      deregister(cluster);
    }
    return result;
  }

  /** Returns the deadline of a drain that starts now. */
  public Instant drainDeadline(VirtualCluster cluster) {
    return network.clock().instant().plus(cluster.config().drainTimeout());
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
    var combiner = new PromiseCombiner(network.controlExecutor());
    combiner.add(removalFuture);
    combiner.add(cluster.whenReleased());
    Promise<Void> allReleased = network.controlExecutor().newPromise();
    combiner.finish(allReleased);
    removalFuture = allReleased;
    cluster.removeMetrics();
    notifyListeners(name, listener -> listener.onRemoved(name));
  }

  private RetryDecision decideRetry(int attempt, Instant failedAt) {
    return config
        .onFailure()
        .decideRetry(attempt, failedAt, ThreadLocalRandom.current().nextDouble());
  }

  private final class ClusterListener implements VirtualCluster.Listener {

    @Override
    public void onTransition(
        VirtualClusterLifecycle before, VirtualClusterLifecycle after, TransitionResult result) {
      notifyListeners(after.name(), listener -> listener.onTransition(before, after, result));
      if (!(result instanceof TransitionResult.Ignored
          || result instanceof TransitionResult.Rejected)) {
        var decision = config.onFailure().evaluate(result);
        // Deferred so that the actions of this transition run first.
        network.controlExecutor().execute(() -> afterTransition(after, decision));
      }
    }

    @Override
    public void onRetryDue(VirtualCluster cluster, Instant dueAt) {
      reloadHooks().onRetryDue(cluster, dueAt);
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

  private void afterTransition(
      VirtualClusterLifecycle after, VirtualClusterFailurePolicy.FailureOutcome decision) {
    if (after.state() instanceof Stopped(_, var stopReason, _)
        && stopReason == StopReason.REMOVED) {
      cluster(after.name())
          .filter(cluster -> cluster.lifecycle().equals(after))
          .ifPresent(this::deregister);
    }
    if (takingOver && !barrierOpened && after.state() instanceof Failed) {
      // The previous process keeps serving, so the failure policy does not apply.
      prepared.completeExceptionally(
          new IllegalStateException(
              "Virtual cluster " + after.name() + " has failed: " + after.reason().message()));
      return;
    }
    if (reloadHooks().isRollingBack(after.name())) {
      maybeCompleteStartupOrShutdown();
      return;
    }
    if (after.state() instanceof Failed failed && !decision.escalations().isEmpty()) {
      notifyListeners(after.name(), listener -> listener.onFailed(after, failed));
    }
    if (decision.shutdownRequired()) {
      var reason =
          "Virtual cluster "
              + after.name()
              + " has failed, which stops the proxy because proxy.onVirtualClusterFailure.serve is 'none' (use 'remaining' to keep it running): ";
      requestShutdown(
          new ShutdownResult(true, reason + decision.cause(), 0), config.shutdown().delay());
    }
    maybeCompleteStartupOrShutdown();
  }

  private void maybeCompleteStartupOrShutdown() {
    var states = clusters.values().stream().map(VirtualCluster::state).toList();
    if (shuttingDown) {
      if (states.stream().allMatch(VirtualClusterState.Stopped.class::isInstance)) {
        completeShutdownWhenReleased();
      }
    } else if (!barrierOpened && StartupBarrier.canOpen(states)) {
      if (takingOver) {
        prepared.complete(true);
      } else {
        openBarrier();
      }
    }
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
    if (delay.isZero() || !mayHaveClients()) {
      shutdown();
    } else if (first) {
      LOG.atInfo()
          .addKeyValue("reason", result.reason())
          .log(
              "Reporting unready and serving for another {} (shutdown.delay) before shutting down",
              DurationFormat.format(delay));
      var _ =
          network
              .controlExecutor()
              .schedule(
                  () -> ControlExecutor.runGuarded(this::shutdown),
                  delay.toMillis(),
                  TimeUnit.MILLISECONDS);
    }
  }

  private boolean mayHaveClients() {
    return clusters.values().stream()
        .anyMatch(
            cluster ->
                switch (cluster.state()) {
                  case Serving _, Draining _ -> true;
                  case Initializing initializing -> !(initializing.setup() instanceof Setup.Fresh);
                  case Failed _, Stopped _ -> false;
                });
  }

  private void shutdown() {
    if (shuttingDown) {
      return;
    }
    shuttingDown = true;
    prepared.completeExceptionally(new IllegalStateException("This process was asked to stop."));
    listenerContext.sockets().closeUnusedInherited();
    LOG.atInfo()
        .addKeyValue("reason", shutdownResult().orElseThrow().reason())
        .addKeyValue("shutdownTimeout", DurationFormat.format(config.network().shutdownTimeout()))
        .log("Shutting down");
    reloadHooks().onShutdown();
    var now = network.clock().instant();
    for (var cluster : clusters.values()) {
      var timeout = min(cluster.config().drainTimeout(), config.network().shutdownTimeout());
      cluster.handle(new LifecycleEvent.ShutdownRequested(now.plus(timeout)));
      var _ = cluster.activeDrainReport().thenAccept(report -> report.ifPresent(this::onDrained));
    }
    maybeCompleteStartupOrShutdown();
  }

  private void onDrained(DrainReport report) {
    shutdownResult = shutdownResult().orElseThrow().plusForced(report.forcedConnections());
  }

  private static Duration min(Duration first, Duration second) {
    return first.compareTo(second) < 0 ? first : second;
  }

  private void completeShutdownWhenReleased() {
    var combiner = new PromiseCombiner(network.controlExecutor());
    combiner.add(removalFuture);
    clusters.values().forEach(cluster -> combiner.add((Future<?>) cluster.whenReleased()));
    Promise<Void> allReleased = network.controlExecutor().newPromise();
    combiner.finish(allReleased);
    allReleased.addListener(_ -> onShutdownComplete.run());
  }
}
