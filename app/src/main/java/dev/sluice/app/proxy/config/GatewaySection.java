// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.config;

import dev.sluice.app.config.ConfigNode;
import dev.sluice.app.config.ConfigValueParser;
import dev.sluice.app.proxy.config.ProxyFile.Shared;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.config.ConfigKey;
import dev.sluice.proxy.runtime.config.GatewayConfig;
import dev.sluice.proxy.runtime.config.GatewayConfig.NodeIdRange;
import dev.sluice.proxy.runtime.config.GatewayConfig.NodeRouting;
import dev.sluice.proxy.runtime.config.LocalAddresses;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.tls.TlsConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** An element of {@code gateways}. */
record GatewaySection(
    ConfigNode node,
    String name,
    Optional<PortRouting> portIdentifiesNode,
    Optional<SniRouting> sniHostIdentifiesNode,
    Optional<TlsConfig> tls,
    Optional<ProxyProtocolSection> proxyProtocol,
    @ConfigKey("bypass.bootstrapServers") List<Endpoint> bypassServers) {

  /** Returns the gateway and claims its ports, or returns empty if its address has an error. */
  Optional<GatewayConfig> toConfig(String clusterName, Shared shared) {
    var section =
        node.child(
            sniHostIdentifiesNode.isPresent() ? "sniHostIdentifiesNode" : "portIdentifiesNode");
    var config =
        sniHostIdentifiesNode
            .map(sni -> sni.toConfig(name, clusterName))
            .or(() -> portIdentifiesNode.map(ports -> ports.toConfig(name)))
            .map(gateway -> gateway.withBypassServers(bypassServers))
            .map(gateway -> withProxyProtocol(gateway.withTls(tls), shared.proxyProtocol()));
    tls.ifPresent(settings -> ServerTlsChecker.check(node.child("tls"), settings, config));
    if (config.isPresent()) {
      warnIfUnreachable(section, config.get());
      shared
          .ports()
          .claimAll(section, config.get(), "virtual cluster " + clusterName + ", gateway " + name);
    }
    return config;
  }

  void checkBypass(VirtualClusterConfig cluster) {
    for (var gateway : cluster.gateways()) {
      if (gateway.name().equals(name) && gateway.isBypassed()) {
        cluster
            .findBypassObstacle(gateway)
            .ifPresent(reason -> node.error("bypass", "cannot be used, because " + reason));
      }
    }
  }

  private GatewayConfig withProxyProtocol(
      GatewayConfig config, Optional<ProxyProtocolSection> topLevel) {
    var section = proxyProtocol.or(() -> topLevel);
    return section.isPresent() ? section.get().applyTo(config, topLevel) : config;
  }

  private static void warnIfUnreachable(ConfigNode section, GatewayConfig config) {
    var remoteHost =
        Stream.of(
                config.advertisedBootstrapAddress().host(), config.advertisedBrokerAddressPattern())
            .filter(host -> !LocalAddresses.isLoopback(host) && !ConfigValueParser.isWildcard(host))
            .findFirst();
    if (config.bindAddress().isEmpty() && config.isLoopbackOnly() && remoteHost.isPresent()) {
      section.warning(
          "bootstrapAddress",
          "the gateway listens only on loopback, but advertises %s; set bindAddress if clients connect from other hosts"
              .formatted(remoteHost.get()));
    }
  }

  private static void rejectWildcard(ConfigNode node, String host) {
    if (ConfigValueParser.isWildcard(host)) {
      node.error(
          "cannot advertise a wildcard address; use a host that clients can connect to, and set bindAddress to choose where the proxy listens");
    }
  }

  record PortRouting(
      ConfigNode node,
      Endpoint bootstrapAddress,
      Optional<String> bindAddress,
      Optional<Integer> nodeStartPort,
      List<Range> nodeIdRanges,
      Optional<Integer> nodePortCount,
      Optional<Endpoint> advertisedBootstrapAddress,
      Optional<Integer> advertisedNodeStartPort,
      Optional<String> advertisedBrokerAddressPattern) {

    GatewayConfig toConfig(String name) {
      var advertised = advertisedBootstrapAddress.orElse(bootstrapAddress);
      var host = advertisedBrokerAddressPattern.orElse(advertised.host());
      var hostKey =
          Stream.of("advertisedBrokerAddressPattern", "advertisedBootstrapAddress")
              .filter(node::has)
              .findFirst();
      rejectWildcard(node.child(hostKey.orElse("bootstrapAddress")), host);
      var routing = toRouting(advertised.port() - bootstrapAddress.port());
      return new GatewayConfig(name, bindAddress, bootstrapAddress, routing, host);
    }

    private NodeRouting toRouting(int advertisedOffset) {
      int startPort = nodeStartPort.orElse(bootstrapAddress.port() + 1);
      int advertisedStart = advertisedNodeStartPort.orElse(startPort + advertisedOffset);
      var ranges = toRanges();
      if (!ranges.isEmpty() && nodePortCount.isPresent()) {
        node.error(
            "nodePortCount",
            "cannot be combined with nodeIdRanges, which has one port for each node ID");
      }
      if (ranges.isEmpty() && nodePortCount.isEmpty() && advertisedStart != startPort) {
        PortConflictDetector.advertisedPortNode(node)
            .warning(
                "brokers may be advertised at any of %d ports from %d; if fewer are published, set nodePortCount or nodeIdRanges"
                    .formatted(PortConflictDetector.DEFAULT_NODE_PORTS, advertisedStart));
      }
      int automaticPorts =
          ranges.isEmpty() ? nodePortCount.orElse(PortConflictDetector.MIN_DEFAULT_NODE_PORTS) : 0;
      return new NodeRouting.ByPort(
          startPort, ranges, automaticPorts, advertisedStart, advertisedBootstrapAddress);
    }

    private List<NodeIdRange> toRanges() {
      node.child("nodeIdRanges").rejectDuplicateNames("range", false);
      var valid = new ArrayList<Range>();
      for (var range : nodeIdRanges) {
        if (range.end < range.start) {
          range.node.child("end").reject("at least start (" + range.start + ")");
          continue;
        }
        valid.stream()
            .filter(other -> range.start <= other.end && other.start <= range.end)
            .findFirst()
            .ifPresent(
                other ->
                    range.node.error("start", "node ID range " + range + " overlaps " + other));
        valid.add(range);
      }
      return valid.stream()
          .map(range -> new NodeIdRange(range.name, range.start, range.end))
          .toList();
    }
  }

  record Range(ConfigNode node, String name, int start, int end) {

    @Override
    public String toString() {
      return name + " (" + start + " to " + end + ")";
    }
  }

  record SniRouting(
      ConfigNode node,
      Endpoint bootstrapAddress,
      Optional<String> bindAddress,
      String advertisedBrokerAddressPattern) {

    private static final String CLUSTER_NAME = "$(virtualClusterName)";

    GatewayConfig toConfig(String name, String clusterName) {
      var bootstrap =
          new Endpoint(
              bootstrapAddress.host().replace(CLUSTER_NAME, clusterName), bootstrapAddress.port());
      rejectWildcard(node.child("bootstrapAddress"), bootstrap.host());
      var pattern = advertisedBrokerAddressPattern;
      var advertised = ConfigValueParser.parseEndpoint(pattern);
      if (pattern.contains(":") && advertised.isEmpty()) {
        node.child("advertisedBrokerAddressPattern")
            .reject("HOST:PORT with a port from 1 to 65535");
      }
      var host = advertised.map(Endpoint::host).orElse(pattern).replace(CLUSTER_NAME, clusterName);
      var routing = new NodeRouting.BySniHost(advertised.orElse(bootstrap).port());
      return new GatewayConfig(name, bindAddress, bootstrap, routing, host);
    }
  }
}
