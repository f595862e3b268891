package dev.sluice.app.proxy.config;

import dev.sluice.app.config.ConfigTreeNode;
import dev.sluice.app.config.DuplicateNameDetector;
import dev.sluice.app.config.TlsConfigParser;
import dev.sluice.proxy.config.GatewayConfig;
import dev.sluice.proxy.config.LimitsConfig;
import dev.sluice.proxy.config.NetworkConfig;
import dev.sluice.proxy.config.VirtualClusterConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** Parses the {@code virtualClusters} section. */
final class VirtualClusterConfigParser {

  private static final long MAX_FRAME_SIZE = Integer.MAX_VALUE;

  private static final long MIN_MEMORY = 1L << 20;
  private static final long MAX_MEMORY = 1L << 40;

  private final TargetClusterConfigParser targetParser;
  private final NetworkConfig network;
  private final PortConflictDetector ports;
  private final FilterConfigParser filterParser;
  private final TlsConfigParser tlsParser;
  private final ConfigRedactor redactor;

  VirtualClusterConfigParser(
      TargetClusterConfigParser targetParser,
      NetworkConfig network,
      PortConflictDetector ports,
      FilterConfigParser filterParser,
      TlsConfigParser tlsParser,
      ConfigRedactor redactor) {
    this.redactor = redactor;
    this.tlsParser = tlsParser;
    this.targetParser = targetParser;
    this.network = network;
    this.ports = ports;
    this.filterParser = filterParser;
  }

  List<VirtualClusterConfig> parse(ConfigTreeNode root) {
    var names = new DuplicateNameDetector("virtual cluster", true);
    var configs = new ArrayList<VirtualClusterConfig>();
    var sections = root.children("virtualClusters");
    for (var section : sections) {
      var name = section.getString("name");
      name.ifPresent(n -> names.add(section, n));
      var config = parse(section, name.orElse(section.path()));
      FilterConflictDetector.check(section, config, configs);
      configs.add(config);
    }
    var servers = configs.stream().flatMap(config -> config.bootstrapServers().stream()).toList();
    configs.replaceAll(
        config ->
            config.withGateways(
                config.gateways().stream()
                    .map(gateway -> ports.extendDefaultPorts(gateway, servers))
                    .toList()));
    for (int i = 0; i < configs.size(); i++) {
      TargetLoopDetector.check(sections.get(i), configs.get(i), configs);
    }
    return configs;
  }

  private VirtualClusterConfig parse(ConfigTreeNode section, String name) {
    var target = parseTarget(section);
    var filters = filterParser.filtersFor(section);
    return new VirtualClusterConfig(
        name,
        new DrainConfigParser(network).parse(section),
        target.bootstrapServers(),
        parseGateways(section, name),
        parseLimits(section.child("limits")),
        filters,
        target.tls(),
        target.discoveryProperties(),
        target.clusterId(),
        redactor.redact(section, filters));
  }

  private TargetClusterConfig parseTarget(ConfigTreeNode section) {
    return section.has("target")
        ? targetParser.resolve(section.child("target"))
        : targetParser.parseInline(section);
  }

  private List<GatewayConfig> parseGateways(ConfigTreeNode section, String clusterName) {
    var names = new DuplicateNameDetector("gateway", false);
    var gateways = new ArrayList<GatewayConfig>();
    for (var gateway : section.children("gateways")) {
      gateway.getString("name").ifPresent(name -> names.add(gateway, name));
      new GatewayConfigParser(gateway, clusterName, ports, tlsParser)
          .parse()
          .ifPresent(gateways::add);
    }
    return gateways;
  }

  private static LimitsConfig parseLimits(ConfigTreeNode section) {
    return new LimitsConfig(
        maxFrameSize(section).orElse(LimitsConfig.DEFAULT_MAX_FRAME_SIZE),
        section.getInt("maxConnections").orElse(LimitsConfig.DEFAULT_MAX_CONNECTIONS),
        section.getInt("maxInFlightRequests").orElse(LimitsConfig.DEFAULT_MAX_IN_FLIGHT_REQUESTS),
        section
            .getInt("maxConnectionsPerAddress")
            .orElse(LimitsConfig.DEFAULT_MAX_CONNECTIONS_PER_ADDRESS),
        maxMemory(section));
  }

  private static OptionalLong maxMemory(ConfigTreeNode section) {
    var size = section.getSize("maxMemory");
    if (size.isPresent() && (size.get() < MIN_MEMORY || size.get() > MAX_MEMORY)) {
      section.error(
          "maxMemory", "must be from 1MiB to 1024GiB, but is " + section.displayValue("maxMemory"));
      return OptionalLong.empty();
    }
    return size.map(OptionalLong::of).orElse(OptionalLong.empty());
  }

  private static Optional<Integer> maxFrameSize(ConfigTreeNode section) {
    var size = section.getSize("maxFrameSize");
    if (size.isPresent() && size.get() > MAX_FRAME_SIZE) {
      section.error(
          "maxFrameSize",
          "must be at most "
              + MAX_FRAME_SIZE
              + " bytes, but is "
              + section.displayValue("maxFrameSize"));
      return Optional.empty();
    }
    return size.map(Long::intValue);
  }
}
