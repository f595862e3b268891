package dev.sluice.proxy.connection;

import io.netty.channel.socket.SocketChannel;

/** Gives tests in other packages access to a connection's channels. */
public final class ConnectionChannels {

  private ConnectionChannels() {}

  public static SocketChannel client(ClientConnection connection) {
    return connection.clientChannel();
  }

  public static SocketChannel broker(ClientConnection connection) {
    return connection.brokerChannel();
  }

  /** Asks the connection's event loop whether it has begun to switch or close. */
  public static boolean isQuiescing(ClientConnection connection) throws Exception {
    return client(connection).eventLoop().submit(connection.quiescer()::isQuiescing).get();
  }
}
