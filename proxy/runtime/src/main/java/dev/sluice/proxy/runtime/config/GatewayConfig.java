// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.config;

import dev.sluice.proxy.lifecycle.listener.BindAddress;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.tls.TlsConfig;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The configuration of a gateway, through which clients connect to a virtual cluster.
 *
 * @param name a name that is unique within the virtual cluster
 * @param bindAddress the local address to listen on, or empty for the default; see {@link
 *     #bindAddresses}
 * @param bootstrapAddress the address that clients bootstrap from, unless another one is
 *     advertised; the proxy listens on its port
 * @param nodeRouting how a connection identifies its node
 * @param advertisedBrokerAddressPattern the advertised broker host, in which {@code $(nodeId)} is
 *     substituted
 * @param tls the TLS settings, or empty for plaintext
 * @param proxyProtocol whether connections start with a PROXY protocol header
 * @param trustedSenders the peers that may send that header; if empty, none may
 * @param bypassServers addresses of the broker listener that is advertised in place of the gateway,
 *     so that clients leave the proxy; usually empty
 */
public record GatewayConfig(
    String name,
    Optional<String> bindAddress,
    Endpoint bootstrapAddress,
    NodeRouting nodeRouting,
    String advertisedBrokerAddressPattern,
    Optional<TlsConfig> tls,
    ProxyProtocol proxyProtocol,
    List<IpRange> trustedSenders,
    List<Endpoint> bypassServers) {

  public GatewayConfig {
    trustedSenders = List.copyOf(trustedSenders);
    bypassServers = List.copyOf(bypassServers);
  }

  /** Creates a plaintext gateway without the PROXY protocol. */
  public GatewayConfig(
      String name,
      Optional<String> bindAddress,
      Endpoint bootstrapAddress,
      NodeRouting nodeRouting,
      String advertisedBrokerAddressPattern) {
    this(
        name,
        bindAddress,
        bootstrapAddress,
        nodeRouting,
        advertisedBrokerAddressPattern,
        Optional.empty(),
        ProxyProtocol.DISABLED,
        List.of(),
        List.of());
  }

  /** The scheme that maps a connection to a node. */
  public sealed interface NodeRouting {

    /**
     * Gives each node its own port, from a block of consecutive ports.
     *
     * @param startPort the first port of the block
     * @param ranges the node IDs that get the ports in order, or empty to assign them automatically
     * @param automaticPorts the size of the block if there are no ranges, otherwise 0
     * @param advertisedStartPort the port at which clients reach {@code startPort}
     * @param advertisedBootstrapAddress the address at which clients reach the bootstrap port, if
     *     it is not the gateway's bootstrap address
     */
    record ByPort(
        int startPort,
        List<NodeIdRange> ranges,
        int automaticPorts,
        int advertisedStartPort,
        Optional<Endpoint> advertisedBootstrapAddress)
        implements NodeRouting {

      public ByPort {
        ranges = List.copyOf(ranges);
      }

      /** Assigns fixed ports and advertises them unchanged. */
      public ByPort(int startPort, List<NodeIdRange> ranges) {
        this(startPort, ranges, 0, startPort, Optional.empty());
      }

      public ByPort withAutomaticPorts(int count) {
        return new ByPort(
            startPort, List.of(), count, advertisedStartPort, advertisedBootstrapAddress);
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

  /**
   * Returns the addresses to listen on for one of the gateway's ports. Without a {@code
   * bindAddress}, a gateway with a loopback bootstrap address listens only on the loopback
   * addresses that it gives to clients, and any other gateway listens on all interfaces.
   */
  public List<BindAddress> bindAddresses(int port) {
    if (bindAddress.isPresent()) {
      return LocalAddresses.of(bindAddress.get(), port);
    }
    if (!LocalAddresses.isLoopback(bootstrapAddress.host())) {
      return List.of(BindAddress.of(Optional.empty(), port));
    }
    return Stream.of(
            bootstrapAddress.host(),
            advertisedBootstrapAddress().host(),
            advertisedBrokerAddressPattern)
        .distinct()
        .filter(LocalAddresses::isLoopback)
        .flatMap(host -> LocalAddresses.of(host, port).stream())
        .distinct()
        .toList();
  }

  /** Returns whether only clients on this host may connect. */
  public boolean isLoopbackOnly() {
    return LocalAddresses.isLoopback(bindAddress.orElse(bootstrapAddress.host()));
  }

  /** Returns the port of the first node, or the shared port with SNI routing. */
  public int nodeStartPort() {
    return nodeRouting instanceof NodeRouting.ByPort routing
        ? routing.startPort()
        : bootstrapAddress.port();
  }

  /** Returns the configured node IDs. Empty with automatic ports and with SNI routing. */
  public List<NodeIdRange> nodeIdRanges() {
    return nodeRouting instanceof NodeRouting.ByPort routing ? routing.ranges() : List.of();
  }

  public boolean hasAutomaticPorts() {
    return nodeRouting instanceof NodeRouting.ByPort routing && routing.automaticPorts() > 0;
  }

  /** Returns the number of ports from {@link #nodeStartPort}, which is 0 with SNI routing. */
  public long nodePortCount() {
    return nodeRouting instanceof NodeRouting.ByPort routing
        ? routing.automaticPorts()
            + routing.ranges().stream().mapToLong(r -> r.end() - (long) r.start() + 1).sum()
        : 0;
  }

  /** Returns the address that clients use in {@code bootstrap.servers}. */
  public Endpoint advertisedBootstrapAddress() {
    return nodeRouting instanceof NodeRouting.ByPort routing
        ? routing.advertisedBootstrapAddress().orElse(bootstrapAddress)
        : bootstrapAddress;
  }

  public String advertisedBrokerHost(int nodeId) {
    return advertisedBrokerAddressPattern.replace(
        SniHostPattern.NODE_ID_PLACEHOLDER, Integer.toString(nodeId));
  }

  /** Returns a copy with the given routing. */
  public GatewayConfig withNodeRouting(NodeRouting newRouting) {
    return new GatewayConfig(
        name,
        bindAddress,
        bootstrapAddress,
        newRouting,
        advertisedBrokerAddressPattern,
        tls,
        proxyProtocol,
        trustedSenders,
        bypassServers);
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
        proxyProtocol,
        trustedSenders,
        bypassServers);
  }

  /** Returns a copy with the given PROXY protocol settings. */
  public GatewayConfig withProxyProtocol(ProxyProtocol mode, List<IpRange> senders) {
    return new GatewayConfig(
        name,
        bindAddress,
        bootstrapAddress,
        nodeRouting,
        advertisedBrokerAddressPattern,
        tls,
        mode,
        senders,
        bypassServers);
  }

  /** Returns a copy with the given {@link #bypassServers}. */
  public GatewayConfig withBypassServers(List<Endpoint> servers) {
    return new GatewayConfig(
        name,
        bindAddress,
        bootstrapAddress,
        nodeRouting,
        advertisedBrokerAddressPattern,
        tls,
        proxyProtocol,
        trustedSenders,
        servers);
  }

  public boolean isBypassed() {
    return !bypassServers.isEmpty();
  }

  /** Returns whether clients use the address to reach this gateway, to bootstrap or for a node. */
  public boolean advertises(Endpoint address) {
    var bootstrap = advertisedBootstrapAddress();
    if (address.port() == bootstrap.port() && address.host().equalsIgnoreCase(bootstrap.host())) {
      return true;
    }
    boolean isNodePort =
        switch (nodeRouting) {
          case NodeRouting.BySniHost(int port) -> address.port() == port;
          case NodeRouting.ByPort ports ->
              address.port() >= ports.advertisedStartPort()
                  && address.port() < ports.advertisedStartPort() + nodePortCount();
        };
    return isNodePort && isNodeHost(address.host());
  }

  private boolean isNodeHost(String host) {
    if (advertisedBrokerAddressPattern.contains(SniHostPattern.NODE_ID_PLACEHOLDER)) {
      return SniHostPattern.of(this).match(host).isPresent();
    }
    return host.equalsIgnoreCase(advertisedBrokerAddressPattern);
  }

  /** Returns whether the gateway accepts a PROXY protocol header from a socket's peer. */
  public boolean acceptsProxyHeaderFrom(InetSocketAddress peer) {
    return proxyProtocol != ProxyProtocol.DISABLED
        && trustedSenders.stream().anyMatch(range -> range.contains(peer));
  }
}
