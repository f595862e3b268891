package dev.sluice.app.proxy.reload;

import dev.sluice.app.proxy.config.ProxyServerConfig;
import dev.sluice.filter.Settings;
import dev.sluice.proxy.config.FilterConfig;
import dev.sluice.proxy.config.GatewayConfig;
import dev.sluice.proxy.config.GatewayConfig.ProxyProtocol;
import dev.sluice.proxy.config.LimitsConfig;
import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.proxy.tls.AllowDenyList;
import dev.sluice.proxy.tls.TlsConfig;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;

/**
 * Finds the protection that a new configuration drops. A file that has lost its end, or a line, is
 * often still valid, so such a change is applied only when an operator asks for it. Not
 * thread-safe.
 */
final class ProtectionChecker {

  /**
   * How many configurations a change is compared with, besides the one an operator has confirmed.
   */
  private static final int MAX_HISTORY = 32;

  /** What one change removes can come back unprotected in the next, so all of them count. */
  private final List<ProxyServerConfig> history = new ArrayList<>();

  ProtectionChecker(ProxyServerConfig initial) {
    history.add(initial);
  }

  /** Records a configuration that is being applied. An explicit one replaces all earlier ones. */
  void onApplied(ProxyServerConfig config, boolean explicit) {
    if (explicit) {
      history.clear();
    } else if (history.size() > MAX_HISTORY) {
      history.remove(1);
    }
    history.add(config);
  }

  /** Compares a configuration with those that were applied since the last explicit reload. */
  List<String> findDropped(ProxyServerConfig next) {
    return history.stream()
        .flatMap(earlier -> findDropped(earlier, next).stream())
        .distinct()
        .toList();
  }

  /** Returns a sentence for each protection that the next configuration lacks. */
  static List<String> findDropped(ProxyServerConfig current, ProxyServerConfig next) {
    var dropped = new ArrayList<String>();
    checkTls(current.management().tls(), next.management().tls())
        .forEach(what -> dropped.add("The management API would lose " + what + "."));
    var successors = new HashMap<Object, List<VirtualClusterConfig>>();
    for (var after : next.proxy().virtualClusters()) {
      for (var key : identities(after)) {
        successors.computeIfAbsent(key, _ -> new ArrayList<>()).add(after);
      }
    }
    for (var before : current.proxy().virtualClusters()) {
      var compared = new HashSet<String>();
      for (var key : identities(before)) {
        for (var after : successors.getOrDefault(key, List.of())) {
          if (compared.add(after.name()) && !after.equals(before)) {
            checkCluster(before, after)
                .forEach(
                    what ->
                        dropped.add(
                            "Virtual cluster " + after.name() + " would lose " + what + "."));
          }
        }
      }
    }
    return dropped;
  }

  /** Returns the name, and the addresses by which a renamed virtual cluster is recognized. */
  private static List<Object> identities(VirtualClusterConfig cluster) {
    var keys = new ArrayList<Object>(List.of(cluster.name()));
    cluster.gateways().forEach(gateway -> keys.add(address(gateway)));
    return keys;
  }

  private static List<?> address(GatewayConfig gateway) {
    return List.of(gateway.bootstrapAddress(), gateway.bindAddress());
  }

  private static List<String> checkCluster(
      VirtualClusterConfig before, VirtualClusterConfig after) {
    var lost = new ArrayList<String>();
    for (var filter : before.filters()) {
      var candidates =
          after.filters().stream()
              .filter(next -> next.factory().type().equals(filter.factory().type()))
              .toList();
      if (candidates.stream().noneMatch(next -> keepsSettings(filter, next))
          || candidates.size() < countOfType(before, filter)) {
        lost.add("filter " + filter.name() + " or a part of its settings");
      }
    }
    if (before.clusterId().isPresent() && after.clusterId().isEmpty()) {
      lost.add("targetCluster.clusterId");
    }
    if (before.switchover().isPresent() && after.switchover().isEmpty()) {
      lost.add("its switchover");
    } else if (before.switchover().isPresent()) {
      checkTls(before.onTarget().upstreamTls(), after.onTarget().upstreamTls())
          .forEach(what -> lost.add(what + " for switchover.to"));
    }
    if (isReset(before.limits(), after.limits())) {
      lost.add("one of its limits");
    }
    checkTls(before.upstreamTls(), after.upstreamTls())
        .forEach(what -> lost.add(what + " for its target cluster"));
    for (var gateway : after.gateways()) {
      checkGateway(before.gateways(), gateway)
          .forEach(what -> lost.add(what + " on gateway " + gateway.name()));
    }
    return lost;
  }

