package dev.sluice.proxy.reload;

import dev.sluice.lifecycle.TransitionReason.Code;
import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.lifecycle.VirtualClusterState.Failed;
import dev.sluice.lifecycle.VirtualClusterState.Serving;
import dev.sluice.lifecycle.VirtualClusterState.Setup;
import dev.sluice.lifecycle.VirtualClusterState.StopReason;
import dev.sluice.lifecycle.VirtualClusterState.Stopped;
import dev.sluice.proxy.cluster.Baseline;
import dev.sluice.proxy.cluster.CommandOutcome;
import dev.sluice.proxy.cluster.DryRun;
import dev.sluice.proxy.cluster.DryRunResult;
import dev.sluice.proxy.cluster.SwitchDecision;
import dev.sluice.proxy.cluster.VirtualCluster;
import dev.sluice.proxy.cluster.VirtualClusterManager;
import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.proxy.connection.quiesce.ConnectionImpact;
import dev.sluice.proxy.net.ProxyContext;
import dev.sluice.proxy.net.UnexpectedErrors;
import dev.sluice.proxy.reload.ClusterChange.Kind;
import dev.sluice.proxy.reload.ReloadReport.ClusterReport;
import dev.sluice.proxy.reload.ReloadReport.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One reload, or its dry run.
 *
 * <p>Each changed virtual cluster is prepared and then committed on its own, through the commands
 * of its lifecycle. The only order is that one which needs another's ports waits until that change
 * has ended.
 *
 * <ul>
 *   <li>An unchanged virtual cluster receives no event.
 *   <li>A failed preparation changes nothing: a serving virtual cluster keeps its configuration, a
 *       new one is not added, and one that was to be renamed keeps its name.
 *   <li>A drained virtual cluster stays drained.
 *   <li>One virtual cluster's failure does not affect the others.
 * </ul>
 *
 * <p>Use only on the control thread.
 */
final class Reload {

  private static final Logger LOG = LoggerFactory.getLogger(Reload.class);

  private static final String STAYS_DRAINED = " It stays drained until you run 'sluice start'.";

  private final VirtualClusterManager clusters;
  private final ProxyContext proxy;
  private final ReloadPlan plan;
  private final Optional<String> portSwap;
  private final List<String> warnings = new ArrayList<>();
  private final Map<String, CompletableFuture<ClusterReport>> results = new TreeMap<>();

  /** Why an added virtual cluster that replaces another could not start, if it could not. */
  private final Map<String, CompletableFuture<Optional<String>>> startChecks = new HashMap<>();

  private final long startNanos = System.nanoTime();

  /** Creates a reload that leaves all virtual clusters outside the scope alone. */
  Reload(
      VirtualClusterManager clusters,
      Collection<VirtualCluster> scope,
      List<VirtualClusterConfig> configs,
      ProxyContext proxy) {
    this.clusters = clusters;
    this.proxy = proxy;
    var existing =
        scope.stream()
            .map(cluster -> new ReloadPlan.Existing(cluster.config(), cluster.state()))
            .toList();
    this.plan = new ReloadPlan(existing, configs);
    this.portSwap = plan.findPortSwap();
    for (var change : plan.changes()) {
      results.put(change.name(), new CompletableFuture<>());
      plan.renamedTo(change).ifPresent(name -> warnings.add(renameWarning(change.name(), name)));
    }
    var previousOwners = new HashMap<Integer, VirtualClusterConfig>();
    scope.forEach(
        cluster ->
            cluster.retiredPorts().forEach(port -> previousOwners.put(port, cluster.config())));
    for (var change : plan.changes()) {
      if (change.kind() != Kind.UNCHANGED && change.kind() != Kind.REMOVED) {
        clusters
            .registries()
            .clusterIds()
            .findClusterChangeWarning(plan.config(change.name()))
            .ifPresent(warnings::add);
        var onPreviousPorts =
            plan.config(change.name()).gateways().stream()
                .flatMap(it -> Stream.ofNullable(previousOwners.get(it.bootstrapAddress().port())));
        Stream.of(
                plan.predecessorOf(change.name()).stream(),
                plan.withAddressOf(change.name()).stream(),
                onPreviousPorts)
            .flatMap(Function.identity())
            .distinct()
            .forEach(
                before ->
                    warnings.addAll(AccessChanges.findLosses(before, plan.config(change.name()))));
      }
    }
  }

