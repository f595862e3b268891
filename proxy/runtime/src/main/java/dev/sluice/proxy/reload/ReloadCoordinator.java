package dev.sluice.proxy.reload;

import dev.sluice.lifecycle.LifecycleEvent;
import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.lifecycle.VirtualClusterLifecycle;
import dev.sluice.lifecycle.VirtualClusterState;
import dev.sluice.lifecycle.reload.ClusterChange;
import dev.sluice.lifecycle.reload.ConfigFingerprint;
import dev.sluice.lifecycle.reload.ReloadEvent;
import dev.sluice.lifecycle.reload.ReloadEventMapper;
import dev.sluice.lifecycle.reload.ReloadPlan;
import dev.sluice.lifecycle.reload.ReloadPlanner;
import dev.sluice.lifecycle.reload.ReloadQueue;
import dev.sluice.lifecycle.reload.ReloadStrategy;
import dev.sluice.lifecycle.reload.RunningCluster;
import dev.sluice.proxy.cluster.DryRun;
import dev.sluice.proxy.cluster.DryRunResult;
import dev.sluice.proxy.cluster.ReloadHooks;
import dev.sluice.proxy.cluster.VirtualCluster;
import dev.sluice.proxy.cluster.VirtualClusterManager;
import dev.sluice.proxy.config.ConfigFingerprinter;
import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.proxy.connection.ConnectionImpact;
import dev.sluice.proxy.net.ProxyContext;
import dev.sluice.proxy.reload.ReloadReport.ClusterReport;
import dev.sluice.proxy.reload.ReloadReport.Outcome;
import dev.sluice.proxy.tls.FileReference;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Queues reloads, runs them one at a time, and passes lifecycle events to the active one. Use only
 * on the control thread unless noted otherwise.
 */
public final class ReloadCoordinator implements ReloadHooks {

  private record QueuedReload(ReloadRequest request, CompletableFuture<ReloadReport> future) {}

  private final VirtualClusterManager clusterManager;
  private final ProxyContext network;
  private final Map<Long, QueuedReload> queuedReloads = new HashMap<>();

  /** Fingerprints cover secrets, which an unsalted hash would expose to guessing. */
  private final String hashSalt = UUID.randomUUID().toString();

  private ReloadQueue queue = ReloadQueue.EMPTY;
  private long lastReloadId;
  private boolean suspended;
  private boolean aborting;

  private volatile @Nullable ReloadExecution activeReload;

  public ReloadCoordinator(VirtualClusterManager clusterManager, ProxyContext network) {
    this.clusterManager = clusterManager;
    this.network = network;
  }

  /** Queues a reload. The stage completes on the control thread. */
  public CompletionStage<ReloadReport> reload(ReloadRequest request) {
    var queued = new QueuedReload(request, new CompletableFuture<>());
    queuedReloads.put(++lastReloadId, queued);
    apply(queue.submit(lastReloadId));
    return queued.future();
  }

  /**
   * Makes reloads wait until {@link #resume}, as if another one were running.
   *
   * @return false if a reload is running or waiting
   */
  public boolean trySuspend() {
    if (!queue.equals(ReloadQueue.EMPTY)) {
      return false;
    }
    suspended = true;
    queue = queue.submit(++lastReloadId).queue();
    return true;
  }

  /** Starts the reload that has waited since {@link #trySuspend}, if any. Idempotent. */
  public void resume() {
    if (suspended) {
      suspended = false;
      apply(queue.complete());
    }
  }

  /** Aborts the waiting reload and all later ones, because another process has the ports. */
  public void abortAll() {
    aborting = true;
    resume();
  }

  /** Returns whether a take-over rules out changes to the virtual clusters. */
  public boolean isSuspended() {
    return suspended || aborting;
  }

  /** Returns the plan for a request and its impact on clients, without making changes. */
  public CompletionStage<ReloadReport> dryRun(ReloadRequest request) {
    var plan = plan(request);
    var configs = new HashMap<String, VirtualClusterConfig>();
    request.virtualClusters().forEach(config -> configs.put(config.name(), config));
    var reports =
        plan.changes().stream()
            .map(
                change ->
                    dryRun(change, configs.get(change.name()), plan, request.policy().strategy())
                        .thenApply(result -> ClusterReport.planned(change, result))
                        .toCompletableFuture())
            .toList();
    return CompletableFuture.allOf(reports.toArray(CompletableFuture<?>[]::new))
        .thenApply(
            _ ->
                ReloadReport.planned(
                    plan,
                    reports.stream().map(CompletableFuture::resultNow).toList(),
                    hash(request)));
  }

