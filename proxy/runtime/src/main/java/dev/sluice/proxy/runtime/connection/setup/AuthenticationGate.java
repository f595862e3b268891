// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.setup;

import dev.sluice.proxy.protocol.ApiRegistry;
import dev.sluice.proxy.protocol.MetadataProbeCodec.ClusterMetadata;
import dev.sluice.proxy.protocol.rewrite.ApiVersionsRewriter;
import dev.sluice.proxy.runtime.connection.forward.BrokerConnection;
import dev.sluice.proxy.runtime.connection.forward.ForwardingPath;
import dev.sluice.proxy.runtime.connection.forward.ReadController;
import dev.sluice.proxy.runtime.connection.forward.ReadController.PauseReason;
import dev.sluice.proxy.runtime.connection.state.ClientInfo;
import dev.sluice.proxy.runtime.connection.state.ConnectionState;
import dev.sluice.proxy.runtime.connection.state.InFlightRequests;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import io.netty.util.concurrent.Future;

/**
 * Lets only small ApiVersions and SASL requests pass, one at a time, until the client has
 * authenticated. It decides from the header, so nothing else is buffered or decoded.
 *
 * <p>The proxy may not know that the listener needs no authentication, or that an exchange in an
 * unknown mechanism has ended. It therefore holds any other request back and sends Metadata on the
 * client's broker connection. A broker serves that only if it would serve the client.
 *
 * <p>Not thread-safe; use only on the connection's event loop.
 */
final class AuthenticationGate {

  private final ConnectionState state;
  private final InFlightRequests inFlight;
  private final ClientInfo clientInfo;
  private final ClientAuthentication authentication;
  private final ReadController reads;
  private final BrokerConnection broker;
  private final RouteVerification route;

  /** Whether the last request was a SASL request, whose response may change the identity. */
  private boolean afterSaslRequest;

  AuthenticationGate(
      ForwardingPath path, ClientAuthentication authentication, RouteVerification route) {
    this.state = path.state();
    this.inFlight = path.inFlight();
    this.clientInfo = path.clientInfo();
    this.reads = path.reads();
    this.broker = path.broker();
    this.authentication = authentication;
    this.route = route;
  }

  /**
   * Returns whether a request may start now. Otherwise reads are paused until it is worth asking
   * again, or the connection is closed.
   */
  boolean tryPass(short apiKey, int frameBytes) {
    boolean sasl = ApiRegistry.isAuthentication(apiKey);
    return (!sasl && !afterSaslRequest && state.isAuthenticated())
        || check(apiKey, frameBytes, sasl);
  }

  private boolean check(short apiKey, int frameBytes, boolean sasl) {
    if (!state.isAuthenticated()) {
      authentication.beforeRequest();
    }
    if (state.isClosing()) {
      return false;
    }
    if ((afterSaslRequest || !state.isAuthenticated()) && !inFlight.isEmpty()) {
      reads.pause(PauseReason.AWAITING_RESPONSES); // Resumed after each response.
      return false;
    }
    afterSaslRequest = sasl;
    if (authentication.hasFailed()) {
      reject(apiKey);
      return false;
    }
    if (!sasl && state.isAuthenticated()) {
      return true;
    }
    if (!sasl && (apiKey != ApiVersionsRewriter.API_KEY || authentication.isExchangeInProgress())) {
      verify(apiKey);
      return false;
    }
    return checkSize(state, apiKey, frameBytes);
  }

  /** Closes the connection, and returns false, if a request is too large for a login. */
  static boolean checkSize(ConnectionState state, short apiKey, int frameBytes) {
    if (frameBytes > ClientAuthentication.MAX_REQUEST_BYTES) {
      state.close(
          DisconnectCause.BAD_REQUEST,
          "%s request of %d bytes exceeds the limit of %d bytes for authentication"
              .formatted(
                  ApiRegistry.name(apiKey), frameBytes, ClientAuthentication.MAX_REQUEST_BYTES));
      return false;
    }
    return true;
  }

  private void verify(short apiKey) {
    if (authentication.isUnidentified()) {
      state.close(
          DisconnectCause.UNIDENTIFIED,
          "the client sent %s without a SASL login or a trusted certificate, so it would get the ACLs of the proxy's certificate"
              .formatted(ApiRegistry.name(apiKey)));
      return;
    }
    if (!broker.isReady()) {
      return;
    }
    var upstream = state.context().upstream();
    if (!clientInfo.hasSentSasl() && upstream.isFirstAnonymousDiscoveryPending()) {
      broker.pauseUntil(upstream.firstDiscovery()); // It answers the question for all connections.
    } else {
      route.requestMetadata(response -> onMetadata(apiKey, response));
    }
  }

  private void onMetadata(short apiKey, Future<ClusterMetadata> response) {
    if (!response.isSuccess()) {
      reject(apiKey);
      return;
    }
    if (!clientInfo.hasSentSasl()) {
      state.context().upstream().retryAnonymousDiscovery();
    }
    authentication.onVerified();
  }

  private void reject(short apiKey) {
    state.close(
        DisconnectCause.UNAUTHENTICATED,
        "the client sent %s without authenticating, but the broker requires SASL or has closed the connection. Check the client's security.protocol and SASL settings."
            .formatted(ApiRegistry.name(apiKey)));
  }
}
