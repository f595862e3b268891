// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.config;

import dev.sluice.app.config.ConfigNode;
import dev.sluice.app.proxy.config.ProxyFile.Shared;
import dev.sluice.proxy.lifecycle.DurationFormat;
import dev.sluice.proxy.runtime.config.AddressMappings;
import dev.sluice.proxy.runtime.config.ConfigKey;
import dev.sluice.proxy.runtime.config.DrainConfig;
import dev.sluice.proxy.runtime.config.LimitsConfig;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * An element of {@code virtualClusters}.
 *
 * @param name empty if it is invalid, which does not prevent the other checks
 */
record VirtualClusterSection(
    ConfigNode node,
    Optional<String> name,
    Duration drainTimeout,
    Duration reconnectWait,
    @ConfigKey("target.cluster") ConfigNode targetName,
    ConfigNode targetCluster,
    Optional<AuthenticationSection> authentication,
    List<GatewaySection> gateways,
    Optional<ConfigNode> filters,
    LimitsConfig limits) {

  VirtualClusterConfig toConfig(Shared shared) {
    var clusterName = name.orElse(node.path());
    var shutdownTimeout = shared.network().shutdownTimeout();
    if (drainTimeout.compareTo(shutdownTimeout) > 0) {
      node.warning(
          "drainTimeout",
          "%s exceeds network.proxy.shutdownTimeout (%s), so a shutdown may force-close connections before the drain completes"
              .formatted(
                  DurationFormat.format(drainTimeout), DurationFormat.format(shutdownTimeout)));
    }
    node.child("gateways").rejectDuplicateNames("gateway", false);
    var target = shared.targets().resolve(targetName).or(() -> TargetSection.bind(targetCluster));
    var filterConfigs = shared.filters().resolveAll(filters.orElse(shared.defaultFilters()));
    var config =
        new VirtualClusterConfig(
            clusterName,
            new DrainConfig(drainTimeout, reconnectWait),
            target.map(TargetSection::bootstrapServers).orElse(List.of()),
            gateways.stream()
                .flatMap(gateway -> gateway.toConfig(clusterName, shared).stream())
                .toList(),
            limits,
            filterConfigs,
            target.flatMap(TargetSection::tls),
            target.flatMap(TargetSection::discoveryProperties),
            target.flatMap(TargetSection::clusterId),
            ConfigRedactor.redact(this, filterConfigs, shared),
            authentication.map(AuthenticationSection::toConfig),
            target.map(TargetSection::readLogins).orElse(List.of()),
            target.map(TargetSection::toAddressMappings).orElse(AddressMappings.NONE));
    target.ifPresent(section -> LoginChecker.check(node, section.node(), config));
    if (target.isPresent()) {
      gateways.forEach(gateway -> gateway.checkBypass(config));
    }
    return config;
  }
}
