package dev.sluice.app.reload;

import dev.sluice.app.reload.ReloadResult.Ending;
import dev.sluice.proxy.MetricDefinition;
import dev.sluice.proxy.MetricDefinition.Label;
import dev.sluice.proxy.ReloadReport.ClusterReport;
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
          "`partly`, `failed`, `invalid` and `unchangeable` want somebody:"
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
                  "begun",
                  "removed",
                  "kept",
                  "rolled-back",
                  "not-added",
                  "failed",
                  "refused",
                  "cancelled",
                  "cut-short")));

  /** The metrics that this class registers. */
  public static final List<MetricDefinition> METRICS = List.of(RELOADS, DURATION, CLUSTERS);

  private final MeterRegistry registry;
  private final Timer duration;

  public ReloadMetrics(MeterRegistry registry) {
    this.registry = registry;
    this.duration = DURATION.newTimer().register(registry);
    ReloadResult.outcomes().forEach(this::reloads);
  }

  @Override
  public void reloaded(ReloadResult result) {
    reloads(result.outcome()).increment();
    duration.record(result.took());
    if (result.ending() instanceof Ending.Done(var report, _)) {
      report.clusters().forEach(this::count);
    }
  }

  private Counter reloads(String outcome) {
    return RELOADS.newCounter(outcome).register(registry);
  }

  private void count(ClusterReport cluster) {
    CLUSTERS
        .newCounter(
            cluster.change().kind(),
            cluster.outcome().map(outcome -> outcome.label()).orElse("unchanged"))
        .register(registry)
        .increment();
  }
}
