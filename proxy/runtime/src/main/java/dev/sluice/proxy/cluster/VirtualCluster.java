package dev.sluice.proxy.cluster;

import dev.sluice.lifecycle.LifecycleAction;
import dev.sluice.lifecycle.LifecycleEvent;
import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.lifecycle.VirtualClusterLifecycle;
import dev.sluice.lifecycle.VirtualClusterState;
import dev.sluice.lifecycle.VirtualClusterState.Barrier;
import dev.sluice.lifecycle.VirtualClusterState.DrainPurpose;
import dev.sluice.lifecycle.VirtualClusterState.Initializing;
import dev.sluice.lifecycle.VirtualClusterState.Setup;
import dev.sluice.lifecycle.VirtualClusterState.SwitchMode;
import dev.sluice.proxy.config.ConfigHash;
import dev.sluice.proxy.config.LimitType;
import dev.sluice.proxy.config.LimitsConfig;
import dev.sluice.proxy.config.ProxyConfig;
import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.proxy.connection.ClientConnection;
import dev.sluice.proxy.connection.ConnectionInfo;
import dev.sluice.proxy.drain.CloseOperation;
import dev.sluice.proxy.drain.DrainManager;
import dev.sluice.proxy.drain.DrainOperation;
import dev.sluice.proxy.drain.DrainReport;
import dev.sluice.proxy.listener.ListenerManager;
import dev.sluice.proxy.listener.ListenerRegistries;
import dev.sluice.proxy.memory.MemoryBudget;
import dev.sluice.proxy.metrics.BrokerPortMetrics;
import dev.sluice.proxy.metrics.CertificateMetrics;
import dev.sluice.proxy.metrics.DisconnectCause;
import dev.sluice.proxy.metrics.LogRateLimiter;
import dev.sluice.proxy.metrics.TrafficTotals;
import dev.sluice.proxy.metrics.VirtualClusterMetrics;
import dev.sluice.proxy.net.ProxyContext;
import dev.sluice.proxy.net.VirtualClusterTimers;
import dev.sluice.proxy.upstream.ClusterIdRegistry;
import dev.sluice.proxy.upstream.UpstreamHealthMonitor;
import io.netty.util.concurrent.Future;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the lifecycle state machine of one virtual cluster: passes it events and executes its
 * actions.
 *
 * <p>The accessors for state, configuration and status are thread-safe. All other methods must be
 * called on the control thread.
 */
public final class VirtualCluster {

  /** Receives each transition on the control thread, before its actions are executed. */
  interface Listener {
    void onTransition(
        VirtualClusterLifecycle before, VirtualClusterLifecycle after, TransitionResult result);

    /** Called when an automatic retry is due. The listener decides when to trigger it. */
    void onRetryDue(VirtualCluster cluster, Instant dueAt);
  }

  private static final Logger LOG = LoggerFactory.getLogger(VirtualCluster.class);

  private static final Duration MEMORY_WARNING_INTERVAL = Duration.ofMinutes(1);

  /** The lifecycle and its configuration, published together. */
  private record Snapshot(
      VirtualClusterLifecycle lifecycle, VirtualClusterConfig config, long configHash) {}

  private final ProxyConfig proxyConfig;
  private final ProxyContext network;
  private final Listener listener;
  private final VirtualClusterMetrics metrics;
  private final MemoryBudget memory;
  private final CertificateMetrics certificateMetrics;
  private final BrokerPortMetrics portMetrics;
  private final UpstreamHealthMonitor healthMonitor;
  private final LogRateLimiter<DisconnectCause> logLimiter;
  private final ListenerManager listenerManager;
  private final GenerationManager generations;
  private final DrainManager drainManager;
  private final VirtualClusterTimers timers;
  private final StateWaiters stateWaiters;
  private final TransitionResult initialTransition;

  private volatile Snapshot snapshot;
  private volatile boolean startedLater;

  private long loggedMemoryWaits;
  private Instant nextMemoryWarning = Instant.MIN;

