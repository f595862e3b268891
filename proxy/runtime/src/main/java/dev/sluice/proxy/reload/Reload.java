package dev.sluice.proxy.reload;

import dev.sluice.lifecycle.TransitionReason.Code;
import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.lifecycle.VirtualClusterState.Failed;
import dev.sluice.lifecycle.VirtualClusterState.Serving;
import dev.sluice.lifecycle.VirtualClusterState.Setup;
import dev.sluice.lifecycle.VirtualClusterState.StopReason;
import dev.sluice.lifecycle.VirtualClusterState.Stopped;
import dev.sluice.proxy.cluster.CommandOutcome;
import dev.sluice.proxy.cluster.DryRun;
import dev.sluice.proxy.cluster.DryRunResult;
import dev.sluice.proxy.cluster.SwitchDecision;
import dev.sluice.proxy.cluster.VirtualCluster;
import dev.sluice.proxy.cluster.VirtualClusterManager;
import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.proxy.connection.quiesce.ConnectionImpact;
import dev.sluice.proxy.net.ProxyContext;
import dev.sluice.proxy.reload.ClusterChange.Kind;
import dev.sluice.proxy.reload.ReloadReport.ClusterReport;
import dev.sluice.proxy.reload.ReloadReport.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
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
 *       stopped one stays stopped, and a new one is not added.
 *   <li>One virtual cluster's failure does not affect the others.
 * </ul>
 *
 * <p>Use only on the control thread.
 */
final class Reload {

  private static final Logger LOG = LoggerFactory.getLogger(Reload.class);

  private final VirtualClusterManager clusters;
  private final ReloadPlan plan;
  private final Optional<String> portSwap;
  private final List<String> warnings = new ArrayList<>();
  private final Map<String, CompletableFuture<ClusterReport>> results = new TreeMap<>();
  private final long startNanos = System.nanoTime();

  Reload(VirtualClusterManager clusters, List<VirtualClusterConfig> configs) {
    this.clusters = clusters;
    var existing =
        clusters.clusters().values().stream()
            .map(cluster -> new ReloadPlan.Existing(cluster.config(), cluster.state()))
            .toList();
    this.plan = new ReloadPlan(existing, configs);
    this.portSwap = plan.findPortSwap();
    for (var change : plan.changes()) {
      results.put(change.name(), new CompletableFuture<>());
      plan.renamedTo(change).ifPresent(name -> warnings.add(renameWarning(change.name(), name)));
    }
    configs.forEach(config -> clusters.clusterIds().changeWarning(config).ifPresent(warnings::add));
  }

  private static String renameWarning(String from, String to) {
    return "Virtual cluster %s appears to have been renamed to %s. A rename drains and removes the old virtual cluster before starting the new one, so clients cannot connect in between."
        .formatted(from, to);
  }

  /** Applies the changes. The stage completes on the control thread and never fails. */
  CompletionStage<ReloadReport> run() {
    warnings.forEach(warning -> LOG.atWarn().log("{}", warning));
    for (var change : plan.changes()) {
      if (change.kind() == Kind.UNCHANGED) {
        resultOf(change.name()).complete(report(change, Outcome.UNCHANGED, change.message()));
      } else if (portSwap.isPresent()) {
        complete(report(change, Outcome.FAILED, portSwap.get()));
      } else {
        clusters.cluster(change.name()).ifPresent(cluster -> cluster.setReserved(true));
        var _ =
            allOf(change.portOwners().stream().map(this::resultOf).toList())
                .thenCompose(
                    _ -> clusters.isShuttingDown() ? resultOf(change.name()) : apply(change))
                .exceptionally(error -> onUnexpectedError(change, error))
                .thenAccept(this::complete);
      }
    }
    return allOf(results.values()).thenApply(this::finish);
  }

  /** Ends the reload at once, because the proxy shuts down. */
  void abort() {
    var message = "The proxy shut down before the reload completed.";
    plan.changes().forEach(change -> complete(report(change, Outcome.ABORTED, message)));
  }

