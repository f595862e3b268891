// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.state;

import dev.sluice.proxy.lifecycle.quiesce.DrainOrder;
import java.net.InetAddress;

/**
 * Identifies a client and the node that it wants, across its connections. Clients with the same
 * address and client ID cannot be told apart.
 *
 * @param nodeId the broker, or {@link DrainOrder#BOOTSTRAP}
 */
public record ClientRoute(Client client, int nodeId) {

  /** A client, whatever node it connects to. */
  public record Client(String clientId, InetAddress address) {}

  public static ClientRoute of(ConnectionState state, ClientInfo clientInfo) {
    return new ClientRoute(
        new Client(clientInfo.clientId(), state.remoteAddress().getAddress()),
        state.nodeId().orElse(DrainOrder.BOOTSTRAP));
  }
}
