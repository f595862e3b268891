// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.cluster;

import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.config.GatewayConfig;
import dev.sluice.proxy.runtime.config.RoutingSnapshot;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Selects what a virtual cluster inherits from the previous process. As in a reload, it keeps its
 * ports, and keeps the broker addresses if its target is the same. A renamed virtual cluster is
 * recognized by its target.
 */
final class InheritedRouting {

  private final VirtualClusterConfig config;

  /**
   * The old process's routing tables that apply to this virtual cluster. If they disagree, the
   * later table wins.
   */
  private final List<RoutingSnapshot> sources;

  InheritedRouting(VirtualClusterConfig config, List<RoutingSnapshot> previous) {
    this.config = config;
    this.sources =
        previous.stream()
            .filter(source -> hasSameName(source) || source.hasSameTarget(config))
            .sorted(Comparator.comparing(this::hasSameName))
            .toList();
  }

  private boolean hasSameName(RoutingSnapshot source) {
    return source.virtualCluster().equals(config.name());
  }

  /** Returns the previous routing of the virtual cluster with the same name, if there is one. */
  Optional<RoutingSnapshot> withSameName() {
    return sources.stream().filter(this::hasSameName).findFirst();
  }

  /** Returns the earlier assignments, including those outside the gateway's range of ports. */
  Map<Integer, Integer> nodeIdsByPort(GatewayConfig gateway) {
    var nodeIds = new HashMap<Integer, Integer>();
    for (var source : sources) {
      source.nodeIdsByPort().values().forEach(nodeIds::putAll);
      nodeIds.putAll(source.nodeIdsByPort().getOrDefault(gateway.name(), Map.of()));
    }
    nodeIds.values().removeIf(nodeId -> nodeId == RoutingSnapshot.BOOTSTRAP);
    return nodeIds;
  }

  /** Returns the known broker addresses by node ID, which are empty if the target has changed. */
  Map<Integer, Endpoint> brokers() {
    return sources.reversed().stream()
        .filter(source -> source.hasSameTarget(config) && !source.brokers().isEmpty())
        .map(RoutingSnapshot::brokers)
        .findFirst()
        .orElse(Map.of());
  }
}
