package dev.sluice.simulation.reload;

import dev.sluice.lifecycle.LifecycleEvent;
import dev.sluice.lifecycle.LifecycleEvent.ConnectionsAllowed;
import dev.sluice.lifecycle.LifecycleEvent.ReloadCancelled;
import dev.sluice.lifecycle.LifecycleEvent.RemovalRequested;
import dev.sluice.lifecycle.LifecycleEvent.RetryRequested;
import dev.sluice.lifecycle.LifecycleEvent.SwitchRequested;
import dev.sluice.lifecycle.RetryDecision;
import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.lifecycle.VirtualClusterFailurePolicy.Retry;
import dev.sluice.lifecycle.VirtualClusterFailurePolicy.Serve;
import dev.sluice.lifecycle.VirtualClusterLifecycle;
import dev.sluice.lifecycle.VirtualClusterState;
import dev.sluice.lifecycle.VirtualClusterState.Barrier;
import dev.sluice.lifecycle.VirtualClusterState.Serving;
import dev.sluice.lifecycle.VirtualClusterState.Stopped;
import dev.sluice.lifecycle.reload.ClusterReloadState;
import dev.sluice.lifecycle.reload.ConfigFingerprint;
import dev.sluice.lifecycle.reload.ReloadAction;
import dev.sluice.lifecycle.reload.ReloadEvent;
import dev.sluice.lifecycle.reload.ReloadEventMapper;
import dev.sluice.lifecycle.reload.ReloadPolicy;
import dev.sluice.lifecycle.reload.ReloadQueue;
import dev.sluice.lifecycle.reload.ReloadState;
import dev.sluice.lifecycle.reload.ReloadTransition;
import dev.sluice.lifecycle.reload.RunningCluster;
import dev.sluice.lifecycle.reload.UpstreamClusterMatch;
import dev.sluice.simulation.SeededRandom;
import dev.sluice.simulation.Trace;
import dev.sluice.simulation.VirtualTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A simulated runtime that reports events to the reload state machine and executes its actions. */
final class SimReloadProxy {

  private static final VirtualClusterFailurePolicy RETRYING =
      new VirtualClusterFailurePolicy(
          Serve.REMAINING,
          Optional.of(new Retry(2, Duration.ofMillis(500), Duration.ofSeconds(2))));
  private static final VirtualClusterFailurePolicy NO_RETRY =
      new VirtualClusterFailurePolicy(Serve.REMAINING, Optional.empty());

  record Submission(
      long reloadId, SortedMap<String, ConfigFingerprint> desired, ReloadPolicy policy) {}

  private final VirtualTime time;
  private final SeededRandom random;
  private final Trace trace;
  private final ReloadUnderTest logic;
  private final ReloadInvariantChecker checker;
  private final VirtualClusterFailurePolicy policy;
  private final SortedMap<String, SimReloadCluster> clusters = new TreeMap<>();
  private final Map<Long, Submission> submissions = new HashMap<>();
  private ReloadQueue queue = ReloadQueue.EMPTY;
  private long lastReloadId;
  private @Nullable Submission running;
  private @Nullable ReloadState state;
  private boolean faultsEnabled = true;
  private boolean shuttingDown;

  SimReloadProxy(VirtualTime time, SeededRandom random, Trace trace, ReloadUnderTest logic) {
    this.time = time;
    this.random = random;
    this.trace = trace;
    this.logic = logic;
    checker = new ReloadInvariantChecker(this);
    policy = random.oneIn(2) ? RETRYING : NO_RETRY;
  }

  VirtualTime time() {
    return time;
  }

  SeededRandom random() {
    return random;
  }

  SortedMap<String, SimReloadCluster> clusters() {
    return clusters;
  }

  ReloadInvariantChecker checker() {
    return checker;
  }

  boolean isReloading() {
    return running != null;
  }

  /** Returns a cluster's progress, or empty if no running reload still affects it. */
  Optional<ClusterReloadState> clusterState(String name) {
    return running == null
        ? Optional.empty()
        : Optional.ofNullable(Objects.requireNonNull(state).clusterStates().get(name))
            .filter(clusterState -> !(clusterState instanceof ClusterReloadState.Completed));
  }

  /** Returns whether the configuration cannot be applied in one reload. */
  boolean wouldReject(SortedMap<String, ConfigFingerprint> desired) {
    return logic.plan(runningClusters(), desired).rejectionReason().isPresent();
  }

  private List<RunningCluster> runningClusters() {
    return clusters.values().stream().map(SimReloadCluster::toRunningCluster).toList();
  }

