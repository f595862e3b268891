// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.api;

import dev.sluice.app.http.QueryParameters;
import dev.sluice.proxy.runtime.connection.ConnectionInfo;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;

/** Filters, sorts and pages connections as the query parameters of a request specify. */
record ConnectionQuery(
    Predicate<ConnectionInfo> filter, Comparator<ConnectionInfo> order, int offset, int limit) {

  private static final int DEFAULT_LIMIT = 100;
  private static final int MAX_LIMIT = 1000;

  private static final Map<String, Comparator<ConnectionInfo>> SORT_KEYS =
      Map.of(
          "id", Comparator.comparingLong(ConnectionInfo::id),
          "address",
              Comparator.comparing(ConnectionQuery::ipAddress, Arrays::compareUnsigned)
                  .thenComparingInt(connection -> connection.address().getPort()),
          "principal", ignoringCase(ConnectionFilter::principal),
          "clientId", ignoringCase(ConnectionInfo::clientId),
          "software",
              ignoringCase(connection -> connection.identity().softwareName().orElse(""))
                  .thenComparing(connection -> connection.identity().softwareVersion().orElse("")),
          "nodeId", Comparator.comparingInt(connection -> connection.nodeId().orElse(-1)),
          "age", Comparator.comparing(ConnectionInfo::connectedAt).reversed(),
          "requestsInFlight", Comparator.comparingInt(ConnectionInfo::requestsInFlight),
          "requestBytes", Comparator.comparingLong(ConnectionInfo::requestBytes),
          "responseBytes", Comparator.comparingLong(ConnectionInfo::responseBytes));

  /** Parses the query parameters, or fails with 400. An empty value counts as absent. */
  static ConnectionQuery parse(Map<String, List<String>> query) {
    var parameters =
        new QueryParameters(
            query, ConnectionFilter.parametersWith("sort", "order", "offset", "limit"));
    var sort = parameters.oneOf("sort", new TreeSet<>(SORT_KEYS.keySet()), "id");
    var order = Objects.requireNonNull(SORT_KEYS.get(sort)).thenComparingLong(ConnectionInfo::id);
    boolean descending = parameters.oneOf("order", List.of("asc", "desc"), "asc").equals("desc");
    return new ConnectionQuery(
        ConnectionFilter.parse(parameters),
        descending ? order.reversed() : order,
        parameters.integer("offset", 0, Integer.MAX_VALUE).orElse(0),
        parseLimit(parameters));
  }

  /** Returns the maximum number of rows that a request asks for. */
  static int parseLimit(QueryParameters parameters) {
    return parameters.integer("limit", 1, MAX_LIMIT).orElse(DEFAULT_LIMIT);
  }

  ConnectionJson.Page apply(List<ConnectionInfo> connections, Instant now) {
    var matched = connections.stream().filter(filter).toList();
    return new ConnectionJson.Page(
        connections.size(),
        matched.size(),
        offset,
        limit,
        (int) connections.stream().filter(each -> !each.removedApiVersions().isEmpty()).count(),
        sortFirst(matched, (long) offset + limit).stream()
            .skip(offset)
            .limit(limit)
            .map(connection -> ConnectionJson.of(connection, now))
            .toList());
  }

  /**
   * Returns a sorted list that starts with the first {@code count} connections. Most of the others
   * cost only one comparison, which matters because the dashboard polls a short page of a long
   * list.
   */
  private List<ConnectionInfo> sortFirst(List<ConnectionInfo> connections, long count) {
    var candidates = new ArrayList<ConnectionInfo>();
    ConnectionInfo cutoff = null;
    for (var connection : connections) {
      if (cutoff == null || order.compare(connection, cutoff) < 0) {
        candidates.add(connection);
        if (candidates.size() == 2 * count) {
          candidates.sort(order);
          candidates.subList((int) count, candidates.size()).clear();
          cutoff = candidates.getLast();
        }
      }
    }
    candidates.sort(order);
    return candidates;
  }

  private static byte[] ipAddress(ConnectionInfo connection) {
    return connection.address().getAddress().getAddress();
  }

  private static Comparator<ConnectionInfo> ignoringCase(Function<ConnectionInfo, String> key) {
    return Comparator.comparing(key, String.CASE_INSENSITIVE_ORDER);
  }
}
