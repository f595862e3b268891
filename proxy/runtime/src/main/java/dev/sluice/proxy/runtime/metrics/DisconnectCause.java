// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.metrics;

import java.util.Locale;

/** The reason a client connection closed, used as a label of {@code sluice_disconnects_total}. */
public enum DisconnectCause {
  /** The client closed or reset the connection. */
  CLIENT_CLOSED,
  /** The broker closed the connection. */
  UPSTREAM_CLOSED,
  /** No address of the Kafka broker could be reached. */
  UPSTREAM_UNREACHABLE,
  /** The client's port or SNI name belongs to no live broker, as in a port scan. */
  UNKNOWN_BROKER,
  /** The client authenticated with another broker before its own broker's address was known. */
  REROUTED,
  /**
   * The broker belongs to another Kafka cluster, or to one in which the tenant overlaps another.
   */
  WRONG_CLUSTER,
  /** The client sent a malformed or unsupported request. */
  BAD_REQUEST,
  /** The broker sent a malformed or unexpected response. */
  BAD_RESPONSE,
  /** The TLS handshake with the client failed. */
  TLS_FAILED,
  /** The client did not authenticate in time, or sent another request first. */
  UNAUTHENTICATED,
  /** The client has not identified itself, and so may not use the proxy's certificate. */
  UNIDENTIFIED,
  /** The broker or the proxy rejected the client's SASL mechanism or credentials. */
  AUTHENTICATION_FAILED,
  /** The current configuration does not trust the client, its load balancer or its broker. */
  UNTRUSTED,
  /** A filter failed or closed the connection. */
  FILTERED,
  /** An idle timeout expired. */
  IDLE,
  /** A partial request or response timed out. */
  STALLED,
  /** The virtual cluster or the client's address was at its connection limit. */
  TOO_MANY_CONNECTIONS,
  /** The proxy ran out of memory, or the connection held too much of its cluster's budget. */
  OUT_OF_MEMORY,
  /** A drain closed the connection after all in-flight requests completed. */
  DRAINED,
  /** A drain force-closed the connection at its deadline. */
  FORCED,
  /** A TLS error after the handshake or an unexpected exception occurred. */
  FAILED;

  /**
   * Returns whether connections also end this way while nothing is wrong. Brokers close connections
   * when they restart, and a drain reports its own force-closes.
   */
  public boolean isRoutine() {
    return switch (this) {
      case CLIENT_CLOSED, UPSTREAM_CLOSED, IDLE, DRAINED, FORCED -> true;
      default -> false;
    };
  }

  /** Returns the name used in metrics and logs. */
  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }
}
