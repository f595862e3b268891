// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.net;

import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.config.NodeAddressMapping;
import dev.sluice.proxy.runtime.tls.PeerVerifier;
import dev.sluice.proxy.runtime.tls.ServerTlsContext;
import dev.sluice.proxy.runtime.tls.SslContextLoader;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.ssl.ReferenceCountedOpenSslEngine;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;

/**
 * The TLS contexts of one generation. A connection keeps the context of its handshake across
 * reloads, which check its {@link VerifiedSession} against the new contexts.
 *
 * @param gatewayContexts the contexts by gateway name; plaintext gateways are absent
 * @param upstreamContext the context for broker connections, or null for plaintext
 */
public record TlsContexts(
    Map<String, ServerTlsContext> gatewayContexts, @Nullable SslContext upstreamContext) {

  public static final TlsContexts PLAINTEXT = new TlsContexts(Map.of(), null);

  public TlsContexts {
    gatewayContexts = Map.copyOf(gatewayContexts);
  }

  /** Returns the contexts that another generation does not have too. */
  public TlsContexts without(TlsContexts other) {
    var own = new HashMap<>(gatewayContexts);
    own.entrySet().removeAll(other.gatewayContexts.entrySet());
    return new TlsContexts(
        own, Objects.equals(upstreamContext, other.upstreamContext) ? null : upstreamContext);
  }

  /** Returns the name under which brokers know the proxy, if it presents a certificate. */
  public Optional<X500Principal> upstreamPrincipal() {
    return Optional.ofNullable(upstreamContext).flatMap(SslContextLoader::clientSubjectOf);
  }

  /** Returns the certificate expiry times by gateway name. */
  public Map<String, Instant> certificateExpiries() {
    var expiries = new TreeMap<String, Instant>();
    gatewayContexts.forEach((gateway, tls) -> expiries.put(gateway, tls.certificate().notAfter()));
    return expiries;
  }

  /**
   * Calls {@link PeerVerifier#reloadCrls} for each context, and returns whether any has changed.
   * Blocking.
   */
  public boolean reloadCrls() {
    boolean changed = upstreamContext != null && PeerVerifier.of(upstreamContext).reloadCrls();
    for (var gateway : gatewayContexts.values()) {
      changed |= PeerVerifier.of(gateway.context()).reloadCrls();
    }
    return changed;
  }

  /** Adds an SSL handler to a client channel if its gateway uses TLS. */
  public void addSslHandler(SocketChannel client, NodeAddressMapping gateway, ProxyContext proxy) {
    var serverContext = gatewayContexts.get(gateway.name());
    if (serverContext != null) {
      var handler = serverContext.context().newHandler(client.alloc(), proxy.tlsExecutor());
      VerifiedSession.track(client, handler, serverContext.context());
      client.pipeline().addLast(configure(handler, proxy));
    }
  }

  /**
   * Adds an SSL handler to a broker channel if TLS is configured. The endpoint is used for host
   * name verification.
   *
   * @param jdkEngine whether to avoid BoringSSL
   */
  public void addSslHandler(
      SocketChannel broker, Endpoint endpoint, boolean jdkEngine, ProxyContext proxy) {
    if (upstreamContext != null) {
      var context = jdkEngine ? SslContextLoader.jdkContextOf(upstreamContext) : upstreamContext;
      var handler =
          context.newHandler(broker.alloc(), endpoint.host(), endpoint.port(), proxy.tlsExecutor());
      VerifiedSession.track(broker, handler, upstreamContext);
      broker.pipeline().addLast(configure(handler, proxy));
    }
  }

  private static SslHandler configure(SslHandler handler, ProxyContext proxy) {
    handler.setHandshakeTimeoutMillis(proxy.config().tlsHandshakeTimeout().toMillis());
    if (handler.engine() instanceof ReferenceCountedOpenSslEngine) {
      // Encrypts each write into one buffer, instead of copying writes into 16 KiB pieces first.
      handler.setWrapDataSize(0);
    }
    return handler;
  }
}
