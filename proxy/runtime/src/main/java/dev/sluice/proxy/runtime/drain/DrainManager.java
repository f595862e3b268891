// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.drain;

import dev.sluice.proxy.lifecycle.DurationFormat;
import dev.sluice.proxy.runtime.config.TruncatedListFormat;
import dev.sluice.proxy.runtime.connection.ClientConnection;
import dev.sluice.proxy.runtime.connection.ConnectionRegistry;
import dev.sluice.proxy.runtime.connection.UndrainedConnectionInfo;
import dev.sluice.proxy.runtime.metrics.VirtualClusterMetrics;
import dev.sluice.proxy.runtime.net.NettyFutures;
import dev.sluice.proxy.runtime.net.ProxyContext;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the drains and generation switches of one virtual cluster, one at a time, and keeps the last
 * report.
 *
 * <p>Use only on the control thread unless noted otherwise.
 */
public final class DrainManager {

  private static final Logger LOG = LoggerFactory.getLogger(DrainManager.class);

  private final String virtualCluster;
  private final ProxyContext proxy;
  private final VirtualClusterMetrics metrics;

  /** Succeeds once all force-closed connections are counted and all reports are published. */
  private Future<?> reportFuture;

  private volatile @Nullable DrainOperation activeDrain;
  private volatile @Nullable DrainReport lastReport;

  public DrainManager(String virtualCluster, ProxyContext proxy, VirtualClusterMetrics metrics) {
    this.virtualCluster = virtualCluster;
    this.proxy = proxy;
    this.metrics = metrics;
    this.reportFuture = proxy.controlExecutor().newSucceededFuture(null);
  }

  /** Returns the progress of the active drain, if any. Thread-safe. */
  public Optional<DrainProgress> progress() {
    return Optional.ofNullable(activeDrain).map(DrainOperation::progress);
  }

  /** Returns the report of the last completed drain, if any. Thread-safe. */
  public Optional<DrainReport> lastReport() {
    return Optional.ofNullable(lastReport);
  }

  /** Returns the future report of the active drain, or an empty one if none is active. */
  public CompletionStage<Optional<DrainReport>> activeReport() {
    var drain = activeDrain;
    return drain == null
        ? CompletableFuture.completedFuture(Optional.empty())
        : drain.publishedReport().thenApply(Optional::of);
  }

  /** See {@link DrainOperation.Scope#outlivesDeadline}. False if no drain is active. */
  public boolean outlivesDeadline() {
    var drain = activeDrain;
    return drain != null && drain.scope().outlivesDeadline();
  }

  /**
   * Starts a drain, which supersedes the active one.
   *
   * @param onDrained called when no connection remains
   */
  public void start(DrainOperation.Scope scope, Instant deadline, Runnable onDrained) {
    endAndReport(activeDrain);
    LOG.atDebug()
        .addKeyValue("virtualCluster", virtualCluster)
        .addKeyValue("connections", scope.connectionCount())
        .addKeyValue("deadline", deadline)
        .log("Started to {}", scope.next() == null ? "drain" : "retire the previous configuration");

    // Replaced in one write, so that other threads never see a gap between the two drains.
    activeDrain =
        new DrainOperation(
            scope,
            proxy.clock().instant(),
            deadline,
            proxy.controlExecutor(),
            onDrained,
            this::logSlowDrain);
  }

  private void logSlowDrain(List<UndrainedConnectionInfo> blockedBy) {
    var drain = activeDrain;
    if (drain != null) {
      var progress = drain.progress();
      LOG.atInfo()
          .addKeyValue("virtualCluster", virtualCluster)
          .addKeyValue("deadline", progress.deadline())
          .addKeyValue("remainingConnections", progress.remainingConnections())
          .log(
              "Drain of {} is still waiting for {}",
              virtualCluster,
              TruncatedListFormat.format(blockedBy, progress.remainingConnections()));
    }
  }

  /** Returns the active drain. There must be one. */
  public DrainOperation activeDrain() {
    return Objects.requireNonNull(activeDrain);
  }

