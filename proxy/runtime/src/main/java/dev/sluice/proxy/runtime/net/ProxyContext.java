// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.net;

import dev.sluice.proxy.runtime.config.NetworkConfig;
import dev.sluice.proxy.runtime.memory.MemoryManager;
import dev.sluice.proxy.runtime.memory.SetupPool;
import dev.sluice.proxy.runtime.metrics.ProxyMetrics;
import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.EventExecutor;
import java.time.Clock;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;

/**
 * The resources shared by all virtual clusters.
 *
 * @param workerGroup the I/O event loops, which must never block
 * @param tlsExecutor runs delegated TLS tasks, which may block, without queuing them
 * @param controlExecutor the single thread on which virtual cluster state changes
 * @param loginPorts counts the broker connections of clients that have not authenticated
 * @param connectionIds returns a new ID on each call, on any thread
 */
public record ProxyContext(
    Transport transport,
    EventLoopGroup workerGroup,
    Executor tlsExecutor,
    EventExecutor controlExecutor,
    NetworkConfig config,
    MeterRegistry meterRegistry,
    ProxyMetrics metrics,
    MemoryManager memoryManager,
    SetupPool loginPorts,
    Clock clock,
    LongSupplier connectionIds) {}
