// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.config;

import dev.sluice.app.config.ConfigNode;
import dev.sluice.proxy.lifecycle.listener.BindAddress;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.config.GatewayConfig;
import dev.sluice.proxy.runtime.config.GatewayConfig.NodeRouting;
import dev.sluice.proxy.runtime.config.LocalAddresses;
import dev.sluice.proxy.runtime.config.SniHostPattern;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Detects ports that are configured more than once.
 *
 * <p>SNI gateways may share a port if their host names are distinct and their bind address and
 * PROXY protocol settings match.
 */
final class PortConflictDetector {

  private static final int MAX_PORT = 65_535;

  /** The number of automatic ports if {@code nodePortCount} is not set and there is room. */
  static final int DEFAULT_NODE_PORTS = 64;

  /** With less room than this, the default is a conflict. */
  static final int MIN_DEFAULT_NODE_PORTS = 3;

  /**
   * One use of a port.
   *
   * @param node the value that sets the port
   * @param gateway null if the port has another use
   */
  private record Claim(
      ConfigNode node, List<BindAddress> addresses, String owner, @Nullable GatewayConfig gateway) {

    /** Returns the gateway if it routes by SNI, or null if the port is exclusive. */
    @Nullable GatewayConfig sni() {
      return gateway != null && gateway.nodeRouting() instanceof NodeRouting.BySniHost
          ? gateway
          : null;
    }
  }

  private final Map<Integer, List<Claim>> claims = new HashMap<>();

  /** The gateways that {@link #extendDefaultPorts} applies to, by their first node port. */
  private final Map<List<BindAddress>, ConfigNode> defaultSized = new HashMap<>();

  private boolean hasConflict;

  /** Claims a port exclusively and reports any conflict with both owners. */
  void claim(ConfigNode node, List<BindAddress> addresses, String owner) {
    claim(new Claim(node, addresses, owner, null));
  }

  private void claim(Claim claim) {
    int port = claim.addresses.getFirst().port();
    var portClaims = claims.computeIfAbsent(port, _ -> new ArrayList<>());
    for (var other : portClaims) {
      var conflict = findConflict(port, claim, other);
      if (conflict.isPresent()) {
        hasConflict = true;
        var message = "%s %s and %s".formatted(conflict.get(), claim.owner, other.owner);
        claim.node.conflict(message, other.node);
        break;
      }
    }
    portClaims.add(claim);
  }

  private static Optional<String> findConflict(int port, Claim claim, Claim other) {
    if (!LocalAddresses.conflict(claim.addresses, other.addresses)) {
      return Optional.empty();
    }
    var sni = claim.sni();
    var otherSni = other.sni();
    if (sni == null || otherSni == null) {
      return Optional.of("port " + port + " is used by both");
    }
    if (claim.addresses.getFirst().isWildcard() != other.addresses.getFirst().isWildcard()
        || sni.proxyProtocol() != otherSni.proxyProtocol()
        || !sni.trustedSenders().equals(otherSni.trustedSenders())) {
      return Optional.of(
          "gateways that share port %d must have the same bindAddress and proxyProtocol (a loopback bootstrapAddress implies a loopback bindAddress), but these differ between"
              .formatted(port));
    }
    var overlap = SniHostPattern.of(sni).findOverlap(SniHostPattern.of(otherSni));
    return overlap.map(name -> "hostname '" + name + "' is used by both");
  }

