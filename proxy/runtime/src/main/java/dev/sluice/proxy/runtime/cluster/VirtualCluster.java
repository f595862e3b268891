// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.cluster;

import static dev.sluice.proxy.runtime.net.NettyFutures.toStage;
import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.sluice.proxy.lifecycle.InitializationFailure;
import dev.sluice.proxy.lifecycle.LifecycleAction;
import dev.sluice.proxy.lifecycle.LifecycleEvent;
import dev.sluice.proxy.lifecycle.TransitionReason;
import dev.sluice.proxy.lifecycle.TransitionResult;
import dev.sluice.proxy.lifecycle.VirtualClusterLifecycle;
import dev.sluice.proxy.lifecycle.VirtualClusterState;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Barrier;
import dev.sluice.proxy.lifecycle.VirtualClusterState.DrainPurpose;
import dev.sluice.proxy.lifecycle.VirtualClusterState.GenerationChange;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Serving;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Setup;
import dev.sluice.proxy.runtime.config.ConfigHash;
import dev.sluice.proxy.runtime.config.InitializationException;
import dev.sluice.proxy.runtime.config.LimitsConfig;
import dev.sluice.proxy.runtime.config.ProxyConfig;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.connection.ClientConnection;
import dev.sluice.proxy.runtime.connection.ConnectionInfo;
import dev.sluice.proxy.runtime.connection.quiesce.ConnectionImpact;
import dev.sluice.proxy.runtime.connection.quiesce.Successor;
import dev.sluice.proxy.runtime.drain.CloseOperation;
import dev.sluice.proxy.runtime.drain.DrainManager;
import dev.sluice.proxy.runtime.drain.DrainOperation;
import dev.sluice.proxy.runtime.drain.DrainReport;
import dev.sluice.proxy.runtime.listener.ListenerManager;
import dev.sluice.proxy.runtime.listener.ListenerRegistries;
import dev.sluice.proxy.runtime.memory.MemoryBudget;
import dev.sluice.proxy.runtime.metrics.TrafficTotals;
import dev.sluice.proxy.runtime.metrics.VirtualClusterMetrics;
import dev.sluice.proxy.runtime.net.NettyFutures;
import dev.sluice.proxy.runtime.net.ProxyContext;
import dev.sluice.proxy.runtime.net.VirtualClusterTimers;
import dev.sluice.proxy.runtime.tls.FileReference;
import dev.sluice.proxy.runtime.upstream.ClusterIdRegistry;
import dev.sluice.proxy.runtime.upstream.UpstreamHealthMonitor;
import io.netty.util.concurrent.Future;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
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
 * actions.
 *
 * <p>Each configuration that the virtual cluster runs is a numbered {@link Generation}. In a
 * reload, {@link #reconfigure} prepares the next generation while the current one serves, and then
 * commits it: new connections go to the next generation, and open connections move to it or are
 * closed.
 *
 * <p>The accessors for state, configuration and status are thread-safe. All other methods must be
 * called on the control thread.
 */
public final class VirtualCluster {

  private static final Logger LOG = LoggerFactory.getLogger(VirtualCluster.class);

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
  private final UpstreamHealthMonitor healthMonitor;
  private final LoginMonitor loginMonitor;
  private final VirtualClusterReporter reporter;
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

  private boolean reservedForReload;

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

    this.healthMonitor = new UpstreamHealthMonitor(config.name(), proxy);
    this.loginMonitor = new LoginMonitor(config.name(), proxy);
    this.listenerManager = new ListenerManager(config.name(), proxy, listenerRegistries);
    var resources = ClusterResources.create(proxy, listenerManager, metrics, memory, registries);
    this.clusterIds = registries.clusterIds();
    this.generations = new GenerationManager(resources);
    this.drainManager = new DrainManager(config.name(), proxy, metrics);
    this.reporter =
        new VirtualClusterReporter(config.name(), generations, drainManager, healthMonitor);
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
    return reporter.status(current.lifecycle, current.config, current.configHash, startedLater);
  }

  /** Returns the generation of the current state, or empty if it is not prepared or is released. */
  private Optional<Generation> currentGeneration() {
    return generations.find(lifecycle().generation());
  }

  private Optional<Generation> servingGeneration() {
    return state() instanceof Serving ? currentGeneration() : Optional.empty();
  }

  /**
   * Closes timed-out connections, probes the brokers and logs the counts of suppressed messages.
   */
  public void runPeriodicChecks() {
    generations.checkTimeouts();
    generations.releaseSwitched();
    healthMonitor.poll();
    loginMonitor.poll(servingGeneration());
    currentGeneration().ifPresent(Generation::pollBypasses);
    reporter.poll(currentGeneration());
  }

  /** Starts probing the brokers of a generation that is prepared but does not serve yet. */
  public void startHealthChecks() {
    currentGeneration().ifPresent(generation -> healthMonitor.start(generation.upstream()));
  }

  /**
   * Prepares the first generation of a new virtual cluster.
   *
   * @param startedLater false at the start of the process, and true in a reload
   */
  void initialize(boolean startedLater, PreviousConfig previousConfig) {
    this.startedLater = startedLater;
    Future<VirtualClusterConfig> config = proxy.controlExecutor().newSucceededFuture(latestConfig);
    prepare(lifecycle().generation(), 1, config, previousConfig);
  }

  /** Starts a stopped virtual cluster with the given configuration, or retries a failed one. */
  TransitionResult start(VirtualClusterConfig config, Setup setup, Barrier barrier) {
    if (!(state() instanceof VirtualClusterState.Stopped)) {
      return handle(new LifecycleEvent.StartRequested());
    }
    startedLater = true;
    latestConfig = config;
    var update = lifecycle().restart(setup, barrier, proxy.clock().instant());
    return apply(update, config, PreviousConfig.of(config));
  }

  /** Sets the configuration for the next start. Call only while no generation is prepared. */
  public void reconfigureIdle(VirtualClusterConfig config) {
    latestConfig = config;
    snapshot = new Snapshot(lifecycle(), config, ConfigHash.of(config, proxyConfig));
    updateTenantReservation();
  }

  /**
   * Keeps other virtual clusters from taking this one's tenant (its topic prefix) while it is
   * drained, because its topics still exist. A serving generation holds the tenant itself.
   */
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
   * @return the result of the commit or of the new start; a rejection if the state allows no
   *     change, or if the serving configuration stays because the preparation has failed
   */
  public CompletionStage<TransitionResult> reconfigure(VirtualClusterConfig config) {
    if (state() instanceof Serving) {
      return replaceGeneration(config, Optional.empty());
    }
    return completedFuture(submit(config));
  }

  /** Replaces the serving generation with one of the same configuration, as a reload would. */
  public CompletionStage<TransitionResult> restart(RestartMode mode) {
    var rejection = CommandRejections.findRestartRejection(state());
    if (rejection.isPresent()) {
      return completedFuture(rejection.get());
    }
    return replaceGeneration(config(), Optional.of(mode));
  }

  /**
   * Prepares a generation and then commits it. A failure before the commit changes nothing.
   *
   * @param restart the mode of a restart, or empty for a reload
   */
  private CompletionStage<TransitionResult> replaceGeneration(
      VirtualClusterConfig config, Optional<RestartMode> restart) {
    var submitted = submit(config);
    if (submitted instanceof TransitionResult.Rejected) {
      return completedFuture(submitted);
    }
    var preparationEnded = awaitState(lifecycle -> !isPreparingNextGeneration(lifecycle));
    return preparationEnded.thenApply(_ -> commit(restart));
  }

  private static boolean isPreparingNextGeneration(VirtualClusterLifecycle lifecycle) {
    return lifecycle.state() instanceof Serving(_, GenerationChange.Preparing _);
  }

  /** Starts to prepare a validated configuration as the next generation. */
  public TransitionResult submit(VirtualClusterConfig config) {
    var accepted = new LifecycleEvent.ConfigurationAccepted(lifecycle().nextGeneration());
    var update = lifecycle().handle(accepted, proxy.clock().instant());
    if (!(update.result() instanceof TransitionResult.Rejected)) {
      latestConfig = config;
    }
    return apply(update, configAfter(update), PreviousConfig.of(config()));
  }

  /** Replaces the serving generation with the prepared one, in the least disruptive safe way. */
  private TransitionResult commit(Optional<RestartMode> restart) {
    if (!(state() instanceof Serving(int current, GenerationChange.Ready(int next)))) {
      // If the virtual cluster still serves, the preparation has failed. Otherwise a shutdown has
      // cancelled the preparation.
      TransitionReason reason = lifecycle().reason();
      return state() instanceof Serving
          ? new TransitionResult.Rejected(reason)
          : new TransitionResult.Ignored(reason);
    }
    boolean closeConnections = restart.equals(Optional.of(RestartMode.CLOSE_CONNECTIONS));
    var decision =
        SwitchDecision.choose(generations.get(current), generations.get(next), closeConnections);
    LOG.atDebug()
        .addKeyValue("virtualCluster", lifecycle().name())
        .addKeyValue("generation", next)
        .addKeyValue("mode", decision.mode())
        .log("Prepared the new configuration: {}", decision.message());
    return handle(
        new LifecycleEvent.SwitchRequested(
            next, decision.mode(), drainDeadline(), restart.isPresent(), decision.message()));
  }

  /**
   * Reserves the virtual cluster for a reload, which may first have to wait for ports. Operators'
   * commands are rejected meanwhile, and an automatic retry waits.
   */
  public void setReservedForReload(boolean reserved) {
    reservedForReload = reserved;
    if (!reserved && state() instanceof VirtualClusterState.Failed failed) {
      // Automatic retries are skipped while a reload has reserved the virtual cluster, so schedule
      // the retry again.
      failed.retryDecision().nextRetry().ifPresent(this::scheduleRetry);
    }
    wakeWaiters();
  }

  public boolean isReservedForReload() {
    return reservedForReload;
  }

  /** Applies an event to the state machine and executes the resulting actions. */
  public TransitionResult handle(LifecycleEvent event) {
    var update = lifecycle().handle(event, proxy.clock().instant());
    // Only submit() and initialize() bring new settings, which must pass a trial login. A retry
    // skips that trial, so that one rejected login cannot keep the virtual cluster down.
    return apply(update, configAfter(update), PreviousConfig.of(latestConfig));
  }

  /** If an update moves to a new generation, the newest configuration takes effect. */
  private VirtualClusterConfig configAfter(VirtualClusterLifecycle.Update update) {
    boolean sameGeneration = update.snapshot().generation() == lifecycle().generation();
    return sameGeneration ? config() : latestConfig;
  }

  /**
   * Publishes the new state with its configuration, notifies the listener, and runs the actions.
   *
   * @param previous shows which settings are new, if an action prepares a generation
   */
  private TransitionResult apply(
      VirtualClusterLifecycle.Update update, VirtualClusterConfig config, PreviousConfig previous) {
    var before = lifecycle();
    long hash = config.equals(config()) ? snapshot.configHash : ConfigHash.of(config, proxyConfig);
    snapshot = new Snapshot(update.snapshot(), config, hash);
    updateTenantReservation();
    proxy.memoryManager().reconfigure(memory, config.limits().maxMemory());
    listener.onTransition(before, update.snapshot(), update.result());
    wakeWaiters();
    update.result().actions().forEach(action -> execute(action, previous));
    return update.result();
  }

  /** Returns a stage for the first lifecycle that matches, which may be the current one. */
  public CompletionStage<VirtualClusterLifecycle> awaitState(
      Predicate<VirtualClusterLifecycle> condition) {
    if (condition.test(lifecycle())) {
      return completedFuture(lifecycle());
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

  /**
   * Runs an action as soon as a condition holds. The condition is tested again right before the
   * action, because another waiter may have run first and changed the state.
   */
  public <T> CompletionStage<T> runWhen(
      BooleanSupplier condition, Supplier<CompletionStage<T>> action) {
    if (condition.getAsBoolean()) {
      return action.get();
    }
    return awaitState(_ -> condition.getAsBoolean()).thenCompose(_ -> runWhen(condition, action));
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
      return completedFuture(new CommandOutcome(result, status(), Optional.empty()));
    }
    var drainReport = activeDrainReport();
    var finalStatus = awaitState(next -> next.state().isSettled()).thenApply(_ -> status());
    return finalStatus
        .thenCombine(drainReport, (status, drain) -> new CommandOutcome(result, status, drain))
        // The caller may bind the released ports as soon as it has the outcome.
        .thenCompose(outcome -> whenReleased().thenApply(_ -> outcome));
  }

  /**
   * Returns a stage that completes once released ports are closed and drain reports are published.
   */
  CompletionStage<?> whenReleased() {
    return generations.whenCancelled().thenCompose(_ -> whenPortsClosedAndDrainsReported());
  }

  private CompletionStage<?> whenPortsClosedAndDrainsReported() {
    return toStage(drainManager.combineWithPendingReports(listenerManager.closeFuture()));
  }

  void onRemoved() {
    clusterIds.releaseTenant(config().name());
    reporter.onRemoved();
    proxy.memoryManager().deregister(memory);
    loginMonitor.poll(Optional.empty());
    healthMonitor.stop();
  }

  private void execute(LifecycleAction action, PreviousConfig previous) {
    switch (action) {
      case LifecycleAction.PrepareGeneration(int generation, int attempt) ->
          prepare(generation, attempt, refreshFileDigests(), previous);
      // The reload prepared this generation before the drain, so just report it as prepared. Do so
      // in a later task, so that the other actions of this transition run first.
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
    var control = proxy.controlExecutor();
    Future<VirtualClusterConfig> reread =
        NettyFutures.runBlocking(
            "read-" + requested.name(), control, () -> requested.withFiles(FileReference::reread));
    return NettyFutures.map(reread, control, refreshed -> adoptFileDigests(requested, refreshed));
  }

  private VirtualClusterConfig adoptFileDigests(
      VirtualClusterConfig requested, VirtualClusterConfig refreshed) {
    // A reload may have replaced the configuration while its files were being read.
    if (config().equals(requested)) {
      reconfigureIdle(refreshed);
    }
    return refreshed;
  }

  /** Starts to prepare a generation. The result reaches the state machine as an event. */
  private void prepare(
      int generation, int attempt, Future<VirtualClusterConfig> config, PreviousConfig previous) {
    // Only new settings must pass tests such as a trial login.
    boolean sameSettings = previous.config().filter(latestConfig::hasSameSettings).isPresent();
    Optional<PreviousConfig> changedFrom = sameSettings ? Optional.empty() : Optional.of(previous);
    generations.prepare(
        generation,
        config,
        servingGeneration(),
        changedFrom,
        result -> onPreparationEnded(generation, attempt, result));
  }

  private void onPreparationEnded(int generation, int attempt, Future<Generation> result) {
    if (result.isSuccess()) {
      handle(new LifecycleEvent.Prepared(generation, attempt));
      return;
    }
    var error = toInitializationException(result.cause());
    var now = proxy.clock().instant();
    var failure =
        new InitializationFailure(now, generation, attempt, error.code(), error.message());
    double jitter = ThreadLocalRandom.current().nextDouble();
    var retry = proxyConfig.onFailure().decideRetry(attempt, now, jitter);
    handle(new LifecycleEvent.PrepareFailed(failure, retry));
  }

  private InitializationException toInitializationException(Throwable cause) {
    if (cause instanceof InitializationException expected) {
      return expected;
    }
    LOG.atError()
        .addKeyValue("virtualCluster", lifecycle().name())
        .setCause(cause)
        .log("Unexpected error while initializing the virtual cluster");
    return new InitializationException("unexpected", cause.toString());
  }

  private void scheduleRetry(Instant retryAt) {
    timers.schedule(VirtualClusterTimers.Type.RETRY, retryAt, () -> onRetryDue(retryAt));
  }

  private void onRetryDue(Instant retryAt) {
    // Skip the retry while a reload is about to change this virtual cluster. setReservedForReload
    // schedules the retry again afterward.
    if (!reservedForReload) {
      handle(new LifecycleEvent.RetryDue(retryAt));
    }
  }

  /** Sends new connections to a generation, and closes the open ones that it does not trust. */
  private void admit(Generation generation) {
    generations.enforceTrust(generation);
    generations.admit(generation);
    reporter.onAdmitted(generation);
    healthMonitor.start(generation.upstream());
  }

  /** Sends new connections to the next generation, and starts to move or close the open ones. */
  private void switchGeneration(LifecycleAction.SwitchGeneration action) {
    var next = generations.get(action.to());
    admit(next);

    var reason = lifecycle().reason().message();
    var oldConnections = generations.connectionsUpTo(action.from());
    var successor = SwitchDecision.successor(action.mode(), reason, next, action.restart());
    var scope = new DrainOperation.Scope(oldConnections, successor, next.connections());
    Runnable onRetired = () -> handle(new LifecycleEvent.Quiesced(action.from()));
    drainManager.start(scope, action.deadline(), onRetired);

    if (drainManager.outlivesDeadline()) {
      // The new configuration takes no access away from any client. The reload ends at the
      // deadline, and a busy connection adopts the new configuration once its requests have
      // completed.
      timers.schedule(
          VirtualClusterTimers.Type.DEADLINE,
          action.deadline(),
          () -> {
            drainManager.forceCloseAtReplacedAddresses();
            onRetired.run();
          });
    } else {
      scheduleDeadline(action.deadline());
    }
  }

  /** Stops accepting connections, and starts to close all open connections gracefully. */
  private void quiesce(LifecycleAction.Quiesce quiesce) {
    listenerManager.pauseAccepting();
    if (quiesce.purpose() instanceof DrainPurpose.Reload(int next)) {
      // A client that the new configuration locks out must not keep its access during the drain.
      generations.enforceTrust(generations.get(next));
    }
    var connections = generations.connectionsUpTo(quiesce.generation());
    var successor = new Successor.None(ConnectionImpact.disconnect(lifecycle().reason().message()));
    var scope = new DrainOperation.Scope(connections, successor, /* next= */ null);
    Runnable onDrained = () -> handle(new LifecycleEvent.Quiesced(quiesce.generation()));
    drainManager.start(scope, quiesce.deadline(), onDrained);
    scheduleDeadline(quiesce.deadline());
    if (!(quiesce.purpose() instanceof DrainPurpose.Reload)) {
      drainToStop(quiesce.purpose());
    }
  }

  /**
   * Makes the active drain the virtual cluster's last. No later generation will serve the
   * connections that still arrive, so the draining generation accepts them until the ports close.
   */
  private void drainToStop(DrainPurpose purpose) {
    var drain = drainManager.activeDrain();
    boolean firstRequest = drain.serveLateConnections(listenerManager::closeAll);
    if (firstRequest) {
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
    reporter.onReleased();
    generations.releaseAll();
  }
}
