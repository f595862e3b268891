// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection;

import io.netty.channel.socket.SocketChannel;

/** Gives tests in other packages access to a connection's channels. */
public final class ConnectionChannels {

  private ConnectionChannels() {}

  public static SocketChannel client(ClientConnection connection) {
    return connection.path().state().clientChannel();
  }

  public static SocketChannel broker(ClientConnection connection) {
    return connection.path().broker().channel();
  }

  /** Asks the connection's event loop whether it holds requests back for a switch. */
  public static boolean isQuiescing(ClientConnection connection) throws Exception {
    return client(connection)
        .eventLoop()
        .submit(() -> connection.path().state().interceptor().defersRequests())
        .get();
  }
}
