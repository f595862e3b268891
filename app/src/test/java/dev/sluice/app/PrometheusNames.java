// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app;

import dev.sluice.proxy.runtime.metrics.MetricDefinition;

/** Derives the name under which Micrometer exposes a metric to Prometheus. */
public final class PrometheusNames {

  private PrometheusNames() {}

  public static String of(MetricDefinition metric) {
    String name = metric.name().replace('.', '_');
    if (!metric.unit().isEmpty() && !name.endsWith("_" + metric.unit())) {
      name += "_" + metric.unit();
    }
    return metric.type() == MetricDefinition.Type.COUNTER ? name + "_total" : name;
  }
}
