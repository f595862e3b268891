package dev.sluice.proxy.login;

import dev.sluice.protocol.Endpoint;
import dev.sluice.proxy.config.AuthenticationConfig;
import dev.sluice.proxy.config.ClientPrincipal;
import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.proxy.tls.FileReference;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The clients that the last requested configuration of a virtual cluster has logins for. It limits
 * all generations, so a removal holds although its reload has failed, and no renewal or restart of
 * the previous configuration undoes it. Thread-safe.
 */
public final class RequestedClients {

  private record Target(List<Endpoint> bootstrapServers, Set<ClientPrincipal> clients) {}

  /**
   * For {@code targetCluster}, and then for {@code switchover.to}. Empty until the first reload.
   */
  private volatile List<Target> targets = List.of();

  private volatile Optional<Path> usersFile = Optional.empty();

  /** Returns whether open connections must be checked again. Call on the control thread. */
  public boolean update(VirtualClusterConfig requested) {
    usersFile =
        requested
            .authentication()
            .flatMap(AuthenticationConfig::usersFile)
            .map(FileReference::path);
    var previous = targets;
    targets =
        requested
            .upstreams()
            .map(it -> new Target(it.bootstrapServers(), Set.copyOf(it.mappedClients().toList())))
            .toList();
    return !targets.equals(previous) && targets.stream().anyMatch(it -> !it.clients().isEmpty());
  }

  Optional<Path> usersFile() {
    return usersFile;
  }

  /** Returns whether a generation with this configuration must refuse a client that it lists. */
  public boolean isRemoved(ClientPrincipal client, VirtualClusterConfig generation) {
    var known = targets;
    if (known.isEmpty()) {
      return false;
    }
    var target =
        known.stream()
            .filter(it -> it.bootstrapServers().equals(generation.bootstrapServers()))
            .findFirst()
            .orElse(generation.hasMoved() ? known.getLast() : known.getFirst());
    // A return to passing logins through removes nobody.
    return !target.clients().isEmpty() && !target.clients().contains(client);
  }
}