  void disableFaults() {
    faultsEnabled = false;
  }

  boolean shouldInjectFault(int oneIn) {
    return faultsEnabled && random.oneIn(oneIn);
  }

  RetryDecision decideRetry(int attempt) {
    return policy.decideRetry(attempt, time.now(), random.nextDouble());
  }

  ReloadUnderTest logic() {
    return logic;
  }

  /** Closes other clusters' lingering listeners on the desired addresses. */
  void closeConflictingListeners(ConfigFingerprint desired, String requester) {
    clusters.forEach(
        (name, cluster) -> {
          if (!name.equals(requester)) {
            cluster.listeners().yieldToOtherCluster(desired.bindAddresses());
          }
        });
  }

  /** Returns another cluster that owns one of the desired ports. */
  Optional<String> findPortOwner(ConfigFingerprint desired, String requester) {
    return clusters.entrySet().stream()
        .filter(entry -> !entry.getKey().equals(requester))
        .filter(entry -> entry.getValue().ownsAnyOf(desired.bindAddresses()))
        .map(Map.Entry::getKey)
        .findFirst()
        .map(
            owner -> {
              checker.onPortConflict(requester, owner);
              return owner;
            });
  }

  void submit(SortedMap<String, ConfigFingerprint> desired, ReloadPolicy reloadPolicy) {
    var submission = new Submission(++lastReloadId, desired, reloadPolicy);
    submissions.put(submission.reloadId(), submission);
    checker.onSubmitted(submission.reloadId());
    trace.append(time.now() + " submitted " + submission);
    applyQueueUpdate(logic.submit(queue, submission.reloadId()));
  }

  private void applyQueueUpdate(ReloadQueue.Update update) {
    queue = update.queue();
    update.superseded().ifPresent(checker::onSuperseded);
    update.toStart().ifPresent(this::startOrAbort);
  }

  private void startOrAbort(long reloadId) {
    if (shuttingDown) {
      checker.onAborted(reloadId);
      applyQueueUpdate(logic.complete(queue));
    } else {
      start(Objects.requireNonNull(submissions.get(reloadId)));
    }
  }

  private void start(Submission submission) {
    ReloadInvariant.NO_CONCURRENT_RELOADS.require(
        running == null, () -> submission.reloadId() + " started concurrently with " + running);
    running = submission;
    var plan = logic.plan(runningClusters(), submission.desired());
    trace.append(time.now() + " " + plan);
    checker.onStarted(submission);
    apply(logic.start(plan, submission.policy()));
  }

  private void apply(ReloadTransition result) {
    state = result.state();
    result.actions().forEach(this::execute);
    var submission = running;
    if (submission != null && result.state().isDone()) {
      running = null;
      trace.append(time.now() + " done " + result.state().clusterStates());
      checker.onCompleted(submission, result.state());
      // Deferred so that the actions of the triggering transition execute first.
      time.schedule(Duration.ZERO, () -> applyQueueUpdate(logic.complete(queue)));
    }
  }

  private void execute(ReloadAction action) {
    trace.append(time.now() + " " + action);
    switch (action) {
      case ReloadAction.Command command -> execute(command);
      case ReloadAction.AwaitPorts(var name, _) ->
          schedule(random.durationMs(0, 50), new ReloadEvent.PortsReleased(name));
      case ReloadAction.AllowRetry(var name, var dueAt) ->
          time.schedule(
              Duration.ZERO,
              () ->
                  Optional.ofNullable(clusters.get(name))
                      .ifPresent(cluster -> deliverRetry(cluster, dueAt)));
    }
  }

  void onRetryDue(SimReloadCluster cluster, Instant dueAt) {
    if (running == null) {
      deliverRetry(cluster, dueAt);
    } else {
      var event = new ReloadEvent.RetryDue(cluster.snapshot().name(), dueAt);
      apply(logic.handle(Objects.requireNonNull(state), event));
    }
  }

  private void deliverRetry(SimReloadCluster cluster, Instant dueAt) {
    var name = cluster.snapshot().name();
    ReloadInvariant.NO_RETRY_DURING_RELOAD.require(
        clusterState(name).isEmpty(),
        () -> name + " is retried while it is at " + clusterState(name));
    cluster.handle(new LifecycleEvent.RetryDue(dueAt));
  }

