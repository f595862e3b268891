package dev.sluice.proxy.config;

import dev.sluice.lifecycle.reload.BindAddress;
import dev.sluice.lifecycle.reload.ConfigFingerprint;
import dev.sluice.lifecycle.reload.ConfigSection;
import dev.sluice.proxy.config.GatewayConfig.NodeRouting;
import dev.sluice.proxy.tls.TlsConfig;
import java.util.EnumMap;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;

/** Computes the per-section fingerprints that a reload uses to detect configuration changes. */
public final class ConfigFingerprinter {

  private ConfigFingerprinter() {}

  /** Computes a fingerprint, relying on equal records having equal string representations. */
  public static ConfigFingerprint fingerprint(VirtualClusterConfig config) {
    var sections = new EnumMap<ConfigSection, String>(ConfigSection.class);
    sections.put(ConfigSection.DRAIN_TIMEOUT, config.drain().toString());
    sections.put(ConfigSection.LIMITS, config.limits().toString());
    sections.put(ConfigSection.FILTERS, filterFingerprints(config, _ -> true));
    sections.put(
        ConfigSection.NAMES,
        filterFingerprints(config, filter -> filter.factory().rewritesNames()));
    sections.put(
        ConfigSection.UPSTREAM_ADDRESSES, config.bootstrapServers() + " " + config.clusterId());
    sections.put(ConfigSection.UPSTREAM_TLS, config.upstreamTls().toString());
    sections.put(ConfigSection.DISCOVERY, config.discoveryProperties().toString());
    sections.put(
        ConfigSection.GATEWAYS,
        config.gateways().stream()
            .map(ConfigFingerprinter::gatewayFingerprint)
            .toList()
            .toString());
    sections.put(
        ConfigSection.AUTHENTICATION, tlsFingerprint(config, tls -> tls.clientAuth().toString()));
    sections.put(
        ConfigSection.CERTIFICATES, tlsFingerprint(config, TlsConfig::materialFingerprint));
    return new ConfigFingerprint(sections, bindAddresses(config));
  }

  /** Covers addresses, protocols and cipher suites, but not certificates. */
  private static String gatewayFingerprint(GatewayConfig gateway) {
    return gateway.withTls(Optional.empty())
        + " "
        + gateway.tls().map(TlsConfig::protocolFingerprint);
  }

  private static String tlsFingerprint(
      VirtualClusterConfig config, Function<TlsConfig, String> extractor) {
    return config.gateways().stream()
        .filter(gateway -> gateway.tls().isPresent())
        .map(gateway -> gateway.name() + " " + gateway.tls().map(extractor))
        .toList()
        .toString();
  }

  /**
   * Describes the upstream TLS settings without file contents, so that rotating a certificate keeps
   * existing broker connections.
   */
  public static String upstreamTlsSettings(VirtualClusterConfig config) {
    return config
        .upstreamTls()
        .map(
            tls ->
                tls.protocolFingerprint() + " " + tls.verifiesPeer() + " " + tls.key().isPresent())
        .orElse("plain");
  }

  private static String filterFingerprints(
      VirtualClusterConfig config, Predicate<FilterConfig> predicate) {
    return config.filters().stream()
        .filter(predicate)
        .map(FilterConfig::fingerprint)
        .toList()
        .toString();
  }

  private static SortedSet<BindAddress> bindAddresses(VirtualClusterConfig config) {
    var bindAddresses = new TreeSet<BindAddress>();
    for (var gateway : config.gateways()) {
      for (int port : new NodeAddressMapping(gateway).ports().keySet()) {
        for (var address : gateway.bindAddresses(port)) {
          bindAddresses.add(
              gateway.nodeRouting() instanceof NodeRouting.BySniHost
                  ? address.asShared()
                  : address);
        }
      }
    }
    return bindAddresses;
  }
}
