// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.api;

import dev.sluice.proxy.lifecycle.quiesce.DrainCounts;
import dev.sluice.proxy.protocol.RemovedApiVersion;
import dev.sluice.proxy.runtime.connection.ConnectionInfo;
import dev.sluice.proxy.runtime.connection.state.LastError;
import java.net.Inet6Address;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A client connection in the management API. See {@link ConnectionInfo} for the fields. */
public record ConnectionJson(
    long id,
    String address,
    @Nullable String principal,
    @Nullable String brokerLogin,
    String clientId,
    @Nullable String softwareName,
    @Nullable String softwareVersion,
    String gateway,
    @Nullable Integer nodeId,
    Instant connectedAt,
    long ageMs,
    int requestsInFlight,
    long requestBytes,
    long responseBytes,
    boolean closing,
    @Nullable List<RemovedApiVersion> removedApiVersions,
    @Nullable LastError lastError) {

  /** The other strings that a client chooses are already truncated when they are parsed. */
  private static final int MAX_PRINCIPAL_LENGTH = 1024;

  /**
   * One page of a virtual cluster's connections.
   *
   * @param total the number of connections, whether or not they match the filters
   * @param matched the number that match the filters, on all pages
   * @param usingRemovedApiVersions how many of the total have used a version that Kafka 4.0 removed
   */
  public record Page(
      int total,
      int matched,
      int offset,
      int limit,
      int usingRemovedApiVersions,
      List<ConnectionJson> connections) {}

  /**
   * The numbers of connections by address, client ID or principal.
   *
   * @param total the number of connections, whether or not they match the filters
   * @param values the number of different values among the connections that match
   * @param counts the values with the most connections, in descending order
   */
  public record Counts(String by, int total, int matched, int values, List<Count> counts) {}

  /** The number of connections with one value. An empty value stands for clients that have none. */
  public record Count(String value, int connections) {}

  /**
   * The number of connections that are being closed.
   *
   * @param result how they ended, if the request has waited for them
   */
  public record Closing(int connections, @Nullable DrainCounts result) {}

  static String truncatePrincipal(String name) {
    return name.substring(0, Math.min(name.length(), MAX_PRINCIPAL_LENGTH));
  }

  static ConnectionJson of(ConnectionInfo connection, Instant now) {
    var identity = connection.identity();
    return new ConnectionJson(
        connection.id(),
        formatAddress(connection),
        identity.principal().map(ConnectionJson::truncatePrincipal).orElse(null),
        identity.brokerLogin().orElse(null),
        connection.clientId(),
        identity.softwareName().orElse(null),
        identity.softwareVersion().orElse(null),
        connection.gateway(),
        connection.nodeId().isPresent() ? connection.nodeId().getAsInt() : null,
        connection.connectedAt(),
        Math.max(0, Duration.between(connection.connectedAt(), now).toMillis()),
        connection.requestsInFlight(),
        connection.requestBytes(),
        connection.responseBytes(),
        connection.closing(),
        connection.removedApiVersions().isEmpty() ? null : connection.removedApiVersions(),
        connection.lastError().orElse(null));
  }

  static String formatAddress(ConnectionInfo connection) {
    var ip = connection.address().getAddress();
    var host = ip instanceof Inet6Address ? "[" + ip.getHostAddress() + "]" : ip.getHostAddress();
    return host + ":" + connection.address().getPort();
  }
}
