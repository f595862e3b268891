package dev.sluice.proxy;

import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.EventExecutor;
import java.time.Clock;
import java.util.concurrent.Executor;

/**
 * The resources shared by all virtual clusters.
 *
 * @param loops the I/O event loops, which must never block
 * @param tlsTasks runs delegated TLS tasks, which may block, without queuing them
 * @param control the single thread on which virtual cluster state changes
 * @param closesPortsFirst whether a shutdown closes ports before draining connections
 */
record NetworkContext(
    Transport transport,
    EventLoopGroup loops,
    Executor tlsTasks,
    SniPortRegistry sharedPorts,
    RetiredListenerRegistry lingerers,
    EventExecutor control,
    NetworkConfig network,
    boolean closesPortsFirst,
    PortOwnerLookup portHolders,
    MeterRegistry registry,
    ProxyMetrics meters,
    Clock clock) {}
