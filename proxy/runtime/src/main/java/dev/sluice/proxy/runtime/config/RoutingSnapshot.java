// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.config;

import dev.sluice.proxy.protocol.Endpoint;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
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
 * @param nodeIdsByPort the node of each local port, or {@link #BOOTSTRAP}, by gateway name
 */
public record RoutingSnapshot(
    String virtualCluster,
    @Nullable String clusterId,
    List<Endpoint> bootstrapServers,
    Map<Integer, Endpoint> brokers,
    Map<String, Map<Integer, Integer>> nodeIdsByPort) {

  /** The node ID of a gateway's bootstrap port, which leads to any broker. */
  public static final int BOOTSTRAP = -1;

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
   * Describes a port of a known broker that the next generation or process would route to a
   * different broker of the same cluster, if there is one. Clients would keep sending it the first
   * broker's requests.
   */
  public Optional<String> findReassignedPort(List<RoutingSnapshot> next) {
    var successors = next.stream().filter(this::mayHaveSameBrokers).toList();
    for (var gateway : nodeIdsByPort.entrySet()) {
      for (var entry : new TreeMap<>(gateway.getValue()).entrySet()) {
        int nodeId = entry.getValue();
        var nextIds = nodeIdsAt(entry.getKey(), gateway.getKey(), successors);
        boolean mayBeInUse = brokers.isEmpty() ? nodeId != BOOTSTRAP : brokers.containsKey(nodeId);
        if (mayBeInUse && !nextIds.isEmpty() && !nextIds.contains(nodeId)) {
          int nextId = nextIds.getFirst();
          var target = nextId == BOOTSTRAP ? "a bootstrap server" : "broker " + nextId;
          return Optional.of(
              "Port %d of virtual cluster %s would lead to %s instead of broker %d"
                  .formatted(entry.getKey(), virtualCluster, target, nodeId));
        }
      }
    }
    return Optional.empty();
  }

  private boolean mayHaveSameBrokers(RoutingSnapshot other) {
    boolean otherCluster =
        clusterId != null && other.clusterId != null && !clusterId.equals(other.clusterId);
    return isAddressOfTarget(other.bootstrapServers.getFirst())
        || (virtualCluster.equals(other.virtualCluster) && !otherCluster);
  }

  /**
   * Returns the IDs of the brokers that a client would reach on a port with the new routing.
   * Gateways on different IP addresses can share a port number, so if the same gateway still has
   * the port, other gateways are ignored.
   */
  private List<Integer> nodeIdsAt(int port, String gateway, List<RoutingSnapshot> successors) {
    var nodeIds = new ArrayList<Integer>();
    for (var successor : successors) {
      for (var candidate : successor.nodeIdsByPort.entrySet()) {
        var nodeId = candidate.getValue().get(port);
        if (nodeId == null) {
          continue;
        }
        if (successor.virtualCluster.equals(virtualCluster) && candidate.getKey().equals(gateway)) {
          return List.of(nodeId);
        }
        nodeIds.add(nodeId);
      }
    }
    return nodeIds;
  }
}
