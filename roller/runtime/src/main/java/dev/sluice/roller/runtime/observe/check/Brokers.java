// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.check;

import dev.sluice.roller.runtime.client.NodeConnection;
import dev.sluice.roller.runtime.client.NodeConnection.Exchange;
import dev.sluice.roller.runtime.client.ParallelProbeRunner;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.MetadataResponse;

/**
 * Sends requests to the brokers that one observation found registered. Thread-safe.
 *
 * @param timeout applies separately to connecting and to each request
 */
record Brokers(Map<Integer, Node> nodes, Map<String, Object> clientConfig, Duration timeout) {

  /** Runs the requests on a new connection. */
  <T> T ask(int brokerId, Exchange<T> exchange) throws IOException {
    try {
      return NodeConnection.exchange(
              node(brokerId), clientConfig, (int) timeout.toMillis(), exchange)
          .orElseThrow(() -> new IOException("broker " + brokerId + " does not respond"));
    } catch (KafkaException e) {
      throw new IOException("broker " + brokerId + ": " + ParallelProbeRunner.errorMessage(e), e);
    }
  }

  Node node(int brokerId) throws IOException {
    Node node = nodes.get(brokerId);
    if (node == null || node.isEmpty()) {
      throw new IOException("broker " + brokerId + " is not registered");
    }
    return node;
  }

  /**
   * Returns one broker's view of the topics and of the unfenced brokers. Creates no topic
   * (KafkaApis.getTopicMetadata).
   */
  static MetadataResponseData metadata(NodeConnection connection, Collection<String> topics)
      throws IOException {
    return connection
        .send(new MetadataRequest.Builder(List.copyOf(topics), false), MetadataResponse.class)
        .data();
  }
}
