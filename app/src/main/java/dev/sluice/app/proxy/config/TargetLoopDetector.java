// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.config;

import dev.sluice.app.config.ConfigNode;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.config.GatewayConfig;
import dev.sluice.proxy.runtime.config.LocalAddresses;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import java.util.LinkedHashSet;
import java.util.List;

/** Detects target clusters that point back at a gateway of this proxy, without resolving names. */
final class TargetLoopDetector {

  private TargetLoopDetector() {}

  /** Returns the addresses that the configuration makes the proxy connect to. */
  static List<Endpoint> connectAddresses(VirtualClusterConfig cluster) {
    var addresses = new LinkedHashSet<>(cluster.bootstrapConnectAddresses());
    addresses.addAll(cluster.addressMappings().pairs().values());
    return List.copyOf(addresses);
  }

  /** Returns the virtual clusters that use the port of one of the servers, usually none. */
  static List<VirtualClusterConfig> findPortOwners(
      List<VirtualClusterConfig> clusters, List<Endpoint> servers) {
    var ports = servers.stream().map(Endpoint::port).distinct().toList();
    return clusters.stream()
        .filter(
            cluster ->
                cluster.gateways().stream()
                    .anyMatch(gateway -> ports.stream().anyMatch(port -> usesPort(gateway, port))))
        .toList();
  }

  /**
   * Reports a certain loop as an error. Other matches are warnings, because virtual clusters can be
   * chained, and an advertised name can resolve differently for the proxy than for its clients.
   */
  static void check(
      ConfigNode section, VirtualClusterConfig cluster, List<VirtualClusterConfig> owners) {
    var key = section.has("target") ? "target" : "targetCluster";
    for (var server : connectAddresses(cluster)) {
      var setting =
          cluster.addressMappings().pairs().containsValue(server)
              ? "addressMappings"
              : "bootstrapServers";
      for (var owner : owners) {
        for (var gateway : owner.gateways()) {
          if (!usesPort(gateway, server.port())) {
            continue;
          }
          boolean local = listensOn(gateway, server.host());
          var message =
              "%s points to this proxy (virtual cluster %s, gateway %s); use the addresses of the Kafka brokers"
                  .formatted(setting, owner.name(), gateway.name());
          if (local && owner.name().equals(cluster.name())) {
            section.error(key, message);
          } else if (local || server.host().equalsIgnoreCase(gateway.bootstrapAddress().host())) {
            section.warning(key, message);
          }
        }
      }
    }
  }

  private static boolean usesPort(GatewayConfig gateway, int port) {
    long nodeCount = gateway.nodePortCount();
    return port == gateway.bootstrapAddress().port()
        || (port >= gateway.nodeStartPort() && port < gateway.nodeStartPort() + nodeCount);
  }

  static boolean listensOn(GatewayConfig gateway, String host) {
    int port = gateway.bootstrapAddress().port();
    var target = LocalAddresses.of(host, port).getFirst();
    return gateway.bindAddresses(port).stream()
        .anyMatch(
            bound ->
                bound.equals(target) || (bound.isWildcard() && LocalAddresses.isLoopback(host)));
  }
}
