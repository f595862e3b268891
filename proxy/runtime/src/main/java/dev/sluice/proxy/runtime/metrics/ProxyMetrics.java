// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.metrics;

import dev.sluice.proxy.runtime.config.LimitType;
import dev.sluice.proxy.runtime.config.NetworkConfig;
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
public final class ProxyMetrics {

  /** In documentation order. */
  static final Map<LimitType, Function<NetworkConfig, Duration>> TIMEOUTS = timeouts();

  private final Map<SniRejectReason, Counter> sniRejections = new EnumMap<>(SniRejectReason.class);
  private final Counter acceptPauses;

  public ProxyMetrics(MeterRegistry registry, NetworkConfig networkConfig) {
    TIMEOUTS.forEach(
        (limit, getter) ->
            ProxyMetricDefinitions.TIMEOUT.registerGauge(
                registry, () -> getter.apply(networkConfig).toMillis() / 1_000.0, limit.label()));
    for (var reason : SniRejectReason.values()) {
      sniRejections.put(
          reason,
          ProxyMetricDefinitions.SNI_REJECTED_CONNECTIONS
              .newCounter(reason.label())
              .register(registry));
    }
    if (ByteBufAllocator.DEFAULT instanceof ByteBufAllocatorMetricProvider allocator) {
      ProxyMetricDefinitions.BUFFER_MEMORY.registerGauge(
          registry, allocator.metric()::usedDirectMemory);
    }
    ProxyMetricDefinitions.BUFFER_MEMORY_LIMIT.registerGauge(
        registry, PlatformDependent::maxDirectMemory);
    acceptPauses = ProxyMetricDefinitions.ACCEPT_PAUSES.newCounter().register(registry);
  }

  private static Map<LimitType, Function<NetworkConfig, Duration>> timeouts() {
    var timeouts = new LinkedHashMap<LimitType, Function<NetworkConfig, Duration>>();
    timeouts.put(LimitType.IDLE_TIMEOUT, NetworkConfig::idleTimeout);
    timeouts.put(LimitType.AUTHENTICATION_TIMEOUT, NetworkConfig::authenticationTimeout);
    timeouts.put(LimitType.PARTIAL_FRAME_TIMEOUT, NetworkConfig::partialFrameTimeout);
    timeouts.put(LimitType.CONNECT_TIMEOUT, NetworkConfig::connectTimeout);
    timeouts.put(LimitType.TLS_HANDSHAKE_TIMEOUT, NetworkConfig::tlsHandshakeTimeout);
    return timeouts;
  }

  public void recordSniRejection(SniRejectReason reason) {
    Objects.requireNonNull(sniRejections.get(reason)).increment();
  }

  public void recordAcceptPause() {
    acceptPauses.increment();
  }
}
