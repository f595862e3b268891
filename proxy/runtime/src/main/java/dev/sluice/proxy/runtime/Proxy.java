// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.sluice.proxy.lifecycle.ProxyState;
import dev.sluice.proxy.lifecycle.TransitionResult;
import dev.sluice.proxy.lifecycle.VirtualClusterLifecycle;
import dev.sluice.proxy.lifecycle.VirtualClusterState;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Setup;
import dev.sluice.proxy.lifecycle.quiesce.DrainCounts;
import dev.sluice.proxy.runtime.cluster.ClusterRegistries;
import dev.sluice.proxy.runtime.cluster.CommandOutcome;
import dev.sluice.proxy.runtime.cluster.CommandRejections;
import dev.sluice.proxy.runtime.cluster.DryRun;
import dev.sluice.proxy.runtime.cluster.DryRunResult;
import dev.sluice.proxy.runtime.cluster.LifecycleListener;
import dev.sluice.proxy.runtime.cluster.RestartMode;
import dev.sluice.proxy.runtime.cluster.ShutdownResult;
import dev.sluice.proxy.runtime.cluster.VirtualCluster;
import dev.sluice.proxy.runtime.cluster.VirtualClusterManager;
import dev.sluice.proxy.runtime.cluster.VirtualClusterStatus;
import dev.sluice.proxy.runtime.config.ProxyConfig;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.connection.ConnectionInfo;
import dev.sluice.proxy.runtime.drain.CloseOperation;
import dev.sluice.proxy.runtime.listener.ListenerRegistries;
import dev.sluice.proxy.runtime.memory.MemoryManager;
import dev.sluice.proxy.runtime.memory.SetupPool;
import dev.sluice.proxy.runtime.metrics.ProxyMetrics;
import dev.sluice.proxy.runtime.metrics.TrafficTotals;
import dev.sluice.proxy.runtime.net.ControlExecutor;
import dev.sluice.proxy.runtime.net.EventLoopWatchdog;
import dev.sluice.proxy.runtime.net.ProxyContext;
import dev.sluice.proxy.runtime.net.Transport;
import dev.sluice.proxy.runtime.reload.ReloadQueue;
import dev.sluice.proxy.runtime.reload.ReloadReport;
import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.EventExecutor;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A running proxy with its virtual clusters. Thread-safe; no method blocks. */
public final class Proxy {

  private static final Logger LOG = LoggerFactory.getLogger(Proxy.class);

  private static final Duration PERIODIC_CHECK_INTERVAL = Duration.ofSeconds(1);

  private static final Duration EVENT_LOOP_SHUTDOWN_TIMEOUT = Duration.ofSeconds(2);

  private final ProxyContext context;
  private final ListenerRegistries listenerRegistries;
  private final EventLoopGroup workerGroup;
  private final ControlExecutor controlExecutor;
  private final EventLoopWatchdog watchdog;
  private final VirtualClusterManager clusterManager;
  private final ReloadQueue reloads;
  private final TakeOverControl takeOver;
  private final Duration shutdownDelay;
  private final CompletableFuture<ShutdownResult> terminationFuture = new CompletableFuture<>();

  private volatile boolean terminating;

  private Proxy(
      ProxyConfig config,
      MeterRegistry registry,
      Clock clock,
      List<LifecycleListener> listeners,
      Optional<TakeOverControl.State> inherited) {
    var transport = Transport.detect();
    this.workerGroup =
        new MultiThreadIoEventLoopGroup(
            config.network().workerThreads(),
            new DefaultThreadFactory("sluice-worker"),
            transport.ioHandlerFactory());
    this.controlExecutor = new ControlExecutor(new DefaultThreadFactory("sluice-control"));
    var executors = new ArrayList<EventExecutor>(List.of(controlExecutor));
    workerGroup.forEach(executors::add);
    this.watchdog = new EventLoopWatchdog(executors);
    this.context =
        new ProxyContext(
            transport,
            workerGroup,
            task -> Thread.ofVirtual().name("tls-task").start(task),
            controlExecutor,
            config.network(),
            registry,
            new ProxyMetrics(registry, config.network()),
            MemoryManager.forJvm(),
            new SetupPool(config.network().maxLoginPorts()),
            clock,
            new AtomicLong()::incrementAndGet);
    this.listenerRegistries = new ListenerRegistries();
    inherited.ifPresent(state -> listenerRegistries.sockets().inherit(state.sockets()));
    var registries = new ClusterRegistries();
    inherited.ifPresent(state -> registries.clusterIds().inherit(state.clusterIds()));
    inherited.ifPresent(state -> registries.crls().inherit(state.crls()));
    this.clusterManager =
        new VirtualClusterManager(
            config,
            context,
            listenerRegistries,
            listeners,
            registries,
            inherited.map(TakeOverControl.State::routing),
            inherited.map(state -> Set.copyOf(state.drained())).orElse(Set.of()),
            inherited.map(TakeOverControl.State::failingClients).orElse(Map.of()),
            this::terminate);
    this.reloads = new ReloadQueue(clusterManager, context);
    this.shutdownDelay = config.shutdown().delay();
    this.takeOver =
        new TakeOverControl(controlExecutor, clusterManager, reloads, listenerRegistries.sockets());

    LOG.atDebug().addKeyValue("transport", transport.name()).log("Proxy created");
  }

