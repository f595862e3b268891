// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.reload;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpServer;
import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.runtime.SaslStubScript;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestSocket;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Signature;
import java.security.interfaces.RSAPublicKey;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.requests.RequestHeader;

/**
 * Kafka clusters with one broker each, and an identity provider. A broker requires PLAIN, and
 * answers DescribeGroups with the user, the group and the cluster that the request has reached.
 */
final class AccessStubs implements AutoCloseable {

  static final String PASSWORD = "right";
  static final String TOKEN_SUBJECT = "reports";
  static final int CLUSTERS = 2;

  private static final KeyPair KEY = newKey();
  static final String TOKEN = sign();

  /** The users whom the brokers reject although their password is right. */
  final Set<String> revokedUsers = ConcurrentHashMap.newKeySet();

  volatile boolean providerDown;

  private final List<StubBroker> brokers = new ArrayList<>();
  private final HttpServer provider;

  AccessStubs() throws IOException {
    for (int i = 0; i < CLUSTERS; i++) {
      var clusterId = clusterId(i);
      SaslStubScript.Handler handler =
          (client, token, header, body) ->
              SaslStubScript.respond(
                  client, header, answer(client, token, header, body, clusterId));
      brokers.add(new StubBroker(new SaslStubScript(this::accepts, handler), _ -> {}));
    }
    provider =
        HttpServer.create(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), FreePorts.allocate()), 0);
    provider.createContext(
        "/",
        exchange -> {
          try (exchange) {
            exchange.sendResponseHeaders(providerDown ? 503 : 200, 0);
            exchange.getResponseBody().write(keySet().getBytes(UTF_8));
          }
        });
    provider.start();
  }

  static String clusterId(int cluster) {
    return "cluster-" + cluster;
  }

  int brokerPort(int cluster) {
    return brokers.get(cluster).endpoint().port();
  }

  int providerPort() {
    return provider.getAddress().getPort();
  }

  private boolean accepts(String token) {
    return token.endsWith("\0" + PASSWORD) && !revokedUsers.contains(userOf(token));
  }

  private static String userOf(String token) {
    return token.split("\0", -1)[1];
  }

  private static ApiMessage answer(
      TestSocket client, String token, RequestHeader header, ByteBuffer body, String clusterId) {
    if (header.apiKey() == ApiKeys.DESCRIBE_GROUPS) {
      var request =
          new DescribeGroupsRequestData(new ByteBufferAccessor(body), header.apiVersion());
      return describe(request.groups().getFirst(), userOf(token), clusterId);
    }
    if (header.apiKey() == ApiKeys.METADATA) {
      return metadata(client.socket().getLocalPort(), clusterId);
    }
    return header.apiKey().messageType.newResponse();
  }

  private static ApiMessage describe(String group, String user, String clusterId) {
    return new DescribeGroupsResponseData()
        .setGroups(
            List.of(
                new DescribeGroupsResponseData.DescribedGroup()
                    .setGroupId(group)
                    .setProtocolType(String.join(" ", user, group, clusterId))));
  }

  private static ApiMessage metadata(int port, String clusterId) {
    var response = new MetadataResponseData().setClusterId(clusterId);
    response
        .brokers()
        .add(new MetadataResponseData.MetadataResponseBroker().setHost("127.0.0.1").setPort(port));
    return response;
  }

  static void write(Socket socket, ByteBuffer message) throws IOException {
    var frame = ByteBuffer.allocate(Integer.BYTES + message.remaining());
    socket.getOutputStream().write(frame.putInt(message.remaining()).put(message).array());
  }

  private static KeyPair newKey() {
    try {
      var generator = KeyPairGenerator.getInstance("RSA");
      generator.initialize(2048);
      return generator.generateKeyPair();
    } catch (GeneralSecurityException e) {
      throw new AssertionError(e);
    }
  }

  private static String keySet() {
    var key = (RSAPublicKey) KEY.getPublic();
    return "{\"keys\":[{\"kty\":\"RSA\",\"n\":\"%s\",\"e\":\"%s\"}]}"
        .formatted(
            encode(key.getModulus().toByteArray()), encode(key.getPublicExponent().toByteArray()));
  }

  private static String sign() {
    var claims =
        "{\"iss\":\"idp\",\"aud\":\"kafka\",\"sub\":\"%s\",\"exp\":%d}"
            .formatted(TOKEN_SUBJECT, Instant.now().plus(Duration.ofDays(1)).getEpochSecond());
    var content =
        encode("{\"alg\":\"RS256\"}".getBytes(UTF_8)) + "." + encode(claims.getBytes(UTF_8));
    try {
      var signature = Signature.getInstance("SHA256withRSA");
      signature.initSign(KEY.getPrivate());
      signature.update(content.getBytes(UTF_8));
      return content + "." + encode(signature.sign());
    } catch (GeneralSecurityException e) {
      throw new AssertionError(e);
    }
  }

  private static String encode(byte[] bytes) {
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }

  @Override
  public void close() throws IOException {
    provider.stop(0);
    for (var broker : brokers) {
      broker.close();
    }
  }
}
