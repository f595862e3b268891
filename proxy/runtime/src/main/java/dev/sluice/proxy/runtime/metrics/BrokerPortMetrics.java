// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.metrics;

import dev.sluice.proxy.protocol.Endpoint;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;

/**
 * Publishes the automatically assigned broker ports of a virtual cluster, so that instances can be
 * compared. Use only on the control thread.
 */
public final class BrokerPortMetrics {
  private final String virtualCluster;
  private final GaugeSet ports;

  public BrokerPortMetrics(MeterRegistry registry, String virtualCluster) {
    this.virtualCluster = virtualCluster;
    this.ports = new GaugeSet(registry, ProxyMetricDefinitions.BROKER_PORT);
  }

  /** Publishes the given advertised addresses, by gateway name and node ID, and no others. */
  public void update(Map<String, SortedMap<Integer, Endpoint>> advertised) {
    var values = new HashMap<List<String>, Long>();
    for (var gateway : advertised.entrySet()) {
      for (var broker : gateway.getValue().entrySet()) {
        var labels = List.of(virtualCluster, gateway.getKey(), broker.getKey().toString());
        values.put(labels, (long) broker.getValue().port());
      }
    }
    ports.update(values);
  }
}
