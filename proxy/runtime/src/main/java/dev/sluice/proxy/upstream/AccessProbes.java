package dev.sluice.proxy.upstream;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.sluice.protocol.ApiRegistry;
import dev.sluice.protocol.MessageCodec;
import dev.sluice.protocol.MetadataProbeCodec;
import dev.sluice.proxy.login.BrokerLogin;
import dev.sluice.proxy.login.ScramVerifier;
import dev.sluice.proxy.net.NettyFutures;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.UUID;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Utils;

/**
 * Asks a broker what clients can expect from it. Each probe has its own connection. Thread-safe.
 */
public final class AccessProbes {
  /** The first version of Metadata with authorized operations (KIP-430). */
  private static final short METADATA_VERSION = 8;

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

  /**
   * Counts the topics on which a login may perform each {@link AclOperation}. Those for which the
   * broker does not say count as {@code UNKNOWN}. The topics need not exist, and are not created.
   */
  public static Future<Map<String, Integer>> countOperations(
      UpstreamCluster upstream, BrokerLogin login, List<String> topics, EventLoop loop) {
    var request =
        new MetadataRequestData()
            .setAllowAutoTopicCreation(false)
            .setIncludeTopicAuthorizedOperations(true);
    topics.forEach(
        name -> request.topics().add(new MetadataRequestData.MetadataRequestTopic().setName(name)));
    var connection = upstream.connect(OptionalInt.empty(), Optional.of(login), loop);
    var response =
        NettyFutures.then(
            upstream.logIn(connection, login, loop),
            loop,
            channel ->
                send(channel, request, METADATA_VERSION, new MetadataResponseData())
                    .addListener(_ -> channel.close()));
    return NettyFutures.map(response, loop, AccessProbes::count);
  }

  private static Map<String, Integer> count(MetadataResponseData response) {
    var counts = new TreeMap<String, Integer>();
    for (var topic : response.topics()) {
      if (topic.errorCode() != Errors.TOPIC_AUTHORIZATION_FAILED.code()) {
        // The field's default has only bit 31 set, which is no known operation.
        Utils.from32BitField(topic.topicAuthorizedOperations())
            .forEach(code -> counts.merge(AclOperation.fromCode(code).name(), 1, Integer::sum));
      }
    }
    return counts;
  }

  private static <T extends ApiMessage> Future<T> send(
      Channel channel, ApiMessage request, short version, T response) {
    return BrokerClient.exchange(
        channel,
        allocator -> MetadataProbeCodec.encode(request, version, "sluice-login", allocator),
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
