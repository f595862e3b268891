// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.upstream;

import dev.sluice.proxy.lifecycle.DurationFormat;
import dev.sluice.proxy.protocol.ApiRegistry;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.protocol.MalformedFrameException;
import dev.sluice.proxy.protocol.MessageCodec;
import dev.sluice.proxy.protocol.MetadataProbeCodec;
import dev.sluice.proxy.runtime.login.BrokerLogin;
import dev.sluice.proxy.runtime.login.JaasLogin;
import dev.sluice.proxy.runtime.net.NettyFutures;
import dev.sluice.proxy.runtime.net.UnexpectedErrors;
import dev.sluice.sasl.CredentialsUnavailableException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.socket.SocketChannel;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs in on one broker connection (KIP-152), or does so again (KIP-368), and then gives the
 * channel its {@link BrokerSession}. A failure's message names the login's file, and contains no
 * secret.
 *
 * <p>Not thread-safe; use only on the channel's event loop.
 */
public final class BrokerAuthenticator {

  /** The default request timeout of Kafka's clients. */
  static final Duration TIMEOUT = Duration.ofSeconds(30);

  private static final Logger LOG = LoggerFactory.getLogger(BrokerAuthenticator.class);

  /** The first version of SaslAuthenticate with the session's lifetime, from Kafka 2.2. */
  private static final short VERSION = 1;

  /** Even the shortest session must leave time for a request between two logins. */
  private static final long MIN_RENEWAL_MS = 100;

  /** Carries the SASL requests. */
  public interface RequestSender {
    /**
     * Sends a length-prefixed frame that needs no release.
     *
     * @return the response without its length prefix, on the event loop; it needs no release
     */
    CompletionStage<ByteBuf> send(ByteBuf request);
  }

  /** A login has failed. The message that callers get names the login's file. */
  public static class LoginFailedException extends IOException {
    private static final long serialVersionUID = 1L;

    LoginFailedException(String message) {
      super(message);
    }
  }

  /** The broker has responded with an error, so it has processed all earlier requests. */
  public static final class LoginRejectedException extends LoginFailedException {
    private static final long serialVersionUID = 1L;

    LoginRejectedException(String message) {
      super(message);
    }
  }

  /** The identity provider has issued no token or ticket, so the broker was not asked. */
  static final class ProviderFailedException extends LoginFailedException {
    private static final long serialVersionUID = 1L;

    ProviderFailedException(String message) {
      super(message);
    }
  }

  private final Channel channel;
  private final Endpoint broker;
  private final BrokerLogin login;
  private final RequestSender sender;
  private final Promise<Channel> result;

  /** Whether the next token is being made, which can need the identity provider. */
  private boolean awaitsProvider;

  BrokerAuthenticator(Channel channel, BrokerLogin login, RequestSender sender) {
    this.channel = channel;
    this.broker = BrokerRouteVerifier.of(channel).endpoint();
    this.login = login;
    this.sender = sender;
    this.result = channel.eventLoop().newPromise();
  }

  /** Sends a login's request on a new channel that nobody reads yet. */
  static CompletionStage<ByteBuf> exchange(Channel channel, ByteBuf request) {
    BrokerClient.Parser<ByteBuf> copyToHeap =
        response -> Unpooled.wrappedBuffer(ByteBufUtil.getBytes(response));
    return NettyFutures.toStage(BrokerClient.exchange(channel, _ -> request, copyToHeap, TIMEOUT));
  }

  Future<Channel> start() {
    if (login.sasl().isEmpty()) {
      succeed(0);
      return result;
    }
    NettyFutures.onTimeout(result, channel.eventLoop(), TIMEOUT, this::onTimeout);
    var sasl = login.sasl().get();
    send(
        new SaslHandshakeRequestData().setMechanism(sasl.mechanism()),
        new SaslHandshakeResponseData(),
        response -> {
          switch (Errors.forCode(response.errorCode())) {
            case NONE -> respond(sasl.start(broker.host()), new SaslAuthenticateResponseData());
            case UNSUPPORTED_SASL_MECHANISM ->
                fail(
                    new LoginRejectedException(
                        "sasl.mechanism must be one of " + response.mechanisms()));
            default -> fail(new LoginRejectedException("the listener does not expect SASL"));
          }
        });
    return result;
  }

  private void onTimeout() {
    var reason = " has not responded within " + DurationFormat.format(TIMEOUT);
    if (awaitsProvider) {
      fail(new CredentialsUnavailableException("it" + reason));
    } else {
      fail(new IOException("the broker" + reason));
    }
  }

