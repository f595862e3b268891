package dev.sluice.proxy;

import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.ImmediateEventExecutor;
import java.time.Clock;

/** Creates a {@link NetworkContext} for tests that do not start a proxy. */
final class EngineUnderTest {

  private EngineUnderTest() {}

  static NetworkContext of(Transport transport, EventLoopGroup loops, MeterRegistry registry) {
    return new NetworkContext(
        transport,
        loops,
        Runnable::run,
        new SniPortRegistry(ImmediateEventExecutor.INSTANCE),
        new RetiredListenerRegistry(ImmediateEventExecutor.INSTANCE),
        ImmediateEventExecutor.INSTANCE,
        NetworkConfig.DEFAULT,
        false,
        new PortOwnerLookup(),
        registry,
        new ProxyMetrics(registry, NetworkConfig.DEFAULT),
        Clock.systemUTC());
  }
}
