// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.snapshot.ConnectionFailure;
import dev.sluice.roller.planner.snapshot.ConnectionFailure.Kind;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.Node;
import org.junit.jupiter.api.Test;

class ConnectionProbeTest {

  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
  private static final Duration PATIENT = Duration.ofMinutes(1);

  private final Map<String, Object> config = new HashMap<>();

  @Test
  void shouldReportPortWithoutListenerAsUnreachable() throws IOException {
    try (var reserved = new Socket()) {
      reserved.bind(new InetSocketAddress(LOOPBACK, 0));

      assertThat(probe(reserved.getLocalPort(), PATIENT).kind()).isEqualTo(Kind.UNREACHABLE);
    }
  }

  @Test
  void shouldReportSilentListenerAsNotResponding() throws IOException {
    try (var silent = new ServerSocket(0, 0, LOOPBACK)) {
      assertThat(probe(silent.getLocalPort(), Duration.ofMillis(500)).kind())
          .isEqualTo(Kind.NO_RESPONSE);
    }
  }

  @Test
  void shouldReportClosedConnectionAsFailedLogin() throws IOException {
    try (var server = new ServerSocket(0, 0, LOOPBACK)) {
      Thread.startVirtualThread(() -> closeEveryConnection(server));

      assertThat(probe(server.getLocalPort(), PATIENT).kind()).isEqualTo(Kind.LOGIN);
    }
  }

  @Test
  void shouldReportUnusableCredentialsWithoutQuotingThem() throws IOException {
    config.put("security.protocol", "SASL_PLAINTEXT");
    config.put("sasl.mechanism", "PLAIN");
    config.put("sasl.jaas.config", "Module required password s3cret");
    try (var server = new ServerSocket(0, 0, LOOPBACK)) {
      ConnectionFailure failure = probe(server.getLocalPort(), PATIENT);

      assertThat(failure.kind()).isEqualTo(Kind.LOGIN);
      assertThat(failure.detail()).contains("sasl.jaas.config").doesNotContain("s3cret");
    }
  }

  private ConnectionFailure probe(int port, Duration timeout) {
    var node = new Node(1, LOOPBACK.getHostAddress(), port);
    config.put("bootstrap.servers", node.host() + ":" + port);
    return ConnectionProbe.findFailure(node, config, timeout).orElseThrow();
  }

  private static void closeEveryConnection(ServerSocket server) {
    try {
      while (true) {
        server.accept().close();
      }
    } catch (IOException _) {
      // The test has closed the server.
    }
  }
}
