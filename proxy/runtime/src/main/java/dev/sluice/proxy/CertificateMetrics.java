package dev.sluice.proxy;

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
final class CertificateMetrics {

  private final MeterRegistry registry;
  private final String virtualCluster;
  private final Map<String, Shown> byGateway = new ConcurrentHashMap<>();

  private static final class Shown {
    private volatile Instant notAfter;
    private final Gauge gauge;

    private Shown(Instant notAfter, MeterRegistry registry, String... labels) {
      this.notAfter = notAfter;
      this.gauge =
          ProxyMetricDefinitions.CERTIFICATE_END
              .newGauge(this, shown -> shown.notAfter.getEpochSecond(), labels)
              .register(registry);
    }
  }

  CertificateMetrics(MeterRegistry registry, String virtualCluster) {
    this.registry = registry;
    this.virtualCluster = virtualCluster;
  }

  /** Updates the gauges of the given gateways and removes all others. */
  void show(Map<String, Instant> ends) {
    for (var gateway : List.copyOf(byGateway.keySet())) {
      var gone = ends.containsKey(gateway) ? null : byGateway.remove(gateway);
      if (gone != null) {
        registry.remove(gone.gauge);
      }
    }
    ends.forEach(
        (gateway, end) ->
            byGateway.computeIfAbsent(
                        gateway, name -> new Shown(end, registry, virtualCluster, name))
                    .notAfter =
                end);
  }
}
