package dev.sluice.proxy.upstream;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.sluice.protocol.ApiRegistry;
import dev.sluice.protocol.MessageCodec;
import dev.sluice.protocol.MetadataProbeCodec;
import dev.sluice.proxy.login.ScramVerifier;
import dev.sluice.proxy.net.NettyFutures;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.util.Base64;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * Asks a broker what clients can expect from it. Each probe has its own connection. Thread-safe.
 */
public final class AccessProbes {
  private AccessProbes() {}

  /**
   * Returns whether a broker has a verifier's salt for the user. It shows the salt before it asks
   * for a proof (RFC 5802), and gets a new one with each password.
   */
  public static Future<Boolean> hasSameSalt(
      UpstreamCluster upstream, String user, ScramVerifier verifier, EventLoop loop) {
    var handshake = new SaslHandshakeRequestData().setMechanism(verifier.mechanism());
    var token =
        "n,,n=%s,r=%s".formatted(user.replace("=", "=3D").replace(",", "=2C"), UUID.randomUUID());
    var first = new SaslAuthenticateRequestData().setAuthBytes(token.getBytes(UTF_8));
    var salt = ",s=" + Base64.getEncoder().encodeToString(verifier.salt()) + ",";
    var challenge =
        NettyFutures.then(
            upstream.connect(OptionalInt.empty(), Optional.empty(), loop),
            loop,
            channel ->
                NettyFutures.then(
                        send(channel, handshake, (short) 1, new SaslHandshakeResponseData()),
                        loop,
                        _ -> send(channel, first, (short) 0, new SaslAuthenticateResponseData()))
                    .addListener(_ -> channel.close()));
    return NettyFutures.then(
        challenge,
        loop,
        response ->
            response.errorCode() == Errors.NONE.code()
                ? loop.newSucceededFuture(new String(response.authBytes(), UTF_8).contains(salt))
                : loop.newFailedFuture(
                    new IOException(Errors.forCode(response.errorCode()).name())));
  }

  static <T extends ApiMessage> Future<T> send(
      Channel channel, ApiMessage request, short version, T response) {
    return send(channel, "sluice-login", request, version, response);
  }

  static <T extends ApiMessage> Future<T> send(
      Channel channel, String clientId, ApiMessage request, short version, T response) {
    return BrokerClient.exchange(
        channel,
        allocator -> MetadataProbeCodec.encode(request, version, clientId, allocator),
        frame -> {
          var _ =
              MessageCodec.decodeResponse(
                  frame,
                  ApiRegistry.responseHeaderVersion(request.apiKey(), version),
                  response,
                  version);
          return response;
        },
        BrokerAuthenticator.TIMEOUT);
  }
}
