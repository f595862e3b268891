// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.net;

import io.netty.channel.socket.SocketChannel;
import java.net.InetSocketAddress;
import java.util.Objects;
import java.util.OptionalInt;

/**
 * An accepted client socket that has not been assigned to a generation yet.
 *
 * @param remoteAddress the client's address, from the PROXY protocol header if one has been read
 * @param nodeId the node requested through SNI; empty for bootstrap and for port-based routing
 * @param replayBufferedInput passes on the bytes already read; run it once the handlers are
 *     installed
 */
public record AcceptedConnection(
    SocketChannel channel,
    InetSocketAddress remoteAddress,
    OptionalInt nodeId,
    Runnable replayBufferedInput) {

  /** Wraps a channel from which nothing has been read. */
  public static AcceptedConnection of(SocketChannel channel) {
    return new AcceptedConnection(channel, remoteAddressOf(channel), OptionalInt.empty(), () -> {});
  }

  /** Returns the peer's address, or the wildcard address if it has already disconnected. */
  public static InetSocketAddress remoteAddressOf(SocketChannel channel) {
    return Objects.requireNonNullElseGet(channel.remoteAddress(), () -> new InetSocketAddress(0));
  }
}
