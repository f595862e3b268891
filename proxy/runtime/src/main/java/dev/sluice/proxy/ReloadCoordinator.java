package dev.sluice.proxy;

import dev.sluice.lifecycle.LifecycleEvent;
import dev.sluice.lifecycle.LifecycleSnapshot;
import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.lifecycle.reload.ConfigFingerprint;
import dev.sluice.lifecycle.reload.ReloadEvent;
import dev.sluice.lifecycle.reload.ReloadEventMapper;
import dev.sluice.lifecycle.reload.ReloadPlan;
import dev.sluice.lifecycle.reload.ReloadPlanner;
import dev.sluice.lifecycle.reload.ReloadQueue;
import dev.sluice.lifecycle.reload.RunningCluster;
import dev.sluice.proxy.ReloadReport.Verdict;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Queues reloads, runs them one at a time, and passes lifecycle events to the active one. Use only
 * on the control thread unless noted otherwise.
 */
final class ReloadCoordinator implements LifecycleListener {

  private record Asked(ReloadRequest request, CompletableFuture<ReloadReport> answer) {}

  private final VirtualClusterManager host;
  private final NetworkContext engine;
  private final Map<Long, Asked> asked = new HashMap<>();
  private ReloadQueue line = ReloadQueue.EMPTY;
  private long numbers;

  private volatile @Nullable ReloadOperation running;

  ReloadCoordinator(VirtualClusterManager host, NetworkContext engine) {
    this.host = host;
    this.engine = engine;
  }

  /** Queues a reload. The stage completes on the control thread. */
  CompletionStage<ReloadReport> reload(ReloadRequest request) {
    var one = new Asked(request, new CompletableFuture<>());
    asked.put(++numbers, one);
    take(line.asked(numbers));
    return one.answer();
  }

  /** Compares the request with the running virtual clusters. */
  ReloadPlan plan(ReloadRequest request) {
    SortedMap<String, ConfigFingerprint> blueprints = new TreeMap<>();
    request
        .virtualClusters()
        .forEach(spec -> blueprints.put(spec.name(), ConfigFingerprinter.of(spec)));
    var present =
        host.hosts().values().stream()
            .map(
                one ->
                    new RunningCluster(
                        one.life().name(), one.state(), ConfigFingerprinter.of(one.spec())))
            .toList();
    return ReloadPlanner.of(present, blueprints);
  }

  /** Returns whether the active reload affects the virtual cluster. Thread-safe. */
  boolean concerns(String name) {
    var run = running;
    return run != null && run.concerns(name);
  }

  /**
   * Returns whether the reload is removing a cluster that it added; the failure policy then does
   * not apply.
   */
  boolean withdraws(String name) {
    var run = running;
    return run != null && run.withdraws(name);
  }

  /** Triggers an automatic retry, or lets the active reload decide when to run it. */
  void retryDue(VirtualCluster one, Instant due) {
    var run = running;
    if (run == null) {
      one.tell(new LifecycleEvent.RetryDue(due));
    } else {
      run.hear(new ReloadEvent.RetryDue(one.life().name(), due));
    }
  }

  private void take(ReloadQueue.Turn turn) {
    line = turn.line();
    turn.superseded().ifPresent(number -> answer(number, Verdict.SUPERSEDED));
    turn.starts().ifPresent(this::start);
  }

  private void start(long number) {
    if (host.ending().isPresent()) {
      answer(number, Verdict.CUT_SHORT);
      take(line.ended());
      return;
    }
    var one = Objects.requireNonNull(asked.remove(number));
    var plan = plan(one.request());
    var run = new ReloadOperation(host, engine, one.request(), plan, report -> ended(one, report));
    running = run;
    run.begin();
  }

  private void ended(Asked one, ReloadReport report) {
    running = null;
    one.answer().complete(report);
    if (host.ending().isPresent()) {
      take(line.ended());
    } else {
      // Deferred so that the actions of the current transition run first.
      engine.control().execute(() -> take(line.ended()));
    }
  }

  private void answer(long number, Verdict verdict) {
    Objects.requireNonNull(asked.remove(number)).answer().complete(ReloadReport.never(verdict));
  }

  void shutDown() {
    var run = running;
    if (run != null) {
      run.hear(new ReloadEvent.ShutdownAsked());
    }
  }

  /**
   * Selects the recipient immediately, because the reload may issue other commands before delivery.
   */
  @Override
  public void stepped(LifecycleSnapshot before, LifecycleSnapshot after, TransitionResult step) {
    var run = running;
    if (run != null && run.expects(after.name())) {
      ReloadEventMapper.of(after.name(), before.state(), step)
          .ifPresent(fact -> engine.control().execute(() -> run.hear(fact)));
    }
  }
}
