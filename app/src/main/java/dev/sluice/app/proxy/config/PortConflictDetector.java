package dev.sluice.app.proxy.config;

import dev.sluice.app.config.ConfigIssues;
import dev.sluice.app.config.ConfigTreeNode;
import dev.sluice.lifecycle.reload.BindAddress;
import dev.sluice.proxy.config.GatewayConfig;
import dev.sluice.proxy.config.SniHostPattern;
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
 * PROXY protocol mode match.
 */
final class PortConflictDetector {

  static final int MAX_PORT = 65_535;

  /**
   * One use of an address.
   *
   * @param sni the SNI binding, or null if the port is exclusive
   */
  private record Claim(BindAddress address, String owner, int line, @Nullable SniBinding sni) {}

  private record SniBinding(GatewayConfig gateway, SniHostPattern hostPattern) {
    boolean isCompatibleWith(SniBinding other) {
      return gateway.proxyProtocol() == other.gateway.proxyProtocol();
    }
  }

  private final ConfigIssues issues;
  private final Map<Integer, List<Claim>> claims = new HashMap<>();

  PortConflictDetector(ConfigIssues issues) {
    this.issues = issues;
  }

  /**
   * Claims a port exclusively and reports any conflict with both owners.
   *
   * @param path the path of the value that sets the port
   * @param bindAddress the address, or empty for all local addresses
   */
  void claim(String path, Optional<String> bindAddress, int port, String owner) {
    claim(
        path, port, new Claim(BindAddress.of(bindAddress, port), owner, issues.lineOf(path), null));
  }

  /** Claims the port of an SNI gateway. */
  void claimShared(
      ConfigTreeNode section, GatewayConfig config, SniHostPattern hostPattern, String owner) {
    var path = section.path("bootstrapAddress");
    var claim =
        new Claim(
            BindAddress.of(config.bindAddress(), config.bootstrapAddress().port()),
            owner,
            issues.lineOf(path),
            new SniBinding(config, hostPattern));
    claim(path, config.bootstrapAddress().port(), claim);
  }

  private void claim(String path, int port, Claim claim) {
    var portClaims = claims.computeIfAbsent(port, _ -> new ArrayList<>());
    for (var other : portClaims) {
      var conflict =
          claim.address().conflictsWith(other.address()) ? findConflict(port, claim, other) : null;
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
        && claim.address().equals(other.address())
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
            + " must have the same bindAddress and proxyProtocol, but these differ between"
        : "port " + port + " is used by both";
  }

  /** Claims the bootstrap and node ports of a {@code portIdentifiesNode} gateway. */
  void claimAll(ConfigTreeNode section, GatewayConfig config, String owner) {
    var bindAddress = config.bindAddress();
    var key = section.has("nodeStartPort") ? "nodeStartPort" : "bootstrapAddress";
    claim(
        section.path("bootstrapAddress"),
        bindAddress,
        config.bootstrapAddress().port(),
        owner + " (bootstrap)");
    var nodeCount =
        config.nodeIdRanges().stream().mapToLong(r -> r.end() - (long) r.start() + 1).sum();
    var lastPort = config.nodeStartPort() + nodeCount - 1;
    if (lastPort > MAX_PORT) {
      section.error(
          key,
          nodeCount
              + " nodes need ports "
              + config.nodeStartPort()
              + " to "
              + lastPort
              + ", but the highest valid port is "
              + MAX_PORT);
      return;
    }
    var port = config.nodeStartPort();
    for (var range : config.nodeIdRanges()) {
      for (int nodeId = range.start(); nodeId <= range.end(); nodeId++) {
        claim(section.path(key), bindAddress, port++, owner + " (node " + nodeId + ")");
      }
    }
  }
}