  private String renameWarning(String from, String to) {
    if (clusters.cluster(from).orElseThrow().state() instanceof Stopped) {
      return "Virtual cluster %s is drained, but appears to have been renamed to %s, which serves clients at once."
          .formatted(from, to);
    }
    return "Virtual cluster %s appears to have been renamed to %s. A rename drains and removes the old virtual cluster before starting the new one, so clients cannot connect in between."
        .formatted(from, to);
  }

  /** Applies the changes. The stage completes on the control thread and never fails. */
  CompletionStage<ReloadReport> run() {
    warnings.forEach(warning -> LOG.atWarn().log("{}", warning));
    for (var change : plan.changes()) {
      LOG.atDebug()
          .addKeyValue("virtualCluster", change.name())
          .addKeyValue("change", change.kind().label())
          .addKeyValue("waitsForPortsOf", change.portOwners())
          .log("Planned the reload: {}", change.message());
      if (change.kind() == Kind.UNCHANGED) {
        resultOf(change.name()).complete(report(change, Outcome.UNCHANGED, change.message()));
      } else if (portSwap.isPresent()) {
        complete(report(change, Outcome.FAILED, portSwap.get()));
      } else {
        clusters.cluster(change.name()).ifPresent(cluster -> cluster.setReservedForReload(true));
        UnexpectedErrors.watch(
            allOf(change.portOwners().stream().map(this::resultOf).toList())
                .thenCompose(
                    _ -> clusters.isShuttingDown() ? resultOf(change.name()) : apply(change))
                .exceptionally(error -> onUnexpectedError(change, error))
                .thenAccept(this::complete));
      }
    }
    return allOf(results.values())
        .thenCompose(reports -> allOf(reports.stream().map(this::restoreIfNotReplaced).toList()))
        .thenApply(
            reports -> {
              reports.stream()
                  .filter(report -> report.outcome() == Outcome.FAILED)
                  .forEach(report -> findIgnoredRemoval(report.change()).ifPresent(warnings::add));
              return ReloadReport.of(
                  reports, Stream.concat(warnings.stream(), failingLogins()).toList());
            });
  }

  /** Describes the clients that a failed change would have locked out. */
  private Optional<String> findIgnoredRemoval(ClusterChange change) {
    var running = clusters.cluster(change.name()).map(VirtualCluster::config);
    var desired = change.kind() == Kind.REMOVED ? plan.successorOf(change) : Optional.of(change);
    return running.isEmpty() || desired.isEmpty()
        ? Optional.empty()
        : AccessChanges.findIgnoredRemoval(running.get(), plan.config(desired.get().name()));
  }

  /** A login that is unchanged is not tried, so success must not suggest that it works. */
  private Stream<String> failingLogins() {
    return results.keySet().stream()
        .flatMap(name -> clusters.cluster(name).stream())
        .filter(cluster -> !cluster.config().logins().isEmpty())
        .flatMap(
            cluster ->
                cluster.status().loginProblems().stream()
                    .map(
                        problem ->
                            "Virtual cluster %s %s.".formatted(cluster.config().name(), problem)));
  }

  /** Ends the reload at once, because the proxy shuts down. */
  void abort() {
    var message = "The proxy shut down before the reload completed.";
    plan.changes().forEach(change -> complete(report(change, Outcome.ABORTED, message)));
  }

