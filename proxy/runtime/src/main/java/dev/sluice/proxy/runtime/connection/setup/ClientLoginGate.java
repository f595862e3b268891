// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.setup;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.sluice.proxy.filter.api.ClientIdentity;
import dev.sluice.proxy.protocol.ApiRegistry;
import dev.sluice.proxy.protocol.DecodedRequest;
import dev.sluice.proxy.protocol.DecodedResponse;
import dev.sluice.proxy.protocol.MalformedFrameException;
import dev.sluice.proxy.protocol.RequestHeaderParser;
import dev.sluice.proxy.runtime.config.ClientPrincipal;
import dev.sluice.proxy.runtime.config.IdentitySource;
import dev.sluice.proxy.runtime.connection.forward.ForwardingPath;
import dev.sluice.proxy.runtime.connection.forward.ReadController;
import dev.sluice.proxy.runtime.connection.state.ClientInfo;
import dev.sluice.proxy.runtime.connection.state.ConnectionState;
import dev.sluice.proxy.runtime.connection.state.SetupStages.Responder;
import dev.sluice.proxy.runtime.login.LoginScheduler;
import dev.sluice.proxy.runtime.login.SaslServerExchange;
import dev.sluice.proxy.runtime.login.SaslServerExchange.Outcome;
import dev.sluice.proxy.runtime.login.VerifiedClient;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import dev.sluice.proxy.runtime.net.UnexpectedErrors;
import io.netty.buffer.ByteBuf;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.message.RequestHeaderData;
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
 * Authenticates a client in place of the broker, if the target has {@code logins}. It replaces
 * {@link AuthenticationGate} with the same limits, but never admits a client because the broker
 * would.
 *
 * <pre>
 * Unidentified → Exchanging → Identified   SASL
 * Identified → Exchanging → Identified     re-authentication as the same client (KIP-368)
 * Unidentified → Identified                a certificate, or a gateway for anonymous clients
 * any → Rejected                           the connection closes after the response
 * </pre>
 *
 * <p>Only a wrong credential or mechanism, or a missing entry in {@code logins}, is reported to the
 * client, which treats that as fatal. Any other problem closes the connection, so that the client
 * retries.
 *
 * <p>Not thread-safe; use only on the connection's event loop.
 */
final class ClientLoginGate {

  private static final Logger LOG = LoggerFactory.getLogger(ClientLoginGate.class);

  /** The default of Kafka's {@code connection.failed.authentication.delay.ms}. */
  private static final long FAILURE_DELAY_MS = 100;

  private sealed interface Phase {
    record Unidentified() implements Phase {}

    record Exchanging(String mechanism, SaslServerExchange exchange) implements Phase {}

    record Identified(VerifiedClient client) implements Phase {}

    record Rejected() implements Phase {}
  }

  private record PendingRequest(RequestHeaderData header, Responder responder) {}

  private final ForwardingPath path;
  private final ConnectionState state;
  private final ClientInfo clientInfo;
  private final ClientAuthentication authentication;
  private final ConnectionPermit permit;
  private final RouteVerification route;
  private final BrokerLoginGate brokerLogin;
  private Phase phase = new Phase.Unidentified();
  private LoginScheduler.@Nullable Ticket ticket;

  ClientLoginGate(
      ForwardingPath path,
      ClientAuthentication authentication,
      ConnectionPermit permit,
      RouteVerification route) {
    this.path = path;
    this.state = path.state();
    this.clientInfo = path.clientInfo();
    this.authentication = authentication;
    this.permit = permit;
    this.route = route;
    this.brokerLogin = new BrokerLoginGate(path);
    clientInfo.markSaslTerminated();
  }

  /** See {@link SetupStages#tryPass}. */
  boolean tryPass(RequestHeaderParser header, boolean needsBroker) {
    if (phase instanceof Phase.Unidentified && authentication.start() && !state.isClosing()) {
      onFirstRequest();
    }
    if (state.isClosing()) {
      return false;
    }
    short apiKey = header.apiKey();
    boolean sasl = ApiRegistry.isAuthentication(apiKey);
    if (!sasl && phase instanceof Phase.Identified(var client)) {
      return isAllowed(client, apiKey)
          && (!needsBroker
              || (brokerLogin.tryPass() && route.tryPass(apiKey, header.apiVersion())));
    }
    if (!path.inFlight().isEmpty() || phase instanceof Phase.Rejected) {
      path.reads()
          .pause(ReadController.PauseReason.AWAITING_RESPONSES); // Resumed after each response.
      return false;
    }
    if (!sasl && (apiKey != ApiKeys.API_VERSIONS.id || phase instanceof Phase.Exchanging)) {
      state.close(
          DisconnectCause.UNAUTHENTICATED,
          "the client sent %s without authenticating. Check its security.protocol and SASL settings."
              .formatted(ApiRegistry.name(apiKey)));
      return false;
    }
    // An outage then shows before the login. KafkaJS gives up if it is disconnected during one.
    return AuthenticationGate.checkSize(state, apiKey, header.frameBytes())
        && (!needsBroker || path.broker().isReady());
  }