  private void execute(ReloadAction.Command action) {
    var name = action.name();
    checker.onReloadCommand(name);
    if (action instanceof ReloadAction.Start) {
      startCluster(name, Barrier.CLOSED, desiredConfig(name));
      return;
    }
    var cluster = Objects.requireNonNull(clusters.get(name), name);
    var result = cluster.handle(toLifecycleEvent(action, cluster));
    ReloadEventMapper.fromCommandResult(name, result).ifPresent(this::schedule);
    if (action instanceof ReloadAction.Remove && cluster.snapshot().state() instanceof Stopped) {
      schedule(new ReloadEvent.Stopped(name));
    }
  }

  private LifecycleEvent toLifecycleEvent(ReloadAction.Command action, SimReloadCluster cluster) {
    int latestGeneration = cluster.snapshot().latestGeneration();
    return switch (action) {
      case ReloadAction.Prepare(var name) -> cluster.acceptConfig(desiredConfig(name));
      case ReloadAction.Retry _ -> new RetryRequested();
      case ReloadAction.Admit _, ReloadAction.Start _ -> new ConnectionsAllowed();
      case ReloadAction.Switch(_, var decision, var fallback) ->
          new SwitchRequested(latestGeneration, decision.mode(), fallback, deadline());
      case ReloadAction.Cancel _ -> new ReloadCancelled(latestGeneration);
      case ReloadAction.Remove _ -> new RemovalRequested(deadline());
    };
  }

  private ConfigFingerprint desiredConfig(String name) {
    return Objects.requireNonNull(Objects.requireNonNull(running).desired().get(name), name);
  }

  void startCluster(String name, Barrier barrier, ConfigFingerprint fingerprint) {
    var previous = Optional.ofNullable(clusters.get(name)).map(SimReloadCluster::snapshot);
    var initial =
        previous
            .map(snapshot -> snapshot.restart(barrier, time.now()))
            .orElseGet(() -> VirtualClusterLifecycle.start(name, barrier, time.now()));
    clusters.put(name, new SimReloadCluster(this, initial, fingerprint));
  }

  void onTransition(
      String name, VirtualClusterState before, TransitionResult result, LifecycleEvent event) {
    trace.append(time.now() + " " + name + " " + event + " -> " + result);
    ReloadEventMapper.fromTransition(name, before, result)
        .map(this::withUpstreamIdentity)
        .filter(_ -> state != null && state.expectsEventsFrom(name))
        .ifPresent(this::schedule);
  }

  private ReloadEvent withUpstreamIdentity(ReloadEvent.ClusterEvent event) {
    if (!(event instanceof ReloadEvent.Prepared(var name, _))) {
      return event;
    }
    var cluster = Objects.requireNonNull(clusters.get(name));
    var next = running == null ? Optional.<ConfigFingerprint>empty() : findDesiredConfig(name);
    boolean unreachable = shouldInjectFault(5);
    return new ReloadEvent.Prepared(
        name,
        UpstreamClusterMatch.of(
            cluster.servingConfig().map(ConfigGenerator::kafkaClusterId),
            next.filter(_ -> !unreachable).map(ConfigGenerator::kafkaClusterId)));
  }

  private Optional<ConfigFingerprint> findDesiredConfig(String name) {
    return Optional.ofNullable(Objects.requireNonNull(running).desired().get(name));
  }

  private void schedule(ReloadEvent event) {
    schedule(Duration.ZERO, event);
  }

  private void schedule(Duration delay, ReloadEvent event) {
    var submission = running;
    time.schedule(
        delay,
        () -> {
          if (submission != null && submission.equals(running)) {
            apply(logic.handle(Objects.requireNonNull(state), event));
          }
        });
  }

  void shutDown() {
    shuttingDown = true;
    trace.append(time.now() + " shutdown");
    if (running != null) {
      apply(logic.handle(Objects.requireNonNull(state), new ReloadEvent.ShutdownRequested()));
    }
    for (var cluster : new ArrayList<>(clusters.values())) {
      cluster.handle(new LifecycleEvent.ShutdownRequested(deadline()));
    }
  }

  boolean isShuttingDown() {
    return shuttingDown;
  }

  /** Applies an operator command unless the running reload affects the cluster. */
  void handleManualCommand(String name, LifecycleEvent event) {
    if (running == null || !Objects.requireNonNull(state).clusterStates().containsKey(name)) {
      checker.onManualCommand(name);
      Objects.requireNonNull(clusters.get(name)).handle(event);
    }
  }

  private Instant deadline() {
    return time.now().plus(random.durationMs(0, 2_000));
  }

  List<String> servingClusterNames() {
    return clusters.values().stream()
        .filter(cluster -> cluster.snapshot().state() instanceof Serving)
        .map(cluster -> cluster.snapshot().name())
        .toList();
  }
}
