// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.api;

import dev.sluice.app.http.ProblemException;
import dev.sluice.app.http.QueryParameters;
import dev.sluice.proxy.runtime.connection.ConnectionInfo;
import java.net.InetAddress;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Selects connections by query parameters, in the same way for listing, counting and closing. */
final class ConnectionFilter {
  static final List<String> PARAMETERS =
      List.of("search", "address", "principal", "clientId", "nodeId", "removedApiVersions");

  private ConnectionFilter() {}

  /** Returns the names of the filters, followed by the other parameters of a route. */
  static String[] parametersWith(String... others) {
    return Stream.concat(PARAMETERS.stream(), Stream.of(others)).toArray(String[]::new);
  }

  /** Returns a predicate that requires all given filters to match, or fails with 400. */
  static Predicate<ConnectionInfo> parse(QueryParameters parameters) {
    var search = parameters.get("search").map(text -> text.toLowerCase(Locale.ROOT));
    var address = parameters.get("address").map(ConnectionFilter::parseAddress);
    var principal = parameters.get("principal");
    var clientId = parameters.get("clientId");
    var nodeId = parameters.get("nodeId");
    var node =
        nodeId.equals(Optional.of("bootstrap"))
            ? OptionalInt.empty()
            : parameters.integer("nodeId", 0, Integer.MAX_VALUE);
    boolean removedOnly = selectsRemovedApiVersions(parameters);
    return connection ->
        (!removedOnly || !connection.removedApiVersions().isEmpty())
            && (address.isEmpty() || address.get().equals(connection.address().getAddress()))
            && (nodeId.isEmpty() || node.equals(connection.nodeId()))
            && (clientId.isEmpty() || clientId.get().equals(connection.clientId()))
            && (principal.isEmpty() || principal.get().equals(principal(connection)))
            && (search.isEmpty() || contains(connection, search.get()));
  }

  static boolean selectsRemovedApiVersions(QueryParameters parameters) {
    return parameters.oneOf("removedApiVersions", List.of("true", "false"), "false").equals("true");
  }

  private static InetAddress parseAddress(String text) {
    try {
      return InetAddress.ofLiteral(text);
    } catch (IllegalArgumentException _) {
      throw new ProblemException(
          400,
          "Query parameter address must be an IP address without a port, but is '%s'."
              .formatted(text));
    }
  }

  /** Returns the principal, or an empty string if the client has none. */
  static String principal(ConnectionInfo connection) {
    return connection.identity().principal().orElse("");
  }

  private static boolean contains(ConnectionInfo connection, String lowerCaseText) {
    var identity = connection.identity();
    return contains(connection.clientId(), lowerCaseText)
        || contains(principal(connection), lowerCaseText)
        || contains(identity.brokerLogin().orElse(""), lowerCaseText)
        || contains(
            identity.softwareName().orElse("") + " " + identity.softwareVersion().orElse(""),
            lowerCaseText)
        || contains(ConnectionJson.formatAddress(connection), lowerCaseText);
  }

  private static boolean contains(String field, String lowerCaseText) {
    return field.toLowerCase(Locale.ROOT).contains(lowerCaseText);
  }
}