  /**
   * Predicts the change to one virtual cluster.
   *
   * @param config the desired configuration, or null if the virtual cluster is removed
   */
  private CompletionStage<Optional<DryRunResult>> dryRun(
      ClusterChange change,
      @Nullable VirtualClusterConfig config,
      ReloadPlan plan,
      ReloadStrategy strategy) {
    if (change instanceof ClusterChange.Unchanged) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
    if (plan.rejectionReason().isPresent()) {
      return CompletableFuture.completedFuture(
          plan.rejectionReason().map(DryRunResult.Rejected::new));
    }
    var cluster = clusterManager.cluster(change.name());
    if (config == null) {
      return new DryRun(cluster.orElseThrow(), network)
          .stop(impactOfRemoval(change.name(), plan))
          .thenApply(Optional::of);
    }
    return change instanceof ClusterChange.Changed changed
            && cluster.orElseThrow().state() instanceof VirtualClusterState.Serving
        ? new DryRun(cluster.orElseThrow(), network)
            .reload(config, changed.changedSections(), strategy)
            .thenApply(Optional::of)
        : DryRun.start(config, network);
  }

  private String hash(ReloadRequest request) {
    var text = new StringBuilder(hashSalt).append(request.policy());
    for (var config : request.virtualClusters()) {
      text.append(config.name()).append(ConfigFingerprinter.fingerprint(config));
    }
    return FileReference.digestOf(text.toString().getBytes(StandardCharsets.UTF_8));
  }

  private static ConnectionImpact impactOfRemoval(String name, ReloadPlan plan) {
    for (var change : plan.changes()) {
      if (change instanceof ClusterChange.Added added
          && added.renamedFrom().equals(Optional.of(name))) {
        return ConnectionImpact.reconnect("the virtual cluster is renamed to " + added.name());
      }
    }
    return ConnectionImpact.disconnect("the virtual cluster is removed");
  }

  /** Compares the request with the running virtual clusters. */
  private ReloadPlan plan(ReloadRequest request) {
    SortedMap<String, ConfigFingerprint> fingerprints = new TreeMap<>();
    request
        .virtualClusters()
        .forEach(
            config -> fingerprints.put(config.name(), ConfigFingerprinter.fingerprint(config)));
    var runningClusters =
        clusterManager.clusters().values().stream()
            .map(
                cluster ->
                    new RunningCluster(
                        cluster.lifecycle().name(),
                        cluster.state(),
                        ConfigFingerprinter.fingerprint(cluster.config())))
            .toList();
    var plan = ReloadPlanner.plan(runningClusters, fingerprints);
    var warnings = new ArrayList<>(plan.warnings());
    request
        .virtualClusters()
        .forEach(
            config -> clusterManager.clusterIds().changeWarning(config).ifPresent(warnings::add));
    return new ReloadPlan(plan.changes(), warnings, plan.rejectionReason());
  }

  /** Returns whether the active reload affects the virtual cluster. Thread-safe. */
  public boolean isReloading(String name) {
    var operation = activeReload;
    return operation != null && operation.affects(name);
  }

  @Override
  public boolean isRollingBack(String name) {
    var operation = activeReload;
    return operation != null && operation.isRollingBack(name);
  }

  @Override
  public void onRetryDue(VirtualCluster cluster, Instant dueAt) {
    var operation = activeReload;
    if (operation == null) {
      cluster.handle(new LifecycleEvent.RetryDue(dueAt));
    } else {
      operation.handle(new ReloadEvent.RetryDue(cluster.lifecycle().name(), dueAt));
    }
  }

  private void apply(ReloadQueue.Update transition) {
    queue = transition.queue();
    transition
        .superseded()
        .ifPresent(reloadId -> completeWithoutRunning(reloadId, Outcome.SUPERSEDED));
    transition.toStart().ifPresent(this::start);
  }

  private void start(long reloadId) {
    if (aborting || clusterManager.isShuttingDown()) {
      completeWithoutRunning(reloadId, Outcome.ABORTED);
      apply(queue.complete());
      return;
    }
    var queued = Objects.requireNonNull(queuedReloads.remove(reloadId));
    var plan = plan(queued.request());
    var operation =
        new ReloadExecution(
            clusterManager,
            network,
            queued.request(),
            plan,
            report -> onReloadComplete(queued, report));
    activeReload = operation;
    operation.start();
  }

  private void onReloadComplete(QueuedReload queued, ReloadReport report) {
    activeReload = null;
    queued.future().complete(report);
    if (clusterManager.isShuttingDown()) {
      apply(queue.complete());
    } else {
      // Deferred so that the actions of the current transition run first.
      network.controlExecutor().execute(() -> apply(queue.complete()));
    }
  }

  private void completeWithoutRunning(long reloadId, Outcome outcome) {
    Objects.requireNonNull(queuedReloads.remove(reloadId))
        .future()
        .complete(ReloadReport.notRun(outcome));
  }

  @Override
  public void onShutdown() {
    resume();
    var operation = activeReload;
    if (operation != null) {
      operation.handle(new ReloadEvent.ShutdownRequested());
    }
  }

  /**
   * Selects the recipient immediately, because the reload may issue other commands before delivery.
   */
  @Override
  public void onTransition(
      VirtualClusterLifecycle before, VirtualClusterLifecycle after, TransitionResult result) {
    var operation = activeReload;
    if (operation != null && operation.expectsEventFrom(after.name())) {
      ReloadEventMapper.fromTransition(after.name(), before.state(), result)
          .ifPresent(event -> network.controlExecutor().execute(() -> operation.handle(event)));
    }
  }
}
