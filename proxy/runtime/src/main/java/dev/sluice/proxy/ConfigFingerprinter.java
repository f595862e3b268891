package dev.sluice.proxy;

import dev.sluice.lifecycle.reload.BindAddress;
import dev.sluice.lifecycle.reload.ConfigFingerprint;
import dev.sluice.lifecycle.reload.ConfigSection;
import dev.sluice.proxy.GatewayConfig.Nodes;
import dev.sluice.proxy.tls.TlsConfig;
import java.util.EnumMap;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;

/** Computes the per-section fingerprints that a reload uses to detect configuration changes. */
final class ConfigFingerprinter {

  private ConfigFingerprinter() {}

  /** Computes a fingerprint, relying on equal records having equal string representations. */
  static ConfigFingerprint of(VirtualClusterConfig spec) {
    var values = new EnumMap<ConfigSection, String>(ConfigSection.class);
    values.put(ConfigSection.DRAIN_TIMEOUT, spec.drain().toString());
    values.put(ConfigSection.LIMITS, spec.limits().toString());
    values.put(ConfigSection.FILTERS, fingerprints(spec, _ -> true));
    values.put(ConfigSection.NAMES, fingerprints(spec, filter -> filter.factory().changesNames()));
    values.put(ConfigSection.UPSTREAM_ADDRESSES, spec.bootstrapServers().toString());
    values.put(ConfigSection.UPSTREAM_TLS, spec.upstreamTls().toString());
    values.put(
        ConfigSection.GATEWAYS,
        spec.gateways().stream().map(ConfigFingerprinter::place).toList().toString());
    values.put(ConfigSection.AUTHENTICATION, ofTls(spec, tls -> tls.clientAuth().toString()));
    values.put(ConfigSection.CERTIFICATES, ofTls(spec, TlsConfig::material));
    return new ConfigFingerprint(values, places(spec));
  }

  /** Covers addresses, protocols and cipher suites, but not certificates. */
  private static String place(GatewayConfig gateway) {
    return gateway.withTls(Optional.empty()) + " " + gateway.tls().map(TlsConfig::manners);
  }

  private static String ofTls(VirtualClusterConfig spec, Function<TlsConfig, String> told) {
    return spec.gateways().stream()
        .filter(gateway -> gateway.tls().isPresent())
        .map(gateway -> gateway.name() + " " + gateway.tls().map(told))
        .toList()
        .toString();
  }

  /**
   * Describes the upstream TLS settings without file contents, so that rotating a certificate keeps
   * existing broker connections.
   */
  static String reach(VirtualClusterConfig spec) {
    return spec.upstreamTls()
        .map(tls -> tls.manners() + " " + tls.verifies() + " " + tls.key().isPresent())
        .orElse("plain");
  }

  private static String fingerprints(VirtualClusterConfig spec, Predicate<FilterConfig> wanted) {
    return spec.filters().stream()
        .filter(wanted)
        .map(FilterConfig::fingerprint)
        .toList()
        .toString();
  }

  private static SortedSet<BindAddress> places(VirtualClusterConfig spec) {
    var places = new TreeSet<BindAddress>();
    for (var gateway : spec.gateways()) {
      for (int port : new NodeAddressMapping(gateway).ports().keySet()) {
        var place = BindAddress.of(gateway.bindAddress(), port);
        places.add(gateway.nodes() instanceof Nodes.ByHostName ? place.asShared() : place);
      }
    }
    return places;
  }
}
