// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.metrics;

import io.micrometer.core.instrument.MeterRegistry;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/** Publishes the probe results of a virtual cluster's brokers. Use only on the control thread. */
public final class BrokerHealthMetrics {
  /** The current values of one broker, or of a bootstrap server if there is no node ID. */
  public record Sample(
      OptionalInt nodeId, String address, boolean reachable, Optional<Instant> lastResponse) {}

  private final String virtualCluster;
  private final GaugeSet reachableGauges;
  private final GaugeSet lastResponseGauges;

  public BrokerHealthMetrics(MeterRegistry registry, String virtualCluster) {
    this.virtualCluster = virtualCluster;
    this.reachableGauges = new GaugeSet(registry, ProxyMetricDefinitions.BROKER_REACHABLE);
    this.lastResponseGauges = new GaugeSet(registry, ProxyMetricDefinitions.BROKER_LAST_RESPONSE);
  }

  /** Updates the gauges of the given brokers and removes all others. */
  public void update(List<Sample> samples) {
    var reachable = new HashMap<List<String>, Long>();
    var lastResponse = new HashMap<List<String>, Long>();
    for (var sample : samples) {
      var nodeId = sample.nodeId().isPresent() ? String.valueOf(sample.nodeId().getAsInt()) : "";
      var labels = List.of(virtualCluster, nodeId, sample.address());
      reachable.put(labels, sample.reachable() ? 1L : 0L);
      lastResponse.put(labels, sample.lastResponse().orElse(Instant.EPOCH).getEpochSecond());
    }
    reachableGauges.update(reachable);
    lastResponseGauges.update(lastResponse);
  }
}
