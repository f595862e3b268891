package dev.sluice.app.proxy.config;

import dev.sluice.app.config.ConfigTreeNode;
import dev.sluice.app.config.ConfigValueParser;
import dev.sluice.app.config.TlsConfigParser;
import dev.sluice.protocol.Endpoint;
import dev.sluice.proxy.config.GatewayConfig;
import dev.sluice.proxy.config.GatewayConfig.NodeRouting;
import dev.sluice.proxy.config.GatewayConfig.ProxyProtocol;
import dev.sluice.proxy.config.IpRange;
import dev.sluice.proxy.config.LocalAddresses;
import dev.sluice.proxy.config.SniHostPattern;
import java.net.InetAddress;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Parses one element of {@code gateways}. */
final class GatewayConfigParser {

  private static final String SNI_KEY = "sniHostIdentifiesNode";
  private static final String PROXY_PROTOCOL_KEY = "proxyProtocol";
  private static final String SENDERS_KEY = "trustedSenders";
  private static final String VIRTUAL_CLUSTER_NAME = "$(virtualClusterName)";

  private final ConfigTreeNode gateway;
  private final String clusterName;
  private final PortConflictDetector ports;
  private final TlsConfigParser tlsParser;

  GatewayConfigParser(
      ConfigTreeNode gateway,
      String clusterName,
      PortConflictDetector ports,
      TlsConfigParser tlsParser) {
    this.gateway = gateway;
    this.clusterName = clusterName;
    this.ports = ports;
    this.tlsParser = tlsParser;
  }

  /** Returns the gateway, or empty if an error was reported for its name or address. */
  Optional<GatewayConfig> parse() {
    var name = gateway.getString("name");
    if (name.isEmpty()) {
      return Optional.empty();
    }
    var tlsConfig = tlsParser.parse(gateway);
    if (tlsConfig.isPresent() && !gateway.child("tls").has("key")) {
      gateway.error("tls", "a server certificate and private key are required; set tls.key");
    }
    var owner = "virtual cluster " + clusterName + ", gateway " + name.get();
    var config =
        gateway.has(SNI_KEY)
            ? parseSniGateway(name.get(), owner)
            : parsePortGateway(name.get(), owner);
    tlsConfig
        .flatMap(CertificateChecker::load)
        .ifPresent(
            checker -> {
              checker.checkValidity(gateway, Instant.now());
              config.ifPresent(parsed -> checker.checkHosts(gateway, parsed));
            });
    return config.map(parsed -> parsed.withTls(tlsConfig));
  }

  private static boolean isWildcard(String host) {
    return ConfigValueParser.parseIpAddress(host)
        .filter(InetAddress::isAnyLocalAddress)
        .isPresent();
  }

  private static void rejectWildcardAddress(ConfigTreeNode section, String key, String host) {
    if (isWildcard(host)) {
      section.error(
          key,
          "cannot advertise a wildcard address; use a host that clients can connect to, and set bindAddress to choose where the proxy listens");
    }
  }

  private static void warnIfUnreachable(ConfigTreeNode section, GatewayConfig config) {
    if (config.bindAddress().isEmpty()
        && LocalAddresses.isLoopback(config.bootstrapAddress().host())) {
      Stream.of(config.advertisedBootstrapAddress().host(), config.advertisedBrokerAddressPattern())
          .filter(host -> !LocalAddresses.isLoopback(host) && !isWildcard(host))
          .findFirst()
          .ifPresent(
              host ->
                  section.warning(
                      "bootstrapAddress",
                      "the gateway listens only on loopback, but advertises "
                          + host
                          + "; set bindAddress if clients connect from other hosts"));
    }
  }

  /** The mode and the trusted senders each default to those at the top level. */
  private GatewayConfig withProxyProtocol(GatewayConfig config) {
    var section = gateway.has(PROXY_PROTOCOL_KEY) ? gateway : gateway.documentRoot();
    var mode =
        section
            .getString(PROXY_PROTOCOL_KEY)
            .or(() -> section.child(PROXY_PROTOCOL_KEY).getString("mode"))
            .map(name -> ProxyProtocol.valueOf(name.toUpperCase(Locale.ROOT)))
            .orElse(ProxyProtocol.DISABLED);
    if (mode == ProxyProtocol.DISABLED) {
      return config;
    }
    var owner =
        section.child(PROXY_PROTOCOL_KEY).has(SENDERS_KEY) ? section : gateway.documentRoot();
    var settings = owner.child(PROXY_PROTOCOL_KEY);
    if (settings.has(SENDERS_KEY) && settings.getStringList(SENDERS_KEY).isEmpty()) {
      return config; // The schema reports values of the wrong type, here and in the list.
    }
    if (settings.children(SENDERS_KEY).isEmpty()) {
      section.error(
          PROXY_PROTOCOL_KEY,
          "requires the addresses of the load balancers, such as { mode: %s, trustedSenders: [ 192.0.2.0/24 ] }"
              .formatted(mode.name().toLowerCase(Locale.ROOT)));
    }
    var senders = new TreeSet<>(Comparator.comparing(IpRange::toString));
    for (var entry : settings.children(SENDERS_KEY)) {
      entry
          .asText()
          .map(IpRange::parse)
          .ifPresent(
              range ->
                  range.ifPresentOrElse(
                      senders::add,
                      () ->
                          entry.error(
                              "must be an IP address or a CIDR range, such as 192.0.2.0/24")));
    }
    if (senders.stream().anyMatch(range -> range.prefixLength() == 0)) {
      settings.warning(SENDERS_KEY, "trusts every sender, so any client can forge its address");
    }
    return config.withProxyProtocol(mode, List.copyOf(senders));
  }

