// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.state;

import dev.sluice.proxy.runtime.metrics.DisconnectCause;

/** Ties a {@link ForwardingPath} to its generation. Called on the connection's event loop. */
public interface ConnectionOwner {

  /** Called before bytes from the client are handled. May close the connection. */
  void onClientRead();

  /** Called when the proxy has authenticated the client. May close the connection. */
  void onClientVerified();

  /** Called before a new broker connection carries requests. May close the connection. */
  void onBrokerConnected();

  /** Called for the first response, or the first {@code acks=0} request that was written. */
  void onServed();

  /** Called once, before the channels are closed. */
  void onClosing();

  /** Called once, when the client has disconnected and nothing remains to be forwarded. */
  void onClosed(DisconnectCause cause);
}
