// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.metrics;

import io.micrometer.core.instrument.MeterRegistry;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Publishes the expiry times of a virtual cluster's gateway certificates. Use only on the control
 * thread.
 */
public final class CertificateMetrics {
  private final String virtualCluster;
  private final GaugeSet expirations;

  public CertificateMetrics(MeterRegistry registry, String virtualCluster) {
    this.virtualCluster = virtualCluster;
    this.expirations = new GaugeSet(registry, ProxyMetricDefinitions.CERTIFICATE_EXPIRATION);
  }

  /** Updates the gauges of the given gateways and removes all others. */
  public void update(Map<String, Instant> expiryByGateway) {
    var values = new HashMap<List<String>, Long>();
    expiryByGateway.forEach(
        (gateway, notAfter) ->
            values.put(List.of(virtualCluster, gateway), notAfter.getEpochSecond()));
    expirations.update(values);
  }
}
