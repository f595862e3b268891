// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.proxy;

import static dev.sluice.app.console.TableFormatter.untrusted;

import dev.sluice.app.console.Plurals;
import dev.sluice.app.console.TableFormatter;
import dev.sluice.app.proxy.api.ImpactJson;
import java.util.ArrayList;
import java.util.List;

/** Formats the impact that a dry run predicts for the clients of one virtual cluster. */
final class ImpactTable {

  private static final List<String> HEADERS =
      List.of("CLIENT ID", "PRINCIPAL", "SOFTWARE", "CONNECTIONS", "EFFECT", "REASON");

  private ImpactTable() {}

  static List<String> format(String virtualCluster, ImpactJson impact) {
    var lines = new ArrayList<String>();
    if (impact.warning() != null) {
      lines.add("Warning: " + virtualCluster + ": " + impact.warning());
    }
    if (impact.clients().isEmpty()) {
      lines.add("No clients are connected to " + virtualCluster + ".");
      return lines;
    }
    var totals = impact.connections();
    lines.add(
        "Of %s to %s, %d would stay open, %d would reconnect and %d would be disconnected:"
            .formatted(
                Plurals.count(
                    totals.keep() + totals.reconnect() + totals.disconnect(), "connection"),
                virtualCluster,
                totals.keep(),
                totals.reconnect(),
                totals.disconnect()));
    var rows = new ArrayList<>(List.of(HEADERS));
    impact.clients().forEach(client -> rows.add(row(client)));
    lines.addAll(TableFormatter.format(rows));
    if (impact.omittedClients() > 0) {
      lines.add(
          "... and %s. Run 'sluice connections %s' to list all connections."
              .formatted(Plurals.count(impact.omittedClients(), "more client"), virtualCluster));
    }
    return lines;
  }

  private static List<String> row(ImpactJson.Client client) {
    return List.of(
        untrusted(client.clientId()),
        untrusted(client.principal()),
        untrusted(client.software()),
        Integer.toString(client.connections()),
        client.effect(),
        client.reason());
  }
}
