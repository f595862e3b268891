package dev.sluice.proxy;

import io.netty.channel.socket.SocketChannel;
import java.net.InetSocketAddress;
import java.util.Objects;
import java.util.OptionalInt;

/**
 * An accepted client socket that has not been assigned to a generation yet.
 *
 * @param from the client's address, from the PROXY protocol header if one has been read
 * @param node the node requested through SNI; empty for bootstrap and for port-based routing
 * @param entering passes on the bytes already read; run it once the handlers are installed
 */
record AcceptedConnection(
    SocketChannel client, InetSocketAddress from, OptionalInt node, Runnable entering) {

  /** Wraps a channel from which nothing has been read. */
  static AcceptedConnection unread(SocketChannel client) {
    return new AcceptedConnection(client, addressOf(client), OptionalInt.empty(), () -> {});
  }

  /** Returns the peer's address, or the wildcard address if it has already disconnected. */
  static InetSocketAddress addressOf(SocketChannel client) {
    return Objects.requireNonNullElseGet(client.remoteAddress(), () -> new InetSocketAddress(0));
  }
}