  private Optional<GatewayConfig> parsePortGateway(String name, String owner) {
    var section = gateway.child("portIdentifiesNode");
    var bootstrap = section.getEndpoint("bootstrapAddress");
    if (bootstrap.isEmpty()) {
      return Optional.empty();
    }
    var nodes = parseNodePorts(section, bootstrap.get());
    var advertisedHost = nodes.advertisedBootstrapAddress().orElse(bootstrap.get()).host();
    var config =
        withProxyProtocol(
            new GatewayConfig(
                name,
                section.getString("bindAddress"),
                bootstrap.get(),
                nodes,
                section.getString("advertisedBrokerAddressPattern").orElse(advertisedHost)));
    var advertisedKey =
        Stream.of("advertisedBrokerAddressPattern", "advertisedBootstrapAddress")
            .filter(section::has)
            .findFirst()
            .orElse("bootstrapAddress");
    rejectWildcardAddress(section, advertisedKey, config.advertisedBrokerAddressPattern());
    warnIfUnreachable(section, config);
    ports.claimAll(section, config, nodes, owner);
    return Optional.of(config);
  }

  private static NodeRouting.ByPort parseNodePorts(ConfigTreeNode section, Endpoint bootstrap) {
    int startPort = section.getInt("nodeStartPort").orElse(bootstrap.port() + 1);
    var advertisedBootstrap = section.getEndpoint("advertisedBootstrapAddress");
    int offset = advertisedBootstrap.orElse(bootstrap).port() - bootstrap.port();
    int advertisedStartPort = section.getInt("advertisedNodeStartPort").orElse(startPort + offset);
    var ranges = NodeIdRangeParser.parse(section);
    var portCount = section.getInt("nodePortCount");
    if (!ranges.isEmpty() && portCount.isPresent()) {
      section.error(
          "nodePortCount",
          "cannot be combined with nodeIdRanges, which has one port for each node ID");
    }
    if (ranges.isEmpty() && portCount.isEmpty() && advertisedStartPort != startPort) {
      section.warning(
          section.has("advertisedNodeStartPort")
              ? "advertisedNodeStartPort"
              : "advertisedBootstrapAddress",
          "brokers may be advertised at any of %d ports from %d; if fewer are published, set nodePortCount or nodeIdRanges"
              .formatted(PortConflictDetector.DEFAULT_NODE_PORTS, advertisedStartPort));
    }
    return new NodeRouting.ByPort(
        startPort,
        ranges,
        ranges.isEmpty() ? portCount.orElse(PortConflictDetector.MIN_DEFAULT_NODE_PORTS) : 0,
        advertisedStartPort,
        advertisedBootstrap);
  }

  private Optional<GatewayConfig> parseSniGateway(String name, String owner) {
    var section = gateway.child(SNI_KEY);
    if (!gateway.has("tls")) {
      gateway.error(
          "sniHostIdentifiesNode requires 'tls', because clients send the SNI hostname in the TLS handshake");
    }
    var bootstrap =
        section
            .getEndpoint("bootstrapAddress")
            .map(address -> new Endpoint(expandClusterName(address.host()), address.port()));
    var pattern = section.getString("advertisedBrokerAddressPattern").map(this::expandClusterName);
    if (bootstrap.isEmpty() || pattern.isEmpty()) {
      return Optional.empty();
    }
    var colon = pattern.get().lastIndexOf(':');
    var host = colon < 0 ? pattern.get() : pattern.get().substring(0, colon);
    var config =
        withProxyProtocol(
            new GatewayConfig(
                name,
                section.getString("bindAddress"),
                bootstrap.get(),
                new NodeRouting.BySniHost(advertisedPort(section, pattern.get(), bootstrap.get())),
                host));
    rejectWildcardAddress(section, "bootstrapAddress", bootstrap.get().host());
    warnIfUnreachable(section, config);
    ports.claimShared(section, config, SniHostPattern.of(config), owner);
    return Optional.of(config);
  }

  private static int advertisedPort(ConfigTreeNode section, String pattern, Endpoint bootstrap) {
    var colon = pattern.lastIndexOf(':');
    if (colon < 0) {
      return bootstrap.port();
    }
    var port =
        ConfigValueParser.parseEndpoint("any" + pattern.substring(colon)).map(Endpoint::port);
    if (port.isEmpty()) {
      section.error(
          "advertisedBrokerAddressPattern",
          "must have a port from 1 to 65535, but is "
              + section.displayValue("advertisedBrokerAddressPattern"));
    }
    return port.orElse(bootstrap.port());
  }

  private String expandClusterName(String text) {
    return text.replace(VIRTUAL_CLUSTER_NAME, clusterName);
  }
}
