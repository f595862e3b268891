// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app;

import dev.sluice.proxy.runtime.metrics.MetricDefinition;
import java.util.List;

/** Names the time series that a scrape contains for a metric. */
public final class MetricSeries {

  private MetricSeries() {}

  public static List<String> namesOf(MetricDefinition metric) {
    var name = PrometheusNames.of(metric);
    return switch (metric.type()) {
      case SUMMARY -> List.of(name + "_count", name + "_sum", name + "_max");
      case HISTOGRAM -> List.of(name + "_count", name + "_sum", name + "_max", name + "_bucket");
      default -> List.of(name);
    };
  }
}
