package dev.sluice.proxy.metrics;

import dev.sluice.switchover.protocol.InstancePhase;
import dev.sluice.switchover.protocol.InstanceState.Serve;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Publishes the switchover of a virtual cluster. Use only on the control thread. */
public final class SwitchoverMetrics {

  private final String virtualCluster;
  private final GaugeSet phases;
  private final GaugeSet serving;

  public SwitchoverMetrics(MeterRegistry registry, String virtualCluster) {
    this.virtualCluster = virtualCluster;
    this.phases = new GaugeSet(registry, ProxyMetricDefinitions.SWITCHOVER_PHASE);
    this.serving = new GaugeSet(registry, ProxyMetricDefinitions.SWITCHOVER_SERVING);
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
