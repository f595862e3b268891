package dev.sluice.proxy.reload;

import dev.sluice.lifecycle.LifecycleEvent;
import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.lifecycle.VirtualClusterState.Barrier;
import dev.sluice.lifecycle.VirtualClusterState.GenerationChange;
import dev.sluice.lifecycle.VirtualClusterState.Serving;
import dev.sluice.lifecycle.VirtualClusterState.Stopped;
import dev.sluice.lifecycle.reload.ClusterChange;
import dev.sluice.lifecycle.reload.ClusterOutcome;
import dev.sluice.lifecycle.reload.ClusterReloadState;
import dev.sluice.lifecycle.reload.ReloadAction;
import dev.sluice.lifecycle.reload.ReloadEvent;
import dev.sluice.lifecycle.reload.ReloadEventMapper;
import dev.sluice.lifecycle.reload.ReloadPlan;
import dev.sluice.lifecycle.reload.ReloadState;
import dev.sluice.lifecycle.reload.ReloadStateMachine;
import dev.sluice.lifecycle.reload.ReloadTransition;
import dev.sluice.lifecycle.reload.UpstreamClusterMatch;
import dev.sluice.proxy.cluster.VirtualCluster;
import dev.sluice.proxy.cluster.VirtualClusterManager;
import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.proxy.drain.DrainReport;
import dev.sluice.proxy.net.ProxyContext;
import dev.sluice.proxy.reload.ReloadReport.ClusterReport;
import dev.sluice.proxy.reload.ReloadReport.Outcome;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import io.netty.util.concurrent.PromiseCombiner;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one reload: holds the state machine's state and executes its actions. Use only on the
 * control thread unless noted otherwise.
 */
final class ReloadExecution {

  private static final Logger LOG = LoggerFactory.getLogger(ReloadExecution.class);

  /** The interval from the first action on a virtual cluster to its outcome. */
  private static final class Timing {
    private final long startNanos = System.nanoTime();
    private long endNanos = startNanos;
  }

  private final VirtualClusterManager clusterManager;
  private final ProxyContext network;
  private final ReloadPlan plan;
  private final Consumer<ReloadReport> onComplete;
  private final Map<String, VirtualClusterConfig> desiredConfigs = new LinkedHashMap<>();
  private final Map<String, VirtualCluster> affectedClusters = new HashMap<>();
  private final Map<String, Timing> timings = new HashMap<>();

  private final long startNanos = System.nanoTime();
  private final ReloadTransition initialTransition;
  private volatile ReloadState state;
  private boolean done;

  /**
   * Creates a reload that has not started yet.
   *
   * @param onComplete called once, on the control thread
   */
  ReloadExecution(
      VirtualClusterManager clusterManager,
      ProxyContext network,
      ReloadRequest request,
      ReloadPlan plan,
      Consumer<ReloadReport> onComplete) {
    this.clusterManager = clusterManager;
    this.network = network;
    this.plan = plan;
    this.onComplete = onComplete;
    this.initialTransition = ReloadStateMachine.start(plan, request.policy());
    this.state = initialTransition.state();
    request.virtualClusters().forEach(config -> desiredConfigs.put(config.name(), config));
  }

  void start() {
    plan.warnings().forEach(warning -> LOG.atWarn().log("{}", warning));
    plan.rejectionReason().ifPresent(reason -> LOG.atError().log("{}", reason));
    apply(initialTransition);
  }

  /** Returns whether this reload affects the virtual cluster. Thread-safe. */
  boolean affects(String name) {
    return state.isInProgress(name);
  }

  boolean expectsEventFrom(String name) {
    return state.expectsEventsFrom(name);
  }

  /** Returns whether this reload is removing a virtual cluster that it added. */
  boolean isRollingBack(String name) {
    return state.clusterStates().get(name) instanceof ClusterReloadState.Reverting;
  }

  void handle(ReloadEvent event) {
    apply(ReloadStateMachine.handle(state, withUpstreamIdentity(event)));
  }

  private void apply(ReloadTransition transition) {
    var before = state;
    state = transition.state();
    transition.actions().forEach(this::execute);
    transition
        .state()
        .clusterStates()
        .forEach((name, clusterState) -> maybeRecordOutcome(before, name, clusterState));
    if (transition.state().isDone() && !done) {
      done = true;
      clusterManager.reorder(List.copyOf(desiredConfigs.keySet()));
      if (clusterManager.isShuttingDown()) {
        // Cannot wait: the control thread stops once everything is released.
        onComplete.accept(report());
      } else {
        whenReleased(affectedClusters.keySet()).addListener(_ -> onComplete.accept(report()));
      }
    }
  }

  /**
   * Returns a future that completes once released ports are closed and drain reports are published.
   */
  private Future<Void> whenReleased(Set<String> names) {
    var combiner = new PromiseCombiner(network.controlExecutor());
    affectedClusters.forEach(
        (name, cluster) -> {
          if (names.contains(name)) {
            combiner.add((Future<?>) cluster.whenReleased());
          }
        });
    Promise<Void> allReleased = network.controlExecutor().newPromise();
    combiner.finish(allReleased);
    return allReleased;
  }

  private void maybeRecordOutcome(
      ReloadState before, String name, ClusterReloadState clusterState) {
    if (clusterState instanceof ClusterReloadState.Completed(var change, var outcome)
        && before.outcome(name).isEmpty()) {
      Optional.ofNullable(timings.get(name))
          .ifPresent(timing -> timing.endNanos = System.nanoTime());
      (outcome.succeeded() ? LOG.atInfo() : LOG.atWarn())
          .addKeyValue("virtualCluster", name)
          .addKeyValue("change", change.kind())
          .addKeyValue("outcome", outcome.label())
          .addKeyValue("durationMs", duration(name).toMillis())
          .log(
              "{} virtual cluster {}: {}",
              outcome.succeeded() ? "Reloaded" : "Failed to reload",
              name,
              outcome.message());
    }
  }

