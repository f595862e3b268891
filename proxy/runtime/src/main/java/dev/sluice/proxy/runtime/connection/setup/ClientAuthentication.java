// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.setup;

import dev.sluice.proxy.filter.api.ClientIdentity;
import dev.sluice.proxy.filter.api.ClientIdentity.SaslLogin;
import dev.sluice.proxy.protocol.ApiRegistry;
import dev.sluice.proxy.protocol.ClientIdentityParser;
import dev.sluice.proxy.protocol.DecodedRequest;
import dev.sluice.proxy.protocol.DecodedResponse;
import dev.sluice.proxy.protocol.FrameValidator;
import dev.sluice.proxy.protocol.MalformedFrameException;
import dev.sluice.proxy.protocol.RequestHeaderParser;
import dev.sluice.proxy.runtime.connection.state.ClientInfo;
import dev.sluice.proxy.runtime.connection.state.ConnectionState;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import dev.sluice.proxy.runtime.net.VerifiedSession;
import io.netty.buffer.ByteBuf;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Learns the identity of a client from its TLS session and its SASL exchanges.
 *
 * <p>SASL messages are observed as the broker sees them: requests after the filters, and responses
 * before them. {@link AuthenticationGate} lets only one SASL request be in flight, so a response
 * belongs to the last request.
 *
 * <p>Not thread-safe; use only on the connection's event loop.
 */
final class ClientAuthentication {

  private static final Logger LOG = LoggerFactory.getLogger(ClientAuthentication.class);

  /**
   * The maximum size of a SASL request, and of any request before authentication. The largest real
   * tokens are Kerberos tickets, which Active Directory limits to 64 KiB.
   */
  static final int MAX_REQUEST_BYTES = 128 * 1024;

  /** The KDC checks a client's password or keytab, so a broker's rejection has another cause. */
  private static final String TICKET_REJECTED =
      "the broker rejected the client's Kerberos ticket. A ticket is for the host name that the client connects to, so that name must be the one in this broker's principal. The bootstrap port leads to any broker, and so does the port of a broker that is down since the proxy started. If neither is the cause, check the clocks and the broker's keytab.";

  private final ConnectionState state;
  private final ClientInfo clientInfo;
  private final ConnectionPermit permit;

  private boolean started;
  private String requestedMechanism = "";
  private @Nullable SaslExchange exchange;
  private boolean failed;

  ClientAuthentication(ConnectionState state, ClientInfo clientInfo, ConnectionPermit permit) {
    this.state = state;
    this.clientInfo = clientInfo;
    this.permit = permit;
  }

  /** Called before a request of an unauthenticated client. May close the connection. */
  void beforeRequest() {
    boolean first = start();
    if (!failed && !state.requiresSasl()) {
      admit();
    } else if (first && !state.isClosing()) {
      permit.chargePort();
    }
  }

  /** Records the client's address and TLS session, and returns false if that was done before. */
  boolean start() {
    boolean first = !started;
    if (first) {
      started = true;
      permit.onAddressKnown();
      // A reload checks this session, so a renegotiated one must not name the principal.
      var verified = VerifiedSession.of(state.clientChannel());
      if (verified.isPresent()) {
        var chain = peerChain(verified.get().session());
        clientInfo.setIdentity(identity().withTls(chain, verified.get().sniHostName()));
        if (!chain.isEmpty()) {
          state.markShowedCertificate();
        }
      }
    }
    return first;
  }

  private static List<X509Certificate> peerChain(SSLSession session) {
    try {
      return Arrays.stream(session.getPeerCertificates()).map(X509Certificate.class::cast).toList();
    } catch (SSLPeerUnverifiedException _) {
      return List.of();
    }
  }

  /** Returns whether the broker has accepted a handshake, but not yet the login. */
  boolean isExchangeInProgress() {
    return exchange != null;
  }

  /**
   * Returns whether the client has begun no login, and would act under the proxy's certificate.
   * That the broker serves such a client proves nothing.
   */
  boolean isUnidentified() {
    return exchange == null && state.needsSaslToBorrowCertificate(state.context());
  }

  /** Returns whether the broker has rejected a login. It never accepts another one afterwards. */
  boolean hasFailed() {
    return failed;
  }

  /** Returns whether the client's latest handshake has asked for Kerberos. */
  boolean usesKerberos() {
    return requestedMechanism.equals(SaslConfigs.GSSAPI_MECHANISM);
  }

