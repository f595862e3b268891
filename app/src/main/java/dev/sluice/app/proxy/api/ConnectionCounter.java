// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.api;

import dev.sluice.app.http.QueryParameters;
import dev.sluice.proxy.runtime.connection.ConnectionInfo;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.Function;

/** Counts connections by address, client ID or principal, to show which client has the most. */
final class ConnectionCounter {
  private static final Map<String, Function<ConnectionInfo, String>> KEYS =
      Map.of(
          "address", connection -> connection.address().getAddress().getHostAddress(),
          "clientId", ConnectionInfo::clientId,
          "principal", ConnectionFilter::principal);

  private ConnectionCounter() {}

  /** Counts as the query parameters specify, or fails with 400. */
  static ConnectionJson.Counts count(
      Map<String, List<String>> query, List<ConnectionInfo> connections) {
    var parameters = new QueryParameters(query, ConnectionFilter.parametersWith("by", "limit"));
    var by = parameters.oneOf("by", new TreeSet<>(KEYS.keySet()), "");
    var key = Objects.requireNonNull(KEYS.get(by));
    var matched = connections.stream().filter(ConnectionFilter.parse(parameters)).toList();

    var byValue = new HashMap<String, Integer>();
    matched.forEach(connection -> byValue.merge(key.apply(connection), 1, Integer::sum));
    var largest =
        byValue.entrySet().stream()
            .sorted(
                Map.Entry.<String, Integer>comparingByValue()
                    .reversed()
                    .thenComparing(Map.Entry.comparingByKey()))
            .limit(ConnectionQuery.parseLimit(parameters))
            .map(
                entry ->
                    new ConnectionJson.Count(
                        ConnectionJson.truncatePrincipal(entry.getKey()), entry.getValue()))
            .toList();
    return new ConnectionJson.Counts(
        by, connections.size(), matched.size(), byValue.size(), largest);
  }
}
