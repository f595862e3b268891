package dev.sluice.app.run;

import dev.sluice.app.management.FailureWebhook;
import dev.sluice.app.management.LifecycleMetrics;
import dev.sluice.app.management.RollMetrics;
import dev.sluice.app.reload.ReloadMetrics;
import dev.sluice.proxy.MetricDefinition;
import dev.sluice.proxy.ProxyMetricDefinitions;
import java.util.List;
import java.util.stream.Stream;

/** Everything that Prometheus can be told, beside what the JVM tells of itself. */
public final class ExposedMetrics {

  private ExposedMetrics() {}

  /** By a running proxy, in the order in which a person asks. */
  public static List<MetricDefinition> ofProxy() {
    return Stream.of(
            LifecycleMetrics.METRICS,
            ProxyMetricDefinitions.ALL,
            ProxyMetricDefinitions.SHARED,
            ReloadMetrics.METRICS,
            FailureWebhook.METRICS,
            ProxyServer.METRICS)
        .flatMap(List::stream)
        .toList();
  }

  /** By {@code sluice roll run --serve}. */
  public static List<MetricDefinition> ofRoll() {
    return RollMetrics.METRICS;
  }
}