  /**
   * Creates a virtual cluster.
   *
   * @param initial the initial transition, whose actions {@link #start} executes
   */
  VirtualCluster(
      VirtualClusterConfig config,
      VirtualClusterLifecycle.Update initial,
      ProxyConfig proxyConfig,
      ProxyContext network,
      ListenerRegistries listenerContext,
      ClusterIdRegistry clusterIds,
      InitializationEventAdapter.RetryDecider retryDecider,
      Listener listener) {
    this.proxyConfig = proxyConfig;
    this.network = network;
    this.listener = listener;
    this.metrics =
        new VirtualClusterMetrics(
            network.meterRegistry(), config.name(), this::connectionCount, this::limits);
    this.memory = network.memoryManager().register(config.limits().maxMemory());
    metrics.registerMemory(memory);
    this.logLimiter =
        new LogRateLimiter<>(
            DisconnectCause.class, network.config().logRateLimitInterval(), System::nanoTime);
    this.certificateMetrics = new CertificateMetrics(network.meterRegistry(), config.name());
    this.portMetrics = new BrokerPortMetrics(network.meterRegistry(), config.name());
    this.healthMonitor = new UpstreamHealthMonitor(config.name(), network);
    this.listenerManager = new ListenerManager(config.name(), network, listenerContext);
    this.generations =
        new GenerationManager(
            network,
            metrics,
            memory,
            logLimiter,
            listenerManager,
            clusterIds,
            new InitializationEventAdapter(config.name(), network, retryDecider, this::handle));
    this.drainManager = new DrainManager(config.name(), network, metrics);
    this.timers = new VirtualClusterTimers(network);
    this.stateWaiters = new StateWaiters(network.controlExecutor());
    this.initialTransition = initial.result();
    this.snapshot = new Snapshot(initial.snapshot(), config, ConfigHash.of(config, proxyConfig));
    generations.configure(initial.snapshot().generation(), config);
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

  /** Returns the configuration of the current generation. */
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
    return CloseOperation.start(selected, config().drain(), network.controlExecutor());
  }

  private LimitsConfig limits() {
    return snapshot.config.limits();
  }

  public VirtualClusterStatus status() {
    var current = snapshot;
    return new VirtualClusterStatus(
        current.lifecycle,
        current.config,
        connectionCount(),
        metrics.inFlight(),
        metrics.removedApiRequestCount(),
        drainManager.progress(),
        drainManager.lastReport(),
        generations.advertisedBrokers(current.lifecycle.generation()),
        generations.unmappedNodeIds(current.lifecycle.generation()),
        generations.gatewayTls(current.lifecycle.generation()),
        listenerManager.retiredPorts(),
        healthMonitor.health(),
        generations.discoveryStatus(current.lifecycle.generation()),
        startedLater,
        generations.isActive(current.lifecycle.generation())
            ? OptionalLong.of(current.configHash)
            : OptionalLong.empty());
  }

  /**
   * Closes timed-out connections, probes the brokers and logs the counts of suppressed messages.
   */
  public void runPeriodicChecks() {
    generations.checkTimeouts();
    generations.releaseSwitched();
    healthMonitor.poll();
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
    var now = network.clock().instant();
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
    healthMonitor.start(generations.get(lifecycle().generation()).upstream());
  }

  private void updatePortMetrics() {
    var advertised = new HashMap<>(generations.advertisedBrokers(lifecycle().generation()));
    config().gateways().stream()
        .filter(gateway -> !gateway.hasAutomaticPorts())
        .forEach(gateway -> advertised.remove(gateway.name()));
    portMetrics.update(advertised);
  }

  /** Executes the actions of the initial transition. */
  void start() {
    initialTransition.actions().forEach(this::execute);
  }

  /** See {@link VirtualClusterStatus#startedLater}. */
  void markStartedLater() {
    startedLater = true;
  }

  TransitionResult initialTransition() {
    return initialTransition;
  }

  /** Starts a stopped virtual cluster with the given configuration. */
  TransitionResult startAgain(VirtualClusterConfig config, Barrier barrier) {
    var before = lifecycle();
    if (!(before.state() instanceof VirtualClusterState.Stopped)) {
      return CommandRejections.invalidState(
          before.state(),
          "Cannot start a virtual cluster that " + before.state().kind().verbPhrase() + ".");
    }
    markStartedLater();
    var update = before.restart(barrier, network.clock().instant());
    generations.releaseAllKeepingConfig(0);
    generations.configure(update.snapshot().generation(), config);
    return apply(before, update);
  }

  /** Applies an event to the state machine and executes the resulting actions. */
  public TransitionResult handle(LifecycleEvent event) {
    var before = lifecycle();
    return apply(before, before.handle(event, network.clock().instant()));
  }

  private TransitionResult apply(
      VirtualClusterLifecycle before, VirtualClusterLifecycle.Update update) {
    var config = generations.config(update.snapshot().generation());
    snapshot = new Snapshot(update.snapshot(), config, ConfigHash.of(config, proxyConfig));
    network.memoryManager().reconfigure(memory, config.limits().maxMemory());
    listener.onTransition(before, update.snapshot(), update.result());
    update.result().actions().forEach(this::execute);
    stateWaiters.onStateChanged(this::lifecycle);
    return update.result();
  }

  /** Submits a validated configuration as the next generation. */
  public ConfigSubmissionResult submit(VirtualClusterConfig config) {
    int generation = lifecycle().nextGeneration();
    generations.configure(generation, config);
    var result = handle(new LifecycleEvent.ConfigurationAccepted(generation));
    if (result instanceof TransitionResult.Rejected) {
      generations.removeConfig(generation);
    }
    return new ConfigSubmissionResult(generation, result);
  }

