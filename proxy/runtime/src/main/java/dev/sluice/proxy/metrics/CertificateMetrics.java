package dev.sluice.proxy.metrics;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Publishes the expiry times of a virtual cluster's gateway certificates. Updated on the control
 * thread; the gauges may be read from any thread.
 */
public final class CertificateMetrics {

  private final MeterRegistry registry;
  private final String virtualCluster;
  private final Map<String, ExpiryGauge> gaugesByGateway = new ConcurrentHashMap<>();

  private static final class ExpiryGauge {
    private volatile Instant notAfter;
    private final Gauge gauge;

    private ExpiryGauge(Instant notAfter, MeterRegistry registry, String... labels) {
      this.notAfter = notAfter;
      this.gauge =
          ProxyMetricDefinitions.CERTIFICATE_EXPIRATION
              .newGauge(this, expiry -> expiry.notAfter.getEpochSecond(), labels)
              .register(registry);
    }
  }

  public CertificateMetrics(MeterRegistry registry, String virtualCluster) {
    this.registry = registry;
    this.virtualCluster = virtualCluster;
  }

  /** Updates the gauges of the given gateways and removes all others. */
  public void update(Map<String, Instant> expiryByGateway) {
    for (var gateway : List.copyOf(gaugesByGateway.keySet())) {
      var removed = expiryByGateway.containsKey(gateway) ? null : gaugesByGateway.remove(gateway);
      if (removed != null) {
        registry.remove(removed.gauge);
      }
    }
    expiryByGateway.forEach(
        (gateway, notAfter) ->
            gaugesByGateway.computeIfAbsent(
                        gateway, name -> new ExpiryGauge(notAfter, registry, virtualCluster, name))
                    .notAfter =
                notAfter);
  }
}
