package dev.sluice.connections;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.NetworkException;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.MetadataResponse;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class NodeConnectionsTest {

  /** The kernel accepts connections for a frozen process, as for this socket. */
  @ParameterizedTest
  @ValueSource(strings = {"PLAINTEXT", "SSL"})
  @Timeout(60)
  void shouldTimeOutIfNodeIsFrozen(String protocol) throws Exception {
    var config = Map.<String, Object>of("bootstrap.servers", "a:1", "security.protocol", protocol);
    try (var frozen = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
        var connections = new NodeConnections("test", config, 200)) {
      var node = new Node(1, frozen.getInetAddress().getHostAddress(), frozen.getLocalPort());
      var call = new NodeConnections.Call(node, MetadataRequest.Builder.allTopics());

      assertThatThrownBy(() -> connections.send(List.of(call), MetadataResponse.class))
          .isInstanceOf(NetworkException.class)
          .hasMessageStartingWith("node 1 at ");
    }
  }
}
