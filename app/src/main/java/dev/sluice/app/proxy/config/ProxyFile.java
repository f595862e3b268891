// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.config;

import dev.sluice.app.config.ConfigNode;
import dev.sluice.proxy.runtime.config.ConfigKey;
import dev.sluice.proxy.runtime.config.FilterConfig;
import dev.sluice.proxy.runtime.config.LocalAddresses;
import dev.sluice.proxy.runtime.config.NetworkConfig;
import dev.sluice.proxy.runtime.config.ProxyConfig;
import dev.sluice.proxy.runtime.config.ShutdownConfig;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.tls.FileReference;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** The top level of a proxy configuration file. */
record ProxyFile(
    ConfigNode node,
    ManagementConfig management,
    @ConfigKey("network.proxy") NetworkConfig network,
    @ConfigKey("proxy.onVirtualClusterFailure") FailureSection onFailure,
    ShutdownConfig shutdown,
    ReloadConfig reload,
    Optional<ProxyProtocolSection> proxyProtocol,
    ConfigNode clusterDefinitions,
    ConfigNode filterDefinitions,
    ConfigNode defaultFilters,
    List<VirtualClusterSection> virtualClusters) {

  /** The parts of the file that all virtual clusters share. */
  record Shared(
      NetworkConfig network,
      Optional<ProxyProtocolSection> proxyProtocol,
      Definitions<TargetSection> targets,
      Definitions<FilterConfig> filters,
      ConfigNode defaultFilters,
      PortConflictDetector ports) {}

  /** Checks what the schema cannot express. The result is unusable if an error was reported. */
  ProxyServerConfig toConfig(String fileDigest, boolean hasChecksum) {
    var ports = new PortConflictDetector();
    checkManagement(node.child("management"), ports);
    var factories = FilterFactoryRegistry.load(node::error);
    var targets = new Definitions<>("cluster", clusterDefinitions, TargetSection::bind);
    var filters =
        new Definitions<>("filter", filterDefinitions, item -> FilterSection.bind(item, factories));
    var _ = filters.resolveAll(defaultFilters); // Also if no virtual cluster uses them.
    var shared = new Shared(network, proxyProtocol, targets, filters, defaultFilters, ports);
    var clusters = toClusters(shared);
    targets.warnAboutUnused();
    filters.warnAboutUnused();
    var proxy = new ProxyConfig(network, onFailure.toPolicy(), shutdown, clusters);
    var digests =
        new ConfigDigests(
            fileDigest,
            hasChecksum,
            ConfigDigests.digestOf(
                Stream.of("management", "network", "proxy", "shutdown", "reload")
                    .map(node::child)
                    .toList()),
            management
                .tls()
                .map(_ -> ConfigDigests.digestOf(List.of(node.child("management").child("tls")))),
            digestClusters(clusters, shared));
    return new ProxyServerConfig(management, proxy, onFailure.toWebhook(), reload, digests);
  }

  private Map<String, String> digestClusters(List<VirtualClusterConfig> clusters, Shared shared) {
    var digests = new HashMap<String, String>();
    for (int i = 0; i < clusters.size(); i++) {
      var section = virtualClusters.get(i);
      var nodes = new ArrayList<>(List.of(section.node(), node.child("proxyProtocol")));
      shared.targets().nodeOf(section.targetName().value().asText()).ifPresent(nodes::add);
      clusters
          .get(i)
          .filters()
          .forEach(filter -> shared.filters().nodeOf(filter.name()).ifPresent(nodes::add));
      digests.put(clusters.get(i).name(), ConfigDigests.digestOf(nodes));
    }
    return digests;
  }

  private List<VirtualClusterConfig> toClusters(Shared shared) {
    node.child("virtualClusters").rejectDuplicateNames("virtual cluster", true);
    var clusters = new ArrayList<VirtualClusterConfig>();
    for (var section : virtualClusters) {
      var cluster = section.toConfig(shared);
      if (!cluster.filters().isEmpty()) {
        clusters.stream()
            .filter(earlier -> hasSameTarget(cluster, earlier))
            .flatMap(earlier -> cluster.findFilterConflict(earlier, _ -> true).stream())
            .forEach(section.node()::error);
      }
      clusters.add(cluster);
    }
    var servers =
        clusters.stream()
            .flatMap(cluster -> TargetLoopDetector.connectAddresses(cluster).stream())
            .distinct()
            .toList();
    clusters.replaceAll(cluster -> shared.ports().extendDefaultPorts(cluster, servers));
    var owners = TargetLoopDetector.findPortOwners(clusters, servers);
    for (int i = 0; i < clusters.size(); i++) {
      TargetLoopDetector.check(virtualClusters.get(i).node(), clusters.get(i), owners);
    }
    return clusters;
  }

  /** Goes by the file. The proxy checks again with the cluster IDs that the brokers report. */
  private static boolean hasSameTarget(VirtualClusterConfig first, VirtualClusterConfig second) {
    if (first.clusterId().isPresent() && second.clusterId().isPresent()) {
      return first.clusterId().equals(second.clusterId());
    }
    // Clusters in separate networks can advertise the same names.
    return first.bootstrapServers().stream()
        .filter(second.bootstrapServers()::contains)
        .anyMatch(server -> first.addressMappings().agreesWith(second.addressMappings(), server));
  }

  private void checkManagement(ConfigNode section, PortConflictDetector ports) {
    management
        .tls()
        .ifPresent(tls -> ServerTlsChecker.check(section.child("tls"), tls, Optional.empty()));
    if (management.port() != 0) {
      var addresses = LocalAddresses.of(management.bindAddress(), management.port());
      ports.claim(section.child("port"), addresses, "the management API");
    }
    var tokenFile = management.tokenFile();
    if (tokenFile.isPresent() && !Files.isReadable(tokenFile.get())) {
      section.error(
          "tokenFile", "cannot read file " + FileReference.describeSecretFile(tokenFile.get()));
    }
    if (management.isExposedWithoutTls()) {
      section.warning(
          "bindAddress",
          "non-loopback address without tls; management traffic can be intercepted"
              + (tokenFile.isPresent() ? ", including the token" : ""));
    }
  }
}