  /** Returns whether the complete request must be passed to {@link #onRequest}. */
  boolean observes(RequestHeaderParser header) {
    return header.apiKey() == ApiKeys.API_VERSIONS.id
        ? header.frameBytes() <= MAX_REQUEST_BYTES && identity().softwareName().isEmpty()
        : ApiRegistry.isAuthentication(header.apiKey());
  }

  /**
   * See {@link SetupStages#onRequest}. Closes the connection if the broker could accept a login
   * whose name the proxy cannot read.
   */
  boolean onRequest(ByteBuf frame) {
    int index = frame.readerIndex();
    short apiKey = frame.getShort(index + FrameValidator.LENGTH_BYTES);
    try {
      if (apiKey == ApiKeys.API_VERSIONS.id && identity().softwareName().isEmpty()) {
        int end = frame.writerIndex();
        clientInfo.setIdentity(
            identity()
                .withSoftware(
                    Optional.ofNullable(ClientIdentityParser.softwareName(frame, index, end)),
                    Optional.ofNullable(ClientIdentityParser.softwareVersion(frame, index, end))));
      } else if (apiKey == ApiKeys.SASL_HANDSHAKE.id) {
        requestedMechanism =
            SaslExchange.checkName(
                ((SaslHandshakeRequestData) DecodedRequest.decode(frame).body()).mechanism());
      } else if (apiKey == ApiKeys.SASL_AUTHENTICATE.id && exchange != null) {
        exchange.onToken(
            ((SaslAuthenticateRequestData) DecodedRequest.decode(frame).body()).authBytes());
      }
      return true;
    } catch (MalformedFrameException | IllegalArgumentException e) {
      state.close(DisconnectCause.BAD_REQUEST, e.getMessage());
      return false;
    }
  }

  /**
   * Observes the broker's response to a SASL request. May close the connection.
   *
   * @param frame the complete frame with its length prefix; neither modified nor released
   */
  void onResponse(short apiKey, short version, ByteBuf frame) {
    ApiMessage body;
    try {
      body = DecodedResponse.decode(apiKey, version, frame).body();
    } catch (MalformedFrameException _) {
      exchange = null; // The response proves nothing, and the client will reject it.
      return;
    }
    var current = exchange;
    // A listener without SASL, or without re-authentication, rejects the handshake and carries on.
    if (body instanceof SaslHandshakeResponseData response
        && response.errorCode() == Errors.NONE.code()) {
      exchange = new SaslExchange(requestedMechanism);
    } else if (body instanceof SaslHandshakeResponseData response
        && response.errorCode() == Errors.UNSUPPORTED_SASL_MECHANISM.code()) {
      setLoginError(Errors.UNSUPPORTED_SASL_MECHANISM);
    } else if (body instanceof SaslAuthenticateResponseData response && current != null) {
      if (response.errorCode() != Errors.NONE.code()) {
        if (usesKerberos()) {
          state.setLoginError(TICKET_REJECTED);
        } else {
          setLoginError(Errors.forCode(response.errorCode()));
        }
        onFailed();
      } else if (current.isCompletedBy(response.authBytes(), response.sessionLifetimeMs())) {
        onLogin(current.login());
      }
    }
  }

  private void setLoginError(Errors error) {
    state.setLoginError(
        "the broker rejected the login with %s. Check the client's SASL mechanism and credentials."
            .formatted(error.name()));
  }

  /** Called when the broker has served a request that needs authentication on this connection. */
  void onVerified() {
    if (exchange != null) {
      onLogin(exchange.unnamedLogin());
    } else if (!isUnidentified()) {
      admit();
    }
  }

  /** Called when the connection has moved to a listener that may have other requirements. */
  void onUpstreamChanged() {
    if (identity().sasl().isEmpty() && state.requiresSasl()) {
      state.setAuthenticated(false);
    }
  }

  private void onLogin(SaslLogin login) {
    exchange = null;
    clientInfo.setIdentity(identity().withSasl(Optional.of(login)));
    admit();
  }

  private void onFailed() {
    exchange = null;
    failed = true;
    clientInfo.setIdentity(identity().withSasl(Optional.empty()));
    state.setAuthenticated(false);
  }

  void admit() {
    if (LOG.isDebugEnabled()) {
      state
          .withLogKeys(LOG.atDebug())
          .addKeyValue("principal", identity().principal().orElse(""))
          .log("Admitted the client");
    }
    state.setAuthenticated(true);
    permit.onAuthenticated();
  }

  private ClientIdentity identity() {
    return clientInfo.identity();
  }
}
