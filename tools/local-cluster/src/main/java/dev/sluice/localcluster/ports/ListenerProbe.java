// SPDX-License-Identifier: Apache-2.0
package dev.sluice.localcluster.ports;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.Optional;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.requests.ApiVersionsRequest;

/**
 * Checks a listener by sending ApiVersions, which needs no authentication. Uses a plain socket,
 * because a Kafka client would log a warning for every failed attempt.
 *
 * @see <a href="https://kafka.apache.org/protocol">Kafka protocol guide</a>
 */
public final class ListenerProbe {

  private static final int CONNECT_TIMEOUT_MS = (int) Duration.ofSeconds(1).toMillis();
  private static final int RESPONSE_TIMEOUT_MS = (int) Duration.ofMillis(500).toMillis();

  /** The first version that reports finalized features (KIP-584). */
  private static final short VERSION = 3;

  private ListenerProbe() {}

  /** Returns whether the listener at {@code host:port} responds. */
  public static boolean isResponding(String address) {
    return request(address).isPresent();
  }

  /** Returns whether the node at {@code host:port} has loaded committed metadata records. */
  public static boolean hasCommittedMetadata(String address) {
    return request(address).filter(response -> response.finalizedFeaturesEpoch() >= 0).isPresent();
  }

  /** Returns the response, or empty if there is none. */
  private static Optional<ApiVersionsResponseData> request(String address) {
    int colon = address.lastIndexOf(':');
    var socketAddress =
        new InetSocketAddress(
            address.substring(0, colon), Integer.parseInt(address.substring(colon + 1)));
    var request = new ApiVersionsRequest.Builder().build(VERSION).data();
    try (Socket socket = new Socket()) {
      socket.connect(socketAddress, CONNECT_TIMEOUT_MS);
      socket.setSoTimeout(RESPONSE_TIMEOUT_MS);
      return Optional.of(
          (ApiVersionsResponseData) KafkaSockets.exchange(socket, request, VERSION, 1));
    } catch (IOException _) {
      return Optional.empty();
    }
  }
}