  /** Changes one virtual cluster. Its state may differ from the plan's, if it waited for ports. */
  private CompletionStage<ClusterReport> apply(ClusterChange change) {
    var name = change.name();
    if (change.kind() == Kind.ADDED) {
      var added = clusters.start(plan.config(name), new Setup.Tentative(StopReason.REMOVED));
      return awaitReport(change, clusters.cluster(name).orElseThrow(), added);
    }
    var cluster = clusters.cluster(name).orElseThrow();
    if (change.kind() == Kind.REMOVED) {
      return awaitReport(change, cluster, clusters.remove(cluster));
    }
    if (change.kind() == Kind.RETRIED) {
      return awaitReport(change, cluster, clusters.start(plan.config(name), Setup.FRESH));
    }
    if (cluster.state() instanceof Stopped) {
      return startDrained(change, cluster);
    }
    return cluster
        .reconfigure(plan.config(name))
        .thenCompose(result -> awaitReport(change, cluster, result));
  }

  private CompletionStage<ClusterReport> startDrained(
      ClusterChange change, VirtualCluster cluster) {
    var previous = cluster.config();
    var started =
        clusters.start(plan.config(change.name()), new Setup.Tentative(StopReason.DRAINED));
    return awaitReport(change, cluster, started)
        .thenApply(
            report -> {
              if (report.outcome() == Outcome.FAILED) {
                cluster.restoreConfig(previous);
              }
              return report;
            });
  }

  /** Waits until the virtual cluster has settled and has released its previous ports. */
  private CompletionStage<ClusterReport> awaitReport(
      ClusterChange change, VirtualCluster cluster, TransitionResult result) {
    return cluster
        .awaitOutcome(result)
        .thenApply(
            outcome -> {
              var failure = findFailure(change, outcome);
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
    clusters.cluster(name).ifPresent(cluster -> cluster.setReserved(false));
    resultOf(name).complete(report);
  }

  private ReloadReport finish(List<ClusterReport> reports) {
    clusters.reorder(plan.configs().stream().map(VirtualClusterConfig::name).toList());
    var outcomes = reports.stream().map(ClusterReport::outcome).collect(Collectors.toSet());
    return new ReloadReport(overall(outcomes), reports, warnings, Optional.empty());
  }

  private static Outcome overall(Set<Outcome> outcomes) {
    if (outcomes.contains(Outcome.ABORTED)) {
      return Outcome.ABORTED;
    }
    if (outcomes.contains(Outcome.FAILED)) {
      return outcomes.contains(Outcome.APPLIED) ? Outcome.PARTIALLY_APPLIED : Outcome.FAILED;
    }
    return outcomes.contains(Outcome.APPLIED) ? Outcome.APPLIED : Outcome.UNCHANGED;
  }

  /** Predicts the changes and their impact on clients, without making them. */
  CompletionStage<ReloadReport> dryRun(ProxyContext proxy, String configHash) {
    var predictions =
        plan.changes().stream()
            .map(change -> predict(change, proxy).thenApply(result -> planned(change, result)))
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

  private CompletionStage<Optional<DryRunResult>> predict(
      ClusterChange change, ProxyContext proxy) {
    if (change.kind() == Kind.UNCHANGED) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
    if (portSwap.isPresent()) {
      return CompletableFuture.completedFuture(portSwap.map(DryRunResult.Rejected::new));
    }
    var cluster = clusters.cluster(change.name());
    if (change.kind() == Kind.REMOVED) {
      var impact =
          plan.renamedTo(change)
              .map(name -> ConnectionImpact.reconnect("the virtual cluster is renamed to " + name))
              .orElse(ConnectionImpact.disconnect("the virtual cluster is removed"));
      return new DryRun(cluster.orElseThrow(), proxy).stop(impact).thenApply(Optional::of);
    }
    var config = plan.config(change.name());
    return cluster.isPresent() && cluster.get().state() instanceof Serving
        ? new DryRun(cluster.get(), proxy).reconfigure(config).thenApply(Optional::of)
        : DryRun.start(config, clusters.clusterIds(), proxy);
  }

  private ClusterReport planned(ClusterChange change, Optional<DryRunResult> result) {
    var outcome = change.kind() == Kind.UNCHANGED ? Outcome.UNCHANGED : Outcome.PLANNED;
    var message = change.message();
    if (result.orElse(null) instanceof DryRunResult.Rejected(var reason)) {
      outcome = Outcome.FAILED;
      message = reason;
    } else if (result.orElse(null) instanceof DryRunResult.Planned(var decision, _)) {
      message = decision.map(SwitchDecision::message).orElse(message);
    }
    return new ClusterReport(change, outcome, message, elapsed(), Optional.empty(), result);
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
