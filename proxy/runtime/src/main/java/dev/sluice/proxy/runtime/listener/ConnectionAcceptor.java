// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.listener;

import dev.sluice.proxy.runtime.net.AcceptedConnection;

/** Takes ownership of the client connections of a virtual cluster's listeners. */
@FunctionalInterface
public interface ConnectionAcceptor {

  /**
   * Accepts a connection on its event loop.
   *
   * @return false if this acceptor has been replaced, in which case the listener keeps the
   *     connection
   */
  boolean tryAccept(AcceptedConnection client, GatewayEndpoint endpoint);
}