  private void respond(JaasLogin.Conversation conversation, SaslAuthenticateResponseData last) {
    if (last.errorCode() != Errors.NONE.code()) {
      // A re-authentication fails with good credentials too, if it comes within a second of the
      // last one or has another principal (SaslServerAuthenticator.ReauthInfo, KafkaChannel).
      if (BrokerSession.of(channel) == null) {
        login.sasl().ifPresent(JaasLogin::onRejected);
      }
      var reason = Objects.requireNonNullElse(last.errorMessage(), "");
      fail(
          new LoginRejectedException(
              reason.isBlank() ? Errors.forCode(last.errorCode()).name() : reason));
      return;
    }
    awaitsProvider = login.sasl().orElseThrow().usesProvider();
    conversation
        .respond(last.authBytes())
        .thenAcceptAsync(token -> sendOrFinish(conversation, token, last), channel.eventLoop())
        .whenCompleteAsync((_, failure) -> failIfPresent(failure), channel.eventLoop());
  }

  /** Sends the next SASL token. If the mechanism has no more to send, the login has succeeded. */
  private void sendOrFinish(
      JaasLogin.Conversation conversation,
      Optional<byte[]> token,
      SaslAuthenticateResponseData last) {
    awaitsProvider = false;
    if (token.isEmpty()) {
      succeed(last.sessionLifetimeMs());
      return;
    }
    var request = new SaslAuthenticateRequestData().setAuthBytes(token.get());
    send(request, new SaslAuthenticateResponseData(), response -> respond(conversation, response));
  }

  /** Calls back at once, so that a rejection is known before the EOF that follows it. */
  private <T extends ApiMessage> void send(ApiMessage request, T response, Consumer<T> callback) {
    if (result.isDone()) {
      return;
    }
    var encoded = MetadataProbeCodec.encode(request, VERSION, "sluice-login", channel.alloc());
    var frame = Unpooled.wrappedBuffer(ByteBufUtil.getBytes(encoded));
    encoded.release();
    sender
        .send(frame)
        .thenAccept(bytes -> onResponse(bytes, response, callback))
        .whenComplete((_, failure) -> failIfPresent(failure));
  }

  private <T extends ApiMessage> void onResponse(ByteBuf bytes, T response, Consumer<T> callback) {
    try {
      short headerVersion = ApiRegistry.responseHeaderVersion(response.apiKey(), VERSION);
      var _ = MessageCodec.decodeResponse(bytes, headerVersion, response, VERSION);
      callback.accept(response);
    } catch (MalformedFrameException e) {
      fail(e);
    }
  }

  /**
   * A broker checks the expiry when it gets to a request, which may have queued behind others. The
   * second half of the lifetime is left for that.
   */
  private void succeed(long lifetimeMs) {
    if (result.isDone()) {
      return;
    }
    long renewalMs = Math.clamp(lifetimeMs / 2, MIN_RENEWAL_MS, Integer.MAX_VALUE);
    var renewAt =
        lifetimeMs == 0
            ? OptionalLong.empty()
            : OptionalLong.of(System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(renewalMs));
    channel.attr(BrokerSession.KEY).set(new BrokerSession(login, renewAt));
    login.onAccepted();
    LOG.atDebug()
        .addKeyValue("sessionLifetimeMs", lifetimeMs)
        .log("Logged in to {} with {}", broker, login.file());
    result.setSuccess(channel);
  }

  private void failIfPresent(@Nullable Throwable failure) {
    if (failure != null) {
      fail(failure);
    }
  }

  private void fail(Throwable cause) {
    // The provider's retries can outlast the connection that has waited for them.
    if (cause instanceof CredentialsUnavailableException
        || cause.getCause() instanceof CredentialsUnavailableException) {
      var message =
          "the identity provider has issued no token or ticket for the login in %s: %s"
              .formatted(login.file(), login.describe(cause));
      login.setError(Optional.of(message));
      result.tryFailure(new ProviderFailedException(message));
      return;
    }
    if (result.isDone()) {
      return;
    }
    UnexpectedErrors.logStackTrace(cause);
    boolean rejected = cause instanceof LoginRejectedException;
    var message =
        (rejected ? "%s rejected the login in %s: %s" : "cannot log in to %s with %s: %s")
            .formatted(broker, login.file(), login.describe(cause));
    // A connection that ends for another reason says nothing about the login.
    if (rejected || (channel.isActive() && !((SocketChannel) channel).isOutputShutdown())) {
      login.setError(Optional.of(message));
    }
    result.setFailure(
        rejected ? new LoginRejectedException(message) : new LoginFailedException(message));
  }
}
