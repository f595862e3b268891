// SPDX-License-Identifier: Apache-2.0
package dev.sluice.tools.demo;

import dev.sluice.app.proxy.PortInUseException;
import dev.sluice.app.proxy.config.ConfigDigests;
import dev.sluice.app.proxy.config.ManagementConfig;
import dev.sluice.app.proxy.config.ProxyServerConfig;
import dev.sluice.app.proxy.config.ReloadConfig;
import dev.sluice.proxy.lifecycle.Readiness;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy.Retry;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy.Serve;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.config.DrainConfig;
import dev.sluice.proxy.runtime.config.GatewayConfig;
import dev.sluice.proxy.runtime.config.GatewayConfig.NodeIdRange;
import dev.sluice.proxy.runtime.config.GatewayConfig.NodeRouting;
import dev.sluice.proxy.runtime.config.LimitsConfig;
import dev.sluice.proxy.runtime.config.NetworkConfig;
import dev.sluice.proxy.runtime.config.ProxyConfig;
import dev.sluice.proxy.runtime.config.RedactedSource;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The topology of {@code sluice up}: two virtual clusters in front of one three-node Kafka cluster.
 *
 * @param basePort the first virtual cluster's bootstrap port; its node ports follow
 * @param managementPort the management port, or 0 for an ephemeral port
 */
public record Playground(int basePort, int managementPort) {

  /** Number of Kafka nodes. Their IDs start at 1. */
  public static final int NODE_COUNT = 3;

  /** Distance between the bootstrap ports of consecutive virtual clusters. */
  public static final int PORT_OFFSET = 100;

  static final String ORDERS = "orders";
  static final String PAYMENTS = "payments";

  /** A virtual cluster that has failed recovers within a second of the end of the cause. */
  private static final Retry RETRY =
      new Retry(Retry.UNLIMITED, Duration.ofSeconds(1), Duration.ofSeconds(1));

  private static final int MAX_PORT = 65_535;
  private static final String HOST = "localhost";
  private static final String LOOPBACK = "127.0.0.1";
  private static final List<String> CLUSTER_NAMES = List.of(ORDERS, PAYMENTS);

  /** Returns an error message if the ports are out of range or overlap. */
  public Optional<String> validate() {
    var maxBasePort = MAX_PORT - (CLUSTER_NAMES.size() - 1) * PORT_OFFSET - NODE_COUNT;
    if (basePort < 1 || basePort > maxBasePort) {
      return Optional.of(
          "Invalid --base-port %d: must be between 1 and %d.".formatted(basePort, maxBasePort));
    }
    if (managementPort < 0 || managementPort > MAX_PORT) {
      return Optional.of(
          "Invalid --management-port %d: must be between 0 and %d."
              .formatted(managementPort, MAX_PORT));
    }
    return requiredPorts().stream()
        .skip(1)
        .filter(required -> required.port() == managementPort)
        .findFirst()
        .map(
            required ->
                "Management port %d is also used by %s."
                    .formatted(managementPort, required.owner()));
  }

  /** Returns the ports that the proxy binds, starting with the management port. */
  public List<PortInUseException.RequiredPort> requiredPorts() {
    var management =
        new PortInUseException.RequiredPort(LOOPBACK, managementPort, "the management API");
    return Stream.concat(
            Stream.of(management),
            IntStream.range(0, CLUSTER_NAMES.size()).boxed().flatMap(this::portsOf))
        .toList();
  }

  private Stream<PortInUseException.RequiredPort> portsOf(int clusterIndex) {
    var name = "virtual cluster " + CLUSTER_NAMES.get(clusterIndex);
    return IntStream.rangeClosed(0, NODE_COUNT)
        .mapToObj(
            nodeId ->
                new PortInUseException.RequiredPort(
                    LOOPBACK,
                    bootstrapPort(clusterIndex) + nodeId,
                    name + (nodeId == 0 ? ", bootstrap" : ", node " + nodeId)));
  }

  /** Builds the proxy configuration for the given Kafka cluster. */
  public ProxyServerConfig proxyConfig(String bootstrapServers) {
    var servers = parseEndpoints(bootstrapServers);
    var clusters =
        IntStream.range(0, CLUSTER_NAMES.size())
            .mapToObj(clusterIndex -> virtualCluster(clusterIndex, servers))
            .toList();
    var policy = new VirtualClusterFailurePolicy(Serve.REMAINING, Optional.of(RETRY));
    return new ProxyServerConfig(
        new ManagementConfig(
            LOOPBACK,
            managementPort,
            Optional.empty(),
            Optional.empty(),
            Readiness.Policy.ALL,
            true),
        new ProxyConfig(NetworkConfig.DEFAULT, policy, clusters),
        Optional.empty(),
        new ReloadConfig(false),
        ConfigDigests.NONE);
  }

  static VirtualClusterConfig clusterConfig(ProxyServerConfig config, String name) {
    return config.proxy().virtualClusters().get(CLUSTER_NAMES.indexOf(name));
  }

  private VirtualClusterConfig virtualCluster(int clusterIndex, List<Endpoint> servers) {
    var bootstrap = new Endpoint(HOST, bootstrapPort(clusterIndex));
    var gateway =
        new GatewayConfig(
            "local",
            Optional.of(LOOPBACK),
            bootstrap,
            new NodeRouting.ByPort(
                bootstrap.port() + 1, List.of(new NodeIdRange("nodes", 1, NODE_COUNT))),
            HOST);
    return new VirtualClusterConfig(
        CLUSTER_NAMES.get(clusterIndex),
        DrainConfig.DEFAULT,
        servers,
        List.of(gateway),
        LimitsConfig.DEFAULT,
        List.of(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        RedactedSource.NONE);
  }

  private int bootstrapPort(int clusterIndex) {
    return basePort + clusterIndex * PORT_OFFSET;
  }

  private static List<Endpoint> parseEndpoints(String bootstrapServers) {
    return Arrays.stream(bootstrapServers.split(","))
        .map(
            server -> {
              var colon = server.lastIndexOf(':');
              return new Endpoint(
                  server.substring(0, colon), Integer.parseInt(server.substring(colon + 1)));
            })
        .toList();
  }
}
