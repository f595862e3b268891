// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.check;

import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import javax.net.ServerSocketFactory;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeClusterResponseData.DescribeClusterBroker;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.ApiVersionsResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.utils.Utils;

/** A listener of node 1 in the cluster "c", which offers PLAIN and records every login. */
final class StubListener implements AutoCloseable {
  private final ServerSocket socket;
  private final List<String> logins = new CopyOnWriteArrayList<>();
  private volatile int registeredPort;

  StubListener(ServerSocketFactory sockets) throws IOException {
    this.socket = sockets.createServerSocket(0, 0, InetAddress.getByName("localhost"));
    this.registeredPort = socket.getLocalPort();
    Thread.startVirtualThread(this::accept);
  }

  /** Sets the port that clients are told to use for node 1. */
  void register(int port) {
    registeredPort = port;
  }

  int port() {
    return socket.getLocalPort();
  }

  List<String> logins() {
    return logins;
  }

  private void accept() {
    try {
      while (true) {
        Socket connection = socket.accept();
        Thread.startVirtualThread(() -> serve(connection));
      }
    } catch (IOException _) {
      // The listener was closed.
    }
  }

  private void serve(Socket connection) {
    try (connection) {
      connection.setTcpNoDelay(true);
      var in = new DataInputStream(connection.getInputStream());
      var out = new DataOutputStream(new BufferedOutputStream(connection.getOutputStream()));
      while (true) {
        ByteBuffer bytes = ByteBuffer.wrap(in.readNBytes(in.readInt()));
        RequestHeader header = RequestHeader.parse(bytes);
        AbstractRequest request =
            AbstractRequest.parseRequest(
                    header.apiKey(), header.apiVersion(), new ByteBufferAccessor(bytes))
                .request;
        ByteBuffer response =
            RequestUtils.serialize(
                header.toResponseHeader().data(),
                header.apiKey().responseHeaderVersion(header.apiVersion()),
                respond(request.data()),
                header.apiVersion());
        out.writeInt(response.remaining());
        out.write(Utils.toArray(response));
        out.flush();
      }
    } catch (IOException _) {
      // The client disconnected.
    }
  }

  private ApiMessage respond(ApiMessage request) {
    return switch (request) {
      case ApiVersionsRequestData _ -> {
        var response = new ApiVersionsResponseData();
        Stream.of(
                ApiKeys.API_VERSIONS,
                ApiKeys.SASL_HANDSHAKE,
                ApiKeys.SASL_AUTHENTICATE,
                ApiKeys.DESCRIBE_CLUSTER,
                ApiKeys.DESCRIBE_CONFIGS)
            .map(ApiVersionsResponse::toApiVersion)
            .forEach(response.apiKeys()::add);
        yield response;
      }
      case SaslHandshakeRequestData _ ->
          new SaslHandshakeResponseData().setMechanisms(List.of("PLAIN"));
      case SaslAuthenticateRequestData login -> {
        logins.add(new String(login.authBytes(), StandardCharsets.UTF_8));
        yield new SaslAuthenticateResponseData();
      }
      case DescribeClusterRequestData _ -> {
        var response = new DescribeClusterResponseData().setClusterId("c");
        var broker = new DescribeClusterBroker().setBrokerId(1).setHost("localhost");
        response.brokers().add(broker.setPort(registeredPort));
        yield response;
      }
      case DescribeConfigsRequestData describe -> {
        Errors error =
            describe.resources().getFirst().resourceName().equals("1")
                ? Errors.NONE
                : Errors.INVALID_REQUEST;
        yield new DescribeConfigsResponseData()
            .setResults(
                List.of(
                    new DescribeConfigsResponseData.DescribeConfigsResult()
                        .setErrorCode(error.code())));
      }
      default -> throw new IllegalStateException("Unexpected request " + request.apiKey());
    };
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