  /** Changes one virtual cluster. Its state may differ from the plan's, if it has had to wait. */
  private CompletionStage<ClusterReport> apply(ClusterChange change) {
    LOG.atDebug().addKeyValue("virtualCluster", change.name()).log("Applying the reload");
    if (change.kind() == Kind.ADDED) {
      return add(change);
    }
    var cluster = clusters.cluster(change.name()).orElseThrow();
    if (change.kind() == Kind.REMOVED) {
      return remove(change, cluster);
    }
    // A restart or a renewal ends first.
    return cluster.when(() -> !cluster.state().isReloading(), () -> reconfigure(change, cluster));
  }

  private CompletionStage<ClusterReport> add(ClusterChange change) {
    var name = change.name();
    var check = startChecks.getOrDefault(name, CompletableFuture.completedFuture(Optional.empty()));
    if (check.isDone() && check.resultNow().isPresent()) {
      return CompletableFuture.completedFuture(
          report(change, Outcome.FAILED, "Not added: " + check.resultNow().get()));
    }
    var added =
        clusters.start(
            plan.config(name), new Setup.Tentative(StopReason.REMOVED), baseline(change));
    return awaitReport(change, clusters.cluster(name).orElseThrow(), added);
  }

  /**
   * A virtual cluster that is renamed has to release its ports first, so its successor is checked
   * before that.
   */
  private CompletionStage<ClusterReport> remove(ClusterChange change, VirtualCluster cluster) {
    var successor = plan.successorOf(change);
    if (successor.isEmpty()) {
      return awaitReport(change, cluster, clusters.remove(cluster));
    }
    return startChecks
        .computeIfAbsent(
            successor.get().name(),
            _ ->
                checkStart(successor.get())
                    .handle((_, failure) -> Optional.ofNullable(failure).map(Throwable::getMessage))
                    .toCompletableFuture())
        .thenCompose(
            failure ->
                failure.isPresent()
                    ? CompletableFuture.completedFuture(notReplaced(change, successor.get()))
                    : awaitReport(change, cluster, clusters.remove(cluster)));
  }

  private ClusterReport notReplaced(ClusterChange change, ClusterChange successor) {
    return report(
        change,
        Outcome.FAILED,
        "Not removed, because %s cannot take its place.".formatted(successor.name()));
  }

  /**
   * Starts a removed virtual cluster again if its successor has failed in a way that no check
   * showed.
   */
  private CompletableFuture<ClusterReport> restoreIfNotReplaced(ClusterReport removal) {
    var change = removal.change();
    var successor =
        plan.successorOf(change)
            .filter(it -> resultOf(it.name()).resultNow().outcome() == Outcome.FAILED);
    if (removal.outcome() != Outcome.APPLIED || successor.isEmpty() || clusters.isShuttingDown()) {
      return CompletableFuture.completedFuture(removal);
    }
    var started =
        clusters.start(plan.previousConfig(change.name()), new Setup.Tentative(StopReason.REMOVED));
    return clusters
        .cluster(change.name())
        .orElseThrow()
        .awaitOutcome(started)
        .thenApply(
            outcome -> {
              var lifecycle = outcome.status().lifecycle();
              var name = successor.get().name();
              var message =
                  lifecycle.state() instanceof Stopped
                      ? "Removed, and cannot start again although %s has failed: %s"
                          .formatted(name, lifecycle.reason().message())
                      : "Drained and started again, because %s cannot take its place."
                          .formatted(name);
              return new ClusterReport(
                  change, Outcome.FAILED, message, elapsed(), removal.drain(), Optional.empty());
            })
        .toCompletableFuture();
  }

