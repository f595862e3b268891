// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.setup;

import dev.sluice.proxy.runtime.config.GatewayConfig.ProxyProtocol;
import dev.sluice.proxy.runtime.config.LimitType;
import dev.sluice.proxy.runtime.connection.state.ConnectionState;
import dev.sluice.proxy.runtime.memory.SetupPool;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import dev.sluice.proxy.runtime.net.SetupMemoryHandler;
import dev.sluice.proxy.runtime.net.SocketChannels;
import dev.sluice.proxy.runtime.tls.TrustConfig.ClientAuth;
import org.jspecify.annotations.Nullable;

/**
 * Applies the {@link ConnectionLimiter} and the {@link SetupMemoryHandler} to one connection, and
 * closes the connection when it exceeds a limit.
 *
 * <p>Not thread-safe; use only on the connection's event loop.
 */
final class ConnectionPermit {

  private final ConnectionState state;
  private final ConnectionLimiter limiter;
  private final ConnectionLimiter.Slot slot;

  /** Null once the client has authenticated. */
  private @Nullable SetupMemoryHandler setup;

  /** The local port of the broker connection, from the first request until the login. */
  private SetupPool.@Nullable Claim port;

  ConnectionPermit(ConnectionState state, ConnectionLimiter limiter) {
    this.state = state;
    this.limiter = limiter;
    this.slot =
        new ConnectionLimiter.Slot(
            state.remoteAddress().getAddress(), () -> state.eventLoop().execute(this::evict));
  }

  /** Counts the new connection, and returns false if it was closed instead. */
  boolean acquire() {
    chargeSetup();
    int maxConnections = state.limits().maxConnections();
    var gateway = state.gateway();
    if (!limiter.tryOpen(slot, maxConnections)) {
      reject(LimitType.MAX_CONNECTIONS, "the virtual cluster", maxConnections);
    } else if (gateway.config().proxyProtocol() == ProxyProtocol.DISABLED
        || gateway.sniHosts().isPresent()) {
      onAddressKnown();
      if (!requiresAuthentication()) {
        countAsAuthenticated();
      }
    }
    if (!state.isClosing()) {
      limiter.evictExcess(maxConnections);
    }
    return !state.isClosing();
  }

  private void chargeSetup() {
    setup = SetupMemoryHandler.of(state.clientChannel());
    if (setup != null) {
      int clientTls = state.gateway().config().tls().isPresent() ? 1 : 0;
      int brokerTls = state.context().tlsContexts().upstreamContext() != null ? 1 : 0;
      setup.transferTo(state.context().memory());
      setup.onStage(clientTls + brokerTls, this::onSetupEvicted);
    }
  }

  private void onSetupEvicted() {
    if (!state.isClosing()) {
      release();
      state.close(DisconnectCause.TOO_MANY_CONNECTIONS, SetupMemoryHandler.EVICTED);
    }
  }

  /**
   * Called for the first request of a client that has to log in, which opens a broker connection.
   */
  void chargePort() {
    var context = state.context();
    port =
        context
            .proxy()
            .loginPorts()
            .newClaim(
                context.memory(),
                state.remoteAddress().getAddress(),
                () -> state.eventLoop().execute(this::onPortEvicted));
    port.resize(1);
  }

  private void onPortEvicted() {
    if (!state.hasEverAuthenticated()) {
      state.close(
          DisconnectCause.TOO_MANY_CONNECTIONS,
          "connections that have not authenticated hold half of the host's ephemeral ports. If they are legitimate, widen net.ipv4.ip_local_port_range");
      SocketChannels.forceClose(state.clientChannel());
    }
  }

  private void releasePort() {
    if (port != null) {
      port.release();
      port = null;
    }
  }

  private boolean requiresAuthentication() {
    var tls = state.gateway().config().tls();
    return state.requiresSasl()
        || (tls.isPresent() && tls.get().clientAuth() == ClientAuth.REQUIRED);
  }

  /** Called once no PROXY protocol header can change the client's address. Idempotent. */
  void onAddressKnown() {
    if (setup != null) {
      setup.setAddress(state.remoteAddress().getAddress());
    }
    int max = state.limits().maxConnectionsPerAddress();
    if (!limiter.trySetAddress(slot, state.remoteAddress().getAddress(), max)) {
      reject(LimitType.MAX_CONNECTIONS_PER_ADDRESS, "the client's address", max);
    }
  }

  /**
   * Called when the client has authenticated, or has sent a request and does not have to.
   * Idempotent.
   */
  void onAuthenticated() {
    releasePort();
    countAsAuthenticated();
    if (setup != null && !state.isClosing()) {
      if (setup.tryComplete()) {
        setup = null;
      } else {
        onSetupEvicted();
      }
    }
  }

  private void countAsAuthenticated() {
    int max = state.limits().maxConnections();
    if (!state.isClosing() && !limiter.tryAuthenticate(slot, max)) {
      reject(LimitType.MAX_CONNECTIONS, "the virtual cluster", max);
    }
  }

  void onClosed() {
    releasePort();
    release();
    if (setup != null) {
      setup.release();
    }
  }

  private void release() {
    limiter.release(slot);
  }

  private void evict() {
    if (!state.isClosing()) {
      reject(
          LimitType.MAX_CONNECTIONS,
          "the client has not authenticated, and the virtual cluster",
          state.limits().maxConnections());
    }
    SocketChannels.forceClose(state.clientChannel()); // Its place is already taken.
  }

  private void reject(LimitType limit, String subject, int value) {
    release();
    state.metrics().recordLimitReached(limit);
    state.close(
        DisconnectCause.TOO_MANY_CONNECTIONS,
        "%s has reached limits.%s of %d".formatted(subject, limit.label(), value));
    if (SocketChannels.isHandshaking(state.clientChannel())) {
      SocketChannels.forceClose(state.clientChannel()); // A graceful close would complete it.
    }
  }
}
