// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.cluster;

import dev.sluice.proxy.runtime.connection.quiesce.ConnectionImpact;
import dev.sluice.proxy.runtime.connection.quiesce.ConnectionImpact.Effect;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What a planned drain, restart or reload would do to the open connections of a virtual cluster.
 *
 * @param clients the most disruptive effect first, then the most connections first; a client whose
 *     connections are affected differently appears once for each impact
 * @param warning why clients would not be served afterwards, whatever happens to their connections
 */
public record ImpactPreview(List<ImpactPreview.ClientGroup> clients, Optional<String> warning) {

  private static final Comparator<ClientGroup> MOST_AFFECTED_FIRST =
      Comparator.comparing((ClientGroup group) -> group.client().impact().effect())
          .thenComparing(ClientGroup::connections, Comparator.reverseOrder())
          .thenComparing(group -> group.client().clientId())
          .thenComparing(group -> group.client().principal().orElse(""));

  public ImpactPreview {
    clients = List.copyOf(clients);
  }

  /**
   * A client and the impact on one of its connections. The names are untrusted input.
   *
   * @param software the client library and its version (KIP-511)
   */
  public record Client(
      String clientId,
      Optional<String> principal,
      Optional<String> software,
      ConnectionImpact impact) {}

  /** The number of connections that have the same names and impact. */
  public record ClientGroup(Client client, int connections) {}

  static ImpactPreview of(Stream<Client> connections, Optional<String> warning) {
    var counts = connections.collect(Collectors.toMap(client -> client, _ -> 1, Integer::sum));
    var groups = new ArrayList<ClientGroup>();
    counts.forEach((client, count) -> groups.add(new ClientGroup(client, count)));
    groups.sort(MOST_AFFECTED_FIRST);
    return new ImpactPreview(groups, warning);
  }

  /** Returns the number of connections with the given effect. */
  public int count(Effect effect) {
    return clients.stream()
        .filter(group -> group.client().impact().effect() == effect)
        .mapToInt(ClientGroup::connections)
        .sum();
  }
}
