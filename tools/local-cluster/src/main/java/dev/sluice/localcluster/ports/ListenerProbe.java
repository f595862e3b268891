package dev.sluice.localcluster.ports;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Optional;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.apache.kafka.common.requests.ApiVersionsResponse;
import org.apache.kafka.common.requests.RequestHeader;

/**
 * Checks a listener by sending ApiVersions, which needs no authentication. Uses a plain socket,
 * because a Kafka client would log a warning for every failed attempt.
 *
 * @see <a href="https://kafka.apache.org/protocol">Kafka protocol guide</a>
 */
public final class ListenerProbe {

  private static final int CONNECT_TIMEOUT_MS = (int) Duration.ofSeconds(1).toMillis();
  private static final int RESPONSE_TIMEOUT_MS = (int) Duration.ofMillis(500).toMillis();
  private static final int MAX_RESPONSE_BYTES = 64 * 1024;

  /** The first version that reports finalized features (KIP-584). */
  private static final short VERSION = 3;

  private static final RequestHeader HEADER =
      new RequestHeader(ApiKeys.API_VERSIONS, VERSION, "listener-probe", 1);

  private ListenerProbe() {}

  /** Returns whether the listener at {@code host:port} responds. */
  public static boolean isResponding(String address) {
    return request(address).isPresent();
  }

  /** Returns whether the node at {@code host:port} has loaded committed metadata records. */
  public static boolean hasCommittedMetadata(String address) {
    return request(address)
        .map(response -> (ApiVersionsResponse) AbstractResponse.parseResponse(response, HEADER))
        .filter(response -> response.data().finalizedFeaturesEpoch() >= 0)
        .isPresent();
  }

  /** Returns the response without its size prefix, or empty if there is none. */
  private static Optional<ByteBuffer> request(String address) {
    int colon = address.lastIndexOf(':');
    var socketAddress =
        new InetSocketAddress(
            address.substring(0, colon), Integer.parseInt(address.substring(colon + 1)));
    ByteBuffer request =
        new ApiVersionsRequest.Builder().build(VERSION).serializeWithHeader(HEADER);
    try (Socket socket = new Socket()) {
      socket.connect(socketAddress, CONNECT_TIMEOUT_MS);
      socket.setSoTimeout(RESPONSE_TIMEOUT_MS);
      DataOutputStream out = new DataOutputStream(socket.getOutputStream());
      byte[] requestBytes = new byte[request.remaining()];
      request.get(requestBytes);
      out.writeInt(requestBytes.length);
      out.write(requestBytes);
      out.flush();
      DataInputStream in = new DataInputStream(socket.getInputStream());
      int size = in.readInt();
      if (size < Integer.BYTES || size > MAX_RESPONSE_BYTES) {
        return Optional.empty();
      }
      byte[] response = new byte[size];
      in.readFully(response);
      return Optional.of(ByteBuffer.wrap(response))
          .filter(buffer -> buffer.getInt(0) == HEADER.correlationId());
    } catch (IOException _) {
      return Optional.empty();
    }
  }
}
