package dev.sluice.app.proxy.reload;

import dev.sluice.app.proxy.reload.ReloadResult.Disposition;
import dev.sluice.proxy.metrics.MetricDefinition;
import dev.sluice.proxy.metrics.MetricDefinition.Label;
import dev.sluice.proxy.reload.ReloadReport.ClusterReport;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.util.List;
import java.util.stream.Stream;

/** Exposes reload results as metrics. The reload counter starts at zero for every outcome. */
public final class ReloadMetrics implements ReloadListener {

  private static final MetricDefinition RELOADS =
      MetricDefinition.counter(
          "sluice.reloads",
          "Reloads that were asked for, by what came of them.",
          "`partially_applied`, `failed`, `invalid` and `restart_required` want somebody:"
              + " `GET /api/v1/reloads/last` says what was found.",
          Label.of("outcome", "what came of it", ReloadResult.outcomes().stream()));
  private static final MetricDefinition DURATION =
      MetricDefinition.summary(
          "sluice.reload.duration",
          "From asking for a reload to its end, drains included.",
          "Changes take long to arrive.");
  private static final MetricDefinition CLUSTERS =
      MetricDefinition.counter(
          "sluice.reload.clusters",
          "Virtual clusters that a reload was about, by what it meant for them.",
          "How many a change of the configuration touched, and how they took it.",
          Label.of(
              "operation",
              "what the configuration meant for it",
              Stream.of("unchanged", "changed", "added", "removed", "retried")),
          Label.of(
              "outcome",
              "what became of it",
              Stream.of(
                  "unchanged",
                  "switched",
                  "started",
                  "removed",
                  "previous_retained",
                  "rolled_back",
                  "add_failed",
                  "failed",
                  "rejected",
                  "cancelled",
                  "aborted")));

  /** The metrics that this class registers. */
  public static final List<MetricDefinition> METRICS = List.of(RELOADS, DURATION, CLUSTERS);

  private final MeterRegistry registry;
  private final Timer duration;

  public ReloadMetrics(MeterRegistry registry) {
    this.registry = registry;
    this.duration = DURATION.newTimer().register(registry);
    ReloadResult.outcomes().forEach(this::reloadCounter);
  }

  @Override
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
        .newCounter(
            cluster.change().kind(),
            cluster.outcome().map(outcome -> outcome.label()).orElse("unchanged"))
        .register(registry)
        .increment();
  }
}
