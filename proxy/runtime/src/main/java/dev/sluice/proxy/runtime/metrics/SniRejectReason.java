// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.metrics;

import java.util.Locale;

/** The reason a connection on an SNI port was not routed to a virtual cluster. */
public enum SniRejectReason {
  /** The requested host name is not configured. */
  UNKNOWN_HOST,
  /** The client sent no SNI host name. */
  MISSING_SNI,
  /** The virtual cluster is stopped or has failed. */
  CLUSTER_UNAVAILABLE,
  /** The client did not send a valid TLS handshake. */
  BAD_HANDSHAKE,
  /** The PROXY protocol header was missing, malformed or not from a trusted sender. */
  BAD_PROXY_HEADER,
  /** There are too many connections that have not sent a ClientHello. */
  TOO_MANY_CONNECTIONS,
  /** The ClientHello did not arrive in time. */
  HANDSHAKE_TIMEOUT;

  /** Returns the name used in metrics and logs. */
  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }
}