  public void tightenDeadline(Instant deadline) {
    var drain = activeDrain;
    if (drain != null) {
      LOG.atDebug()
          .addKeyValue("virtualCluster", virtualCluster)
          .addKeyValue("deadline", deadline)
          .log("Moved the deadline of the drain");
      drain.tightenDeadline(proxy.clock().instant(), deadline);
    }
  }

  /** Closes connections at once. The report waits until they have been counted. */
  public void forceClose(Collection<ConnectionRegistry> registries) {
    forceClose(registries.stream().flatMap(ConnectionRegistry::stream));
  }

  private void forceClose(Stream<ClientConnection> connections) {
    var pending = new ArrayList<Future<?>>(List.of(reportFuture));
    connections.forEach(connection -> pending.add(connection.forceClose()));
    reportFuture = NettyFutures.allDone(pending, proxy.controlExecutor());
  }

  /**
   * Closes the connections that still use an address which the reload has replaced. Their responses
   * may never come, because a hung tunnel is a common reason to replace an address.
   */
  public void forceCloseAtReplacedAddresses() {
    var drain = activeDrain;
    if (drain != null) {
      forceClose(drain.scope().withReplacedBroker());
    }
  }

  /** Completes the active drain, if any, and publishes its report. */
  public void complete() {
    var drain = activeDrain;
    activeDrain = null;
    endAndReport(drain);
  }

  /** Ends a drain now, and publishes its report once its connections have been counted. */
  private void endAndReport(@Nullable DrainOperation drain) {
    if (drain == null) {
      return;
    }
    drain.complete();

    var endedAt = proxy.clock().instant();
    Promise<Void> published = proxy.controlExecutor().newPromise();
    Runnable publish =
        () -> {
          publishReport(drain, drain.report(endedAt));
          published.setSuccess(null);
        };
    // Run after the counter updates that are already queued on the control thread.
    reportFuture.addListener(_ -> proxy.controlExecutor().execute(publish));
    reportFuture = published;
  }

  private void maybeLogForced(DrainReport report, Instant deadline) {
    int forced = report.counts().forceClosed();
    if (forced == 0) {
      return;
    }
    // Rounded up to 100ms, because the deadline is computed shortly before the drain starts.
    long timeoutMs = Math.max(0, Duration.between(report.startedAt(), deadline).toMillis());
    LOG.atWarn()
        .addKeyValue("virtualCluster", virtualCluster)
        .addKeyValue("connections", forced)
        .log(
            "Drain of {} timed out after {}; force-closed {} {}",
            virtualCluster,
            DurationFormat.format(Duration.ofMillis(Math.ceilDiv(timeoutMs, 100) * 100)),
            forced,
            forced == 1 ? "connection" : "connections");
  }

  private void publishReport(DrainOperation drain, DrainReport report) {
    maybeLogForced(report, drain.progress().deadline());
    lastReport = report;
    metrics.recordDrain(report.duration());
    logReport(report, /* stoppedServing= */ drain.scope().next() == null);
    drain.publishedReport().complete(report);
  }

  private void logReport(DrainReport report, boolean stoppedServing) {
    var counts = report.counts();
    LOG.atInfo()
        .addKeyValue("virtualCluster", virtualCluster)
        .addKeyValue("durationMs", report.duration().toMillis())
        .addKeyValue("kept", counts.kept())
        .addKeyValue("closed", counts.closed())
        .addKeyValue("forceClosed", counts.forceClosed())
        .addKeyValue("lostRequests", counts.lostRequests())
        .addKeyValue("lateConnections", report.lateConnections())
        .log(
            "{} virtual cluster {} in {}",
            stoppedServing ? "Drained" : "Retired the previous configuration of",
            virtualCluster,
            DurationFormat.format(report.duration()));
  }

  /** Returns a future that completes once all reports are published and {@code other} is done. */
  public Future<?> combineWithPendingReports(Future<?> other) {
    return NettyFutures.allDone(List.of(reportFuture, other), proxy.controlExecutor());
  }
}
