// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.quiesce;

/**
 * What a planned operation would do to one client connection.
 *
 * @param reason a sentence fragment for the operator, such as "gateways changed"
 */
public record ConnectionImpact(Effect effect, String reason) {

  static final ConnectionImpact KEPT =
      new ConnectionImpact(Effect.KEEP, "no new connection is needed");

  /** The possible effects, from the most disruptive to the least. */
  public enum Effect {
    /** The connection is closed, and the client cannot connect again with the same settings. */
    DISCONNECT,
    /** The connection is closed, and the client can connect again. */
    RECONNECT,
    /** The connection stays open. */
    KEEP
  }

  public static ConnectionImpact disconnect(String reason) {
    return new ConnectionImpact(Effect.DISCONNECT, reason);
  }

  public static ConnectionImpact reconnect(String reason) {
    return new ConnectionImpact(Effect.RECONNECT, reason);
  }

  public boolean keepsConnection() {
    return effect == Effect.KEEP;
  }
}
