package dev.sluice.proxy.metrics;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Publishes the probe results of a virtual cluster's brokers. Updated on the control thread; the
 * gauges may be read from any thread.
 */
public final class BrokerHealthMetrics {

  /** The current values of one broker, or of a bootstrap server if there is no node ID. */
  public record Sample(
      OptionalInt nodeId, String address, boolean reachable, Optional<Instant> lastResponse) {}

  private final MeterRegistry registry;
  private final String virtualCluster;
  private final Map<List<String>, BrokerGauges> gaugesByLabels = new HashMap<>();

  private static final class BrokerGauges {
    private volatile Sample sample;
    private final List<Gauge> gauges;

    private BrokerGauges(Sample sample, MeterRegistry registry, String... labels) {
      this.sample = sample;
      this.gauges =
          List.of(
              ProxyMetricDefinitions.BROKER_REACHABLE
                  .newGauge(this, broker -> broker.sample.reachable() ? 1 : 0, labels)
                  .register(registry),
              ProxyMetricDefinitions.BROKER_LAST_RESPONSE
                  .newGauge(
                      this,
                      broker -> broker.sample.lastResponse().orElse(Instant.EPOCH).getEpochSecond(),
                      labels)
                  .register(registry));
    }
  }

  public BrokerHealthMetrics(MeterRegistry registry, String virtualCluster) {
    this.registry = registry;
    this.virtualCluster = virtualCluster;
  }

  /** Updates the gauges of the given brokers and removes all others. */
  public void update(List<Sample> samples) {
    var stale = new HashSet<>(gaugesByLabels.keySet());
    for (var sample : samples) {
      var nodeId = sample.nodeId().isPresent() ? String.valueOf(sample.nodeId().getAsInt()) : "";
      var labels = List.of(virtualCluster, nodeId, sample.address());
      stale.remove(labels);
      var broker =
          gaugesByLabels.computeIfAbsent(
              labels, _ -> new BrokerGauges(sample, registry, labels.toArray(String[]::new)));
      broker.sample = sample;
    }
    for (var labels : stale) {
      var removed = gaugesByLabels.remove(labels);
      if (removed != null) {
        removed.gauges.forEach(registry::remove);
      }
    }
  }
}
