// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime;

import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.config.DrainConfig;
import dev.sluice.proxy.runtime.config.FilterConfig;
import dev.sluice.proxy.runtime.config.GatewayConfig;
import dev.sluice.proxy.runtime.config.LimitsConfig;
import dev.sluice.proxy.runtime.config.RedactedSource;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.tls.TlsConfig;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Creates configurations from the settings that a test needs. */
public final class VirtualClusterConfigs {

  private VirtualClusterConfigs() {}

  /** Creates a configuration without discovery credentials. */
  public static VirtualClusterConfig create(
      String name,
      DrainConfig drain,
      List<Endpoint> bootstrapServers,
      List<GatewayConfig> gateways,
      LimitsConfig limits,
      List<FilterConfig> filters,
      Optional<TlsConfig> upstreamTls) {
    return new VirtualClusterConfig(
        name,
        drain,
        bootstrapServers,
        gateways,
        limits,
        filters,
        upstreamTls,
        Optional.empty(),
        Optional.empty(),
        RedactedSource.NONE);
  }

  /** Creates a configuration with a plaintext upstream. */
  public static VirtualClusterConfig create(
      String name,
      DrainConfig drain,
      List<Endpoint> bootstrapServers,
      List<GatewayConfig> gateways,
      LimitsConfig limits,
      List<FilterConfig> filters) {
    return create(name, drain, bootstrapServers, gateways, limits, filters, Optional.empty());
  }

  /** Creates a configuration with a plaintext upstream and no filters. */
  public static VirtualClusterConfig create(
      String name,
      DrainConfig drain,
      List<Endpoint> bootstrapServers,
      List<GatewayConfig> gateways,
      LimitsConfig limits) {
    return create(name, drain, bootstrapServers, gateways, limits, List.of());
  }

  /** Creates a configuration with a plaintext upstream, no filters and default drain pacing. */
  public static VirtualClusterConfig create(
      String name,
      Duration drainTimeout,
      List<Endpoint> bootstrapServers,
      List<GatewayConfig> gateways,
      LimitsConfig limits) {
    return create(
        name, DrainConfig.ofTimeout(drainTimeout), bootstrapServers, gateways, limits, List.of());
  }
}
