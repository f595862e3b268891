package dev.sluice.app.configuration;

import dev.sluice.protocol.Endpoint;
import dev.sluice.proxy.GatewayConfig;
import dev.sluice.proxy.GatewayConfig.Nodes;
import dev.sluice.proxy.GatewayConfig.ProxyProtocol;
import dev.sluice.proxy.SniHostPattern;
import java.util.Locale;
import java.util.Optional;

/** Parses one element of {@code gateways}. */
final class GatewayConfigParser {

  private static final String BY_HOST_NAME = "sniHostIdentifiesNode";
  private static final String VIRTUAL_CLUSTER_NAME = "$(virtualClusterName)";

  private final ConfigNode gateway;
  private final String cluster;
  private final PortConflictDetector ports;
  private final TlsConfigParser tls;

  GatewayConfigParser(
      ConfigNode gateway, String cluster, PortConflictDetector ports, TlsConfigParser tls) {
    this.gateway = gateway;
    this.cluster = cluster;
    this.ports = ports;
    this.tls = tls;
  }

  /** Returns the gateway, or empty if an error was reported for its name or address. */
  Optional<GatewayConfig> bind() {
    var name = gateway.text("name");
    if (name.isEmpty()) {
      return Optional.empty();
    }
    var speaks = tls.bind(gateway);
    if (speaks.isPresent() && !gateway.entry("tls").has("key")) {
      gateway.error("tls", "expected the key 'key' with what the gateway shows, which is missing");
    }
    var owner = "virtual cluster " + cluster + ", gateway " + name.get();
    var spec =
        gateway.has(BY_HOST_NAME) ? byHostName(name.get(), owner) : byPort(name.get(), owner);
    return spec.map(bound -> bound.withTls(speaks));
  }

  private ProxyProtocol proxyProtocol() {
    return gateway
        .text("proxyProtocol")
        .map(mode -> ProxyProtocol.valueOf(mode.toUpperCase(Locale.ROOT)))
        .orElse(ProxyProtocol.DISABLED);
  }

  private Optional<GatewayConfig> byPort(String name, String owner) {
    var entry = gateway.entry("portIdentifiesNode");
    var bootstrap = entry.endpoint("bootstrapAddress");
    if (bootstrap.isEmpty()) {
      return Optional.empty();
    }
    var nodes =
        new Nodes.ByPort(
            entry.integer("nodeStartPort").orElse(bootstrap.get().port() + 1),
            NodeIdRanges.of(entry));
    var spec =
        new GatewayConfig(
            name,
            entry.text("bindAddress"),
            bootstrap.get(),
            nodes,
            entry.text("advertisedBrokerAddressPattern").orElse(bootstrap.get().host()),
            Optional.empty(),
            proxyProtocol());
    ports.claimAll(entry, spec, owner);
    return Optional.of(spec);
  }

  private Optional<GatewayConfig> byHostName(String name, String owner) {
    var entry = gateway.entry(BY_HOST_NAME);
    if (!gateway.has("tls")) {
      gateway.error(
          "expected the key 'tls' beside sniHostIdentifiesNode, which is missing: only clients that"
              + " speak TLS say which host they want");
    }
    var bootstrap =
        entry
            .endpoint("bootstrapAddress")
            .map(written -> new Endpoint(named(written.host()), written.port()));
    var pattern = entry.text("advertisedBrokerAddressPattern").map(this::named);
    if (bootstrap.isEmpty() || pattern.isEmpty()) {
      return Optional.empty();
    }
    var colon = pattern.get().lastIndexOf(':');
    var host = colon < 0 ? pattern.get() : pattern.get().substring(0, colon);
    var spec =
        new GatewayConfig(
            name,
            entry.text("bindAddress"),
            bootstrap.get(),
            new Nodes.ByHostName(advertisedPort(entry, pattern.get(), bootstrap.get())),
            host,
            Optional.empty(),
            proxyProtocol());
    ports.claimShared(entry, spec, SniHostPattern.of(spec), owner);
    return Optional.of(spec);
  }

  private static int advertisedPort(ConfigNode entry, String pattern, Endpoint bootstrap) {
    var colon = pattern.lastIndexOf(':');
    if (colon < 0) {
      return bootstrap.port();
    }
    var port = ConfigValues.endpoint("any" + pattern.substring(colon)).map(Endpoint::port);
    if (port.isEmpty()) {
      entry.error(
          "advertisedBrokerAddressPattern",
          "expected a port of 1 to 65535, found " + entry.shown("advertisedBrokerAddressPattern"));
    }
    return port.orElse(bootstrap.port());
  }

  private String named(String text) {
    return text.replace(VIRTUAL_CLUSTER_NAME, cluster);
  }
}
