package dev.sluice.proxy.cluster;

import static dev.sluice.proxy.net.NettyFutures.toStage;

import dev.sluice.lifecycle.InitializationFailure;
import dev.sluice.lifecycle.LifecycleAction;
import dev.sluice.lifecycle.LifecycleEvent;
import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.lifecycle.VirtualClusterLifecycle;
import dev.sluice.lifecycle.VirtualClusterState;
import dev.sluice.lifecycle.VirtualClusterState.Barrier;
import dev.sluice.lifecycle.VirtualClusterState.DrainPurpose;
import dev.sluice.lifecycle.VirtualClusterState.GenerationChange;
import dev.sluice.lifecycle.VirtualClusterState.Serving;
import dev.sluice.lifecycle.VirtualClusterState.Setup;
import dev.sluice.protocol.Endpoint;
import dev.sluice.proxy.config.ConfigHash;
import dev.sluice.proxy.config.InitializationException;
import dev.sluice.proxy.config.LimitType;
import dev.sluice.proxy.config.LimitsConfig;
import dev.sluice.proxy.config.ProxyConfig;
import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.proxy.connection.ClientConnection;
import dev.sluice.proxy.connection.ConnectionInfo;
import dev.sluice.proxy.connection.quiesce.ConnectionImpact;
import dev.sluice.proxy.connection.quiesce.Successor;
import dev.sluice.proxy.drain.CloseOperation;
import dev.sluice.proxy.drain.DrainManager;
import dev.sluice.proxy.drain.DrainOperation;
import dev.sluice.proxy.drain.DrainReport;
import dev.sluice.proxy.listener.ListenerManager;
import dev.sluice.proxy.listener.ListenerRegistries;
import dev.sluice.proxy.login.BrokerLogin;
import dev.sluice.proxy.memory.MemoryBudget;
import dev.sluice.proxy.metrics.BrokerPortMetrics;
import dev.sluice.proxy.metrics.CertificateMetrics;
import dev.sluice.proxy.metrics.DisconnectCause;
import dev.sluice.proxy.metrics.LogRateLimiter;
import dev.sluice.proxy.metrics.TrafficTotals;
import dev.sluice.proxy.metrics.VirtualClusterMetrics;
import dev.sluice.proxy.net.NettyFutures;
import dev.sluice.proxy.net.ProxyContext;
import dev.sluice.proxy.net.VirtualClusterTimers;
import dev.sluice.proxy.tls.FileReference;
import dev.sluice.proxy.upstream.ClusterIdRegistry;
import dev.sluice.proxy.upstream.UpstreamHealthMonitor;
import io.netty.util.concurrent.Future;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the lifecycle state machine of one virtual cluster: passes it events and executes its
 * actions. {@link #reconfigure} is its part of a reload.
 *
 * <p>The accessors for state, configuration and status are thread-safe. All other methods must be
 * called on the control thread.
 */
public final class VirtualCluster {

  private static final Logger LOG = LoggerFactory.getLogger(VirtualCluster.class);

  private static final Duration MEMORY_WARNING_INTERVAL = Duration.ofMinutes(1);

  /** The lifecycle and its configuration, published together. */
  private record Snapshot(
      VirtualClusterLifecycle lifecycle, VirtualClusterConfig config, long configHash) {}

  private record Waiter(
      Predicate<VirtualClusterLifecycle> condition,
      CompletableFuture<VirtualClusterLifecycle> future) {}

  private final ProxyConfig proxyConfig;
  private final ProxyContext proxy;
  private final LifecycleListener listener;
  private final VirtualClusterMetrics metrics;
  private final MemoryBudget memory;
  private final CertificateMetrics certificateMetrics;
  private final BrokerPortMetrics portMetrics;
  private final UpstreamHealthMonitor healthMonitor;
  private final LoginMonitor loginMonitor;
  private final LogRateLimiter<DisconnectCause> logLimiter;
  private final ClusterIdRegistry clusterIds;
  private final ListenerManager listenerManager;
  private final GenerationManager generations;
  private final DrainManager drainManager;
  private final VirtualClusterTimers timers;
  private final List<Waiter> waiters = new ArrayList<>();

  private volatile Snapshot snapshot;
  private volatile boolean startedLater;

  /** The configuration of the newest accepted generation. */
  private VirtualClusterConfig latestConfig;

  /** What the next preparation is compared with, if no generation is serving. */
  private Baseline baseline = Baseline.NONE;

  /** Whether the last commit was that of a restart. */
  private boolean restarting;

  private boolean reserved;
  private Map<Integer, Endpoint> brokersInMetrics = Map.of();
  private long loggedMemoryWaits;
  private Instant nextMemoryWarning = Instant.MIN;

  /**
   * Creates a virtual cluster.
   *
   * @param initial the first state, whose generation {@link #initialize} prepares
   * @param listener receives each transition before its actions are executed
   */
  VirtualCluster(
      VirtualClusterConfig config,
      VirtualClusterLifecycle initial,
      ProxyConfig proxyConfig,
      ProxyContext proxy,
      ListenerRegistries listenerRegistries,
      ClusterRegistries registries,
      LifecycleListener listener) {
    this.proxyConfig = proxyConfig;
    this.proxy = proxy;
    this.listener = listener;
    this.metrics =
        new VirtualClusterMetrics(
            proxy.meterRegistry(), config.name(), this::connectionCount, this::limits);
    this.memory = proxy.memoryManager().register(config.limits().maxMemory());
    metrics.registerMemory(memory);

    this.certificateMetrics = new CertificateMetrics(proxy.meterRegistry(), config.name());
    this.portMetrics = new BrokerPortMetrics(proxy.meterRegistry(), config.name());
    this.healthMonitor = new UpstreamHealthMonitor(config.name(), proxy);
    this.loginMonitor = new LoginMonitor(config.name(), proxy);
    this.listenerManager = new ListenerManager(config.name(), proxy, listenerRegistries);
    var resources =
        GenerationFactory.ClusterResources.create(
            proxy, listenerManager, metrics, memory, registries);
    this.logLimiter = resources.logLimiter();
    this.clusterIds = registries.clusterIds();
    this.generations = new GenerationManager(resources);
    this.drainManager = new DrainManager(config.name(), proxy, metrics);
    this.timers = new VirtualClusterTimers(proxy);
    this.latestConfig = config;
    this.snapshot = new Snapshot(initial, config, ConfigHash.of(config, proxyConfig));
    updateTenantReservation();
  }

  public VirtualClusterLifecycle lifecycle() {
    return snapshot.lifecycle;
  }

  public VirtualClusterState state() {
    return snapshot.lifecycle.state();
  }

  public GenerationManager generations() {
    return generations;
  }

  /** Returns the configuration of the current generation, as it was requested. */
  public VirtualClusterConfig config() {
    return snapshot.config;
  }

  int connectionCount() {
    return generations.connectionCount();
  }

  /** Reads the traffic meters. Thread-safe. */
  public TrafficTotals traffic() {
    return metrics.traffic(connectionCount());
  }

  /** Returns a snapshot of each client connection. Thread-safe. */
  public List<ConnectionInfo> connections() {
    return generations.connections().map(ClientConnection::info).toList();
  }

  /** Starts to close the selected connections gracefully. */
  public CloseOperation.Started closeConnections(
      Predicate<ConnectionInfo> selector, String description) {
    var selected =
        generations.connections().filter(connection -> selector.test(connection.info())).toList();
    if (!selected.isEmpty()) {
      LOG.atInfo()
          .addKeyValue("virtualCluster", lifecycle().name())
          .addKeyValue("connections", selected.size())
          .log(
              "Closing {} with {} at an operator's request",
              selected.size() == 1 ? "the connection" : selected.size() + " connections",
              description);
    }
    return CloseOperation.start(selected, config().drain(), proxy.controlExecutor());
  }

  /** Returns the ports that gateways no longer have, but that still serve clients for a while. */
  public Set<Integer> retiredPorts() {
    return listenerManager.retiredPorts().keySet();
  }

  private LimitsConfig limits() {
    return snapshot.config.limits();
  }

  public VirtualClusterStatus status() {
    var current = snapshot;
    int number = current.lifecycle.generation();
    var generation = generations.find(number);
    return new VirtualClusterStatus(
        current.lifecycle,
        current.config,
        connectionCount(),
        metrics.inFlight(),
        metrics.removedApiRequestCount(),
        drainManager.progress(),
        drainManager.lastReport(),
        generations.advertisedBrokers(number),
        new TreeSet<>(
            generation.map(it -> it.upstream().unmappedNodeIds()).orElseGet(TreeSet::new)),
        new TreeMap<>(generation.map(it -> it.tlsContexts().gatewayContexts()).orElse(Map.of())),
        listenerManager.retiredPorts(),
        healthMonitor.health(),
        generations.discoveryStatus(number),
        generation
            .map(it -> it.logins().all().stream().map(BrokerLogin::status).toList())
            .orElse(List.of()),
        generation.map(it -> it.logins().problems()).orElse(List.of()),
        startedLater,
        generation.isPresent() ? OptionalLong.of(current.configHash) : OptionalLong.empty());
  }

  /**
   * Closes timed-out connections, probes the brokers and logs the counts of suppressed messages.
   */
  public void runPeriodicChecks() {
    generations.checkTimeouts();
    generations.releaseSwitched();
    healthMonitor.poll();
    loginMonitor.poll(
        state() instanceof Serving(int number, _) ? generations.find(number) : Optional.empty());
    generations.find(lifecycle().generation()).ifPresent(Generation::pollBypasses);
    updatePortMetrics();
    maybeLogBackpressure();
    logLimiter.flushSuppressed(
        (cause, count) ->
            LOG.atWarn()
                .addKeyValue("virtualCluster", lifecycle().name())
                .addKeyValue("cause", cause.label())
                .addKeyValue("suppressed", count)
                .log("Closed additional connections that were not logged individually"));
  }

  private void maybeLogBackpressure() {
    long count = metrics.limitReachedCount(LimitType.MAX_MEMORY);
    var now = proxy.clock().instant();
    if (count > loggedMemoryWaits && !now.isBefore(nextMemoryWarning)) {
      LOG.atWarn()
          .addKeyValue("virtualCluster", lifecycle().name())
          .addKeyValue("delaysSinceLastWarning", count - loggedMemoryWaits)
          .log(
              "Slowing down clients to stay within the memory budget of {} MiB. Look for clients that have stopped reading or send large requests, or raise limits.maxMemory.",
              memory.limit() >> 20);
      loggedMemoryWaits = count;
      nextMemoryWarning = now.plus(MEMORY_WARNING_INTERVAL);
    }
  }

  /** Starts probing the brokers of a generation that is prepared but does not serve yet. */
  public void startHealthChecks() {
    generations
        .find(lifecycle().generation())
        .map(Generation::upstream)
        .ifPresent(healthMonitor::start);
  }

  @SuppressWarnings("ReferenceEquality") // The map is replaced when it changes, which is rare.
  private void updatePortMetrics() {
    var brokers =
        generations
            .find(lifecycle().generation())
            .map(it -> it.upstream().brokers().addresses())
            .orElse(Map.of());
    if (brokers == brokersInMetrics) {
      return;
    }
    brokersInMetrics = brokers;
    var advertised = new HashMap<>(generations.advertisedBrokers(lifecycle().generation()));
    config().gateways().stream()
        .filter(gateway -> !gateway.hasAutomaticPorts())
        .forEach(gateway -> advertised.remove(gateway.name()));
    portMetrics.update(advertised);
  }

  /**
   * Prepares the first generation of a new virtual cluster.
   *
   * @param later see {@link VirtualClusterStatus#startedLater}
   */
  void initialize(boolean later, Baseline before) {
    baseline = before;
    startedLater = later;
    prepare(lifecycle().generation(), 1, proxy.controlExecutor().newSucceededFuture(latestConfig));
  }

  /** Starts a stopped virtual cluster with the given configuration, or retries a failed one. */
  TransitionResult start(VirtualClusterConfig config, Setup setup, Barrier barrier) {
    if (!(state() instanceof VirtualClusterState.Stopped)) {
      return handle(new LifecycleEvent.StartRequested());
    }
    baseline = Baseline.of(config);
    startedLater = true;
    latestConfig = config;
    return apply(lifecycle().restart(setup, barrier, proxy.clock().instant()), config);
  }

  /**
   * Replaces the configuration that a virtual cluster without a generation is going to start with.
   */
  public void reconfigureIdle(VirtualClusterConfig config) {
    baseline = Baseline.of(config);
    latestConfig = config;
    snapshot = new Snapshot(lifecycle(), config, ConfigHash.of(config, proxyConfig));
    updateTenantReservation();
  }

  private void updateTenantReservation() {
    if (state() instanceof VirtualClusterState.Stopped(_, var reason, _)
        && reason == VirtualClusterState.StopReason.DRAINED) {
      clusterIds.reserveTenant(config());
    } else if (state() instanceof Serving) {
      clusterIds.releaseTenant(config().name());
    }
  }

  /** Applies newer CRLs and users at once, in any state. Thread-safe and blocking. */
  public void applyRevocations() {
    generations.applyRevocations();
    if (state() instanceof VirtualClusterState.Stopped) {
      TlsContextsFactory.rememberCrls(config(), generations.resources().registries().crls());
    }
  }

  /** Returns the event that starts an operator's drain now. */
  public LifecycleEvent drainRequest() {
    return new LifecycleEvent.DrainRequested(drainDeadline());
  }

  /** Returns the deadline of a drain that starts now. */
  public Instant drainDeadline() {
    return proxy.clock().instant().plus(config().drainTimeout());
  }

  /**
   * Applies a new configuration. A serving virtual cluster keeps serving while the next generation
   * is prepared. One that is initializing or has failed starts over.
   *
   * @return the result of the commit, of the failed preparation or of the new start, or a rejection
   */
  public CompletionStage<TransitionResult> reconfigure(VirtualClusterConfig config) {
    return state() instanceof Serving
        ? replaceGeneration(config, Optional.empty())
        : CompletableFuture.completedFuture(submit(config));
  }

  /** Replaces the serving generation with one of the same configuration, as a reload would. */
  public CompletionStage<TransitionResult> restart(RestartMode mode) {
    var rejection = CommandRejections.findRestartRejection(state());
    return rejection.isPresent()
        ? CompletableFuture.completedFuture(rejection.get())
        : replaceGeneration(config(), Optional.of(mode));
  }

  /** Prepares a generation and then commits it. A failure before the commit changes nothing. */
  private CompletionStage<TransitionResult> replaceGeneration(
      VirtualClusterConfig config, Optional<RestartMode> restart) {
    var submitted = submit(config);
    if (submitted instanceof TransitionResult.Rejected) {
      return CompletableFuture.completedFuture(submitted);
    }
    return awaitState(it -> !(it.state() instanceof Serving(_, GenerationChange.Preparing _)))
        .thenApply(_ -> commit(restart));
  }

  /** Starts to prepare a validated configuration as the next generation. */
  public TransitionResult submit(VirtualClusterConfig config) {
    var accepted = new LifecycleEvent.ConfigurationAccepted(lifecycle().nextGeneration());
    var update = lifecycle().handle(accepted, proxy.clock().instant());
    if (!(update.result() instanceof TransitionResult.Rejected)) {
      baseline = Baseline.of(config());
      latestConfig = config;
    }
    return apply(update);
  }

  private TransitionResult commit(Optional<RestartMode> restart) {
    if (!(state() instanceof Serving(int current, GenerationChange.Ready(int next)))) {
      // The preparation has failed, or a shutdown has cancelled it.
      return new TransitionResult.Updated(state(), List.of(), lifecycle().reason());
    }
    boolean close = restart.equals(Optional.of(RestartMode.CLOSE_CONNECTIONS));
    var decision = SwitchDecision.choose(generations.get(current), generations.get(next), close);
    LOG.atDebug()
        .addKeyValue("virtualCluster", lifecycle().name())
        .addKeyValue("generation", next)
        .addKeyValue("mode", decision.mode())
        .log("Prepared the new configuration: {}", decision.message());
    restarting = restart.isPresent();
    return handle(
        new LifecycleEvent.SwitchRequested(
            next, decision.mode(), drainDeadline(), restart.isPresent(), decision.message()));
  }

  /**
   * Reserves the virtual cluster for a reload, which may first have to wait for ports. Operators'
   * commands are rejected meanwhile, and an automatic retry waits.
   */
  public void setReservedForReload(boolean reserved) {
    this.reserved = reserved;
    if (!reserved && state() instanceof VirtualClusterState.Failed failed) {
      failed.retryDecision().nextRetry().ifPresent(this::scheduleRetry);
    }
    wakeWaiters();
  }

  public boolean isReservedForReload() {
    return reserved;
  }

  /** Applies an event to the state machine and executes the resulting actions. */
  public TransitionResult handle(LifecycleEvent event) {
    return apply(lifecycle().handle(event, proxy.clock().instant()));
  }

  private TransitionResult apply(VirtualClusterLifecycle.Update update) {
    boolean sameGeneration = update.snapshot().generation() == lifecycle().generation();
    return apply(update, sameGeneration ? config() : latestConfig);
  }

  private TransitionResult apply(
      VirtualClusterLifecycle.Update update, VirtualClusterConfig config) {
    var before = lifecycle();
    long hash = config.equals(config()) ? snapshot.configHash : ConfigHash.of(config, proxyConfig);
    snapshot = new Snapshot(update.snapshot(), config, hash);
    updateTenantReservation();
    proxy.memoryManager().reconfigure(memory, config.limits().maxMemory());
    listener.onTransition(before, update.snapshot(), update.result());
    wakeWaiters();
    update.result().actions().forEach(this::execute);
    return update.result();
  }

  /** Returns a stage for the first lifecycle that matches, which may be the current one. */
  public CompletionStage<VirtualClusterLifecycle> awaitState(
      Predicate<VirtualClusterLifecycle> condition) {
    if (condition.test(lifecycle())) {
      return CompletableFuture.completedFuture(lifecycle());
    }
    var future = new CompletableFuture<VirtualClusterLifecycle>();
    waiters.add(new Waiter(condition, future));
    return future;
  }

  private void wakeWaiters() {
    if (!waiters.isEmpty()) {
      // Deferred so that a waiter sees the effects of the actions.
      proxy.controlExecutor().execute(this::completeWaiters);
    }
  }

  /** Runs an action once a condition holds, before anything else can change that. */
  public <T> CompletionStage<T> when(
      BooleanSupplier condition, Supplier<CompletionStage<T>> action) {
    return condition.getAsBoolean()
        ? action.get()
        : awaitState(_ -> condition.getAsBoolean()).thenCompose(_ -> when(condition, action));
  }

  private void completeWaiters() {
    var lifecycle = lifecycle();
    var satisfied = waiters.stream().filter(waiter -> waiter.condition.test(lifecycle)).toList();
    waiters.removeAll(satisfied);
    satisfied.forEach(waiter -> waiter.future.complete(lifecycle));
  }

  /** Returns the future report of the active drain or switch, or an empty one if there is none. */
  CompletionStage<Optional<DrainReport>> activeDrainReport() {
    return drainManager.activeReport();
  }

  /** Waits for the end of the operation that a command has just started or joined. */
  public CompletionStage<CommandOutcome> awaitOutcome(TransitionResult result) {
    if (result instanceof TransitionResult.Rejected) {
      return CompletableFuture.completedFuture(
          new CommandOutcome(result, status(), Optional.empty()));
    }
    var report = activeDrainReport();
    return awaitState(lifecycle -> lifecycle.state().isSettled())
        .thenApply(_ -> status())
        .thenCombine(report, (status, drain) -> new CommandOutcome(result, status, drain))
        .thenCompose(outcome -> whenReleased().thenApply(_ -> outcome));
  }

  /**
   * Returns a stage that completes once released ports are closed and drain reports are published.
   */
  CompletionStage<?> whenReleased() {
    return generations
        .whenCancelled()
        .thenCompose(
            _ -> toStage(drainManager.combineWithPendingReports(listenerManager.closeFuture())));
  }

  void onRemoved() {
    clusterIds.releaseTenant(config().name());
    metrics.remove();
    proxy.memoryManager().deregister(memory);
    portMetrics.update(Map.of());
    loginMonitor.poll(Optional.empty());
    healthMonitor.stop();
    certificateMetrics.update(Map.of());
  }

  private void execute(LifecycleAction action) {
    switch (action) {
      case LifecycleAction.PrepareGeneration(int generation, int attempt) ->
          prepare(generation, attempt, refreshFileDigests());
      // Deferred so that the remaining actions of this transition run first.
      case LifecycleAction.InstallGeneration(int generation) ->
          proxy.controlExecutor().execute(() -> handle(new LifecycleEvent.Prepared(generation, 1)));
      case LifecycleAction.AdmitClients(int generation) -> {
        drainManager.complete();
        admit(generations.get(generation));
      }
      case LifecycleAction.SwitchGeneration next -> switchGeneration(next);
      case LifecycleAction.Quiesce quiesce -> quiesce(quiesce);
      case LifecycleAction.ChangePurpose(DrainPurpose purpose) -> drainToStop(purpose);
      case LifecycleAction.TightenDeadline(Instant deadline) -> {
        drainManager.tightenDeadline(deadline);
        scheduleDeadline(deadline);
      }
      case LifecycleAction.ForceCloseConnections(int generation) ->
          drainManager.forceClose(generations.connectionsUpTo(generation));
      case LifecycleAction.AbortSetup(int generation) -> generations.cancel(generation);
      case LifecycleAction.ReleaseGeneration(int generation) -> {
        boolean awaitSwitches = drainManager.outlivesDeadline();
        drainManager.complete();
        generations.retire(generation, awaitSwitches);
      }
      case LifecycleAction.ReleaseAll _ -> releaseAll();
      case LifecycleAction.ScheduleRetry(Instant retryAt) -> scheduleRetry(retryAt);
      case LifecycleAction.CancelRetry _ -> timers.cancel(VirtualClusterTimers.Type.RETRY);
    }
  }

  /**
   * Returns the configuration of the next generation. A start or a retry loads the key and users
   * files as they are now, so this first records their current digests. Otherwise a file that is
   * later reverted would look unchanged, and would not be loaded.
   */
  private Future<VirtualClusterConfig> refreshFileDigests() {
    var requested = latestConfig;
    if (state() instanceof Serving || requested.files().isEmpty()) {
      return proxy.controlExecutor().newSucceededFuture(requested);
    }
    return NettyFutures.map(
        NettyFutures.runBlocking(
            "read-" + requested.name(),
            proxy.controlExecutor(),
            () -> requested.withFiles(FileReference::reread)),
        proxy.controlExecutor(),
        current -> {
          if (config().equals(requested)) {
            reconfigureIdle(current);
          }
          return current;
        });
  }

  private void prepare(int generation, int attempt, Future<VirtualClusterConfig> config) {
    var serving =
        state() instanceof Serving
            ? generations.find(lifecycle().generation())
            : Optional.<Generation>empty();
    var before =
        baseline.config().filter(latestConfig::hasSameSettings).isPresent()
            ? Optional.<Baseline>empty()
            : Optional.of(baseline);
    baseline = Baseline.of(latestConfig); // A retry changes nothing.
    generations.prepare(
        generation,
        config,
        serving,
        before,
        result -> handle(onPrepared(generation, attempt, result)));
  }

  private LifecycleEvent onPrepared(int generation, int attempt, Future<Generation> result) {
    if (result.isSuccess()) {
      return new LifecycleEvent.Prepared(generation, attempt);
    }
    return prepareFailed(generation, attempt, result.cause());
  }

  private LifecycleEvent prepareFailed(int generation, int attempt, Throwable cause) {
    var problem = new InitializationException("unexpected", cause.toString());
    if (cause instanceof InitializationException expected) {
      problem = expected;
    } else {
      LOG.atError()
          .addKeyValue("virtualCluster", lifecycle().name())
          .setCause(cause)
          .log("Unexpected error while initializing the virtual cluster");
    }
    var now = proxy.clock().instant();
    return new LifecycleEvent.PrepareFailed(
        new InitializationFailure(now, generation, attempt, problem.code(), problem.message()),
        proxyConfig
            .onFailure()
            .decideRetry(attempt, now, ThreadLocalRandom.current().nextDouble()));
  }

  private void scheduleRetry(Instant retryAt) {
    timers.schedule(
        VirtualClusterTimers.Type.RETRY,
        retryAt,
        () -> {
          if (!reserved) {
            handle(new LifecycleEvent.RetryDue(retryAt));
          }
        });
  }

  /** Sends new connections to a generation, and closes the open ones that it does not trust. */
  private void admit(Generation generation) {
    generations.enforceTrust(generation);
    generations.admit(generation);
    certificateMetrics.update(generation.tlsContexts().certificateExpiries());
    healthMonitor.start(generation.upstream());
  }

  private void switchGeneration(LifecycleAction.SwitchGeneration action) {
    var next = generations.get(action.to());
    admit(next);
    Runnable onRetired = () -> handle(new LifecycleEvent.Quiesced(action.from()));
    drainManager.start(
        new DrainOperation.Scope(
            generations.connectionsUpTo(action.from()),
            SwitchDecision.successor(
                action.mode(), lifecycle().reason().message(), next, restarting),
            next.connections()),
        action.deadline(),
        onRetired);

    if (drainManager.outlivesDeadline()) {
      // The remaining connections switch later, so that they cannot hold up other operations.
      timers.schedule(VirtualClusterTimers.Type.DEADLINE, action.deadline(), onRetired);
    } else {
      scheduleDeadline(action.deadline());
    }
  }

  private void quiesce(LifecycleAction.Quiesce quiesce) {
    listenerManager.pauseAccepting();
    if (quiesce.purpose() instanceof DrainPurpose.Reload(int next)) {
      generations.enforceTrust(generations.get(next));
    }
    drainManager.start(
        new DrainOperation.Scope(
            generations.connectionsUpTo(quiesce.generation()),
            new Successor.None(ConnectionImpact.disconnect(lifecycle().reason().message())),
            null),
        quiesce.deadline(),
        () -> handle(new LifecycleEvent.Quiesced(quiesce.generation())));
    scheduleDeadline(quiesce.deadline());
    if (!(quiesce.purpose() instanceof DrainPurpose.Reload)) {
      drainToStop(quiesce.purpose());
    }
  }

  /**
   * Continues the active drain as one that stops the virtual cluster. No later generation will
   * serve queued connections, so the draining one does.
   */
  private void drainToStop(DrainPurpose purpose) {
    var drain = drainManager.activeDrain();
    if (drain.serveLateConnections(listenerManager::closeAll)) {
      generations.admit(generations.get(lifecycle().generation()));
    }
    if (proxyConfig.shutdown().closePortsFirst() && purpose instanceof DrainPurpose.Shutdown) {
      drain.closePorts();
    }
  }

  private void scheduleDeadline(Instant deadline) {
    timers.schedule(
        VirtualClusterTimers.Type.DEADLINE,
        deadline,
        () -> handle(new LifecycleEvent.DeadlinePassed(deadline)));
  }

  private void releaseAll() {
    timers.cancelAll();
    healthMonitor.stop();
    drainManager.complete();
    certificateMetrics.update(Map.of());
    generations.releaseAll();
  }
}
