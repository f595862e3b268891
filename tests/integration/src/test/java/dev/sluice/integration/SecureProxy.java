package dev.sluice.integration;

import dev.sluice.localcluster.FreePorts;
import dev.sluice.protocol.Endpoint;
import dev.sluice.proxy.GatewayConfig;
import dev.sluice.proxy.GatewayConfig.NodeIdRange;
import dev.sluice.proxy.GatewayConfig.Nodes;
import dev.sluice.proxy.GatewayConfig.ProxyProtocol;
import dev.sluice.proxy.LimitsConfig;
import dev.sluice.proxy.VirtualClusterConfig;
import dev.sluice.proxy.tls.TlsConfig;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Builds virtual cluster configurations for TLS tests. */
final class SecureProxy {

  private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(10);

  private SecureProxy() {}

  /** Returns a plaintext virtual cluster for a single broker, on free ports. */
  static VirtualClusterConfig byPort(String name, List<Endpoint> brokers) {
    int port = FreePorts.inARow(2);
    return new VirtualClusterConfig(
        name,
        DRAIN_TIMEOUT,
        brokers,
        List.of(
            new GatewayConfig(
                "local",
                Optional.of("127.0.0.1"),
                new Endpoint("127.0.0.1", port),
                port + 1,
                List.of(new NodeIdRange("all", 1, 1)),
                "127.0.0.1")),
        LimitsConfig.DEFAULT);
  }

  /** Returns a virtual cluster that is routed by SNI, with host names that resolve to loopback. */
  static VirtualClusterConfig byHostName(
      String name, List<Endpoint> brokers, int port, TlsConfig shown) {
    return byPort(name, brokers)
        .withGateways(
            List.of(
                new GatewayConfig(
                    "shared",
                    Optional.of("127.0.0.1"),
                    new Endpoint(name + ".sluice.test", port),
                    new Nodes.ByHostName(port),
                    name + "-$(nodeId).sluice.test",
                    Optional.of(shown),
                    ProxyProtocol.DISABLED)));
  }

  static VirtualClusterConfig showing(VirtualClusterConfig spec, TlsConfig shown) {
    return spec.withGateways(List.of(spec.gateways().getFirst().withTls(Optional.of(shown))));
  }

  static VirtualClusterConfig speaking(VirtualClusterConfig spec, TlsConfig tls) {
    return spec.withUpstream(spec.bootstrapServers(), Optional.of(tls));
  }
}
