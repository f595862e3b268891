// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime;

import dev.sluice.proxy.runtime.config.NetworkConfig;
import dev.sluice.proxy.runtime.memory.MemoryManager;
import dev.sluice.proxy.runtime.memory.SetupPool;
import dev.sluice.proxy.runtime.metrics.ProxyMetrics;
import dev.sluice.proxy.runtime.net.ProxyContext;
import dev.sluice.proxy.runtime.net.Transport;
import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.ImmediateEventExecutor;
import java.time.Clock;
import java.util.concurrent.atomic.AtomicLong;

/** Creates a {@link ProxyContext} for tests that do not start a proxy. */
public final class TestNetworkContexts {

  private TestNetworkContexts() {}

  public static ProxyContext create(
      Transport transport, EventLoopGroup eventLoopGroup, MeterRegistry registry) {
    return new ProxyContext(
        transport,
        eventLoopGroup,
        Runnable::run,
        ImmediateEventExecutor.INSTANCE,
        NetworkConfig.DEFAULT,
        registry,
        new ProxyMetrics(registry, NetworkConfig.DEFAULT),
        MemoryManager.forJvm(),
        new SetupPool(NetworkConfig.DEFAULT.maxLoginPorts()),
        Clock.systemUTC(),
        new AtomicLong()::incrementAndGet);
  }
}
