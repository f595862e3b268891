package dev.sluice.proxy;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufAllocatorMetricProvider;
import io.netty.util.internal.PlatformDependent;
import java.time.Duration;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;

/** Records the metrics that do not belong to a virtual cluster. Thread-safe. */
final class ProxyMetrics {

  /** In documentation order. */
  static final Map<LimitType, Function<NetworkConfig, Duration>> TIME_OUTS = timeOuts();

  private final Map<SniRejectReason, Counter> unled = new EnumMap<>(SniRejectReason.class);
  private final Counter acceptingPauses;

  ProxyMetrics(MeterRegistry registry, NetworkConfig network) {
    TIME_OUTS.forEach(
        (limit, value) ->
            ProxyMetricDefinitions.TIME_LIMIT
                .newGauge(network, now -> value.apply(now).toMillis() / 1_000.0, limit.label())
                .strongReference(true) // The gauge must keep the configuration reachable.
                .register(registry));
    for (var reason : SniRejectReason.values()) {
      unled.put(reason, ProxyMetricDefinitions.UNLED.newCounter(reason.label()).register(registry));
    }
    if (ByteBufAllocator.DEFAULT instanceof ByteBufAllocatorMetricProvider buffers) {
      ProxyMetricDefinitions.BUFFER_MEMORY
          .newGauge(buffers, now -> now.metric().usedDirectMemory())
          .register(registry);
    }
    ProxyMetricDefinitions.BUFFER_MEMORY_LIMIT
        .newGauge(this, _ -> PlatformDependent.maxDirectMemory())
        .strongReference(true)
        .register(registry);
    acceptingPauses = ProxyMetricDefinitions.ACCEPTING_PAUSES.newCounter().register(registry);
  }

  private static Map<LimitType, Function<NetworkConfig, Duration>> timeOuts() {
    var timeOuts = new LinkedHashMap<LimitType, Function<NetworkConfig, Duration>>();
    timeOuts.put(LimitType.IDLE, NetworkConfig::idleTimeout);
    timeOuts.put(LimitType.UNAUTHENTICATED, NetworkConfig::unauthenticatedIdleTimeout);
    timeOuts.put(LimitType.PROGRESS, NetworkConfig::progressTimeout);
    timeOuts.put(LimitType.CONNECT, NetworkConfig::connectTimeout);
    timeOuts.put(LimitType.TLS_HANDSHAKE, NetworkConfig::tlsHandshakeTimeout);
    return timeOuts;
  }

  void unled(SniRejectReason reason) {
    Objects.requireNonNull(unled.get(reason)).increment();
  }

  void acceptingPauses() {
    acceptingPauses.increment();
  }
}
