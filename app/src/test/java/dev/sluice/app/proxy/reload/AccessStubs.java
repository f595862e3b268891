package dev.sluice.app.proxy.reload;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpServer;
import dev.sluice.localcluster.ports.FreePorts;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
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
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;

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

  private final List<ServerSocket> brokers = new ArrayList<>();
  private final HttpServer provider;

  AccessStubs() throws IOException {
    for (int i = 0; i < CLUSTERS; i++) {
      var broker = new ServerSocket(FreePorts.allocate(), 100, InetAddress.getLoopbackAddress());
      var clusterId = clusterId(i);
      brokers.add(broker);
      Thread.ofVirtual().start(() -> accept(broker, clusterId));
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
    return brokers.get(cluster).getLocalPort();
  }

  int providerPort() {
    return provider.getAddress().getPort();
  }

  private void accept(ServerSocket broker, String clusterId) {
    try {
      while (true) {
        var socket = broker.accept();
        Thread.ofVirtual().start(() -> serve(socket, clusterId));
      }
    } catch (IOException _) {
      // The stubs are closed.
    }
  }

  /** Like Kafka, disconnects after a failed login, and at a request before the login. */
  private void serve(Socket socket, String clusterId) {
    try (socket) {
      var in = new DataInputStream(socket.getInputStream());
      var user = "";
      while (true) {
        var frame = ByteBuffer.wrap(in.readNBytes(in.readInt()));
        var header = RequestHeader.parse(frame);
        var request =
            AbstractRequest.parseRequest(
                    header.apiKey(), header.apiVersion(), new ByteBufferAccessor(frame))
                .request
                .data();
        var response = header.apiKey().messageType.newResponse();
        if (request instanceof SaslAuthenticateRequestData login) {
          var fields = new String(login.authBytes(), UTF_8).split("\0", -1);
          if (!fields[2].equals(PASSWORD) || revokedUsers.contains(fields[1])) {
            respond(
                socket,
                header,
                new SaslAuthenticateResponseData()
                    .setErrorCode(Errors.SASL_AUTHENTICATION_FAILED.code()));
            return;
          }
          user = fields[1];
        } else if (user.isEmpty()
            && header.apiKey() != ApiKeys.API_VERSIONS
            && header.apiKey() != ApiKeys.SASL_HANDSHAKE) {
          return;
        } else if (request instanceof DescribeGroupsRequestData describe) {
          response = describe(describe.groups().getFirst(), user, clusterId);
        } else if (request instanceof MetadataRequestData) {
          response = metadata(socket.getLocalPort(), clusterId);
        }
        respond(socket, header, response);
      }
    } catch (IOException _) {
      // The proxy has closed the connection.
    }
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

  private static void respond(Socket socket, RequestHeader request, ApiMessage body)
      throws IOException {
    var header = request.toResponseHeader();
    write(
        socket,
        RequestUtils.serialize(header.data(), header.headerVersion(), body, request.apiVersion()));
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
