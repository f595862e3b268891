// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.reload;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.sluice.proxy.lifecycle.VirtualClusterState;
import dev.sluice.proxy.runtime.cluster.VirtualCluster;
import dev.sluice.proxy.runtime.cluster.VirtualClusterManager;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.net.ProxyContext;
import dev.sluice.proxy.runtime.net.UnexpectedErrors;
import dev.sluice.proxy.runtime.reload.ReloadReport.Outcome;
import dev.sluice.proxy.runtime.tls.FileReference;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one {@link Reload} at a time. At most one waits, and a newer request supersedes it. Use only
 * on the control thread.
 */
public final class ReloadQueue {

  private static final Logger LOG = LoggerFactory.getLogger(ReloadQueue.class);

  private record Request(
      List<VirtualClusterConfig> configs, CompletableFuture<ReloadReport> result) {}

  private final VirtualClusterManager clusters;
  private final ProxyContext proxy;
  private @Nullable Reload running;
  private @Nullable Request waiting;

  /** Completes when reloads may run again. It is incomplete while a take-over suspends them. */
  private CompletableFuture<Boolean> resumed = completedFuture(true);

  /** Whether another process has taken over, after which this one must not change any more. */
  private boolean portsHandedOver;

  /**
   * The digest of each file, as the latest call of {@link #renew} has reported it. A renewal that
   * had to wait for a reload uses these, because its own digests may be outdated by then.
   */
  private Map<Path, String> currentDigests = Map.of();

  /** The configurations of the last dry run. */
  private List<VirtualClusterConfig> plannedConfigs = List.of();

  /**
   * Identifies {@link #plannedConfigs}. It is random, because a real hash would let a reader test
   * guesses of the secrets in them.
   */
  private String plannedHash = UUID.randomUUID().toString();

  public ReloadQueue(VirtualClusterManager clusters, ProxyContext proxy) {
    this.clusters = clusters;
    this.proxy = proxy;
    UnexpectedErrors.watch(clusters.whenShuttingDown().thenRun(this::onShutdown));
  }

  /** Queues a reload. The stage completes on the control thread. */
  public CompletionStage<ReloadReport> submit(List<VirtualClusterConfig> configs) {
    if (waiting != null) {
      waiting.result().complete(ReloadReport.notRun(Outcome.SUPERSEDED));
    }
    var request = new Request(configs, new CompletableFuture<>());
    waiting = request;
    LOG.atDebug()
        .addKeyValue("waitsForReload", running != null)
        .addKeyValue("waitsForTakeOver", !resumed.isDone())
        .log("Queued a reload");
    startNext();
    return request.result();
  }

  private void startNext() {
    var request = waiting;
    if (request == null || running != null || !resumed.isDone()) {
      return;
    }
    waiting = null;
    if (portsHandedOver || clusters.isShuttingDown()) {
      request.result().complete(ReloadReport.notRun(Outcome.ABORTED));
      return;
    }
    running = new Reload(clusters, clusters.clusters().values(), request.configs(), proxy);
    UnexpectedErrors.watch(running.run().thenAccept(report -> onReloadEnded(request, report)));
  }

  private void onReloadEnded(Request request, ReloadReport report) {
    clusters.reorder(request.configs().stream().map(VirtualClusterConfig::name).toList());
    running = null;
    request.result().complete(report);
    startNext();
  }

  /**
   * Loads the changed keys, certificates and credentials of each running virtual cluster, without
   * changing its settings.
   *
   * <p>This bypasses the queue, because a reload of other virtual clusters can last as long as
   * their drains.
   */
  public CompletionStage<ReloadReport> renew(Map<Path, String> digests) {
    currentDigests = digests;
    var reports = new ArrayList<ReloadReport>();
    var renewals = new ArrayList<CompletableFuture<?>>();
    for (var cluster : clusters.clusters().values()) {
      renewals.add(renewEachPart(cluster, reports::add));
    }
    var allRenewed = CompletableFuture.allOf(renewals.toArray(CompletableFuture<?>[]::new));
    return allRenewed.thenApply(_ -> merge(reports));
  }