  private void onFirstRequest() {
    if (state.requiresSasl()) {
      permit.chargePort();
      return;
    }
    var client =
        new VerifiedClient.ByGateway(
            state.identitySource() == IdentitySource.CERTIFICATE
                ? ClientPrincipal.certificate(
                    clientInfo.identity().certificateSubject().orElseThrow())
                : ClientPrincipal.ANONYMOUS);
    if (tryAdmit(client)) {
      phase = new Phase.Identified(client);
    }
  }

  private boolean isAllowed(VerifiedClient client, short apiKey) {
    if (client instanceof VerifiedClient.ByToken token && remainingMs(token) <= 0) {
      state.close(
          DisconnectCause.UNAUTHENTICATED,
          "the token of %s has expired, and the client has not re-authenticated"
              .formatted(client.principal().name()));
    } else if (state.context().logins().withheldApis().contains(ApiKeys.forId(apiKey))) {
      state.close(
          DisconnectCause.BAD_REQUEST,
          ApiRegistry.name(apiKey)
              + " is not allowed while the proxy logs in for its clients. Send it to a broker directly.");
    }
    return !state.isClosing();
  }

  private long remainingMs(VerifiedClient.ByToken token) {
    return token.expiresAt().toEpochMilli() - state.context().proxy().clock().millis();
  }

  private boolean tryAdmit(VerifiedClient client) {
    clientInfo.setVerified(client);
    onGenerationChanged();
    state.owner().onClientVerified(); // A newer generation may have removed the client.
    if (!state.isClosing()) {
      state
          .withLogKeys(LOG.atDebug())
          .log(
              "Accepted {} with the login {}",
              client.principal(),
              clientInfo.identity().brokerLogin().orElseThrow());
      authentication.admit();
    }
    return !state.isClosing();
  }

  /** Gives the client its login in the connection's generation, or closes the connection. */
  void onGenerationChanged() {
    clientInfo
        .verified()
        .flatMap(state.context().logins()::findRefusal)
        .ifPresentOrElse(
            reason -> state.close(DisconnectCause.UNTRUSTED, reason), brokerLogin::update);
  }

  /** See {@link SetupStages#answer}. */
  void answer(ByteBuf frame, Responder responder) {
    DecodedRequest decoded;
    try {
      decoded = DecodedRequest.decode(frame);
    } catch (MalformedFrameException e) {
      state.close(DisconnectCause.BAD_REQUEST, e.getMessage());
      return;
    }
    var request = new PendingRequest(decoded.header(), responder);
    if (decoded.body() instanceof SaslHandshakeRequestData handshake
        && !(phase instanceof Phase.Exchanging)) {
      onHandshake(request, handshake.mechanism());
    } else if (decoded.body() instanceof SaslAuthenticateRequestData token
        && phase instanceof Phase.Exchanging(var mechanism, var exchange)) {
      exchange
          .evaluate(token.authBytes(), ticket())
          .thenAcceptAsync(outcome -> onOutcome(request, mechanism, outcome), state.eventLoop())
          .whenCompleteAsync(
              (_, failure) -> {
                if (failure != null) {
                  state.closer().onClientError(failure);
                }
              },
              state.eventLoop());
    } else {
      state.close(DisconnectCause.BAD_REQUEST, "the client's SASL requests are out of order");
    }
  }

  private LoginScheduler.Ticket ticket() {
    if (ticket == null) {
      var created =
          state
              .context()
              .loginScheduler()
              .newTicket(state.context().name(), state.remoteAddress().getAddress());
      state.clientChannel().closeFuture().addListener(_ -> created.cancel());
      ticket = created;
    }
    return ticket;
  }

