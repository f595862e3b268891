// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app;

import dev.sluice.app.logging.StandardStreams;
import dev.sluice.app.proxy.ProxyServer;
import dev.sluice.app.proxy.api.FailureWebhook;
import dev.sluice.app.proxy.api.LifecycleStateMetrics;
import dev.sluice.app.proxy.reload.ReloadMetrics;
import dev.sluice.app.roller.api.RollMetrics;
import dev.sluice.proxy.runtime.metrics.MetricDefinition;
import dev.sluice.proxy.runtime.metrics.ProxyMetricDefinitions;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Lists all metrics that Sluice exposes, excluding JVM metrics. */
public final class ExposedMetrics {

  private ExposedMetrics() {}

  /** Returns the proxy's metrics in documentation order. */
  public static List<MetricDefinition> ofProxy() {
    return Stream.of(
            LifecycleStateMetrics.class,
            ProxyMetricDefinitions.class,
            ReloadMetrics.class,
            FailureWebhook.class,
            ProxyServer.class,
            StandardStreams.Metrics.class)
        .flatMap(type -> declaredIn(type).stream())
        .toList();
  }

  /** Returns the roller's metrics. */
  public static List<MetricDefinition> ofRoll() {
    return declaredIn(RollMetrics.class);
  }

  private static List<MetricDefinition> declaredIn(Class<?> type) {
    var metrics = new ArrayList<MetricDefinition>();
    for (var field : type.getDeclaredFields()) {
      if (field.getType() == MetricDefinition.class) {
        field.setAccessible(true);
        try {
          metrics.add((MetricDefinition) field.get(null));
        } catch (IllegalAccessException e) {
          throw new IllegalStateException(e);
        }
      }
    }
    return metrics;
  }
}
