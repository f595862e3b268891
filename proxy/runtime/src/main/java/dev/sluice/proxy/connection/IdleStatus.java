package dev.sluice.proxy.connection;

import dev.sluice.proxy.config.NetworkConfig;

/** The result of checking a connection against the idle timeouts. */
enum IdleStatus {
  ACTIVE,
  /** There was no activity within the idle timeout. */
  IDLE,
  /** No request completed within the authentication timeout. */
  NEVER_SERVED,
  /** The client did not authenticate within the authentication timeout. */
  UNAUTHENTICATED;

  /**
   * Classifies a connection.
   *
   * @param served whether any request has completed
   * @param awaitingResponse whether a response is outstanding, in which case timeouts are left to
   *     the client and the broker
   * @param ageNanos the time since the TLS handshake completed, or since a plaintext client
   *     connected; negative during the handshake
   */
  static IdleStatus of(
      boolean served,
      boolean awaitingResponse,
      long ageNanos,
      long idleNanos,
      NetworkConfig networkConfig) {
    if (awaitingResponse) {
      return ACTIVE;
    }
    if (!served && ageNanos > networkConfig.authenticationTimeout().toNanos()) {
      return NEVER_SERVED;
    }
    return idleNanos > networkConfig.idleTimeout().toNanos() ? IDLE : ACTIVE;
  }
}
