package dev.sluice.app.configuration;

import dev.sluice.lifecycle.reload.BindAddress;
import dev.sluice.proxy.GatewayConfig;
import dev.sluice.proxy.SniHostPattern;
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

  private static final int LAST_PORT = 65_535;

  /**
   * One use of an address.
   *
   * @param shared the SNI binding, or null if the port is exclusive
   */
  private record Claim(BindAddress place, String owner, int line, @Nullable Sharing shared) {}

  private record Sharing(GatewayConfig gateway, SniHostPattern names) {
    boolean listensAs(Sharing other) {
      return gateway.proxyProtocol() == other.gateway.proxyProtocol();
    }
  }

  private final ConfigIssues findings;
  private final Map<Integer, List<Claim>> claims = new HashMap<>();

  PortConflictDetector(ConfigIssues findings) {
    this.findings = findings;
  }

  /**
   * Claims a port exclusively and reports any conflict with both owners.
   *
   * @param path the path of the value that sets the port
   * @param bindAddress the address, or empty for all local addresses
   */
  void claim(String path, Optional<String> bindAddress, int port, String owner) {
    claim(
        path,
        port,
        new Claim(BindAddress.of(bindAddress, port), owner, findings.lineOf(path), null));
  }

  /** Claims the port of an SNI gateway. */
  void claimShared(ConfigNode entry, GatewayConfig spec, SniHostPattern names, String owner) {
    var path = entry.path("bootstrapAddress");
    var claim =
        new Claim(
            BindAddress.of(spec.bindAddress(), spec.bootstrapAddress().port()),
            owner,
            findings.lineOf(path),
            new Sharing(spec, names));
    claim(path, spec.bootstrapAddress().port(), claim);
  }

  private void claim(String path, int port, Claim claim) {
    var wanted = claims.computeIfAbsent(port, _ -> new ArrayList<>());
    for (var other : wanted) {
      var objection = claim.place().meets(other.place()) ? objection(port, claim, other) : null;
      if (objection != null) {
        findings.error(
            path,
            objection
                + " "
                + claim.owner()
                + " and by "
                + other.owner()
                + " in line "
                + other.line());
        break;
      }
    }
    wanted.add(claim);
  }

  private static @Nullable String objection(int port, Claim claim, Claim other) {
    if (claim.shared != null
        && other.shared != null
        && claim.place().equals(other.place())
        && claim.shared.listensAs(other.shared)) {
      return claim
          .shared
          .names()
          .common(other.shared.names())
          .map(name -> "expected host names of its own, found that '" + name + "' is wanted by")
          .orElse(null);
    }
    return claim.shared != null && other.shared != null
        ? "expected gateways that share port "
            + port
            + " to have the same bindAddress and proxyProtocol, found others wanted by"
        : "expected a port of its own, found that port " + port + " is wanted by";
  }

  /** Claims the bootstrap and node ports of a {@code portIdentifiesNode} gateway. */
  void claimAll(ConfigNode entry, GatewayConfig spec, String owner) {
    var bind = spec.bindAddress();
    var key = entry.has("nodeStartPort") ? "nodeStartPort" : "bootstrapAddress";
    claim(
        entry.path("bootstrapAddress"),
        bind,
        spec.bootstrapAddress().port(),
        owner + " (bootstrap)");
    var nodes = spec.nodeIdRanges().stream().mapToLong(r -> r.end() - (long) r.start() + 1).sum();
    var last = spec.nodeStartPort() + nodes - 1;
    if (last > LAST_PORT) {
      entry.error(
          key,
          "expected the ports of all "
              + nodes
              + " nodes to be at most "
              + LAST_PORT
              + ", found that they need "
              + spec.nodeStartPort()
              + " to "
              + last);
      return;
    }
    var port = spec.nodeStartPort();
    for (var range : spec.nodeIdRanges()) {
      for (int node = range.start(); node <= range.end(); node++) {
        claim(entry.path(key), bind, port++, owner + " (node " + node + ")");
      }
    }
  }
}
