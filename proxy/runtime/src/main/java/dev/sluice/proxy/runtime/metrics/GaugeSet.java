// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.metrics;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The series of one gauge whose label values come and go. Unlike Micrometer's {@code MultiGauge},
 * it does not register a series again to change its value, so a scrape never misses it.
 *
 * <p>Update it on one thread. The gauges may be read from any thread.
 */
final class GaugeSet {
  private record Series(Gauge gauge, AtomicLong value) {}

  private final MeterRegistry registry;
  private final MetricDefinition metric;
  private final Map<List<String>, Series> seriesByLabels = new HashMap<>();

  GaugeSet(MeterRegistry registry, MetricDefinition metric) {
    this.registry = registry;
    this.metric = metric;
  }

  /** Publishes the given values, by label values, and removes all other series. */
  void update(Map<List<String>, Long> values) {
    for (var series : seriesByLabels.entrySet()) {
      if (!values.containsKey(series.getKey())) {
        registry.remove(series.getValue().gauge());
      }
    }
    seriesByLabels.keySet().retainAll(values.keySet());
    values.forEach(
        (labels, value) ->
            seriesByLabels
                .computeIfAbsent(labels, _ -> register(labels, value))
                .value()
                .set(value));
  }

  private Series register(List<String> labels, long initialValue) {
    var value = new AtomicLong(initialValue);
    return new Series(
        metric.registerGauge(registry, value::get, labels.toArray(String[]::new)), value);
  }
}
