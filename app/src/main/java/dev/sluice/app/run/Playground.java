package dev.sluice.app.run;

import dev.sluice.app.configuration.ManagementConfig;
import dev.sluice.app.configuration.ProxyServerConfig;
import dev.sluice.app.configuration.ReloadConfig;
import dev.sluice.lifecycle.FailurePolicy;
import dev.sluice.lifecycle.FailurePolicy.Serve;
import dev.sluice.lifecycle.Readiness;
import dev.sluice.protocol.Endpoint;
import dev.sluice.proxy.DrainConfig;
import dev.sluice.proxy.GatewayConfig;
import dev.sluice.proxy.GatewayConfig.NodeIdRange;
import dev.sluice.proxy.LimitsConfig;
import dev.sluice.proxy.NetworkConfig;
import dev.sluice.proxy.ProxyConfig;
import dev.sluice.proxy.VirtualClusterConfig;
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
  public static final int SERVERS = 3;

  /** Distance between the bootstrap ports of consecutive virtual clusters. */
  public static final int STEP = 100;

  private static final int LAST_PORT = 65_535;
  private static final String HOST = "localhost";
  private static final String LOOPBACK = "127.0.0.1";
  private static final List<String> NAMES = List.of("orders", "payments");

  /** Returns an error message if the ports are out of range or overlap. */
  public Optional<String> contradiction() {
    var lastBase = LAST_PORT - (NAMES.size() - 1) * STEP - SERVERS;
    if (basePort < 1 || basePort > lastBase) {
      return Optional.of("Expected a base port of 1 to " + lastBase + ", found " + basePort + ".");
    }
    if (managementPort < 0 || managementPort > LAST_PORT) {
      return Optional.of(
          "Expected a management port of 0 to " + LAST_PORT + ", found " + managementPort + ".");
    }
    return ports().stream()
        .skip(1)
        .filter(wanted -> wanted.port() == managementPort)
        .findFirst()
        .map(
            wanted ->
                "Expected a management port of its own, found that port "
                    + managementPort
                    + " is also that of "
                    + wanted.owner()
                    + ".");
  }

  /** Returns the ports that the proxy binds, starting with the management port. */
  public List<PortInUseException.Wanted> ports() {
    var management = new PortInUseException.Wanted(LOOPBACK, managementPort, "the management API");
    return Stream.concat(
            Stream.of(management), IntStream.range(0, NAMES.size()).boxed().flatMap(this::portsOf))
        .toList();
  }

  private Stream<PortInUseException.Wanted> portsOf(int cluster) {
    var name = "virtual cluster " + NAMES.get(cluster);
    return IntStream.rangeClosed(0, SERVERS)
        .mapToObj(
            node ->
                new PortInUseException.Wanted(
                    LOOPBACK,
                    bootstrapPort(cluster) + node,
                    name + (node == 0 ? ", bootstrap" : ", node " + node)));
  }

  /** Builds the proxy configuration for the given Kafka cluster. */
  public ProxyServerConfig configuration(String bootstrapServers) {
    var servers = endpoints(bootstrapServers);
    var clusters =
        IntStream.range(0, NAMES.size())
            .mapToObj(cluster -> virtualCluster(cluster, servers))
            .toList();
    var policy = new FailurePolicy(Serve.REMAINING, Optional.empty());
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
        new ReloadConfig(false, ReloadConfig.DEFAULT.policy()));
  }

  private VirtualClusterConfig virtualCluster(int cluster, List<Endpoint> servers) {
    var bootstrap = new Endpoint(HOST, bootstrapPort(cluster));
    var gateway =
        new GatewayConfig(
            "local",
            Optional.of(LOOPBACK),
            bootstrap,
            bootstrap.port() + 1,
            List.of(new NodeIdRange("servers", 1, SERVERS)),
            HOST);
    return new VirtualClusterConfig(
        NAMES.get(cluster), DrainConfig.DEFAULT, servers, List.of(gateway), LimitsConfig.DEFAULT);
  }

  private int bootstrapPort(int cluster) {
    return basePort + cluster * STEP;
  }

  private static List<Endpoint> endpoints(String bootstrapServers) {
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