  private CompletionStage<ClusterReport> reconfigure(ClusterChange change, VirtualCluster cluster) {
    var config = plan.config(change.name());
    if (change.kind() == Kind.RETRIED) {
      return awaitReport(change, cluster, clusters.start(config, Setup.FRESH));
    }
    if (!(cluster.state() instanceof Stopped)) {
      var previous = cluster.config();
      return cluster
          .reconfigure(config)
          .thenCompose(result -> awaitReport(change, cluster, result))
          .thenApply(
              report -> {
                // Otherwise a later start or retry would apply what this reload has reported as
                // failed.
                if (report.outcome() == Outcome.FAILED
                    && (cluster.state() instanceof Failed || cluster.state() instanceof Stopped)
                    && !previous.hasSameSettings(config)) {
                  cluster.reconfigureIdle(previous);
                }
                return report;
              });
    }
    return checkStart(change)
        .handle(
            (check, failure) -> {
              if (failure != null) {
                return report(
                    change,
                    Outcome.FAILED,
                    "Kept the previous configuration: " + failure.getMessage());
              }
              check.warnings().forEach(this::warn);
              cluster.reconfigureIdle(config);
              return report(change, Outcome.APPLIED, change.message() + STAYS_DRAINED);
            });
  }

  private CompletionStage<DryRun.StartCheck> checkStart(ClusterChange change) {
    return DryRun.start(
        plan.config(change.name()),
        baseline(change),
        change.portOwners(),
        clusters.registries(),
        proxy);
  }

  private Baseline baseline(ClusterChange change) {
    return plan.predecessorOf(change.name()).map(Baseline::of).orElse(Baseline.NONE);
  }

  /** Waits until the virtual cluster has settled and has released its previous ports. */
  private CompletionStage<ClusterReport> awaitReport(
      ClusterChange change, VirtualCluster cluster, TransitionResult result) {
    return cluster
        .awaitOutcome(result)
        .thenApply(
            outcome -> {
              var failure = findFailure(change, outcome);
              if (failure.isEmpty()) {
                cluster.generations().warnings().forEach(this::warn);
              }
              // Only a commit knows whether clients must reconnect.
              boolean committed = change.kind() == Kind.CHANGED && outcome.drain().isPresent();
              return new ClusterReport(
                  change,
                  failure.isPresent() ? Outcome.FAILED : Outcome.APPLIED,
                  failure.orElse(committed ? result.reason().message() : change.message()),
                  elapsed(),
                  outcome.drain(),
                  Optional.empty());
            });
  }

  private static Optional<String> findFailure(ClusterChange change, CommandOutcome outcome) {
    var result = outcome.result();
    if (result instanceof TransitionResult.Rejected
        || result.reason().code() == Code.PREPARE_FAILED_NEXT_GENERATION) {
      return Optional.of(result.reason().message());
    }
    var lifecycle = outcome.status().lifecycle();
    boolean running =
        !(lifecycle.state() instanceof Failed || lifecycle.state() instanceof Stopped);
    if (running || change.kind() == Kind.REMOVED) {
      return Optional.empty();
    }
    var prefix = change.kind() == Kind.ADDED ? "Not added: " : "Failed to start: ";
    return Optional.of(prefix + lifecycle.reason().message());
  }

  private void warn(String warning) {
    LOG.atWarn().log("{}", warning);
    warnings.add(warning);
  }

  private ClusterReport onUnexpectedError(ClusterChange change, Throwable error) {
    LOG.atError().setCause(error).log("Unexpected error while reloading {}", change.name());
    return report(change, Outcome.FAILED, "Unexpected error; see the log.");
  }

  private void complete(ClusterReport report) {
    var name = report.change().name();
    if (resultOf(name).isDone()) {
      return;
    }
    boolean applied = report.outcome() == Outcome.APPLIED;
    (applied ? LOG.atInfo() : LOG.atWarn())
        .addKeyValue("virtualCluster", name)
        .addKeyValue("change", report.change().kind().label())
        .addKeyValue("durationMs", report.duration().toMillis())
        .log(
            "{} virtual cluster {}: {}",
            applied ? "Reloaded" : "Failed to reload",
            name,
            report.message());
    clusters.cluster(name).ifPresent(cluster -> cluster.setReservedForReload(false));
    resultOf(name).complete(report);
  }

