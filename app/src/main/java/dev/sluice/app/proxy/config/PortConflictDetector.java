package dev.sluice.app.proxy.config;

import dev.sluice.app.config.ConfigIssues;
import dev.sluice.app.config.ConfigTreeNode;
import dev.sluice.lifecycle.reload.BindAddress;
import dev.sluice.protocol.Endpoint;
import dev.sluice.proxy.config.GatewayConfig;
import dev.sluice.proxy.config.GatewayConfig.NodeRouting;
import dev.sluice.proxy.config.LocalAddresses;
import dev.sluice.proxy.config.SniHostPattern;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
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
   * @param sni the SNI binding, or null if the port is exclusive
   */
  private record Claim(
      List<BindAddress> addresses, String owner, int line, @Nullable SniBinding sni) {}

  private record SniBinding(GatewayConfig gateway, SniHostPattern hostPattern) {
    boolean isCompatibleWith(SniBinding other) {
      return gateway.proxyProtocol() == other.gateway.proxyProtocol()
          && gateway.trustedSenders().equals(other.gateway.trustedSenders());
    }
  }

  private final ConfigIssues issues;
  private final Map<Integer, List<Claim>> claims = new HashMap<>();

  /** The first node port of each gateway that {@link #extendDefaultPorts} applies to. */
  private final Set<List<BindAddress>> defaultSized = new HashSet<>();

  PortConflictDetector(ConfigIssues issues) {
    this.issues = issues;
  }

  /**
   * Claims a port exclusively and reports any conflict with both owners.
   *
   * @param path the path of the value that sets the port
   */
  void claim(String path, List<BindAddress> addresses, String owner) {
    claim(
        path, addresses.getFirst().port(), new Claim(addresses, owner, issues.lineOf(path), null));
  }

  /** Claims the port of an SNI gateway. */
  void claimShared(
      ConfigTreeNode section, GatewayConfig config, SniHostPattern hostPattern, String owner) {
    var path = section.path("bootstrapAddress");
    var claim =
        new Claim(
            config.bindAddresses(config.bootstrapAddress().port()),
            owner,
            issues.lineOf(path),
            new SniBinding(config, hostPattern));
    claim(path, config.bootstrapAddress().port(), claim);
  }

  private void claim(String path, int port, Claim claim) {
    var portClaims = claims.computeIfAbsent(port, _ -> new ArrayList<>());
    for (var other : portClaims) {
      var conflict =
          LocalAddresses.conflict(claim.addresses(), other.addresses())
              ? findConflict(port, claim, other)
              : null;
      if (conflict != null) {
        issues.error(
            path,
            conflict + " " + claim.owner() + " and " + other.owner() + " on line " + other.line());
        break;
      }
    }
    portClaims.add(claim);
  }

  private static @Nullable String findConflict(int port, Claim claim, Claim other) {
    if (claim.sni != null
        && other.sni != null
        && claim.addresses().getFirst().isWildcard() == other.addresses().getFirst().isWildcard()
        && claim.sni.isCompatibleWith(other.sni)) {
      return claim
          .sni
          .hostPattern()
          .findOverlap(other.sni.hostPattern())
          .map(name -> "hostname '" + name + "' is used by both")
          .orElse(null);
    }
    return claim.sni != null && other.sni != null
        ? "gateways that share port "
            + port
            + " must have the same bindAddress and proxyProtocol (a loopback bootstrapAddress implies a loopback bindAddress), but these differ between"
        : "port " + port + " is used by both";
  }

  /** Claims the bootstrap and node ports of a {@code portIdentifiesNode} gateway. */
  void claimAll(
      ConfigTreeNode section, GatewayConfig config, NodeRouting.ByPort nodes, String owner) {

    var key = section.has("nodeStartPort") ? "nodeStartPort" : "bootstrapAddress";
    claim(
        section.path("bootstrapAddress"),
        config.bindAddresses(config.bootstrapAddress().port()),
        owner + " (bootstrap)");
    long nodeCount = config.nodePortCount();
    boolean hasDefaultSize = config.hasAutomaticPorts() && !section.has("nodePortCount");
    if (!checkRange(section, key, nodes.startPort(), nodeCount, hasDefaultSize)) {
      return;
    }
    checkRange(
        section,
        section.has("advertisedNodeStartPort")
            ? "advertisedNodeStartPort"
            : "advertisedBootstrapAddress",
        nodes.advertisedStartPort(),
        nodeCount,
        hasDefaultSize);
    var port = nodes.startPort();
    for (var range : nodes.ranges()) {
      for (long nodeId = range.start(); nodeId <= range.end(); nodeId++) {
        claim(section.path(key), config.bindAddresses(port++), owner + " (node " + nodeId + ")");
      }
    }
    for (int i = 0; i < nodes.automaticPorts(); i++) {
      claim(section.path(key), config.bindAddresses(port++), owner + " (broker port)");
    }
    if (hasDefaultSize) {
      defaultSized.add(config.bindAddresses(nodes.startPort()));
    }
  }

  private static boolean checkRange(
      ConfigTreeNode section, String key, int firstPort, long count, boolean hasDefaultSize) {
    long lastPort = firstPort + count - 1;
    if (firstPort >= 1 && lastPort <= MAX_PORT) {
      return true;
    }
    var need =
        hasDefaultSize
            ? "brokers use up to %d ports from %d and need at least %d"
                .formatted(DEFAULT_NODE_PORTS, firstPort, count)
            : "%d nodes need ports %d to %d".formatted(count, firstPort, lastPort);
    section.error(
        key,
        "%s, but the %s"
            .formatted(
                need,
                firstPort < 1 ? "lowest valid port is 1" : "highest valid port is " + MAX_PORT));
    return false;
  }

  /**
   * Extends automatic ports without a {@code nodePortCount} to their default number, stopping at
   * the first port that has another use. Call this after all ports have been claimed.
   *
   * @param bootstrapServers the bootstrap servers of all target clusters, which may be local
   */
  GatewayConfig extendDefaultPorts(GatewayConfig gateway, List<Endpoint> bootstrapServers) {
    if (!(gateway.nodeRouting() instanceof NodeRouting.ByPort nodes)
        || !defaultSized.contains(gateway.bindAddresses(nodes.startPort()))) {
      return gateway;
    }
    int limit =
        Math.min(
            DEFAULT_NODE_PORTS,
            MAX_PORT + 1 - Math.max(nodes.startPort(), nodes.advertisedStartPort()));
    int count = nodes.automaticPorts();
    while (count < limit && isUnused(gateway, nodes.startPort() + count, bootstrapServers)) {
      count++;
    }
    return gateway.withNodeRouting(nodes.withAutomaticPorts(count));
  }

  private boolean isUnused(GatewayConfig gateway, int port, List<Endpoint> bootstrapServers) {
    var addresses = gateway.bindAddresses(port);
    return claims.getOrDefault(port, List.of()).stream()
            .noneMatch(claim -> LocalAddresses.conflict(claim.addresses(), addresses))
        && bootstrapServers.stream()
            .noneMatch(
                server ->
                    server.port() == port && TargetLoopDetector.listensOn(gateway, server.host()));
  }
}
