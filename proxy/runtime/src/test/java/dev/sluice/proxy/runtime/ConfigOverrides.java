// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime;

import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.config.AddressMappings;
import dev.sluice.proxy.runtime.config.AuthenticationConfig;
import dev.sluice.proxy.runtime.config.FilterConfig;
import dev.sluice.proxy.runtime.config.GatewayConfig;
import dev.sluice.proxy.runtime.config.LimitsConfig;
import dev.sluice.proxy.runtime.config.LoginConfig;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.tls.TlsConfig;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Copies a configuration with some of its settings replaced. */
public final class ConfigOverrides {

  private ConfigOverrides() {}

  public static VirtualClusterConfig withFilters(
      VirtualClusterConfig config, List<FilterConfig> filters) {
    return VirtualClusterConfigs.create(
        config.name(),
        config.drain(),
        config.bootstrapServers(),
        config.gateways(),
        config.limits(),
        filters,
        config.upstreamTls());
  }

  public static VirtualClusterConfig withGateways(
      VirtualClusterConfig config, List<GatewayConfig> gateways) {
    return VirtualClusterConfigs.create(
        config.name(),
        config.drain(),
        config.bootstrapServers(),
        gateways,
        config.limits(),
        config.filters(),
        config.upstreamTls());
  }

  public static VirtualClusterConfig withLimits(VirtualClusterConfig config, LimitsConfig limits) {
    return VirtualClusterConfigs.create(
        config.name(),
        config.drain(),
        config.bootstrapServers(),
        config.gateways(),
        limits,
        config.filters(),
        config.upstreamTls());
  }

  public static VirtualClusterConfig withUpstream(
      VirtualClusterConfig config,
      List<Endpoint> bootstrapServers,
      Optional<TlsConfig> upstreamTls) {
    return VirtualClusterConfigs.create(
        config.name(),
        config.drain(),
        bootstrapServers,
        config.gateways(),
        config.limits(),
        config.filters(),
        upstreamTls);
  }

  public static VirtualClusterConfig withLogins(
      VirtualClusterConfig config,
      Optional<AuthenticationConfig> authentication,
      List<LoginConfig> logins) {
    return new VirtualClusterConfig(
        config.name(),
        config.drain(),
        config.bootstrapServers(),
        config.gateways(),
        config.limits(),
        config.filters(),
        config.upstreamTls(),
        config.discoveryProperties(),
        config.clusterId(),
        config.source(),
        authentication,
        logins,
        config.addressMappings());
  }

  public static VirtualClusterConfig withAddressMappings(
      VirtualClusterConfig config, Map<Endpoint, Endpoint> pairs) {
    return new VirtualClusterConfig(
        config.name(),
        config.drain(),
        config.bootstrapServers(),
        config.gateways(),
        config.limits(),
        config.filters(),
        config.upstreamTls(),
        config.discoveryProperties(),
        config.clusterId(),
        config.source(),
        config.authentication(),
        config.logins(),
        new AddressMappings(pairs));
  }

  public static VirtualClusterConfig withClusterId(VirtualClusterConfig config, String clusterId) {
    return new VirtualClusterConfig(
        config.name(),
        config.drain(),
        config.bootstrapServers(),
        config.gateways(),
        config.limits(),
        config.filters(),
        config.upstreamTls(),
        config.discoveryProperties(),
        Optional.of(clusterId),
        config.source());
  }
}