  private static ReloadReport merge(List<ReloadReport> reports) {
    var clusterReports = new ArrayList<ReloadReport.ClusterReport>();
    for (var report : reports) {
      if (report.outcome() == Outcome.ABORTED) {
        return ReloadReport.notRun(Outcome.ABORTED);
      }
      clusterReports.addAll(report.clusters());
    }
    clusterReports.sort(Comparator.comparing(cluster -> cluster.change().name()));
    return ReloadReport.of(clusterReports, List.of());
  }

  /**
   * Renews one part after another. A part is a set of files that belong together, such as one
   * gateway's TLS files. Each part gets its own reload, so an unusable file fails only its part.
   */
  private CompletableFuture<?> renewEachPart(
      VirtualCluster cluster, Consumer<ReloadReport> onReport) {
    CompletableFuture<?> done = completedFuture(true);
    for (var part : cluster.config().renewableParts()) {
      done = done.thenCompose(_ -> renewWhenFree(cluster, part).thenAccept(onReport));
    }
    return done;
  }

  /** Renews one part. After any wait it starts over, because the configuration may have changed. */
  private CompletionStage<ReloadReport> renewWhenFree(VirtualCluster cluster, String part) {
    var config = cluster.config();
    var renewed = config.withFiles(part, this::withCurrentDigest);
    // A virtual cluster that stops reads its files when it starts again.
    if (renewed.equals(config) || isStoppedOrStopping(cluster.state())) {
      return completedFuture(ReloadReport.notRun(Outcome.UNCHANGED));
    }
    if (portsHandedOver || clusters.isShuttingDown()) {
      return completedFuture(ReloadReport.notRun(Outcome.ABORTED));
    }
    if (!resumed.isDone()) {
      return resumed.thenCompose(_ -> renewWhenFree(cluster, part));
    }
    if (!isFree(cluster)) {
      return cluster.runWhen(() -> isFree(cluster), () -> renewWhenFree(cluster, part));
    }
    return new Reload(clusters, List.of(cluster), List.of(renewed), proxy).run();
  }

  private FileReference withCurrentDigest(FileReference file) {
    return new FileReference(file.path(), currentDigests.getOrDefault(file.path(), file.digest()));
  }

  private static boolean isStoppedOrStopping(VirtualClusterState state) {
    boolean stopping = state instanceof VirtualClusterState.Draining && !state.isReloading();
    return stopping || state instanceof VirtualClusterState.Stopped;
  }

  private static boolean isFree(VirtualCluster cluster) {
    return !cluster.isReservedForReload() && !cluster.state().isReloading();
  }

  /** Returns what a reload would do. Does not wait for other reloads. */
  public CompletionStage<ReloadReport> dryRun(List<VirtualClusterConfig> configs) {
    if (!configs.equals(plannedConfigs)) {
      plannedConfigs = configs;
      plannedHash = UUID.randomUUID().toString();
    }
    return new Reload(clusters, clusters.clusters().values(), configs, proxy).dryRun(plannedHash);
  }

  /**
   * Makes reloads wait until {@link #resume}, as if another one were running.
   *
   * @return false if a reload is running, or reloads are suspended already
   */
  public boolean trySuspend() {
    if (running != null || !resumed.isDone()) {
      return false;
    }
    resumed = new CompletableFuture<>();
    return true;
  }

  /** Starts the reload that has waited since {@link #trySuspend}, if any. Idempotent. */
  public void resume() {
    resumed.complete(true);
    startNext();
  }

  /** Aborts the waiting reload and all later ones, because another process has the ports. */
  public void abortAll() {
    portsHandedOver = true;
    resume();
  }

  /** Returns whether a take-over rules out changes to the virtual clusters. */
  public boolean isSuspended() {
    return !resumed.isDone() || portsHandedOver;
  }

  private void onShutdown() {
    resume(); // Whatever was suspended now sees the shutdown, and reports that it was aborted.
    if (running != null) {
      running.abort();
    }
  }
}
