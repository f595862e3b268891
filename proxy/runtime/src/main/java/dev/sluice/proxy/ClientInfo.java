package dev.sluice.proxy;

import dev.sluice.lifecycle.quiesce.ClientTraits;
import dev.sluice.lifecycle.quiesce.ClientTraits.Courtesy;
import dev.sluice.lifecycle.quiesce.ConnectionKey;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.socket.SocketChannel;
import java.net.InetSocketAddress;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The identity and capabilities of a client, as learned from its requests. Updated only on the
 * connection's event loop.
 */
final class ClientInfo {

  private final OptionalInt node;

  private volatile String clientId = "";
  private Courtesy courtesy = Courtesy.UNKNOWN;
  private volatile boolean sharing;
  private boolean authenticated;

  /**
   * Creates the state of a client that has not sent a request yet.
   *
   * @param node the requested node, or empty for a bootstrap connection
   */
  ClientInfo(OptionalInt node) {
    this.node = node;
  }

  /** Records the identity from the client's first request. */
  void introduce(String clientId, @Nullable String software) {
    this.clientId = clientId;
    this.courtesy = Courtesies.of(software);
  }

  /** Returns the client ID, or an empty string if there is none. */
  String clientId() {
    return clientId;
  }

  void asked(short apiKey) {
    if (RequestClassifier.isAboutSharedRecords(apiKey)) {
      sharing = true;
    } else if (RequestClassifier.isAuthentication(apiKey)) {
      authenticated = true;
    }
  }

  /** Returns whether the upstream connection may hold acquired share group records. Thread-safe. */
  boolean isSharing() {
    return sharing;
  }

  /**
   * Returns whether the client has sent a SASL request, which ties it to its upstream connection.
   */
  boolean hasAuthenticated() {
    return authenticated;
  }

  ConnectionKey link(long id, @Nullable InetSocketAddress from) {
    var address = from == null ? "" : from.getAddress().getHostAddress();
    return new ConnectionKey(
        id, new ConnectionKey.ClientKey(clientId, address), node.orElse(ConnectionKey.BOOTSTRAP));
  }

  ClientTraits describe(SocketChannel client) {
    return new ClientTraits(courtesy, roundTrip(client), sharing);
  }

  /** Returns the kernel's round-trip estimate, or 0 if it is unavailable. */
  private static long roundTrip(SocketChannel client) {
    return client instanceof EpollSocketChannel epoll && epoll.isOpen()
        ? TimeUnit.MICROSECONDS.toNanos(epoll.tcpInfo().rtt())
        : 0;
  }
}
