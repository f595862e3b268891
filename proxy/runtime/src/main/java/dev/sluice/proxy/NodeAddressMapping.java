package dev.sluice.proxy;

import dev.sluice.protocol.Endpoint;
import dev.sluice.proxy.GatewayConfig.Nodes;
import dev.sluice.proxy.GatewayConfig.ProxyProtocol;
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
final class NodeAddressMapping {

  private final GatewayConfig spec;
  private final SequencedMap<Integer, Endpoint> byPort = new LinkedHashMap<>();
  private final Optional<SniHostPattern> hostNames;

  NodeAddressMapping(GatewayConfig spec) {
    this.spec = spec;
    this.hostNames =
        spec.nodes() instanceof Nodes.ByHostName
            ? Optional.of(SniHostPattern.of(spec))
            : Optional.empty();
    int port = spec.nodeStartPort();
    for (var range : spec.nodeIdRanges()) {
      for (int node = range.start(); node <= range.end(); node++) {
        var host =
            spec.advertisedBrokerAddressPattern()
                .replace(SniHostPattern.NODE_ID, Integer.toString(node));
        byPort.put(node, new Endpoint(host, port++));
      }
    }
  }

  /** Returns the address advertised for a node, or null if the gateway does not expose it. */
  @Nullable Endpoint advertised(int node) {
    return spec.nodes() instanceof Nodes.ByHostName(int port) && node >= 0
        ? new Endpoint(hostNames.orElseThrow().of(node), port)
        : byPort.get(node);
  }

  /** Returns the node ID of each port to listen on. The bootstrap port maps to empty. */
  SequencedMap<Integer, OptionalInt> ports() {
    var ports = new LinkedHashMap<Integer, OptionalInt>();
    ports.put(spec.bootstrapAddress().port(), OptionalInt.empty());
    for (Map.Entry<Integer, Endpoint> node : byPort.entrySet()) {
      ports.put(node.getValue().port(), OptionalInt.of(node.getKey()));
    }
    return ports;
  }

  /** Returns the SNI host names, or empty for port-based routing. */
  Optional<SniHostPattern> hostNames() {
    return hostNames;
  }

  ProxyProtocol proxyProtocol() {
    return spec.proxyProtocol();
  }

  /** Returns the local address to listen on, or empty for all addresses. */
  Optional<String> bindAddress() {
    return spec.bindAddress();
  }

  /** Returns the gateway's name, which identifies it across generations. */
  String name() {
    return spec.name();
  }

  boolean isNamedAs(NodeAddressMapping other) {
    return spec.name().equals(other.spec.name());
  }

  @Override
  public String toString() {
    return "gateway " + spec.name();
  }
}
