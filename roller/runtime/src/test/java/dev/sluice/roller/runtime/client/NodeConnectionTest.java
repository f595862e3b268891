// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.Map;
import org.apache.kafka.common.Node;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class NodeConnectionTest {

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
