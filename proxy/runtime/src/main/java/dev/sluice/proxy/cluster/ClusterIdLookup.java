package dev.sluice.proxy.cluster;

import dev.sluice.proxy.config.NetworkConfig;
import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.proxy.memory.MemoryManager;
import dev.sluice.proxy.metrics.ProxyMetrics;
import dev.sluice.proxy.net.ProxyContext;
import dev.sluice.proxy.net.Transport;
import dev.sluice.proxy.upstream.ClusterIdRegistry;
import dev.sluice.proxy.upstream.UpstreamCluster;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** Asks the target of a virtual cluster for its cluster ID, without running a proxy. */
public final class ClusterIdLookup {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private ClusterIdLookup() {}

  /**
   * Blocks until the bootstrap servers have responded, or for a few seconds.
   *
   * @return empty if they cannot be reached, require a login, or report no single ID
   */
  public static Optional<String> find(VirtualClusterConfig config, NetworkConfig networkConfig)
      throws InterruptedException {
    var transport = Transport.detect();
    var eventLoops = new MultiThreadIoEventLoopGroup(1, transport.ioHandlerFactory());
    try {
      var registry = new SimpleMeterRegistry();
      var network =
          new ProxyContext(
              transport,
              eventLoops,
              Thread::startVirtualThread,
              eventLoops.next(),
              networkConfig,
              false,
              registry,
              new ProxyMetrics(registry, networkConfig),
              MemoryManager.forJvm(),
              Clock.systemUTC(),
              () -> 0);
      var tls = TlsContextsFactory.create(config, Optional.empty(), eventLoops.next()).await();
      if (!tls.isSuccess()) {
        return Optional.empty();
      }
      var identity = new ClusterIdRegistry().open(config);
      new UpstreamCluster(
              config, identity, List.of(), tls.getNow(), Optional.empty(), network, _ -> {})
          .discover(TIMEOUT, Optional.empty())
          .await();
      return identity.clusterId();
    } finally {
      eventLoops.shutdownGracefully(0, 0, TimeUnit.SECONDS);
    }
  }
}