  private static boolean isReset(LimitsConfig before, LimitsConfig after) {
    return (before.maxMemory().isPresent() && after.maxMemory().isEmpty())
        || Stream.<ToIntFunction<LimitsConfig>>of(
                LimitsConfig::maxFrameSize,
                LimitsConfig::maxConnections,
                LimitsConfig::maxConnectionsPerAddress,
                LimitsConfig::maxInFlightRequests)
            .anyMatch(
                limit ->
                    limit.applyAsInt(before) < limit.applyAsInt(after)
                        && limit.applyAsInt(after) == limit.applyAsInt(LimitsConfig.DEFAULT));
  }

  private static long countOfType(VirtualClusterConfig cluster, FilterConfig filter) {
    return cluster.filters().stream()
        .filter(other -> other.factory().type().equals(filter.factory().type()))
        .count();
  }

  /** What a setting means is unknown, so this only recognizes one that is missing or cut short. */
  private static boolean keepsSettings(FilterConfig before, FilterConfig after) {
    for (var setting : before.factory().settings()) {
      Object old = before.settings().get(setting);
      Object next = after.settings().get(setting);
      boolean reset =
          !setting.isRequired()
              && next.equals(Settings.of(List.of(setting), Map.of()).get(setting));
      boolean shortened =
          (old instanceof String text && text.startsWith(next.toString()))
              || (old instanceof List<?> list && !((List<?>) next).containsAll(list));
      if (!old.equals(next) && (reset || shortened)) {
        return false;
      }
    }
    return true;
  }

  /** A gateway without a predecessor drops protection only if it is weaker than all others. */
  private static List<String> checkGateway(List<GatewayConfig> before, GatewayConfig after) {
    var predecessors =
        before.stream()
            .filter(old -> old.name().equals(after.name()) || address(old).equals(address(after)))
            .toList();
    if (!predecessors.isEmpty()) {
      return predecessors.stream().flatMap(old -> checkGateway(old, after).stream()).toList();
    }
    return before.stream()
        .map(old -> checkTls(old.tls(), after.tls()))
        .min(Comparator.comparingInt(List::size))
        .orElse(List.of());
  }

  private static List<String> checkGateway(GatewayConfig before, GatewayConfig after) {
    var lost = new ArrayList<>(checkTls(before.tls(), after.tls()));
    if (before.proxyProtocol() == ProxyProtocol.REQUIRED
        && after.proxyProtocol() != ProxyProtocol.REQUIRED) {
      lost.add("the required PROXY protocol header");
    }
    if (before.bindAddress().isPresent()
        && after.bindAddress().isEmpty()
        && !after.isLoopbackOnly()) {
      lost.add("bindAddress");
    }
    return lost;
  }

  private static List<String> checkTls(Optional<TlsConfig> current, Optional<TlsConfig> next) {
    if (current.isEmpty() || next.isEmpty()) {
      return current.isPresent() ? List.of("TLS") : List.of();
    }
    var before = current.get();
    var after = next.get();
    var lost = new ArrayList<String>();
    if (before.key().isPresent() && after.key().isEmpty()) {
      lost.add("tls.key");
    }
    if ((before.verifiesPeer() && !after.verifiesPeer())
        || after.clientAuth().compareTo(before.clientAuth()) < 0) {
      lost.add("certificate verification");
    }
    if (before.crlFile().isPresent() && after.crlFile().isEmpty()) {
      lost.add("tls.trust.crlFile");
    }
    if (isWidened(before.protocols(), after.protocols())) {
      lost.add("a restriction of tls.protocols");
    }
    if (isWidened(before.cipherSuites(), after.cipherSuites())) {
      lost.add("a restriction of tls.cipherSuites");
    }
    return lost;
  }

  private static boolean isWidened(AllowDenyList before, AllowDenyList after) {
    return after.allow().isEmpty()
        && (!before.allow().isEmpty() || !after.deny().containsAll(before.deny()));
  }
}
