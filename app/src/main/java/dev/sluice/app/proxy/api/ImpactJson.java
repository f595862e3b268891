// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.api;

import dev.sluice.app.http.Json;
import dev.sluice.proxy.runtime.cluster.ImpactPreview;
import dev.sluice.proxy.runtime.connection.quiesce.ConnectionImpact.Effect;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The predicted impact of an operation on clients, as documented in {@code openapi.json}.
 *
 * @param connections the totals, including those of omitted clients
 * @param clients at most {@value #MAX_CLIENTS}, the most affected first
 */
public record ImpactJson(
    Totals connections, List<Client> clients, int omittedClients, @Nullable String warning) {

  private static final int MAX_CLIENTS = 100;

  /** The number of connections by effect. */
  public record Totals(int keep, int reconnect, int disconnect) {}

  /** The connections of one client that are affected in the same way. */
  public record Client(
      String clientId,
      @Nullable String principal,
      @Nullable String software,
      int connections,
      String effect,
      String reason) {

    static Client of(ImpactPreview.ClientGroup group) {
      var client = group.client();
      return new Client(
          client.clientId(),
          client.principal().map(ConnectionJson::truncatePrincipal).orElse(null),
          client.software().orElse(null),
          group.connections(),
          Json.label(client.impact().effect()),
          client.impact().reason());
    }
  }

  static ImpactJson of(ImpactPreview preview) {
    return new ImpactJson(
        new Totals(
            preview.count(Effect.KEEP),
            preview.count(Effect.RECONNECT),
            preview.count(Effect.DISCONNECT)),
        preview.clients().stream().limit(MAX_CLIENTS).map(Client::of).toList(),
        Math.max(0, preview.clients().size() - MAX_CLIENTS),
        preview.warning().orElse(null));
  }
}
