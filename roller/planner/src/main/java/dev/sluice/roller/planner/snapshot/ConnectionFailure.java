// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.snapshot;

/**
 * Why a new connection to a node cannot be used.
 *
 * @param detail the error, for the operator to read
 */
public record ConnectionFailure(Kind kind, String detail) {

  /** How far the connection came. Two failures of one kind count as alike. */
  public enum Kind {
    /** There is no TCP connection. */
    UNREACHABLE,
    /** The TLS handshake or the SASL login failed, or the node closed the connection meanwhile. */
    LOGIN,
    /** The TCP connection was accepted, but the rest did not end in time. */
    NO_RESPONSE
  }
}
