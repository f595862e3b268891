// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.reload;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.sluice.proxy.lifecycle.TransitionResult;
import dev.sluice.proxy.lifecycle.VirtualClusterState;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Failed;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Serving;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Setup;
import dev.sluice.proxy.lifecycle.VirtualClusterState.StopReason;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Stopped;
import dev.sluice.proxy.runtime.cluster.CommandOutcome;
import dev.sluice.proxy.runtime.cluster.ConfigSection;
import dev.sluice.proxy.runtime.cluster.DryRun;
import dev.sluice.proxy.runtime.cluster.DryRunResult;
import dev.sluice.proxy.runtime.cluster.PreviousConfig;
import dev.sluice.proxy.runtime.cluster.SwitchDecision;
import dev.sluice.proxy.runtime.cluster.VirtualCluster;
import dev.sluice.proxy.runtime.cluster.VirtualClusterManager;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.connection.quiesce.ConnectionImpact;
import dev.sluice.proxy.runtime.drain.DrainReport;
import dev.sluice.proxy.runtime.net.ProxyContext;
import dev.sluice.proxy.runtime.net.UnexpectedErrors;
import dev.sluice.proxy.runtime.reload.ClusterChange.Kind;
import dev.sluice.proxy.runtime.reload.ReloadReport.ClusterReport;
import dev.sluice.proxy.runtime.reload.ReloadReport.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * One reload, or its dry run.
 *
 * <p>Each changed virtual cluster is prepared and then committed on its own, through the commands
 * of its lifecycle. The changes run concurrently, except that a virtual cluster that needs the
 * ports of another waits until the other's change has ended.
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

  /**
   * For a virtual cluster that a reload adds. If it cannot start, it is removed again, instead of
   * being retried or shutting the proxy down.
   */
  private static final Setup REMOVE_ON_FAILURE = new Setup.Tentative(StopReason.REMOVED);

  private final VirtualClusterManager clusters;
  private final ProxyContext proxy;
  private final ReloadPlan plan;
  private final Optional<String> portSwapError;
  private final List<String> warnings = new ArrayList<>();
  private final Map<String, CompletableFuture<ClusterReport>> results = new TreeMap<>();

  /**
   * For each added virtual cluster that replaces a removed one, the error that the dry run of its
   * start has found, if any.
   */
  private final Map<String, CompletableFuture<Optional<String>>> startErrors = new HashMap<>();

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
    this.portSwapError = plan.findPortSwapError();
    for (var change : plan.changes()) {
      results.put(change.name(), new CompletableFuture<>());
      plan.renamedTo(change).ifPresent(name -> warnings.add(renameWarning(change.name(), name)));
    }
    var retiredPortOwners = new HashMap<Integer, VirtualClusterConfig>();
    for (var cluster : scope) {
      cluster.retiredPorts().forEach(port -> retiredPortOwners.put(port, cluster.config()));
    }
    for (var change : plan.changes()) {
      if (change.kind() != Kind.UNCHANGED && change.kind() != Kind.REMOVED) {
        addAccessWarnings(plan.config(change.name()), retiredPortOwners);
      }
    }
  }

  /**
   * Warns if existing clients reach other data or lose their logins with a new configuration. These
   * are the clients of each virtual cluster whose name or address the configuration takes.
   *
   * @param retiredPortOwners the owners of the ports that are open only for clients with stale
   *     metadata
   */
  private void addAccessWarnings(
      VirtualClusterConfig desired, Map<Integer, VirtualClusterConfig> retiredPortOwners) {
    clusters.registries().clusterIds().findClusterChangeWarning(desired).ifPresent(warnings::add);

    var previousConfigs = new LinkedHashSet<VirtualClusterConfig>();
    plan.predecessorOf(desired.name()).ifPresent(previousConfigs::add);
    previousConfigs.addAll(plan.existingAtAddressOf(desired.name()));
    for (var gateway : desired.gateways()) {
      var owner = retiredPortOwners.get(gateway.bootstrapAddress().port());
      if (owner != null) {
        previousConfigs.add(owner);
      }
    }
    for (var previous : previousConfigs) {
      warnings.addAll(AccessChanges.findLosses(previous, desired));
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
      } else if (portSwapError.isPresent()) {
        complete(report(change, Outcome.FAILED, portSwapError.get()));
      } else {
        applyWhenPortsAreFree(change);
      }
    }
    return allOf(results.values())
        .thenCompose(reports -> allOf(reports.stream().map(this::restoreIfNotReplaced).toList()))
        .thenApply(this::summarize);
  }

  private void applyWhenPortsAreFree(ClusterChange change) {
    clusters.cluster(change.name()).ifPresent(cluster -> cluster.setReservedForReload(true));
    var portOwnersDone = allOf(change.portOwners().stream().map(this::resultOf).toList());
    UnexpectedErrors.watch(
        portOwnersDone
            .thenCompose(_ -> apply(change))
            .exceptionally(error -> onUnexpectedError(change, error))
            .thenAccept(this::complete));
  }

  private ReloadReport summarize(List<ClusterReport> reports) {
    for (var report : reports) {
      if (report.outcome() == Outcome.FAILED) {
        addStillAdmittedWarning(report.change());
      }
    }
    for (var name : results.keySet()) {
      clusters.cluster(name).ifPresent(this::addFailingLoginWarnings);
    }
    return ReloadReport.of(reports, warnings);
  }

  /** Warns about the clients that keep their access only because a change has failed. */
  private void addStillAdmittedWarning(ClusterChange failed) {
    var running = clusters.cluster(failed.name());
    // A rename is planned as a removal and an addition, so compare with the added virtual cluster.
    var desired = failed.kind() == Kind.REMOVED ? plan.successorOf(failed) : Optional.of(failed);
    if (running.isEmpty() || desired.isEmpty()) {
      return;
    }
    var next = plan.config(desired.get().name());
    AccessChanges.findIgnoredRemoval(running.get().config(), next).ifPresent(warnings::add);
  }

  /**
   * Warns about the logins that are known to fail. A reload tries only the changed logins, so its
   * success alone would wrongly suggest that all of them work.
   */
  private void addFailingLoginWarnings(VirtualCluster cluster) {
    if (cluster.config().logins().isEmpty()) {
      return;
    }
    for (var problem : cluster.status().loginProblems()) {
      warnings.add("Virtual cluster %s %s.".formatted(cluster.config().name(), problem));
    }
  }

  /** Ends the reload at once, because the proxy shuts down. */
  void abort() {
    var message = "The proxy shut down before the reload completed.";
    plan.changes().forEach(change -> complete(report(change, Outcome.ABORTED, message)));
  }

  /** Changes one virtual cluster. Its state may differ from the plan's, if it has had to wait. */
  private CompletionStage<ClusterReport> apply(ClusterChange change) {
    if (clusters.isShuttingDown()) {
      return resultOf(change.name()); // The shutdown calls abort(), which completes this result.
    }
    LOG.atDebug().addKeyValue("virtualCluster", change.name()).log("Applying the reload");
    if (change.kind() == Kind.ADDED) {
      return add(change);
    }
    var cluster = clusters.cluster(change.name()).orElseThrow();
    if (change.kind() == Kind.REMOVED) {
      return remove(change, cluster);
    }
    // Wait for the end of a restart or a renewal of files, if one is in progress.
    return cluster.runWhen(
        () -> !cluster.state().isReloading(), () -> reconfigure(change, cluster));
  }

  private CompletionStage<ClusterReport> add(ClusterChange change) {
    var name = change.name();
    // If this is a rename, remove() may already have found that the new name cannot start.
    var startError = startErrors.get(name);
    if (startError != null && startError.isDone() && startError.resultNow().isPresent()) {
      var message = "Not added: " + startError.resultNow().get();
      return completedFuture(report(change, Outcome.FAILED, message));
    }
    var added = clusters.start(plan.config(name), REMOVE_ON_FAILURE, previousConfig(change));
    return awaitReport(change, clusters.cluster(name).orElseThrow(), added);
  }

  /**
   * Drains and removes a virtual cluster. If an added one takes its place, as in a rename, that
   * successor can start only after the ports are released. A dry run of the successor therefore
   * comes first, and if it fails, the old virtual cluster keeps serving.
   */
  private CompletionStage<ClusterReport> remove(ClusterChange change, VirtualCluster cluster) {
    var successor = plan.successorOf(change).orElse(null);
    if (successor == null) {
      return awaitReport(change, cluster, clusters.remove(cluster));
    }
    var startError = startErrors.computeIfAbsent(successor.name(), _ -> findStartError(successor));
    return startError.thenCompose(
        error -> {
          if (error.isPresent()) {
            return completedFuture(notReplaced(change, successor));
          }
          return awaitReport(change, cluster, clusters.remove(cluster));
        });
  }

  private CompletableFuture<Optional<String>> findStartError(ClusterChange addition) {
    return dryRunStart(addition)
        .handle((_, failure) -> Optional.ofNullable(failure).map(Reload::describeFailure))
        .toCompletableFuture();
  }

  private static String describeFailure(Throwable failure) {
    return Objects.requireNonNullElse(failure.getMessage(), failure.toString());
  }

  private ClusterReport notReplaced(ClusterChange change, ClusterChange successor) {
    var message = "Not removed, because %s cannot take its place.".formatted(successor.name());
    return report(change, Outcome.FAILED, message);
  }

  /**
   * Starts a removed virtual cluster again if its successor has passed the dry run, but has then
   * failed to start. Returns any other report unchanged. Call after all changes have ended.
   */
  private CompletableFuture<ClusterReport> restoreIfNotReplaced(ClusterReport report) {
    var successor = plan.successorOf(report.change());
    if (successor.isEmpty() || report.outcome() != Outcome.APPLIED) {
      return completedFuture(report);
    }
    var successorName = successor.get().name();
    boolean successorFailed = resultOf(successorName).resultNow().outcome() == Outcome.FAILED;
    if (!successorFailed || clusters.isShuttingDown()) {
      return completedFuture(report);
    }
    var name = report.change().name();
    var started = clusters.start(plan.previousConfig(name), REMOVE_ON_FAILURE);
    var restored = clusters.cluster(name).orElseThrow().awaitOutcome(started).toCompletableFuture();
    return restored.thenApply(outcome -> reportRestore(report, successorName, outcome));
  }

  /** Reports a removal as failed, whether or not the virtual cluster could be started again. */
  private ClusterReport reportRestore(
      ClusterReport removal, String successorName, CommandOutcome restore) {
    var lifecycle = restore.status().lifecycle();
    String message;
    if (lifecycle.state() instanceof Stopped) {
      message =
          "Removed, and cannot start again although %s has failed: %s"
              .formatted(successorName, lifecycle.reason().message());
    } else {
      message =
          "Drained and started again, because %s cannot take its place.".formatted(successorName);
    }
    return report(removal.change(), Outcome.FAILED, message, removal.drain());
  }

  private CompletionStage<ClusterReport> reconfigure(ClusterChange change, VirtualCluster cluster) {
    var config = plan.config(change.name());
    if (change.kind() == Kind.RETRIED) {
      return awaitReport(change, cluster, clusters.start(config, Setup.FRESH));
    }
    if (cluster.state() instanceof Stopped) {
      return reconfigureDrained(change, cluster);
    }
    var previous = cluster.config();
    return cluster
        .reconfigure(config)
        .thenCompose(result -> awaitReport(change, cluster, result))
        .thenApply(report -> revertIfFailed(report, cluster, previous));
  }

  /**
   * Gives a virtual cluster that is down its previous settings back after a failed change. Its next
   * start or retry would otherwise apply the settings that this reload has reported as failed.
   */
  private ClusterReport revertIfFailed(
      ClusterReport report, VirtualCluster cluster, VirtualClusterConfig previous) {
    if (report.outcome() != Outcome.FAILED || !isDown(cluster.state())) {
      return report;
    }
    if (!previous.hasSameSettings(plan.config(previous.name()))) {
      cluster.reconfigureIdle(previous);
    }
    return report;
  }

  private static boolean isDown(VirtualClusterState state) {
    return state instanceof Failed || state instanceof Stopped;
  }

  /** Stores the configuration for a drained virtual cluster's next start, if a dry run passes. */
  private CompletionStage<ClusterReport> reconfigureDrained(
      ClusterChange change, VirtualCluster cluster) {
    var dryRun = dryRunStart(change);
    return dryRun.handle(
        (check, failure) -> {
          if (failure != null) {
            var message = "Kept the previous configuration: " + failure.getMessage();
            return report(change, Outcome.FAILED, message);
          }
          check.warnings().forEach(this::warn);
          cluster.reconfigureIdle(plan.config(change.name()));
          return report(change, Outcome.APPLIED, change.message() + STAYS_DRAINED);
        });
  }

  private CompletionStage<DryRun.StartCheck> dryRunStart(ClusterChange change) {
    var config = plan.config(change.name());
    var replaced = change.portOwners();
    return DryRun.start(config, previousConfig(change), replaced, clusters.registries(), proxy);
  }

  private PreviousConfig previousConfig(ClusterChange change) {
    return plan.predecessorOf(change.name()).map(PreviousConfig::of).orElse(PreviousConfig.NONE);
  }

  /** Waits until the virtual cluster has settled and has released its previous ports. */
  private CompletionStage<ClusterReport> awaitReport(
      ClusterChange change, VirtualCluster cluster, TransitionResult result) {
    return cluster.awaitOutcome(result).thenApply(outcome -> onSettled(change, cluster, outcome));
  }

  private ClusterReport onSettled(
      ClusterChange change, VirtualCluster cluster, CommandOutcome outcome) {
    var failure = findFailure(change, outcome);
    if (failure.isPresent()) {
      return report(change, Outcome.FAILED, failure.get(), outcome.drain());
    }
    cluster.generations().warnings().forEach(this::warn);
    // Prefer the message of the completed switch, because it says whether clients must reconnect.
    // The planned change only names the changed settings.
    boolean switchedGeneration = change.kind() == Kind.CHANGED && outcome.drain().isPresent();
    var message = switchedGeneration ? outcome.result().reason().message() : change.message();
    return report(change, Outcome.APPLIED, message, outcome.drain());
  }

  /** Returns why a change has failed, or empty if it was applied. */
  private static Optional<String> findFailure(ClusterChange change, CommandOutcome outcome) {
    var result = outcome.result();
    if (result instanceof TransitionResult.Rejected) {
      return Optional.of(result.reason().message());
    }
    var lifecycle = outcome.status().lifecycle();
    if (change.kind() == Kind.REMOVED || !isDown(lifecycle.state())) {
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

  /** Ends one virtual cluster's change, which starts the changes that wait for its ports. */
  private void complete(ClusterReport report) {
    var name = report.change().name();
    if (resultOf(name).isDone()) {
      return;
    }
    boolean applied = report.outcome() == Outcome.APPLIED;
    LOG.atLevel(applied ? Level.INFO : Level.WARN)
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
    var predictions = new ArrayList<CompletableFuture<ClusterReport>>();
    for (var change : plan.changes()) {
      predictions.add(predict(change).toCompletableFuture());
    }
    return allOf(predictions).thenApply(reports -> summarizeDryRun(reports, configHash));
  }

  private ReloadReport summarizeDryRun(List<ClusterReport> reports, String configHash) {
    var allWarnings = new ArrayList<>(warnings);
    for (var report : reports) {
      if (report.outcome() == Outcome.FAILED) {
        allWarnings.add(
            "The reload of virtual cluster %s would fail: %s"
                .formatted(report.change().name(), report.message()));
      }
    }
    return new ReloadReport(Outcome.PLANNED, reports, allWarnings, Optional.of(configHash));
  }

  private CompletionStage<ClusterReport> predict(ClusterChange change) {
    if (change.kind() == Kind.UNCHANGED) {
      return completedFuture(report(change, Outcome.UNCHANGED, change.message()));
    }
    if (portSwapError.isPresent()) {
      return completedFuture(report(change, Outcome.FAILED, portSwapError.get()));
    }
    var cluster = clusters.cluster(change.name());
    if (change.kind() == Kind.REMOVED) {
      return new DryRun(cluster.orElseThrow(), proxy)
          .stop(impactOfRemoval(change))
          .thenApply(result -> reportPrediction(change, result));
    }
    if (cluster.isPresent() && cluster.get().state() instanceof Serving) {
      return new DryRun(cluster.get(), proxy)
          .reconfigure(plan.config(change.name()), change.portOwners())
          .thenApply(result -> reportPrediction(change, result));
    }
    return predictStart(change, cluster);
  }

  private ConnectionImpact impactOfRemoval(ClusterChange removal) {
    var newName = plan.renamedTo(removal);
    if (newName.isPresent()) {
      return ConnectionImpact.reconnect("the virtual cluster is renamed to " + newName.get());
    }
    return ConnectionImpact.disconnect("the virtual cluster is removed");
  }

  /** Predicts the change of a virtual cluster that is new or not serving. */
  private CompletionStage<ClusterReport> predictStart(
      ClusterChange change, Optional<VirtualCluster> existing) {
    var dryRun = dryRunStart(change);
    return dryRun.handle(
        (check, failure) -> {
          if (failure != null) {
            return report(change, Outcome.FAILED, String.valueOf(failure.getMessage()));
          }
          warnings.addAll(check.warnings());
          return report(change, Outcome.PLANNED, describeStart(change, existing, check));
        });
  }

  private String describeStart(
      ClusterChange change, Optional<VirtualCluster> existing, DryRun.StartCheck check) {
    var message = change.message();
    if (existing.isPresent() && existing.get().state() instanceof Stopped) {
      message += STAYS_DRAINED;
    }
    var config = plan.config(change.name());
    boolean checksNeedClusterId = config.clusterId().isPresent() || !config.filters().isEmpty();
    if (checksNeedClusterId && !check.confirmed()) {
      message +=
          " Its clusterId and prefix are unchecked, because no broker has reported its cluster ID.";
    }
    return message;
  }

  private ClusterReport reportPrediction(ClusterChange change, DryRunResult result) {
    Outcome outcome;
    String message;
    switch (result) {
      case DryRunResult.Rejected rejected -> {
        outcome = Outcome.FAILED;
        message = rejected.message();
      }
      case DryRunResult.Planned planned -> {
        outcome = Outcome.PLANNED;
        message = planned.decision().map(SwitchDecision::message).orElse(change.message());
        if (change.changedSections().contains(ConfigSection.LIMITS)) {
          var limits =
              plan.previousConfig(change.name())
                  .limits()
                  .describeChangesTo(plan.config(change.name()).limits());
          message += " Sets " + String.join(", ", limits) + ".";
        }
        warnings.addAll(planned.warnings());
      }
    }
    return new ClusterReport(
        change, outcome, message, elapsed(), Optional.empty(), Optional.of(result));
  }

  private ClusterReport report(ClusterChange change, Outcome outcome, String message) {
    return report(change, outcome, message, Optional.empty());
  }

  private ClusterReport report(
      ClusterChange change, Outcome outcome, String message, Optional<DrainReport> drain) {
    return new ClusterReport(change, outcome, message, elapsed(), drain, Optional.empty());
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
