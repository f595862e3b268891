// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.partition;

import dev.sluice.roller.runtime.client.NodeConnection;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.requests.DescribeConfigsRequest;
import org.apache.kafka.common.requests.DescribeConfigsResponse;

/**
 * Asks every broker for the {@code min.insync.replicas} that it applies to topics without a value
 * of their own.
 *
 * <p>Each broker describes such a topic with its own default (ConfigHelper.describeConfigs), and
 * the Admin client would ask only one broker. Describing such a topic needs no ACL on the cluster,
 * unlike describing the broker.
 */
final class MinIsrProbe {
  static final String MIN_ISR_CONFIG = "min.insync.replicas";

  private MinIsrProbe() {}

  /**
   * Returns the distinct values of the brokers.
   *
   * @param topic has no value of its own
   * @throws ExecutionException if any broker does not answer, because its value may be the highest
   */
  static Set<Integer> describe(
      String topic, Collection<Node> brokers, Map<String, Object> clientConfig, int timeoutMs)
      throws ExecutionException, InterruptedException {
    var executor = Executors.newVirtualThreadPerTaskExecutor();
    try {
      var responses =
          brokers.stream()
              .map(broker -> executor.submit(() -> ask(broker, topic, clientConfig, timeoutMs)))
              .toList();
      Set<Integer> values = new TreeSet<>();
      for (var response : responses) {
        values.add(response.get());
      }
      return values;
    } finally {
      executor.shutdownNow();
    }
  }

  private static int ask(Node broker, String topic, Map<String, Object> clientConfig, int timeoutMs)
      throws IOException {
    var resource =
        new DescribeConfigsResource()
            .setResourceType(ConfigResource.Type.TOPIC.id())
            .setResourceName(topic)
            .setConfigurationKeys(List.of(MIN_ISR_CONFIG));
    var request =
        new DescribeConfigsRequest.Builder(
            new DescribeConfigsRequestData().setResources(List.of(resource)));
    Optional<DescribeConfigsResponse> response =
        NodeConnection.exchange(
            broker,
            clientConfig,
            timeoutMs,
            connection -> connection.send(request, DescribeConfigsResponse.class));
    if (response.isPresent()) {
      for (var result : response.get().data().results()) {
        for (var config : result.configs()) {
          if (config.name().equals(MIN_ISR_CONFIG)) {
            return Integer.parseInt(config.value());
          }
        }
      }
    }
    throw new IOException(
        "broker %d did not report the min ISR of topic %s".formatted(broker.id(), topic));
  }
}
