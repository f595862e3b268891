package dev.sluice.proxy.config;

import dev.sluice.protocol.Endpoint;
import dev.sluice.proxy.tls.TlsConfig;
import java.util.List;
import java.util.Optional;

/**
 * The configuration of a gateway, through which clients connect to a virtual cluster.
 *
 * @param name a name that is unique within the virtual cluster
 * @param bindAddress the local address to listen on, or empty for all addresses
 * @param bootstrapAddress the address that clients bootstrap from; the proxy listens on its port
 * @param nodeRouting how a connection identifies its node
 * @param advertisedBrokerAddressPattern the advertised broker host, in which {@code $(nodeId)} is
 *     substituted
 * @param tls the TLS settings, or empty for plaintext
 * @param proxyProtocol whether connections start with a PROXY protocol header
 */
public record GatewayConfig(
    String name,
    Optional<String> bindAddress,
    Endpoint bootstrapAddress,
    NodeRouting nodeRouting,
    String advertisedBrokerAddressPattern,
    Optional<TlsConfig> tls,
    ProxyProtocol proxyProtocol) {

  /** Creates a plaintext gateway with one port per node. */
  public GatewayConfig(
      String name,
      Optional<String> bindAddress,
      Endpoint bootstrapAddress,
      int nodeStartPort,
      List<NodeIdRange> nodeIdRanges,
      String advertisedBrokerAddressPattern) {
    this(
        name,
        bindAddress,
        bootstrapAddress,
        new NodeRouting.ByPort(nodeStartPort, nodeIdRanges),
        advertisedBrokerAddressPattern,
        Optional.empty(),
        ProxyProtocol.DISABLED);
  }

  /** The scheme that maps a connection to a node. */
  public sealed interface NodeRouting {

    /**
     * Assigns consecutive ports to the nodes of all ranges, in order.
     *
     * @param startPort the port of the first node
     * @param ranges the node IDs that the gateway exposes
     */
    record ByPort(int startPort, List<NodeIdRange> ranges) implements NodeRouting {
      public ByPort {
        ranges = List.copyOf(ranges);
      }
    }

    /**
     * Identifies the node by the SNI host name. All nodes use the bootstrap port, which several
     * gateways may share.
     *
     * @param advertisedPort the port advertised to clients, which differs behind a port mapping
     */
    record BySniHost(int advertisedPort) implements NodeRouting {}
  }

  /** Whether connections start with a PROXY protocol header. */
  public enum ProxyProtocol {
    /** A header is treated as a malformed request. */
    DISABLED,
    /** The header is optional. */
    ALLOWED,
    /** Connections without a header are rejected. */
    REQUIRED
  }

  /**
   * An inclusive range of node IDs.
   *
   * @param name a name that is unique within the gateway
   * @param start the first ID, at least 0
   * @param end the last ID, at least {@code start}
   */
  public record NodeIdRange(String name, int start, int end) {}

  /** Returns the port of the first node, or the shared port with SNI routing. */
  public int nodeStartPort() {
    return nodeRouting instanceof NodeRouting.ByPort(int startPort, _)
        ? startPort
        : bootstrapAddress.port();
  }

  /** Returns the exposed node IDs. Empty with SNI routing, which exposes every node. */
  public List<NodeIdRange> nodeIdRanges() {
    return nodeRouting instanceof NodeRouting.ByPort(_, var ranges) ? ranges : List.of();
  }

  /** Returns a copy with the given TLS settings. */
  public GatewayConfig withTls(Optional<TlsConfig> newTls) {
    return new GatewayConfig(
        name,
        bindAddress,
        bootstrapAddress,
        nodeRouting,
        advertisedBrokerAddressPattern,
        newTls,
        proxyProtocol);
  }
}