  /**
   * Starts all virtual clusters, and returns without waiting for them to serve.
   *
   * @param registry the registry for the data path metrics
   * @param listeners receive all lifecycle events, starting with the first
   * @param inherited in a take-over, the state of the previous process, whose sockets this proxy
   *     then owns; no connection is then accepted before {@link TakeOverControl#startAccepting}
   */
  public static Proxy start(
      ProxyConfig config,
      MeterRegistry registry,
      Clock clock,
      List<LifecycleListener> listeners,
      Optional<TakeOverControl.State> inherited) {
    var proxy = new Proxy(config, registry, clock, listeners, inherited);
    var executor = proxy.controlExecutor;
    executor.execute(proxy.clusterManager::start);
    executor.scheduleAtFixedRate(
        () -> ControlExecutor.runGuarded(proxy::runPeriodicChecks),
        PERIODIC_CHECK_INTERVAL.toMillis(),
        PERIODIC_CHECK_INTERVAL.toMillis(),
        TimeUnit.MILLISECONDS);
    return proxy;
  }

  private void runPeriodicChecks() {
    clusterManager
        .clusters()
        .values()
        .forEach(cluster -> ControlExecutor.runGuarded(cluster::runPeriodicChecks));
    listenerRegistries.sniPorts().logSuppressed();
  }

  // For tests, which stop a reload between its steps and inspect the generations.
  VirtualClusterManager clusterManager() {
    return clusterManager;
  }

  // For tests, which wait for queued tasks instead of sleeping.
  EventLoopGroup workerGroup() {
    return workerGroup;
  }

  // For tests, which must call the cluster manager on the control thread.
  ControlExecutor controlExecutor() {
    return controlExecutor;
  }

  /** Returns the steps of a take-over from or by this proxy. */
  public TakeOverControl takeOver() {
    return takeOver;
  }

  /** Returns the status of all virtual clusters, in configuration order. */
  public List<VirtualClusterStatus> virtualClusters() {
    return clusterManager.clusters().values().stream().map(VirtualCluster::status).toList();
  }

  /** Returns the status of a virtual cluster, or empty if it does not exist. */
  public Optional<VirtualClusterStatus> virtualCluster(String name) {
    return clusterManager.cluster(name).map(VirtualCluster::status);
  }

  /** Reads the traffic meters of all virtual clusters, by name and in configuration order. */
  public SequencedMap<String, TrafficTotals> traffic() {
    var traffic = new LinkedHashMap<String, TrafficTotals>();
    clusterManager.clusters().forEach((name, cluster) -> traffic.put(name, cluster.traffic()));
    return traffic;
  }

  /**
   * Returns a virtual cluster's client connections in no particular order, or empty if it does not
   * exist. Includes those of a previous generation. Runs entirely on the calling thread.
   */
  public Optional<List<ConnectionInfo>> connections(String name) {
    return clusterManager.cluster(name).map(VirtualCluster::connections);
  }

  /**
   * Starts to close connections gracefully, within the virtual cluster's drain timeout. Their
   * clients can reconnect. Allowed during a drain, reload or take-over.
   *
   * @param selector selects the connections, on the control thread
   * @param description what the selected connections have in common, for the log
   * @return empty if the cluster does not exist. The stage fails if the proxy has shut down.
   */
  public Optional<CompletionStage<CloseOperation.Started>> closeConnections(
      String name, Predicate<ConnectionInfo> selector, String description) {
    return clusterManager
        .cluster(name)
        .map(
            cluster ->
                controlExecutor.supply(() -> cluster.closeConnections(selector, description)));
  }

