// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.cluster;

import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.connection.setup.ConnectionLimiter;
import dev.sluice.proxy.runtime.connection.state.ReconnectBarrier;
import dev.sluice.proxy.runtime.listener.ListenerManager;
import dev.sluice.proxy.runtime.listener.ListenerRegistries;
import dev.sluice.proxy.runtime.memory.MemoryBudget;
import dev.sluice.proxy.runtime.memory.MemoryManager;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import dev.sluice.proxy.runtime.metrics.LogRateLimiter;
import dev.sluice.proxy.runtime.metrics.RemovedApiVersionLogger;
import dev.sluice.proxy.runtime.metrics.VirtualClusterMetrics;
import dev.sluice.proxy.runtime.net.ProxyContext;
import dev.sluice.proxy.runtime.upstream.ClusterIdRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.OptionalLong;

/** The resources that all generations of a virtual cluster share. */
record ClusterResources(
    ProxyContext proxy,
    ListenerManager listeners,
    VirtualClusterMetrics metrics,
    MemoryBudget memory,
    LogRateLimiter<DisconnectCause> logLimiter,
    RemovedApiVersionLogger removedApiLogger,
    ReconnectBarrier reconnectBarrier,
    ConnectionLimiter connectionLimiter,
    ClusterRegistries registries) {

  static ClusterResources create(
      ProxyContext proxy,
      ListenerManager listeners,
      VirtualClusterMetrics metrics,
      MemoryBudget memory,
      ClusterRegistries registries) {
    var logLimiter =
        new LogRateLimiter<DisconnectCause>(
            proxy.config().logRateLimitInterval(), System::nanoTime);
    return new ClusterResources(
        proxy,
        listeners,
        metrics,
        memory,
        logLimiter,
        new RemovedApiVersionLogger(System::nanoTime),
        new ReconnectBarrier(),
        new ConnectionLimiter(),
        registries);
  }

  /**
   * Returns resources for the dry run of a virtual cluster that is not serving. They publish no
   * metrics and take none of the proxy's memory budget.
   */
  static ClusterResources temporary(
      VirtualClusterConfig config, ClusterRegistries registries, ProxyContext proxy) {
    return create(
        proxy,
        new ListenerManager(config.name(), proxy, new ListenerRegistries()),
        new VirtualClusterMetrics(
            new SimpleMeterRegistry(), config.name(), () -> 0, config::limits),
        new MemoryManager(0).register(OptionalLong.empty()),
        registries);
  }

  ClusterIdRegistry clusterIds() {
    return registries.clusterIds();
  }
}
