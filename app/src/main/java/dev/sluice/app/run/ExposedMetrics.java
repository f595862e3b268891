package dev.sluice.app.run;

import dev.sluice.app.management.FailureWebhook;
import dev.sluice.app.management.LifecycleMetrics;
import dev.sluice.app.management.RollMetrics;
import dev.sluice.app.reload.ReloadMetrics;
import dev.sluice.proxy.MetricDefinition;
import dev.sluice.proxy.ProxyMetricDefinitions;
import java.util.List;
import java.util.stream.Stream;

/** Lists all metrics that Sluice exposes, excluding JVM metrics. */
public final class ExposedMetrics {

  private ExposedMetrics() {}

  /** Returns the proxy's metrics in documentation order. */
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

  /** Returns the roller's metrics. */
  public static List<MetricDefinition> ofRoll() {
    return RollMetrics.METRICS;
  }
}