  /** Returns the lifecycle snapshots of all virtual clusters. */
  public List<VirtualClusterLifecycle> lifecycles() {
    return clusterManager.clusters().values().stream().map(VirtualCluster::lifecycle).toList();
  }

  /** Returns the configurations that the virtual clusters run, or have failed or stopped with. */
  public List<VirtualClusterConfig> configs() {
    return clusterManager.clusters().values().stream().map(VirtualCluster::config).toList();
  }

  /** Returns the overall state, derived from the states of the virtual clusters. */
  public ProxyState state() {
    return ProxyState.of(lifecycles());
  }

  /**
   * Starts a stopped virtual cluster with its last configuration, or retries a failed one now. A
   * stopped one that cannot start stays stopped, so the failure policy does not apply.
   *
   * @return the result, which is a rejection in any other state; empty if the cluster does not
   *     exist. The stage fails if the proxy has shut down.
   */
  public Optional<CompletionStage<TransitionResult>> start(String name) {
    var stayDrainedOnFailure = new Setup.Tentative(VirtualClusterState.StopReason.DRAINED);
    return submitCommand(
        name,
        cluster -> completedFuture(clusterManager.start(cluster.config(), stayDrainedOnFailure)));
  }

  /**
   * Starts to drain and stop a virtual cluster. Its lifecycle shows when the drain completes.
   *
   * @return see {@link #start(String)}; rejected during a reload
   */
  public Optional<CompletionStage<TransitionResult>> drain(String name) {
    return submitCommand(name, cluster -> completedFuture(cluster.handle(cluster.drainRequest())));
  }

  /**
   * Replaces a virtual cluster's generation with a new one of the same configuration. The cluster
   * keeps serving, and counts as reloading until the previous generation has no connections.
   *
   * @param mode whether client connections are kept or closed
   * @return as for {@link #start(String)}; rejected if the cluster is reloading or not serving, or
   *     if the preparation fails
   */
  public Optional<CompletionStage<TransitionResult>> restart(String name, RestartMode mode) {
    return submitCommand(name, cluster -> cluster.restart(mode));
  }

  /**
   * Runs a command and waits for the end of the operation that it starts.
   *
   * @param command {@link #drain}, {@link #start} or {@link #restart}
   * @return empty if the cluster does not exist
   */
  public Optional<CompletionStage<CommandOutcome>> runToCompletion(
      String name, Function<String, Optional<CompletionStage<TransitionResult>>> command) {
    // Chained on the control thread, so that no other operation can come between the two steps.
    return clusterManager
        .cluster(name)
        .map(
            cluster ->
                controlExecutor.compose(
                    () -> command.apply(name).orElseThrow().thenCompose(cluster::awaitOutcome)));
  }

  /** Returns what {@link #drain} would do, or empty if the cluster does not exist. */
  public Optional<CompletionStage<DryRunResult>> planDrain(String name) {
    return submitDryRun(name, DryRun::drain);
  }

  /** Returns what {@link #restart} would do, or empty if the cluster does not exist. */
  public Optional<CompletionStage<DryRunResult>> planRestart(String name, RestartMode mode) {
    return submitDryRun(name, dryRun -> dryRun.restart(mode));
  }

  private Optional<CompletionStage<DryRunResult>> submitDryRun(
      String name, Function<DryRun, CompletionStage<DryRunResult>> operation) {
    return submit(
        name,
        cluster -> operation.apply(new DryRun(cluster, context)),
        rejection -> new DryRunResult.Rejected(rejection.reason().message()));
  }

  private Optional<CompletionStage<TransitionResult>> submitCommand(
      String name, Function<VirtualCluster, CompletionStage<TransitionResult>> command) {
    return submit(name, command, rejection -> rejection);
  }

  /** Runs an operator command, or rejects it during a take-over or a reload of the cluster. */
  private <T> Optional<CompletionStage<T>> submit(
      String name,
      Function<VirtualCluster, CompletionStage<T>> command,
      Function<TransitionResult.Rejected, T> onRejected) {
    return clusterManager
        .cluster(name)
        .map(cluster -> controlExecutor.compose(() -> runOrReject(cluster, command, onRejected)));
  }