  private void execute(ReloadAction action) {
    switch (action) {
      case ReloadAction.Command request -> execute(request);
      // A port is free only once its socket has closed, not when its owner releases it.
      case ReloadAction.AwaitPorts(var name, var portOwners) ->
          whenReleased(portOwners)
              .addListener(_ -> handleLater(new ReloadEvent.PortsReleased(name)));
      // Deferred so that the actions of the current transition run first.
      case ReloadAction.AllowRetry(var name, var dueAt) ->
          network
              .controlExecutor()
              .execute(
                  () ->
                      clusterManager
                          .cluster(name)
                          .ifPresent(
                              cluster -> cluster.handle(new LifecycleEvent.RetryDue(dueAt))));
    }
  }

  private void execute(ReloadAction.Command action) {
    var name = action.name();
    timings.computeIfAbsent(name, _ -> new Timing());
    var result = sendCommand(action);
    ReloadEventMapper.fromCommandResult(name, result).ifPresent(this::handleLater);
    if (action instanceof ReloadAction.Remove && affectedCluster(name).state() instanceof Stopped) {
      handleLater(new ReloadEvent.Stopped(name));
    }
  }

  private TransitionResult sendCommand(ReloadAction.Command action) {
    return switch (action) {
      case ReloadAction.Start(var name) -> clusterManager.add(desiredConfig(name), Barrier.CLOSED);
      case ReloadAction.Prepare(var name) ->
          affectedCluster(name).submit(desiredConfig(name)).result();
      case ReloadAction.Retry(var name) ->
          affectedCluster(name).handle(new LifecycleEvent.RetryRequested());
      case ReloadAction.Admit(var name) -> clusterManager.admit(affectedCluster(name));
      case ReloadAction.Switch(var name, var decision, var fallback) -> {
        var cluster = affectedCluster(name);
        yield cluster.handle(
            new LifecycleEvent.SwitchRequested(
                cluster.lifecycle().latestGeneration(),
                decision.mode(),
                fallback,
                clusterManager.drainDeadline(cluster)));
      }
      case ReloadAction.Cancel(var name) -> {
        var cluster = affectedCluster(name);
        yield cluster.handle(
            new LifecycleEvent.ReloadCancelled(cluster.lifecycle().latestGeneration()));
      }
      case ReloadAction.Remove(var name) -> clusterManager.remove(affectedCluster(name));
    };
  }

  private void handleLater(ReloadEvent event) {
    network.controlExecutor().execute(() -> handle(event));
  }

  /** Adds to a prepared event whether both generations use the same Kafka cluster. */
  private ReloadEvent withUpstreamIdentity(ReloadEvent event) {
    if (!(event instanceof ReloadEvent.Prepared(var name, _))) {
      return event;
    }
    var cluster = affectedCluster(name);
    var identity =
        cluster.state() instanceof Serving(int serving, GenerationChange.Ready(int next))
            ? UpstreamClusterMatch.of(
                cluster.generations().clusterId(serving), cluster.generations().clusterId(next))
            : UpstreamClusterMatch.UNKNOWN;
    return new ReloadEvent.Prepared(name, identity);
  }

  private VirtualClusterConfig desiredConfig(String name) {
    return Objects.requireNonNull(desiredConfigs.get(name), name);
  }

  /** Caches the cluster, because the manager no longer knows it after removal. */
  private VirtualCluster affectedCluster(String name) {
    return affectedClusters.computeIfAbsent(name, _ -> clusterManager.cluster(name).orElseThrow());
  }

  private Duration duration(String name) {
    return Optional.ofNullable(timings.get(name))
        .map(timing -> Duration.ofNanos(timing.endNanos - timing.startNanos))
        .orElse(Duration.ZERO);
  }

  private ReloadReport report() {
    var clusters = plan.changes().stream().map(this::report).toList();
    var duration = Duration.ofNanos(System.nanoTime() - startNanos);
    return new ReloadReport(
        overallOutcome(), duration, clusters, plan.warnings(), Optional.empty());
  }

  private ClusterReport report(ClusterChange change) {
    var name = change.name();
    return new ClusterReport(
        change, state.outcome(name), duration(name), drainReport(name), Optional.empty());
  }

  /** Returns the last drain report if that drain started during this reload. */
  private Optional<DrainReport> drainReport(String name) {
    var startedAt = network.clock().instant().minusNanos(System.nanoTime() - startNanos);
    return Optional.ofNullable(affectedClusters.get(name))
        .flatMap(cluster -> cluster.status().lastDrain())
        .filter(drain -> !drain.startedAt().isBefore(startedAt.minusMillis(1)));
  }

  private Outcome overallOutcome() {
    var outcomes =
        plan.affected().stream().map(change -> state.outcome(change.name()).orElseThrow()).toList();
    if (outcomes.isEmpty()) {
      return Outcome.UNCHANGED;
    }
    if (outcomes.stream().anyMatch(ClusterOutcome.Aborted.class::isInstance)) {
      return Outcome.ABORTED;
    }
    if (outcomes.stream().allMatch(ClusterOutcome::succeeded)) {
      return Outcome.APPLIED;
    }
    return outcomes.stream().anyMatch(ClusterOutcome::succeeded)
        ? Outcome.PARTIALLY_APPLIED
        : Outcome.FAILED;
  }
}