  /** Predicts the changes and their impact on clients, without making them. */
  CompletionStage<ReloadReport> dryRun(String configHash) {
    var predictions =
        plan.changes().stream()
            .map(this::predict)
            .map(CompletionStage::toCompletableFuture)
            .toList();
    return allOf(predictions)
        .thenApply(
            reports -> {
              var allWarnings = new ArrayList<>(warnings);
              for (var report : reports) {
                if (report.outcome() == Outcome.FAILED) {
                  allWarnings.add(
                      "The reload of virtual cluster %s would fail: %s"
                          .formatted(report.change().name(), report.message()));
                }
              }
              return new ReloadReport(
                  Outcome.PLANNED, reports, allWarnings, Optional.of(configHash));
            });
  }

  private CompletionStage<ClusterReport> predict(ClusterChange change) {
    if (change.kind() == Kind.UNCHANGED) {
      return CompletableFuture.completedFuture(report(change, Outcome.UNCHANGED, change.message()));
    }
    if (portSwap.isPresent()) {
      return CompletableFuture.completedFuture(report(change, Outcome.FAILED, portSwap.get()));
    }
    var cluster = clusters.cluster(change.name());
    if (change.kind() == Kind.REMOVED) {
      var impact =
          plan.renamedTo(change)
              .map(name -> ConnectionImpact.reconnect("the virtual cluster is renamed to " + name))
              .orElse(ConnectionImpact.disconnect("the virtual cluster is removed"));
      return new DryRun(cluster.orElseThrow(), proxy)
          .stop(impact)
          .thenApply(result -> planned(change, result));
    }
    var config = plan.config(change.name());
    if (cluster.isPresent() && cluster.get().state() instanceof Serving) {
      return new DryRun(cluster.get(), proxy)
          .reconfigure(config, change.portOwners())
          .thenApply(result -> planned(change, result));
    }
    return checkStart(change)
        .handle(
            (check, failure) -> {
              if (failure != null) {
                return report(change, Outcome.FAILED, String.valueOf(failure.getMessage()));
              }
              warnings.addAll(check.warnings());
              var message = change.message();
              if (cluster.isPresent() && cluster.get().state() instanceof Stopped) {
                message += STAYS_DRAINED;
              }
              if (!check.confirmed()
                  && (config.clusterId().isPresent() || !config.filters().isEmpty())) {
                message +=
                    " Its clusterId and prefix are unchecked, because no broker has reported its cluster ID.";
              }
              return report(change, Outcome.PLANNED, message);
            });
  }

  private ClusterReport planned(ClusterChange change, DryRunResult result) {
    var message =
        switch (result) {
          case DryRunResult.Rejected(var reason) -> reason;
          case DryRunResult.Planned(var decision, _, _) ->
              decision.map(SwitchDecision::message).orElse(change.message());
        };
    if (result instanceof DryRunResult.Planned planned) {
      warnings.addAll(planned.warnings());
    }
    var outcome = result instanceof DryRunResult.Rejected ? Outcome.FAILED : Outcome.PLANNED;
    return new ClusterReport(
        change, outcome, message, elapsed(), Optional.empty(), Optional.of(result));
  }

  private ClusterReport report(ClusterChange change, Outcome outcome, String message) {
    return new ClusterReport(
        change, outcome, message, elapsed(), Optional.empty(), Optional.empty());
  }

  private Duration elapsed() {
    return Duration.ofNanos(System.nanoTime() - startNanos);
  }

  private CompletableFuture<ClusterReport> resultOf(String name) {
    return Objects.requireNonNull(results.get(name), name);
  }

  private static CompletableFuture<List<ClusterReport>> allOf(
      Collection<CompletableFuture<ClusterReport>> reports) {
    return CompletableFuture.allOf(reports.toArray(CompletableFuture<?>[]::new))
        .thenApply(_ -> reports.stream().map(CompletableFuture::resultNow).toList());
  }
}
