package dev.sluice.app.configuration;

import dev.sluice.proxy.GatewayConfig;
import dev.sluice.proxy.LimitsConfig;
import dev.sluice.proxy.NetworkConfig;
import dev.sluice.proxy.VirtualClusterConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Parses the {@code virtualClusters} section. */
final class VirtualClusterConfigParser {

  private static final long MAX_FRAME_SIZE = Integer.MAX_VALUE;

  private final TargetConfigParser targets;
  private final NetworkConfig network;
  private final PortConflictDetector ports;
  private final FilterConfigParser filters;
  private final TlsConfigParser tls;

  VirtualClusterConfigParser(
      TargetConfigParser targets,
      NetworkConfig network,
      PortConflictDetector ports,
      FilterConfigParser filters,
      TlsConfigParser tls) {
    this.tls = tls;
    this.targets = targets;
    this.network = network;
    this.ports = ports;
    this.filters = filters;
  }

  List<VirtualClusterConfig> bind(ConfigNode root) {
    var names = new UniqueNames("virtual cluster", true);
    var specs = new ArrayList<VirtualClusterConfig>();
    for (var entry : root.entries("virtualClusters")) {
      var name = entry.text("name");
      name.ifPresent(n -> names.add(entry, n));
      var spec = bind(entry, name.orElse(entry.path()));
      FilterConflictDetector.report(entry, spec, specs);
      specs.add(spec);
    }
    return specs;
  }

  private VirtualClusterConfig bind(ConfigNode entry, String name) {
    var target = target(entry);
    return new VirtualClusterConfig(
        name,
        new DrainConfigParser(network).bind(entry),
        target.servers(),
        gateways(entry, name),
        limits(entry.entry("limits")),
        filters.of(entry),
        target.tls());
  }

  private TargetConfig target(ConfigNode entry) {
    return entry.has("target") ? targets.referred(entry.entry("target")) : targets.inPlace(entry);
  }

  private List<GatewayConfig> gateways(ConfigNode entry, String cluster) {
    var names = new UniqueNames("gateway of this virtual cluster", false);
    var gateways = new ArrayList<GatewayConfig>();
    for (var gateway : entry.entries("gateways")) {
      gateway.text("name").ifPresent(name -> names.add(gateway, name));
      new GatewayConfigParser(gateway, cluster, ports, tls).bind().ifPresent(gateways::add);
    }
    return gateways;
  }

  private static LimitsConfig limits(ConfigNode entry) {
    return new LimitsConfig(
        maxFrameSize(entry).orElse(LimitsConfig.DEFAULT_MAX_FRAME_SIZE),
        entry.integer("maxConnections").orElse(LimitsConfig.DEFAULT_MAX_CONNECTIONS),
        entry.integer("maxInFlight").orElse(LimitsConfig.DEFAULT_MAX_IN_FLIGHT));
  }

  private static Optional<Integer> maxFrameSize(ConfigNode entry) {
    var size = entry.size("maxFrameSize");
    if (size.isPresent() && size.get() > MAX_FRAME_SIZE) {
      entry.error(
          "maxFrameSize",
          "expected at most " + MAX_FRAME_SIZE + " bytes, found " + entry.shown("maxFrameSize"));
      return Optional.empty();
    }
    return size.map(Long::intValue);
  }
}
