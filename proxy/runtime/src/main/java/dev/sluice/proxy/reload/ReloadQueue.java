package dev.sluice.proxy.reload;

import dev.sluice.proxy.cluster.VirtualClusterManager;
import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.proxy.net.ProxyContext;
import dev.sluice.proxy.reload.ReloadReport.Outcome;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Runs one {@link Reload} at a time. At most one waits, and a newer request supersedes it. Use only
 * on the control thread.
 */
public final class ReloadQueue {

  private record Request(
      List<VirtualClusterConfig> configs, CompletableFuture<ReloadReport> result) {}

  private final VirtualClusterManager clusters;
  private final ProxyContext proxy;
  private @Nullable Reload running;
  private @Nullable Request waiting;
  private boolean suspended;
  private boolean portsHandedOver;

  /** The request of the last dry run and its name. A real hash would expose secrets to guessing. */
  private List<VirtualClusterConfig> plannedConfigs = List.of();

  private String plannedHash = UUID.randomUUID().toString();

  public ReloadQueue(VirtualClusterManager clusters, ProxyContext proxy) {
    this.clusters = clusters;
    this.proxy = proxy;
    var _ = clusters.whenShuttingDown().thenRun(this::onShutdown);
  }

  /** Queues a reload. The stage completes on the control thread. */
  public CompletionStage<ReloadReport> submit(List<VirtualClusterConfig> configs) {
    if (waiting != null) {
      waiting.result().complete(ReloadReport.notRun(Outcome.SUPERSEDED));
    }
    var request = new Request(configs, new CompletableFuture<>());
    waiting = request;
    startNext();
    return request.result();
  }

  private void startNext() {
    var request = waiting;
    if (request == null || running != null || suspended) {
      return;
    }
    waiting = null;
    if (portsHandedOver || clusters.isShuttingDown()) {
      request.result().complete(ReloadReport.notRun(Outcome.ABORTED));
      return;
    }
    running = new Reload(clusters, request.configs());
    var _ =
        running
            .run()
            .thenAccept(
                report -> {
                  running = null;
                  request.result().complete(report);
                  startNext();
                });
  }

  /** Returns what a reload would do. Does not wait for other reloads. */
  public CompletionStage<ReloadReport> dryRun(List<VirtualClusterConfig> configs) {
    if (!configs.equals(plannedConfigs)) {
      plannedConfigs = configs;
      plannedHash = UUID.randomUUID().toString();
    }
    return new Reload(clusters, configs).dryRun(proxy, plannedHash);
  }

  /**
   * Makes reloads wait until {@link #resume}, as if another one were running.
   *
   * @return false if a reload is running, or reloads are suspended already
   */
  public boolean trySuspend() {
    if (running != null || suspended) {
      return false;
    }
    suspended = true;
    return true;
  }

  /** Starts the reload that has waited since {@link #trySuspend}, if any. Idempotent. */
  public void resume() {
    suspended = false;
    startNext();
  }

  /** Aborts the waiting reload and all later ones, because another process has the ports. */
  public void abortAll() {
    portsHandedOver = true;
    resume();
  }

  /** Returns whether a take-over rules out changes to the virtual clusters. */
  public boolean isSuspended() {
    return suspended || portsHandedOver;
  }

  private void onShutdown() {
    resume();
    if (running != null) {
      running.abort();
    }
  }
}
