// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.cluster;

import static dev.sluice.proxy.runtime.net.NettyFutures.toStage;

import dev.sluice.proxy.runtime.config.NetworkConfig;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.memory.MemoryManager;
import dev.sluice.proxy.runtime.memory.SetupPool;
import dev.sluice.proxy.runtime.metrics.ProxyMetrics;
import dev.sluice.proxy.runtime.net.NettyFutures;
import dev.sluice.proxy.runtime.net.ProxyContext;
import dev.sluice.proxy.runtime.net.TlsContexts;
import dev.sluice.proxy.runtime.net.Transport;
import dev.sluice.proxy.runtime.upstream.GatewayAddresses;
import dev.sluice.proxy.runtime.upstream.UpstreamCluster;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** Asks the target of a virtual cluster for its cluster ID, without running a proxy. */
public final class ClusterIdLookup {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private ClusterIdLookup() {}

  /**
   * Waits a few seconds at most for the bootstrap servers, on a thread of its own.
   *
   * @return empty if they cannot be reached, require a login, or report no single ID
   */
  public static CompletableFuture<Optional<String>> find(
      VirtualClusterConfig config, NetworkConfig networkConfig) {
    var transport = Transport.detect();
    var eventLoops = new MultiThreadIoEventLoopGroup(1, transport.ioHandlerFactory());
    var registry = new SimpleMeterRegistry();
    var proxy =
        new ProxyContext(
            transport,
            eventLoops,
            Thread::startVirtualThread,
            eventLoops.next(),
            networkConfig,
            registry,
            new ProxyMetrics(registry, networkConfig),
            MemoryManager.forJvm(),
            new SetupPool(0),
            Clock.systemUTC(),
            () -> 0);
    var registries = new ClusterRegistries();
    var identity = registries.clusterIds().open(config);
    var probes = registries.probes().subscribe(config, System.nanoTime(), Optional.empty());
    Function<TlsContexts, CompletableFuture<Void>> discover =
        tls ->
            toStage(
                new UpstreamCluster(
                        config,
                        identity,
                        List.of(),
                        GatewayAddresses.NONE,
                        tls,
                        Optional.empty(),
                        probes,
                        proxy,
                        _ -> {})
                    .discover(TIMEOUT, Optional.empty()));
    return toStage(
            NettyFutures.runBlocking(
                "tls-loader",
                proxy.controlExecutor(),
                () -> TlsContextsFactory.load(config, Optional.empty(), registries.crls())))
        .thenComposeAsync(discover, proxy.controlExecutor())
        .handle((_, failure) -> failure == null ? identity.clusterId() : Optional.<String>empty())
        .whenComplete((_, _) -> eventLoops.shutdownGracefully(0, 0, TimeUnit.SECONDS));
  }
}
