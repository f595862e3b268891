// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.config;

import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.config.GatewayConfig.NodeRouting;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/**
 * Maps node IDs to the ports or host names of a gateway. With node ID ranges or SNI, the mapping
 * depends only on the configuration. Otherwise a {@link NodePortAllocator} assigns the ports as
 * brokers become known.
 *
 * <p>Thread-safe.
 */
public final class NodeAddressMapping {

  /** The node ID of an automatic port that belongs to no broker. */
  public static final int UNASSIGNED = -1;

  private final GatewayConfig config;
  private final SequencedMap<Integer, Integer> fixedPortsByNodeId = new LinkedHashMap<>();
  private final @Nullable NodePortAllocator allocator;
  private final Optional<SniHostPattern> sniHosts;
  private volatile Map<Integer, Endpoint> bypassAddresses = Map.of();

  public NodeAddressMapping(GatewayConfig config) {
    this(config, List.of());
  }

  /**
   * Creates a mapping whose automatic ports lead to the same brokers as before.
   *
   * @param previous the gateways that last served the virtual cluster's clients
   */
  public NodeAddressMapping(GatewayConfig config, List<NodeAddressMapping> previous) {
    this(config, previous, Map.of());
  }

  /**
   * Creates a mapping that also keeps the assignments of the previous process.
   *
   * @param inherited node IDs by port; ports outside the gateway's range are ignored
   */
  public NodeAddressMapping(
      GatewayConfig config, List<NodeAddressMapping> previous, Map<Integer, Integer> inherited) {
    this.config = config;
    this.sniHosts =
        config.nodeRouting() instanceof NodeRouting.BySniHost
            ? Optional.of(SniHostPattern.of(config))
            : Optional.empty();
    int port = config.nodeStartPort();
    for (var range : config.nodeIdRanges()) {
      for (long nodeId = range.start(); nodeId <= range.end(); nodeId++) {
        fixedPortsByNodeId.put((int) nodeId, port++);
      }
    }
    this.allocator =
        config.hasAutomaticPorts() ? inheritAllocator(config, previous, inherited) : null;
  }

  /** Shares the allocator if possible, because both generations serve clients during a reload. */
  private static NodePortAllocator inheritAllocator(
      GatewayConfig config, List<NodeAddressMapping> previous, Map<Integer, Integer> inherited) {
    int firstPort = config.nodeStartPort();
    int portCount = (int) config.nodePortCount();
    var addresses = config.bindAddresses(firstPort);
    var nodeIdsByPort = new HashMap<>(inherited);
    for (var gateway : previous) {
      if (LocalAddresses.conflict(addresses, gateway.config.bindAddresses(firstPort))
          || gateway.name().equals(config.name())) {
        if (gateway.allocator != null && gateway.allocator.hasRange(firstPort, portCount)) {
          return gateway.allocator;
        }
        nodeIdsByPort.putAll(gateway.nodeIdsByPort());
      }
    }
    return new NodePortAllocator(firstPort, portCount, nodeIdsByPort);
  }

  /** Returns a snapshot of the local ports that belong to a node. */
  public Map<Integer, Integer> nodeIdsByPort() {
    var nodeIds = new HashMap<Integer, Integer>();
    portsByNodeId().forEach((nodeId, port) -> nodeIds.put(port, nodeId));
    return nodeIds;
  }

  private Map<Integer, Integer> portsByNodeId() {
    return allocator == null ? fixedPortsByNodeId : allocator.portsByNodeId();
  }

  /**
   * Assigns automatic ports to the brokers that have none, as far as ports are available.
   *
   * @param nodeIds non-negative broker IDs
   * @param complete whether these are all live brokers of the cluster
   * @return the new assignments
   */
  public List<NodePortAllocator.Assignment> assignPorts(
      Collection<Integer> nodeIds, boolean complete, long nowNanos) {
    return allocator == null ? List.of() : allocator.assign(nodeIds, complete, nowNanos);
  }

  /** Returns whether the gateway has an address for the node. */
  public boolean exposes(int nodeId) {
    return sniHosts.isPresent() ? nodeId >= 0 : portsByNodeId().containsKey(nodeId);
  }

  /**
   * Advertises these brokers' own addresses. Any other broker is still reached through the proxy.
   */
  public void bypass(Map<Integer, Endpoint> addresses) {
    bypassAddresses = Map.copyOf(addresses);
  }

  /** Returns the address advertised for a node, or null if the gateway does not expose it. */
  public @Nullable Endpoint advertisedAddress(int nodeId) {
    var direct = bypassAddresses.get(nodeId);
    if (direct != null) {
      return direct;
    }
    return switch (config.nodeRouting()) {
      case NodeRouting.BySniHost(int port) ->
          nodeId < 0 ? null : new Endpoint(sniHosts.orElseThrow().of(nodeId), port);
      case NodeRouting.ByPort routing -> {
        var port = portsByNodeId().get(nodeId);
        yield port == null
            ? null
            : new Endpoint(
                config.advertisedBrokerHost(nodeId),
                port - routing.startPort() + routing.advertisedStartPort());
      }
    };
  }

  /** Returns the node that a local port currently belongs to, or {@link #UNASSIGNED}. */
  public int nodeIdAt(int port) {
    return portsByNodeId().entrySet().stream()
        .filter(entry -> entry.getValue() == port)
        .mapToInt(Map.Entry::getKey)
        .findFirst()
        .orElse(UNASSIGNED);
  }

  /**
   * Returns the node ID of each port to listen on. The bootstrap port maps to empty, and automatic
   * ports map to {@link #UNASSIGNED}; use {@link #nodeIdAt} for their current nodes.
   */
  public SequencedMap<Integer, OptionalInt> ports() {
    var ports = new LinkedHashMap<Integer, OptionalInt>();
    ports.put(config.bootstrapAddress().port(), OptionalInt.empty());
    fixedPortsByNodeId.forEach((nodeId, port) -> ports.put(port, OptionalInt.of(nodeId)));
    if (allocator != null) {
      allocator.ports().forEach(port -> ports.put(port, OptionalInt.of(UNASSIGNED)));
    }
    return ports;
  }

  public GatewayConfig config() {
    return config;
  }

  /** Returns the SNI host names, or empty for port-based routing. */
  public Optional<SniHostPattern> sniHosts() {
    return sniHosts;
  }

  /** Returns the gateway's name, which identifies it across generations. */
  public String name() {
    return config.name();
  }

  public boolean hasSameName(NodeAddressMapping other) {
    return config.name().equals(other.config.name());
  }

  @Override
  public String toString() {
    return "gateway " + config.name();
  }
}