  private void onHandshake(PendingRequest request, String mechanism) {
    var response = new SaslHandshakeResponseData();
    if (!state.requiresSasl()) {
      reject(
          request,
          response.setErrorCode(Errors.ILLEGAL_SASL_STATE.code()),
          state.gateway() + " does not use SASL. Check the client's security.protocol");
      return;
    }
    var logins = state.context().logins();
    response.setMechanisms(logins.mechanisms(state.gateway().config().tls().isPresent()));
    if (response.mechanisms().contains(mechanism)) {
      phase = new Phase.Exchanging(mechanism, logins.newExchange(mechanism));
      respond(request, response, () -> {});
    } else {
      var hint =
          mechanism.equals("PLAIN") ? "; PLAIN needs a usersFile and a gateway with TLS" : "";
      reject(
          request,
          response.setErrorCode(Errors.UNSUPPORTED_SASL_MECHANISM.code()),
          "the client's sasl.mechanism must be one of " + response.mechanisms() + hint);
    }
  }

  private void onOutcome(PendingRequest request, String mechanism, Outcome outcome) {
    if (state.isClosing()) {
      return;
    }
    switch (outcome) {
      case Outcome.Challenge(var token) -> respond(request, responseWith(token), () -> {});
      case Outcome.Accepted(var client, var token) ->
          onAccepted(request, mechanism, client, responseWith(token));
      case Outcome.Rejected(var reason) -> rejectCredential(request, mechanism, reason);
      case Outcome.Unavailable(var reason) -> state.close(DisconnectCause.UNAUTHENTICATED, reason);
    }
  }

  private static SaslAuthenticateResponseData responseWith(String token) {
    return new SaslAuthenticateResponseData().setAuthBytes(token.getBytes(UTF_8));
  }

  private void onAccepted(
      PendingRequest request,
      String mechanism,
      VerifiedClient client,
      SaslAuthenticateResponseData response) {
    var previous = clientInfo.verified().map(VerifiedClient::principal);
    if (previous.isPresent() && !previous.get().equals(client.principal())) {
      rejectCredential(
          request,
          mechanism,
          "%s re-authenticated as %s".formatted(previous.get(), client.principal()));
      return;
    }
    if (!state.context().logins().isMapped(client.principal())) {
      // The client has proved who it is, so it may learn the reason.
      var reason = client.principal() + " is not listed in logins";
      reject(request, authenticationFailure(reason + " in the proxy's configuration"), reason);
      return;
    }
    var login =
        new ClientIdentity.SaslLogin(
            mechanism, Optional.of(client.principal().name()), Optional.empty());
    clientInfo.setIdentity(clientInfo.identity().withSasl(Optional.of(login)));
    if (!tryAdmit(client)) {
      return;
    }
    Runnable complete =
        () -> {
          if (client instanceof VerifiedClient.ByToken token) {
            response.setSessionLifetimeMs(Math.max(1, remainingMs(token)));
          }
          respond(request, response, () -> phase = new Phase.Identified(client));
        };
    if (previous.isPresent() || !clientInfo.needsReroutingBeforeLogin()) {
      complete.run();
      return;
    }
    // The client may send acks=0 records at once, which a failure after its login would lose.
    brokerLogin
        .logIn()
        .addListener(
            _ ->
                state
                    .eventLoop()
                    .execute(
                        () -> {
                          if (!state.isClosing() && !route.maybeVerifyBeforeLogin(complete)) {
                            complete.run();
                          }
                        }));
  }

  /** The client learns nothing about the reason, such as whether the user exists. */
  private void rejectCredential(PendingRequest request, String mechanism, String reason) {
    reject(
        request,
        authenticationFailure("invalid credentials with SASL mechanism " + mechanism),
        reason);
  }

  private static SaslAuthenticateResponseData authenticationFailure(String detail) {
    return new SaslAuthenticateResponseData()
        .setErrorCode(Errors.SASL_AUTHENTICATION_FAILED.code())
        .setErrorMessage("Authentication failed: " + detail);
  }

  private void reject(PendingRequest request, ApiMessage response, String reason) {
    phase = new Phase.Rejected();
    state.setLoginError("rejected the login: " + reason);
    state
        .eventLoop()
        .schedule(
            UnexpectedErrors.guard(
                () ->
                    respond(
                        request,
                        response,
                        () -> state.close(DisconnectCause.AUTHENTICATION_FAILED, null))),
            FAILURE_DELAY_MS,
            TimeUnit.MILLISECONDS);
  }

  private void respond(PendingRequest request, ApiMessage body, Runnable afterwards) {
    if (state.isClosing()) {
      return;
    }
    var header = request.header();
    try {
      var frame =
          DecodedResponse.create(body.apiKey(), header.correlationId(), body)
              .encode(body.apiKey(), header.requestApiVersion(), state.clientChannel().alloc());
      request.responder().respond(frame, afterwards);
    } catch (MalformedFrameException | RuntimeException | OutOfMemoryError e) {
      state.closer().onClientError(e);
    }
  }
}
