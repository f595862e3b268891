package dev.sluice.proxy.metrics;

import dev.sluice.protocol.Endpoint;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.SortedMap;

/**
 * Publishes the automatically assigned broker ports of a virtual cluster, so that instances can be
 * compared. Use only on the control thread.
 */
public final class BrokerPortMetrics {

  private record Assignment(String gateway, int nodeId, int port) {}

  private final MeterRegistry registry;
  private final String virtualCluster;
  private final Map<Assignment, Gauge> gauges = new HashMap<>();

  public BrokerPortMetrics(MeterRegistry registry, String virtualCluster) {
    this.registry = registry;
    this.virtualCluster = virtualCluster;
  }

  /** Publishes the given advertised addresses, by gateway name and node ID, and no others. */
  public void update(Map<String, SortedMap<Integer, Endpoint>> advertised) {
    var current = new HashSet<Assignment>();
    advertised.forEach(
        (gateway, brokers) ->
            brokers.forEach(
                (nodeId, address) -> current.add(new Assignment(gateway, nodeId, address.port()))));
    gauges.forEach(
        (assignment, gauge) -> {
          if (!current.contains(assignment)) {
            registry.remove(gauge);
          }
        });
    gauges.keySet().retainAll(current);
    current.forEach(assignment -> gauges.computeIfAbsent(assignment, this::register));
  }

  private Gauge register(Assignment assignment) {
    return ProxyMetricDefinitions.BROKER_PORT
        .newGauge(
            assignment,
            Assignment::port,
            virtualCluster,
            assignment.gateway(),
            Integer.toString(assignment.nodeId()))
        .strongReference(true)
        .register(registry);
  }
}
