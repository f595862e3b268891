// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.runtime.observe.partition.SyntheticClusterServer;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class NodeConnectionTest {

  @Test
  void shouldSendAgainAfterThrottledResponse() throws Exception {
    var partitions = List.of(new TopicPartition(SyntheticClusterServer.topicName(0), 0));
    try (var server = new SyntheticClusterServer(1, 1)) {
      server.throttleMs = 300;
      var node = new Node(1, Utils.getHost(server.address()), Utils.getPort(server.address()));

      var offsets =
          NodeConnection.exchange(
              node,
              Map.of("bootstrap.servers", server.address()),
              60_000,
              connection -> {
                var _ = EndOffsets.logEnds(connection, partitions);
                return EndOffsets.highWatermarks(connection, partitions);
              });

      assertThat(offsets.orElseThrow()).containsOnlyKeys(partitions);
    }
  }

  /** The kernel accepts connections for a frozen process, as for this socket. */
  @ParameterizedTest
  @ValueSource(strings = {"PLAINTEXT", "SSL"})
  @Timeout(60)
  void shouldTimeOutIfNodeIsFrozen(String protocol) throws Exception {
    var config = Map.<String, Object>of("bootstrap.servers", "a:1", "security.protocol", protocol);
    try (var frozen = new ServerSocket(0, 0, InetAddress.getLoopbackAddress())) {
      var node = new Node(1, frozen.getInetAddress().getHostAddress(), frozen.getLocalPort());

      assertThat(NodeConnection.exchange(node, config, 200, _ -> "connected")).isEmpty();
    }
  }
}
