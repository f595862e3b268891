// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit;

import dev.sluice.audit.config.AuditConfig;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.MetadataResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.utils.Utils;

/**
 * Finds out why a plaintext client cannot use an address. Kafka clients retry every connection
 * failure and report only a timeout.
 */
final class ConnectivityCheck {

  /** A version that every broker from 2.8 on supports. */
  private static final short METADATA_VERSION = 9;

  private static final short API_VERSIONS_VERSION = 0;

  /** The first bytes of a TLS alert, read as a size, exceed this limit. */
  private static final int MAX_RESPONSE_BYTES = 1024 * 1024;

  private final String clientId;
  private final Duration timeout;

  /**
   * Creates a check.
   *
   * @param timeout the limit for each connection attempt and response
   */
  ConnectivityCheck(String clientId, Duration timeout) {
    this.clientId = clientId;
    this.timeout = timeout;
  }

  /**
   * Returns the problem, or empty if every broker responds through both addresses. Blocks. Skips
   * the audited address if its clients have their own settings, which may enable TLS or SASL.
   */
  Optional<String> findProblem(AuditConfig config) {
    if (config.directClientConfigs().containsKey(CommonClientConfigs.SECURITY_PROTOCOL_CONFIG)) {
      return Optional.empty();
    }
    try {
      if (!config.clientConfigs().isEmpty()
          || config.security().isPresent()
          || config.bootstrapServers().equals(config.directBootstrapServers())) {
        checkBrokers(config.directBootstrapServers());
        return Optional.empty();
      }
      List<Integer> advertised = checkBrokers(config.bootstrapServers());
      var missing = new ArrayList<>(checkBrokers(config.directBootstrapServers()));
      missing.removeAll(advertised);
      return missing.isEmpty()
          ? Optional.empty()
          : Optional.of(
              "Brokers %s are unreachable, because %s does not advertise them. Check the proxy's nodeIdRanges."
                  .formatted(missing, config.bootstrapServers()));
    } catch (IOException e) {
      return Optional.of(String.valueOf(e.getMessage()));
    }
  }

  /**
   * Connects to the brokers that the first usable bootstrap server names, and returns their IDs.
   */
  private List<Integer> checkBrokers(String bootstrapServers) throws IOException {
    var problems = new ArrayList<String>();
    for (String entry : bootstrapServers.split(",", -1)) {
      String address = entry.strip();
      Collection<Node> brokers;
      try {
        brokers = fetchBrokers(address);
      } catch (IOException e) {
        problems.add("Cannot use bootstrap server %s: %s.".formatted(address, e.getMessage()));
        continue;
      }
      connectToAll(address, brokers);
      return brokers.stream().map(Node::id).sorted().toList();
    }
    throw new IOException(String.join(" ", problems));
  }

  private Collection<Node> fetchBrokers(String address) throws IOException {
    String host = Utils.getHost(address);
    Integer port = Utils.getPort(address);
    if (host == null || port == null) {
      throw new IOException("the address must be HOST:PORT");
    }
    try (var socket = new Socket()) {
      connect(socket, host, port);
      var request =
          new MetadataRequest(new MetadataRequestData().setTopics(List.of()), METADATA_VERSION);
      var response =
          send(
              socket,
              request,
              "it closed the connection after ApiVersions, so it probably requires SASL authentication; pass the settings with --command-config, including security.protocol");
      return ((MetadataResponse) response).brokers();
    }
  }

  private void connectToAll(String bootstrapServer, Collection<Node> brokers) throws IOException {
    var problems = new ArrayList<String>();
    for (Node broker : brokers) {
      try (var socket = new Socket()) {
        connect(socket, broker.host(), broker.port());
      } catch (IOException e) {
        problems.add(
            "broker %d at %s:%d (%s)"
                .formatted(broker.id(), broker.host(), broker.port(), e.getMessage()));
      }
    }
    if (!problems.isEmpty()) {
      throw new IOException(
          "%s advertises brokers that are unreachable: %s. Check the advertised addresses and that their ports are open."
              .formatted(bootstrapServer, String.join(", ", problems)));
    }
  }

  /** Connects and sends ApiVersions, which needs no authentication. */
  private void connect(Socket socket, String host, int port) throws IOException {
    try {
      socket.connect(new InetSocketAddress(host, port), (int) timeout.toMillis());
    } catch (UnknownHostException e) {
      throw new IOException("the host name cannot be resolved", e);
    } catch (IOException | IllegalArgumentException e) {
      throw new IOException("the address is unreachable: " + e.getMessage(), e);
    }
    socket.setSoTimeout((int) timeout.toMillis());
    send(
        socket,
        new ApiVersionsRequest.Builder().build(API_VERSIONS_VERSION),
        "it closed the connection without a response; it may be a proxy that cannot reach Kafka, or require TLS or the PROXY protocol");
  }

  private AbstractResponse send(Socket socket, AbstractRequest request, String problemIfClosed)
      throws IOException {
    var header = new RequestHeader(request.apiKey(), request.version(), clientId, 0);
    byte[] body = Utils.toArray(request.serializeWithHeader(header));
    var frame = ByteBuffer.allocate(Integer.BYTES + body.length).putInt(body.length).put(body);
    try {
      socket.getOutputStream().write(frame.array());
      var in = new DataInputStream(socket.getInputStream());
      int size = in.readInt();
      if (size >= 0 && size <= MAX_RESPONSE_BYTES) {
        return AbstractResponse.parseResponse(ByteBuffer.wrap(in.readNBytes(size)), header);
      }
    } catch (SocketTimeoutException e) {
      throw new IOException("it did not respond within " + timeout.toSeconds() + "s", e);
    } catch (IOException e) {
      throw new IOException(problemIfClosed, e);
    } catch (RuntimeException e) {
      throw new IOException("its response is not valid in the Kafka protocol", e);
    }
    throw new IOException(
        "it is not a plaintext Kafka listener and may require TLS; pass the settings with --command-config, including security.protocol");
  }
}
