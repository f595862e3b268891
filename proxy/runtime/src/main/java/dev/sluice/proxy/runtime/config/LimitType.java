// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.config;

/** A configurable limit or timeout, used as the {@code limit} label of metrics. */
public enum LimitType {
  /** The size of a request or response. */
  MAX_FRAME_SIZE("maxFrameSize"),
  /** The connections of one virtual cluster. */
  MAX_CONNECTIONS("maxConnections"),
  /** The connections of one virtual cluster from one IP address. */
  MAX_CONNECTIONS_PER_ADDRESS("maxConnectionsPerAddress"),
  /** The in-flight requests of one connection. Reaching it only pauses reads. */
  MAX_IN_FLIGHT_REQUESTS("maxInFlightRequests"),
  /** The memory of one virtual cluster. Reaching it slows or pauses reads. */
  MAX_MEMORY("maxMemory"),
  /** The time without activity. */
  IDLE_TIMEOUT("authenticatedIdleTimeout"),
  /** The time to log in with SASL. */
  AUTHENTICATION_TIMEOUT("unauthenticatedIdleTimeout"),
  /** The time that a partial frame makes no progress. */
  PARTIAL_FRAME_TIMEOUT("partialFrameTimeout"),
  /** The time to connect to one broker address. */
  CONNECT_TIMEOUT("connectTimeout"),
  /** The duration of a TLS handshake with a client or broker. */
  TLS_HANDSHAKE_TIMEOUT("tlsHandshakeTimeout");

  private final String label;

  LimitType(String label) {
    this.label = label;
  }

  /** Returns the configuration key, which is also the label value. */
  public String label() {
    return label;
  }
}
