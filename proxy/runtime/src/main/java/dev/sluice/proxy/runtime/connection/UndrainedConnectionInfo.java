// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection;

import dev.sluice.proxy.protocol.ApiRegistry;
import dev.sluice.proxy.runtime.connection.forward.ForwardingPath;
import dev.sluice.proxy.runtime.connection.quiesce.GenerationSwitch;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;

/**
 * A connection that a drain or generation switch is waiting for.
 *
 * @param clientId the sanitized and truncated client ID, or empty if unknown
 * @param api the API of the blocking request, or empty if none is in flight
 * @param waitTime the time since that request was read, or else since the last activity
 * @param requestsInFlight the number of requests whose responses have not been written
 */
public record UndrainedConnectionInfo(
    String clientId,
    InetSocketAddress remoteAddress,
    BlockedBy blockedBy,
    Optional<String> api,
    Duration waitTime,
    int requestsInFlight) {

  private static final int MAX_CLIENT_ID_LENGTH = 100;
  private static final double MS_PER_SECOND = 1000.0;

  /** The event that the connection is waiting for. */
  public enum BlockedBy {
    /** The broker has not responded yet. */
    BROKER_RESPONSE("waiting for a broker response"),
    /** A filter has the request or its response. */
    FILTER("waiting for a filter"),
    /** The client has not read its response. */
    CLIENT_READ("waiting for the client to read a response"),
    /** The broker connection is being established. */
    BROKER_CONNECT("connecting to a broker"),
    /** The client has not closed its side. */
    CLIENT_CLOSE("waiting for the client to close"),
    /** Nothing is in flight, and the connection is scheduled to close. */
    SCHEDULED("idle and scheduled to close");

    private final String message;

    BlockedBy(String message) {
      this.message = message;
    }

    /** Returns the name used in the management API. */
    public String label() {
      return name().toLowerCase(Locale.ROOT);
    }

    /** Returns a human-readable description. */
    String message() {
      return message;
    }
  }

  /** Sanitizes the untrusted client ID to prevent log injection. */
  public UndrainedConnectionInfo {
    var sanitized = clientId.replaceAll("[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}]", "?");
    clientId = sanitized.substring(0, Math.min(sanitized.length(), MAX_CLIENT_ID_LENGTH));
  }

  /** Describes a connection. Call on its event loop. */
  static UndrainedConnectionInfo of(ForwardingPath path, long nowNanos) {
    var inFlight = path.inFlight();
    boolean awaitingResponse = inFlight.hasPendingResponse();
    long position = awaitingResponse ? inFlight.respondedPosition() : inFlight.writtenPosition();
    long sinceNanos =
        inFlight.isEmpty() ? path.timeouts().lastActivityNanos() : inFlight.receivedNanos(position);
    BlockedBy blockedBy;
    if (path.broker().isConnecting()
        || (inFlight.isEmpty() && path.state().interceptor() instanceof GenerationSwitch)) {
      blockedBy = BlockedBy.BROKER_CONNECT;
    } else if (path.isWaitingForFilter()) {
      blockedBy = BlockedBy.FILTER;
    } else if (!inFlight.isEmpty()) {
      blockedBy = awaitingResponse ? BlockedBy.BROKER_RESPONSE : BlockedBy.CLIENT_READ;
    } else {
      blockedBy =
          path.closer().isClientOutputComplete() ? BlockedBy.CLIENT_CLOSE : BlockedBy.SCHEDULED;
    }
    return new UndrainedConnectionInfo(
        path.clientInfo().clientId(),
        path.state().remoteAddress(),
        blockedBy,
        inFlight.isEmpty()
            ? Optional.empty()
            : Optional.of(ApiRegistry.name(inFlight.apiKey(position))),
        Duration.ofNanos(nowNanos - sinceNanos),
        path.closer().inFlightCount());
  }

  /** Returns the client's address as {@code host:port}. */
  public String address() {
    return remoteAddress.getHostString() + ":" + remoteAddress.getPort();
  }

  @Override
  public String toString() {
    return "%s at %s (%s%s, %ss%s)"
        .formatted(
            clientId.isEmpty() ? "a client" : clientId,
            address(),
            api.map(name -> name + ": ").orElse(""),
            blockedBy.message(),
            String.format(Locale.ROOT, "%.1f", waitTime.toMillis() / MS_PER_SECOND),
            requestsInFlight > 1 ? ", " + requestsInFlight + " in flight" : "");
  }
}
