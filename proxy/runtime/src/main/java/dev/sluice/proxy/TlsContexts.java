package dev.sluice.proxy;

import dev.sluice.protocol.Endpoint;
import dev.sluice.proxy.tls.ServerTlsContext;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import java.time.Instant;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The TLS contexts of one generation. A connection keeps the context of its handshake across
 * reloads.
 *
 * @param towardsClients the contexts by gateway name; plaintext gateways are absent
 * @param towardsBrokers the context for broker connections, or null for plaintext
 */
record TlsContexts(
    Map<String, ServerTlsContext> towardsClients, @Nullable SslContext towardsBrokers) {

  static final TlsContexts NONE = new TlsContexts(Map.of(), null);

  TlsContexts {
    towardsClients = Map.copyOf(towardsClients);
  }

  /** Returns the certificate expiry times by gateway name. */
  Map<String, Instant> ends() {
    var ends = new TreeMap<String, Instant>();
    towardsClients.forEach((gateway, tls) -> ends.put(gateway, tls.shown().notAfter()));
    return ends;
  }

  /** Adds an SSL handler to a client channel if its gateway uses TLS. */
  void speakWith(SocketChannel client, NodeAddressMapping gateway, NetworkContext engine) {
    var speaking = towardsClients.get(gateway.name());
    if (speaking != null) {
      var handler = speaking.context().newHandler(client.alloc(), engine.tlsTasks());
      client.pipeline().addLast(limited(handler, engine));
    }
  }

  /**
   * Adds an SSL handler to a broker channel if TLS is configured. The endpoint is used for host
   * name verification.
   */
  void speakWith(SocketChannel broker, Endpoint name, NetworkContext engine) {
    if (towardsBrokers != null) {
      var handler =
          towardsBrokers.newHandler(broker.alloc(), name.host(), name.port(), engine.tlsTasks());
      broker.pipeline().addLast(limited(handler, engine));
    }
  }

  private static SslHandler limited(SslHandler handler, NetworkContext engine) {
    handler.setHandshakeTimeoutMillis(engine.network().tlsHandshakeTimeout().toMillis());
    return handler;
  }
}