  private <T> CompletionStage<T> runOrReject(
      VirtualCluster cluster,
      Function<VirtualCluster, CompletionStage<T>> command,
      Function<TransitionResult.Rejected, T> onRejected) {
    if (reloads.isSuspended()) {
      return completedFuture(onRejected.apply(CommandRejections.takeOverInProgress()));
    }
    if (cluster.isReservedForReload()) {
      return completedFuture(onRejected.apply(CommandRejections.reloadInProgress()));
    }
    return command.apply(cluster);
  }

  /**
   * Applies a new configuration. Reloads run one at a time, and a newer request supersedes a
   * waiting one.
   *
   * @param virtualClusters all desired virtual clusters, validated as for {@link ProxyConfig}
   * @return the report, completed on the control thread; fails if the proxy has shut down
   */
  public CompletionStage<ReloadReport> reload(List<VirtualClusterConfig> virtualClusters) {
    return controlExecutor.compose(() -> reloads.submit(virtualClusters));
  }

  /**
   * Loads changed keys, certificates and credentials into the configurations that are running. Each
   * virtual cluster waits only for its own operation in progress, if any.
   *
   * @param digests the current digest of each file; a file that is missing here counts as unchanged
   * @return the report for the virtual clusters whose files have changed; fails if the proxy has
   *     shut down
   */
  public CompletionStage<ReloadReport> renew(Map<Path, String> digests) {
    return controlExecutor.compose(() -> reloads.renew(digests));
  }

  /**
   * Applies the newer CRLs and users files of all virtual clusters without a reload, and closes the
   * connections that they revoke. An invalid file or an older CRL is ignored, and fails the next
   * {@link #renew}.
   */
  public CompletionStage<Void> applyRevocations() {
    return CompletableFuture.runAsync(
        () -> clusterManager.clusters().values().forEach(VirtualCluster::applyRevocations),
        task -> Thread.ofVirtual().name("crl-loader").start(task));
  }

  /** Returns what {@link #reload} would do, without making changes. */
  public CompletionStage<ReloadReport> planReload(List<VirtualClusterConfig> virtualClusters) {
    return controlExecutor.compose(() -> reloads.dryRun(virtualClusters));
  }

  /**
   * Shuts down gracefully. The proxy keeps serving for the configured shutdown delay, and then
   * waits for in-flight requests up to the shutdown timeout. Idempotent.
   *
   * @param reason the reason to log
   */
  public CompletionStage<ShutdownResult> stop(String reason) {
    return stop(reason, shutdownDelay);
  }

  /**
   * Like {@link #stop(String)}, but with the given delay. A delay of zero also ends the delay of an
   * earlier request.
   */
  public CompletionStage<ShutdownResult> stop(String reason, Duration delay) {
    try {
      controlExecutor.execute(
          () ->
              clusterManager.requestShutdown(
                  new ShutdownResult(false, reason, DrainCounts.NONE), delay));
    } catch (RejectedExecutionException _) {
      // The proxy has already shut down.
    }
    return terminationFuture;
  }

  /**
   * Returns a stage that completes when the proxy has shut down, by {@link #stop} or by failure
   * policy.
   */
  public CompletionStage<ShutdownResult> terminationFuture() {
    return terminationFuture;
  }

  /** Returns whether a shutdown has been requested, even if its delay has not passed yet. */
  public boolean isStopping() {
    return clusterManager.shutdownResult().isPresent();
  }

  /** Names the event loops, and the control thread, that have made no progress for that long. */
  public List<String> stuckThreads(Duration timeout) {
    return terminating ? List.of() : watchdog.stuckThreads(timeout);
  }

  private void terminate() {
    if (terminating) {
      return;
    }
    terminating = true;
    workerGroup
        .shutdownGracefully(0, EVENT_LOOP_SHUTDOWN_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
        .addListener(_ -> stopControlThread());
  }

  private void stopControlThread() {
    controlExecutor
        .shutdownGracefully(0, EVENT_LOOP_SHUTDOWN_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
        .addListener(_ -> clusterManager.shutdownResult().ifPresent(this::onTerminated));
  }

  private void onTerminated(ShutdownResult result) {
    LOG.atInfo().addKeyValue("reason", result.reason()).log("Proxy stopped");
    terminationFuture.complete(result);
  }
}