  /**
   * Claims the bootstrap and node ports of a gateway.
   *
   * @param section its {@code portIdentifiesNode} or {@code sniHostIdentifiesNode}
   */
  void claimAll(ConfigNode section, GatewayConfig config, String owner) {
    var bootstrap = section.child("bootstrapAddress");
    var addresses = config.bindAddresses(config.bootstrapAddress().port());
    if (!(config.nodeRouting() instanceof NodeRouting.ByPort nodes)) {
      claim(new Claim(bootstrap, addresses, owner, config));
      return;
    }
    claim(new Claim(bootstrap, addresses, owner + " (bootstrap)", config));
    var start = section.has("nodeStartPort") ? section.child("nodeStartPort") : bootstrap;
    long count = config.nodePortCount();
    boolean hasDefaultSize = config.hasAutomaticPorts() && !section.has("nodePortCount");
    if (!checkRange(start, nodes.startPort(), count, hasDefaultSize)) {
      return;
    }
    checkRange(advertisedPortNode(section), nodes.advertisedStartPort(), count, hasDefaultSize);
    int port = nodes.startPort();
    for (var range : nodes.ranges()) {
      for (long nodeId = range.start(); nodeId <= range.end(); nodeId++) {
        claim(
            new Claim(
                start, config.bindAddresses(port++), owner + " (node " + nodeId + ")", config));
      }
    }
    for (int i = 0; i < nodes.automaticPorts(); i++) {
      claim(new Claim(start, config.bindAddresses(port++), owner + " (broker port)", config));
    }
    if (hasDefaultSize) {
      defaultSized.put(config.bindAddresses(nodes.startPort()), start);
    }
  }

  /** Returns the value that determines the advertised node ports. */
  static ConfigNode advertisedPortNode(ConfigNode section) {
    return section.child(
        section.has("advertisedNodeStartPort")
            ? "advertisedNodeStartPort"
            : "advertisedBootstrapAddress");
  }

  private static boolean checkRange(
      ConfigNode node, int first, long count, boolean hasDefaultSize) {
    long last = first + count - 1;
    if (first >= 1 && last <= MAX_PORT) {
      return true;
    }
    var need =
        hasDefaultSize
            ? "brokers use up to %d ports from %d and need at least %d"
                .formatted(DEFAULT_NODE_PORTS, first, count)
            : "%d nodes need ports %d to %d".formatted(count, first, last);
    var limit = first < 1 ? "lowest valid port is 1" : "highest valid port is " + MAX_PORT;
    node.error(need + ", but the " + limit);
    return false;
  }

  /**
   * Extends automatic ports without a {@code nodePortCount} to their default number, stopping at
   * the first port that has another use. Call this after all ports have been claimed.
   *
   * <p>Reaching another gateway is an error. If that were removed, the range would grow over its
   * ports and serve its remaining clients.
   *
   * @param servers the configured addresses of all target clusters, which may be local
   */
  VirtualClusterConfig extendDefaultPorts(VirtualClusterConfig cluster, List<Endpoint> servers) {
    return cluster.withGateways(
        cluster.gateways().stream().map(gateway -> extend(gateway, servers)).toList());
  }

  private GatewayConfig extend(GatewayConfig gateway, List<Endpoint> servers) {
    if (hasConflict || !(gateway.nodeRouting() instanceof NodeRouting.ByPort nodes)) {
      return gateway;
    }
    var start = defaultSized.get(gateway.bindAddresses(nodes.startPort()));
    if (start == null) {
      return gateway;
    }
    int room = MAX_PORT + 1 - Math.max(nodes.startPort(), nodes.advertisedStartPort());
    int count = nodes.automaticPorts();
    for (; count < Math.min(DEFAULT_NODE_PORTS, room); count++) {
      int port = nodes.startPort() + count;
      var claim = findClaim(gateway, port);
      if (claim != null && claim.gateway != null && !claim.gateway.equals(gateway)) {
        start.error(
            "the default of %d broker ports includes port %d of %s; set nodePortCount to %d or less"
                .formatted(DEFAULT_NODE_PORTS, port, claim.owner, count));
      }
      if (claim != null || isServerPort(gateway, port, servers)) {
        break;
      }
    }
    return gateway.withNodeRouting(nodes.withAutomaticPorts(count));
  }

  private @Nullable Claim findClaim(GatewayConfig gateway, int port) {
    for (var claim : claims.getOrDefault(port, List.of())) {
      if (LocalAddresses.conflict(claim.addresses, gateway.bindAddresses(port))) {
        return claim;
      }
    }
    return null;
  }

  private static boolean isServerPort(GatewayConfig gateway, int port, List<Endpoint> servers) {
    return servers.stream()
        .anyMatch(
            server ->
                server.port() == port && TargetLoopDetector.listensOn(gateway, server.host()));
  }
}
