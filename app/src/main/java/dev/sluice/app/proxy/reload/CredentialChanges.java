package dev.sluice.app.proxy.reload;

import dev.sluice.protocol.Endpoint;
import dev.sluice.proxy.config.AuthenticationConfig;
import dev.sluice.proxy.config.ClientPrincipal;
import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.proxy.tls.FileReference;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Finds the changes to credentials that wait for {@code sluice reload}. Files are written one at a
 * time and in any order, so new credentials may be meant for clients or brokers that the
 * configuration does not have yet. Does no I/O.
 */
final class CredentialChanges {

  private CredentialChanges() {}

  /**
   * Returns the files of each login whose properties file has another digest in {@code digests}.
   */
  static List<Path> findChangedLogins(
      Collection<VirtualClusterConfig> clusters, Map<Path, String> digests) {
    return targets(clusters)
        .flatMap(target -> target.logins().stream())
        .filter(login -> hasChanged(login.propertiesFile(), digests))
        .flatMap(login -> login.files().stream())
        .map(FileReference::path)
        .distinct()
        .toList();
  }

  static boolean hasChangedDiscovery(
      Collection<VirtualClusterConfig> clusters, Map<Path, String> digests) {
    return targets(clusters)
        .flatMap(target -> target.discoveryProperties().stream())
        .anyMatch(file -> hasChanged(file, digests));
  }

  /** Returns the discovery files that {@code next} no longer uses with the running brokers. */
  static List<Path> findRedirectedDiscovery(
      Collection<VirtualClusterConfig> running, Collection<VirtualClusterConfig> next) {
    var uses = discoveryUses(running);
    uses.removeAll(discoveryUses(next));
    return uses.stream().map(DiscoveryUse::file).toList();
  }

  /** Returns whether {@code next} admits a client that {@code confirmed} does not. */
  static boolean admitsMore(
      Collection<VirtualClusterConfig> next, Collection<VirtualClusterConfig> confirmed) {
    return !grants(confirmed).containsAll(grants(next));
  }

  private record DiscoveryUse(Path file, Set<Endpoint> bootstrapServers) {}

  private static Set<DiscoveryUse> discoveryUses(Collection<VirtualClusterConfig> clusters) {
    var uses = new HashSet<DiscoveryUse>();
    for (var target : targets(clusters).toList()) {
      target
          .discoveryProperties()
          .ifPresent(
              file ->
                  uses.add(new DiscoveryUse(file.path(), Set.copyOf(target.bootstrapServers()))));
    }
    return uses;
  }

  private record Grant(
      String virtualCluster, int targetIndex, ClientPrincipal client, Optional<Path> usersFile) {}

  private static Set<Grant> grants(Collection<VirtualClusterConfig> clusters) {
    var grants = new HashSet<Grant>();
    for (var cluster : clusters) {
      var usersFile =
          cluster
              .authentication()
              .flatMap(AuthenticationConfig::usersFile)
              .map(FileReference::path);
      var targets = cluster.upstreams().toList();
      for (int i = 0; i < targets.size(); i++) {
        for (var client : targets.get(i).mappedClients().toList()) {
          grants.add(new Grant(cluster.name(), i, client, usersFile));
        }
      }
    }
    return grants;
  }

  private static Stream<VirtualClusterConfig> targets(Collection<VirtualClusterConfig> clusters) {
    return clusters.stream().flatMap(VirtualClusterConfig::upstreams);
  }

  private static boolean hasChanged(FileReference file, Map<Path, String> digests) {
    return !digests.getOrDefault(file.path(), file.digest()).equals(file.digest());
  }
}
