package dev.sluice.proxy.config;

import dev.sluice.protocol.Endpoint;
import java.util.List;
import java.util.Map;

/**
 * What a virtual cluster has learned about its brokers. A process that takes over needs it, because
 * clients keep their metadata. The component names are part of the take-over protocol.
 *
 * @param bootstrapServers the configured addresses of the target cluster
 * @param brokers the known broker addresses by node ID
 * @param nodeIdsByPort the node of each local broker port, by gateway name
 */
public record RoutingSnapshot(
    String virtualCluster,
    List<Endpoint> bootstrapServers,
    Map<Integer, Endpoint> brokers,
    Map<String, Map<Integer, Integer>> nodeIdsByPort) {

  public RoutingSnapshot {
    bootstrapServers = List.copyOf(bootstrapServers);
    brokers = Map.copyOf(brokers);
    nodeIdsByPort = Map.copyOf(nodeIdsByPort);
  }

  /** Returns whether the configuration's preferred bootstrap server belongs to this cluster. */
  public boolean hasSameTarget(VirtualClusterConfig config) {
    var preferred = config.bootstrapServers().getFirst();
    return bootstrapServers.contains(preferred) || brokers.containsValue(preferred);
  }
}
