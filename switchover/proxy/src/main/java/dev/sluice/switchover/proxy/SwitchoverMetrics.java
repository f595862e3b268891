package dev.sluice.switchover.proxy;

import dev.sluice.proxy.metrics.GaugeSet;
import dev.sluice.proxy.metrics.MetricDefinition;
import dev.sluice.proxy.metrics.ProxyMetricDefinitions;
import dev.sluice.switchover.protocol.InstancePhase;
import dev.sluice.switchover.protocol.InstanceState.Serve;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Publishes the gauges of a virtual cluster's switchover. Use only on the control thread. */
public final class SwitchoverMetrics {

  private static final MetricDefinition PHASE =
      MetricDefinition.gauge(
          "sluice.switchover.phase",
          "Phase of the virtual cluster's switchover: 1 for the current phase, 0 for the others. Present only with `switchover`.",
          "Checking that every instance has moved. `sluice status NAME` shows why one has not.",
          ProxyMetricDefinitions.CLUSTER_LABEL,
          MetricDefinition.Label.of(
              "phase",
              "the phase on this instance",
              Arrays.stream(InstancePhase.values()).map(InstancePhase::label)));
  private static final MetricDefinition SERVING =
      MetricDefinition.gauge(
          "sluice.switchover.serving",
          "Whether the virtual cluster serves a Kafka cluster of its switchover: 1 if it does, otherwise 0. Present only with `switchover`.",
          "Finding out which cluster clients use. Both are 0 during the pause.",
          ProxyMetricDefinitions.CLUSTER_LABEL,
          MetricDefinition.Label.of(
              "kafka_cluster",
              "the Kafka cluster's role in the switchover",
              Stream.of("source", "target")));

  private final String virtualCluster;
  private final GaugeSet phases;
  private final GaugeSet serving;

  public SwitchoverMetrics(MeterRegistry registry, String virtualCluster) {
    this.virtualCluster = virtualCluster;
    this.phases = new GaugeSet(registry, PHASE);
    this.serving = new GaugeSet(registry, SERVING);
  }

  public void update(InstancePhase phase, Serve served) {
    phases.update(oneOf(Stream.of(InstancePhase.values()), phase));
    serving.update(oneOf(Stream.of(Serve.SOURCE, Serve.TARGET), served));
  }

  private <T extends Enum<T>> Map<List<String>, Long> oneOf(Stream<T> values, T current) {
    return values.collect(
        Collectors.toMap(
            value -> List.of(virtualCluster, value.name().toLowerCase(Locale.ROOT)),
            value -> value.equals(current) ? 1L : 0L));
  }

  /** Removes all series. */
  public void clear() {
    Stream.of(phases, serving).forEach(gauges -> gauges.update(Map.of()));
  }
}
