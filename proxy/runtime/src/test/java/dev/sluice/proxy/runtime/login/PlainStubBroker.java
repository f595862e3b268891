// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.login;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.sluice.proxy.protocol.DecodedRequest;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.protocol.MalformedFrameException;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestSocket;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * A broker that requires PLAIN, and answers other requests with the name of the connection's user.
 * Like Kafka, it disconnects after a failed login, and at a request before the login.
 */
final class PlainStubBroker implements AutoCloseable {

  final Map<String, String> passwords =
      new ConcurrentHashMap<>(
          Map.of("svc-a", "secret-a", "svc-b", "secret-b", "svc-c", "secret-c"));
  final Map<String, List<String>> readableTopics = new ConcurrentHashMap<>();

  /** Deleted topics are not listed, but Kafka still reports the permissions on their names. */
  final Set<String> deletedAfterListing = ConcurrentHashMap.newKeySet();

  private final Set<String> deletedTopics = ConcurrentHashMap.newKeySet();
  final List<Endpoint> peers = new CopyOnWriteArrayList<>();
  final Queue<String> tokens = new ConcurrentLinkedQueue<>();

  /** The correlation IDs of the Produce requests, which get no response. */
  final Queue<Integer> produced = new ConcurrentLinkedQueue<>();

  final Queue<ApiKeys> beforeLogin = new ConcurrentLinkedQueue<>();
  final AtomicInteger renewals = new AtomicInteger();
  final StubBroker stub = new StubBroker(this::serve, _ -> {});

  /** Each login waits for this, unless it is on a connection without ApiVersions. */
  volatile CompletableFuture<Boolean> clientLogins = CompletableFuture.completedFuture(true);

  volatile long lifetimeMs;
  volatile boolean refusesRenewal;

  private void serve(TestSocket socket) throws IOException {
    var user = "";
    boolean ofClient = false;
    for (var frame = socket.tryReadFrame(); frame.isPresent(); frame = socket.tryReadFrame()) {
      var header = ByteBuffer.wrap(frame.get());
      var api = ApiKeys.forId(header.getShort(4));
      short version = header.getShort(6);
      int id = header.getInt(8);
      if (api == ApiKeys.API_VERSIONS) {
        ofClient = true;
        socket.write(KafkaFrames.response(api, version, id, apiVersions()));
      } else if (api == ApiKeys.SASL_HANDSHAKE) {
        if (ofClient) {
          clientLogins.join();
        }
        renewals.addAndGet(user.isEmpty() ? 0 : 1);
        socket.write(KafkaFrames.response(api, version, id, new SaslHandshakeResponseData()));
      } else if (api == ApiKeys.SASL_AUTHENTICATE) {
        var fields = readToken(frame.get()).split("\0", -1);
        var response = new SaslAuthenticateResponseData().setSessionLifetimeMs(lifetimeMs);
        if (!fields[2].equals(passwords.get(fields[1])) || (refusesRenewal && !user.isEmpty())) {
          response
              .setErrorCode(Errors.SASL_AUTHENTICATION_FAILED.code())
              .setErrorMessage("Bad password " + fields[2]);
          socket.write(KafkaFrames.response(api, version, id, response));
          return;
        }
        user = fields[1];
        socket.write(KafkaFrames.response(api, version, id, response));
      } else if (user.isEmpty()) {
        beforeLogin.add(api);
        return;
      } else if (api == ApiKeys.METADATA) {
        var metadata = metadata(user, version >= 8);
        var named = ((MetadataRequestData) decode(frame.get())).topics();
        if (named == null) {
          metadata.topics().removeIf(topic -> deletedTopics.contains(topic.name()));
          deletedTopics.addAll(deletedAfterListing);
        }
        socket.write(KafkaFrames.response(api, version, id, metadata));
      } else if (api == ApiKeys.LIST_GROUPS) {
        socket.write(KafkaFrames.response(api, version, id, new ListGroupsResponseData()));
      } else if (api == ApiKeys.PRODUCE) {
        produced.add(id);
      } else {
        socket.write(
            ByteBuffer.allocate(8 + user.length())
                .putInt(4 + user.length())
                .putInt(id)
                .put(user.getBytes(UTF_8))
                .array());
      }
    }
  }

  private String readToken(byte[] frame) throws IOException {
    var token = new String(((SaslAuthenticateRequestData) decode(frame)).authBytes(), UTF_8);
    tokens.add(token);
    return token;
  }

  private static ApiMessage decode(byte[] frame) throws IOException {
    try {
      return DecodedRequest.decode(Unpooled.wrappedBuffer(frame)).body();
    } catch (MalformedFrameException e) {
      throw new IOException(e);
    }
  }

  private static ApiVersionsResponseData apiVersions() {
    var response = new ApiVersionsResponseData();
    for (var api :
        List.of(
            ApiKeys.HEARTBEAT,
            ApiKeys.CREATE_DELEGATION_TOKEN,
            ApiKeys.ALTER_USER_SCRAM_CREDENTIALS)) {
      response
          .apiKeys()
          .add(
              new ApiVersionsResponseData.ApiVersion()
                  .setApiKey(api.id)
                  .setMaxVersion(api.latestVersion()));
    }
    return response;
  }

  private MetadataResponseData metadata(String user, boolean reportsOperations) {
    var response = new MetadataResponseData().setClusterId("cluster");
    for (var topic : readableTopics.getOrDefault(user, List.of())) {
      response
          .topics()
          .add(
              new MetadataResponseData.MetadataResponseTopic()
                  .setName(topic)
                  .setTopicAuthorizedOperations(
                      reportsOperations ? 1 << AclOperation.READ.code() : Integer.MIN_VALUE));
    }
    for (var broker : peers.isEmpty() ? List.of(stub.endpoint()) : peers) {
      response
          .brokers()
          .add(
              new MetadataResponseData.MetadataResponseBroker()
                  .setNodeId(response.brokers().size() + 1)
                  .setHost(broker.host())
                  .setPort(broker.port()));
    }
    return response;
  }

  @Override
  public void close() throws IOException {
    stub.close();
  }
}