  /** Returns a stage that completes once the lifecycle satisfies the condition. */
  public CompletionStage<VirtualClusterLifecycle> awaitState(
      Predicate<VirtualClusterLifecycle> condition) {
    return stateWaiters.await(condition, lifecycle());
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
    return awaitState(
            lifecycle ->
                !(lifecycle.state() instanceof Initializing
                    || lifecycle.state() instanceof VirtualClusterState.Draining
                    || lifecycle.state().isReloading()))
        .thenApply(_ -> status())
        .thenCombine(report, (status, drain) -> new CommandOutcome(result, status, drain))
        .thenCompose(
            outcome -> {
              var released = new CompletableFuture<CommandOutcome>();
              whenReleased().addListener(_ -> released.complete(outcome));
              return released;
            });
  }

  /**
   * Returns a future that completes once released ports are closed and drain reports are published.
   */
  public Future<?> whenReleased() {
    return drainManager.combineWithPendingReports(generations.whenReleased());
  }

  void removeMetrics() {
    metrics.remove();
    network.memoryManager().deregister(memory);
    portMetrics.update(Map.of());
    healthMonitor.stop();
    certificateMetrics.update(Map.of());
  }

  private void execute(LifecycleAction action) {
    switch (action) {
      case LifecycleAction.PrepareGeneration(int generation, int attempt) ->
          generations.prepare(
              generation,
              attempt,
              state() instanceof VirtualClusterState.Serving serving
                  ? Optional.of(generations.get(serving.generation()))
                  : Optional.empty());
      // In both cases, the generation already holds all its resources.
      case LifecycleAction.InstallGeneration(int generation) -> reportPrepared(generation);
      case LifecycleAction.RestoreGeneration(int generation) -> reportPrepared(generation);
      case LifecycleAction.AdmitClients(int generation) -> admit(generation);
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
      case LifecycleAction.ScheduleRetry(Instant retryAt) ->
          timers.schedule(
              VirtualClusterTimers.Type.RETRY, retryAt, () -> listener.onRetryDue(this, retryAt));
      case LifecycleAction.CancelRetry _ -> timers.cancel(VirtualClusterTimers.Type.RETRY);
    }
  }

  private void reportPrepared(int generation) {
    if (state() instanceof Initializing(_, _, Setup.AfterDrain(_, _, Instant holdDeadline), _)) {
      timers.schedule(VirtualClusterTimers.Type.HOLD, holdDeadline, this::onHoldTimeout);
    }
    // Deferred so that the remaining actions of this transition run first.
    network.controlExecutor().execute(() -> handle(new LifecycleEvent.Prepared(generation, 1)));
  }

  /** Rejects queued connections periodically, so that clients do not wait indefinitely. */
  private void onHoldTimeout() {
    listenerManager.rejectPending();
    var nextDeadline = network.clock().instant().plus(Setup.MAX_HOLD_AFTER_DRAIN);
    timers.schedule(VirtualClusterTimers.Type.HOLD, nextDeadline, this::onHoldTimeout);
  }

  private void admit(int generation) {
    timers.cancel(VirtualClusterTimers.Type.HOLD);
    drainManager.complete();
    var admitted = generations.get(generation);
    admitted.connections().setDrainListener(null);
    generations.enforceTrust(generation);
    generations.admit(admitted);
    certificateMetrics.update(admitted.tlsContexts().certificateExpiries());
    healthMonitor.start(admitted.upstream());
  }

  private void switchGeneration(LifecycleAction.SwitchGeneration action) {
    var next = generations.get(action.to());
    generations.enforceTrust(action.to());
    generations.admit(next);
    certificateMetrics.update(next.tlsContexts().certificateExpiries());
    healthMonitor.start(next.upstream());
    Runnable onRetired = () -> handle(new LifecycleEvent.Quiesced(action.from()));
    drainManager.start(
        new DrainOperation.Scope(
            action.mode(),
            generations.connectionsUpTo(action.from()),
            action.mode() == SwitchMode.IN_PLACE
                ? new DrainOperation.SwitchTarget(next.connections(), next.reconnectPolicy())
                : null),
        action.deadline(),
        onRetired);
    drainManager.trackReconnectsTo(next.connections());
    if (drainManager.outlivesDeadline()) {
      // The remaining connections switch later, so that they cannot hold up other operations.
      timers.schedule(VirtualClusterTimers.Type.DEADLINE, action.deadline(), onRetired);
    } else {
      scheduleDeadline(action.deadline());
    }
  }

  private void quiesce(LifecycleAction.Quiesce quiesce) {
    listenerManager.pauseAccepting();
    if (quiesce.purpose() instanceof DrainPurpose.Reload(int next, _)
        && generations.isActive(next)) {
      generations.enforceTrust(next);
    }
    drainManager.start(
        new DrainOperation.Scope(
            SwitchMode.DRAIN, generations.connectionsUpTo(quiesce.generation()), null),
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
    if (drainManager.serveLateConnections(listenerManager::closeAll)) {
      generations.admit(generations.get(lifecycle().generation()));
    }
    if (network.closePortsFirst() && purpose instanceof DrainPurpose.Shutdown) {
      drainManager.closePorts();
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
    generations.releaseAllKeepingConfig(lifecycle().generation());
  }
}
