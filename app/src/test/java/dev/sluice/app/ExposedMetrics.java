package dev.sluice.app;

import dev.sluice.app.proxy.ProxyServer;
import dev.sluice.app.proxy.api.FailureWebhook;
import dev.sluice.app.proxy.api.LifecycleStateMetrics;
import dev.sluice.app.proxy.reload.ReloadMetrics;
import dev.sluice.app.roller.api.RollMetrics;
import dev.sluice.proxy.metrics.MetricDefinition;
import dev.sluice.proxy.metrics.ProxyMetricDefinitions;
import java.util.List;
import java.util.stream.Stream;

/** Lists all metrics that Sluice exposes, excluding JVM metrics. */
public final class ExposedMetrics {

  private ExposedMetrics() {}

  /** Returns the proxy's metrics in documentation order. */
  public static List<MetricDefinition> ofProxy() {
    return Stream.of(
            LifecycleStateMetrics.METRICS,
            ProxyMetricDefinitions.PER_CLUSTER,
            ProxyMetricDefinitions.PROXY_WIDE,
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
