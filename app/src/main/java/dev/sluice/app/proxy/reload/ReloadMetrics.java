// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.reload;

import dev.sluice.app.proxy.reload.ReloadResult.Disposition;
import dev.sluice.proxy.runtime.metrics.MetricDefinition;
import dev.sluice.proxy.runtime.metrics.MetricDefinition.Label;
import dev.sluice.proxy.runtime.reload.ClusterChange;
import dev.sluice.proxy.runtime.reload.ReloadReport.ClusterReport;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.util.List;
import java.util.stream.Stream;

/** Exposes reload results as metrics. The reload counter starts at zero for every outcome. */
public final class ReloadMetrics {

  private static final MetricDefinition RELOADS =
      MetricDefinition.counter(
          "sluice.reloads",
          "Number of configuration reloads, by outcome.",
          "Alert on `partially_applied`, `failed`, `invalid` and `restart_required`. `GET /api/v1/reloads/last` has the details.",
          Label.of("outcome", "The reload outcome", ReloadResult.outcomes().stream()));
  private static final MetricDefinition DURATION =
      MetricDefinition.summary(
          "sluice.reload.duration",
          "Time from a reload request to its completion, including drains.",
          "Investigate slow configuration changes.");
  private static final MetricDefinition CLUSTERS =
      MetricDefinition.counter(
          "sluice.reload.clusters",
          "Number of virtual clusters processed by reloads, by operation and outcome.",
          "See how many virtual clusters a reload affected and whether it succeeded for each.",
          Label.of(
              "operation",
              "The change to the virtual cluster",
              Stream.of(ClusterChange.Kind.values()).map(ClusterChange.Kind::label)),
          Label.of(
              "outcome",
              "The outcome for the virtual cluster",
              Stream.of("unchanged", "applied", "failed", "aborted")));

  private static final MetricDefinition UNAPPLIED_FILES =
      MetricDefinition.gauge(
          "sluice.unapplied.files",
          "Number of files, including the configuration file, whose content differs from what the proxy runs.",
          "A restarted process would behave differently. `sluice status` names the files.");

  /** The metrics that this class registers. */
  public static final List<MetricDefinition> METRICS =
      List.of(RELOADS, DURATION, CLUSTERS, UNAPPLIED_FILES);

  private final MeterRegistry registry;
  private final Timer duration;

  public ReloadMetrics(MeterRegistry registry, ConfigReloader reloader) {
    UNAPPLIED_FILES.registerGauge(registry, () -> reloader.findUnapplied().files().size());
    this.registry = registry;
    this.duration = DURATION.newTimer().register(registry);
    ReloadResult.outcomes().forEach(this::reloadCounter);
  }

  /** Records the result of a reload. Thread-safe. */
  public void onReloadCompleted(ReloadResult result) {
    reloadCounter(result.outcome()).increment();
    duration.record(result.duration());
    if (result.disposition() instanceof Disposition.Completed(var report, _)) {
      report.clusters().forEach(this::recordCluster);
    }
  }

  private Counter reloadCounter(String outcome) {
    return RELOADS.newCounter(outcome).register(registry);
  }

  private void recordCluster(ClusterReport cluster) {
    CLUSTERS
        .newCounter(cluster.change().kind().label(), cluster.outcome().label())
        .register(registry)
        .increment();
  }
}
