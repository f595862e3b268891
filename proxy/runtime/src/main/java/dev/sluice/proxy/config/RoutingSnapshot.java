package dev.sluice.proxy.config;

import dev.sluice.protocol.Endpoint;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * What a virtual cluster has learned about its brokers. A process that takes over needs it, because
 * clients keep their metadata. The component names are part of the take-over protocol.
 *
 * @param clusterId the ID of the target cluster, or null if it is not known
 * @param bootstrapServers the configured addresses of the target cluster
 * @param brokers the known broker addresses by node ID
 * @param nodeIdsByPort the node of each local broker port, by gateway name
 */
public record RoutingSnapshot(
    String virtualCluster,
    @Nullable String clusterId,
    List<Endpoint> bootstrapServers,
    Map<Integer, Endpoint> brokers,
    Map<String, Map<Integer, Integer>> nodeIdsByPort) {

  public RoutingSnapshot {

    bootstrapServers = List.copyOf(bootstrapServers);
    brokers = Map.copyOf(brokers);
    nodeIdsByPort = Map.copyOf(nodeIdsByPort);
  }

  /** Returns whether the configuration names this listener of this cluster. */
  public boolean hasSameTarget(VirtualClusterConfig config) {
    return !isClusterChanged(config) && isAddressOfTarget(config.bootstrapServers().getFirst());
  }

  /** Returns whether the configuration has other bootstrap servers or another cluster ID. */
  public boolean isTargetChanged(VirtualClusterConfig config) {
    return isClusterChanged(config)
        || !Set.copyOf(bootstrapServers).equals(Set.copyOf(config.bootstrapServers()));
  }

  private boolean isClusterChanged(VirtualClusterConfig config) {
    return clusterId != null && !config.clusterId().orElse(clusterId).equals(clusterId);
  }

  /** Returns whether the address is a bootstrap server or a known broker. */
  public boolean isAddressOfTarget(Endpoint address) {
    return bootstrapServers.contains(address) || brokers.containsValue(address);
  }

  /**
   * Describes a port of a known broker that another process would route to a different broker of
   * the same cluster, if there is one. Clients would keep sending it the first broker's requests.
   */
  public Optional<String> findReassignedPort(List<RoutingSnapshot> next) {
    var nextGateways =
        next.stream()
            .filter(other -> isAddressOfTarget(other.bootstrapServers.getFirst()))
            .flatMap(other -> other.nodeIdsByPort.values().stream())
            .toList();
    for (var gateway : nodeIdsByPort.values()) {
      for (var entry : new TreeMap<>(gateway).entrySet()) {
        // Gateways on different addresses can use the same port number.
        var nextIds =
            nextGateways.stream()
                .map(ids -> ids.get(entry.getKey()))
                .filter(Objects::nonNull)
                .toList();
        boolean mayBeInUse = brokers.isEmpty() || brokers.containsKey(entry.getValue());
        if (mayBeInUse && !nextIds.isEmpty() && !nextIds.contains(entry.getValue())) {
          return Optional.of(
              "Port %d of virtual cluster %s would lead to broker %d instead of broker %d"
                  .formatted(entry.getKey(), virtualCluster, nextIds.getFirst(), entry.getValue()));
        }
      }
    }
    return Optional.empty();
  }
}
