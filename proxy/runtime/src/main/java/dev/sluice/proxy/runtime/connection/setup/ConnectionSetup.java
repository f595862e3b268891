// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.setup;

import static java.util.Objects.requireNonNull;

import dev.sluice.proxy.protocol.ApiRegistry;
import dev.sluice.proxy.protocol.RequestHeaderParser;
import dev.sluice.proxy.runtime.config.GatewayConfig;
import dev.sluice.proxy.runtime.config.IdentitySource;
import dev.sluice.proxy.runtime.connection.forward.ForwardingPath;
import dev.sluice.proxy.runtime.connection.state.ConnectionState;
import dev.sluice.proxy.runtime.connection.state.SetupStages;
import dev.sluice.proxy.runtime.connection.state.SharedConnectionContext;
import dev.sluice.proxy.runtime.listener.GatewayEndpoint;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import dev.sluice.proxy.runtime.net.ProxyProtocolHeaderReader;
import dev.sluice.proxy.runtime.net.SocketChannels;
import io.netty.buffer.ByteBuf;
import io.netty.util.concurrent.Future;
import java.net.InetSocketAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes a connection from accept to the point where its requests are simply forwarded.
 *
 * <ol>
 *   <li>The PROXY protocol header and the TLS handshake, each in a Netty handler.
 *   <li>{@link AuthenticationGate} holds back all but the login, which {@link ClientAuthentication}
 *       observes. If the target has {@code logins}, {@link ClientLoginGate} and {@link
 *       BrokerLoginGate} take its place.
 *   <li>{@link RouteVerification} checks the broker's cluster ID and node ID.
 * </ol>
 *
 * <p>Afterwards, a request only passes the two checks of whether a stage must run again: for a SASL
 * re-authentication, or because the broker's address now belongs to another node or cluster.
 *
 * <p>Not thread-safe; use only on the connection's event loop.
 */
public final class ConnectionSetup implements SetupStages {

  private static final Logger LOG = LoggerFactory.getLogger(ConnectionSetup.class);
  private final ForwardingPath path;
  private final ConnectionState state;
  private final ConnectionPermit permit;
  private final ClientAuthentication authentication;
  private final RouteVerification route;
  private final AuthenticationGate gate;

  /** Null if logins pass through. */
  private final @Nullable ClientLoginGate loginGate;

  public ConnectionSetup(ForwardingPath path, ConnectionLimiter limiter) {
    this.path = path;
    state = path.state();
    permit = new ConnectionPermit(state, limiter);
    authentication = new ClientAuthentication(state, path.clientInfo(), permit);
    route = new RouteVerification(path);
    gate = new AuthenticationGate(path, authentication, route);
    loginGate =
        state.identitySource() == IdentitySource.BROKER
            ? null
            : new ClientLoginGate(path, authentication, permit, route);
  }

  /**
   * Builds the client pipeline.
   *
   * @param checkTrust called whenever more is known about the client; may close the connection
   */
  public void initPipeline(GatewayEndpoint endpoint, Runnable checkTrust) {
    var channel = state.clientChannel();
    var context = state.context();
    var gateway = endpoint.gateway().config();
    // On an SNI port, the listener has already read the PROXY protocol header.
    if (endpoint.sniHosts().isEmpty()) {
      ProxyProtocolHeaderReader.maybeInstall(
          channel,
          List.of(gateway),
          address -> onProxyHeader(address, checkTrust),
          reason -> onProxyHeaderRejected(gateway, reason));
    }
    context.tlsContexts().addSslHandler(channel, endpoint.gateway(), context.proxy());
    state.setSetup(this);
    path.addClientHandlers();
    var sslHandler = SocketChannels.sslHandler(channel);
    if (sslHandler != null) {
      path.timeouts().onTlsHandshakeStarted(context.proxy().config().tlsHandshakeTimeout());
      sslHandler.handshakeFuture().addListener(result -> onTlsHandshakeEnded(result, checkTrust));
    }
  }

  private void onProxyHeader(InetSocketAddress clientAddress, Runnable checkTrust) {
    checkTrust.run(); // A reload may have removed the sender since it connected.
    if (!state.isClosing()) {
      state.setRemoteAddress(clientAddress);
      permit.onAddressKnown();
    }
  }

  private void onProxyHeaderRejected(GatewayConfig gateway, String reason) {
    var channel = state.clientChannel();
    boolean untrusted =
        ProxyProtocolHeaderReader.hasHeader(channel)
            && ProxyProtocolHeaderReader.findSenderProblem(channel, gateway).isPresent();
    state.close(untrusted ? DisconnectCause.UNTRUSTED : DisconnectCause.BAD_REQUEST, reason);
  }

  private void onTlsHandshakeEnded(Future<?> handshake, Runnable checkTrust) {
    if (handshake.isSuccess()) {
      path.timeouts().onTlsHandshakeCompleted();
      state.withLogKeys(LOG.atDebug()).log("Completed the TLS handshake");
      checkTrust.run();
    }
  }

  /** Counts the connection toward the limits, and returns false if it was closed instead. */
  public boolean acquirePermit() {
    return permit.acquire();
  }

  public void releasePermit() {
    permit.onClosed();
  }

  /** Called when the connection has left a generation. May close the connection. */
  public void onSwitchedFrom(SharedConnectionContext previous) {
    if (loginGate != null) {
      loginGate.onGenerationChanged();
    } else if (!state.context().hasSameUpstreamSettings(previous)) {
      authentication.onUpstreamChanged();
    }
  }

  @Override
  public boolean tryPass(RequestHeaderParser header, boolean needsBroker) {
    if (loginGate != null) {
      return loginGate.tryPass(header, needsBroker);
    }
    return gate.tryPass(header.apiKey(), header.frameBytes())
        && (!needsBroker || route.tryPass(header.apiKey(), header.apiVersion()));
  }

  @Override
  public boolean observes(RequestHeaderParser header) {
    return authentication.observes(header);
  }

  @Override
  public boolean onRequest(ByteBuf frame) {
    return authentication.onRequest(frame);
  }

  @Override
  public boolean answers(short apiKey) {
    return loginGate != null && ApiRegistry.isAuthentication(apiKey);
  }

  @Override
  public void answer(ByteBuf frame, Responder responder) {
    requireNonNull(loginGate).answer(frame, responder);
  }

  @Override
  public boolean onSaslResponse(short apiKey, short version, ByteBuf frame, Runnable forwardLater) {
    boolean wasAuthenticated = state.isAuthenticated();
    authentication.onResponse(apiKey, version, frame);
    if (authentication.hasFailed()) {
      route.closeIfLoginWasMisrouted(authentication.usesKerberos());
    }
    boolean loggedIn = !wasAuthenticated && state.isAuthenticated();
    return !state.isClosing() && !(loggedIn && route.maybeVerifyBeforeLogin(forwardLater));
  }
}
