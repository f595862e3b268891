package dev.sluice.proxy.config;

import dev.sluice.protocol.Endpoint;
import dev.sluice.proxy.config.GatewayConfig.NodeRouting;
import dev.sluice.proxy.config.GatewayConfig.ProxyProtocol;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/**
 * Maps node IDs to the ports or host names of a gateway. The mapping depends only on the
 * configuration, so clients can reconnect after a restart before the proxy has seen any metadata.
 */
public final class NodeAddressMapping {

  private final GatewayConfig config;
  private final SequencedMap<Integer, Endpoint> addressesByNodeId = new LinkedHashMap<>();
  private final Optional<SniHostPattern> sniHosts;

  public NodeAddressMapping(GatewayConfig config) {
    this.config = config;
    this.sniHosts =
        config.nodeRouting() instanceof NodeRouting.BySniHost
            ? Optional.of(SniHostPattern.of(config))
            : Optional.empty();
    int port = config.nodeStartPort();
    for (var range : config.nodeIdRanges()) {
      for (int nodeId = range.start(); nodeId <= range.end(); nodeId++) {
        var host =
            config
                .advertisedBrokerAddressPattern()
                .replace(SniHostPattern.NODE_ID_PLACEHOLDER, Integer.toString(nodeId));
        addressesByNodeId.put(nodeId, new Endpoint(host, port++));
      }
    }
  }

  /** Returns the address advertised for a node, or null if the gateway does not expose it. */
  public @Nullable Endpoint advertisedAddress(int nodeId) {
    return config.nodeRouting() instanceof NodeRouting.BySniHost(int port) && nodeId >= 0
        ? new Endpoint(sniHosts.orElseThrow().of(nodeId), port)
        : addressesByNodeId.get(nodeId);
  }

  /** Returns the node ID of each port to listen on. The bootstrap port maps to empty. */
  public SequencedMap<Integer, OptionalInt> ports() {
    var ports = new LinkedHashMap<Integer, OptionalInt>();
    ports.put(config.bootstrapAddress().port(), OptionalInt.empty());
    for (Map.Entry<Integer, Endpoint> entry : addressesByNodeId.entrySet()) {
      ports.put(entry.getValue().port(), OptionalInt.of(entry.getKey()));
    }
    return ports;
  }

  /** Returns the SNI host names, or empty for port-based routing. */
  public Optional<SniHostPattern> sniHosts() {
    return sniHosts;
  }

  public ProxyProtocol proxyProtocol() {
    return config.proxyProtocol();
  }

  /** Returns the local address to listen on, or empty for all addresses. */
  public Optional<String> bindAddress() {
    return config.bindAddress();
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
