// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.Map;
import org.apache.kafka.clients.admin.EndpointType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

class ApiVersionsProbeTest {

  private static final int TIMEOUT_MS = 200;

  /** On Linux, a port with a full backlog is as silent as the address of a deleted pod. */
  @Test
  @EnabledOnOs(OS.LINUX)
  void shouldWaitOnlyOnceForSilentAddress() throws Exception {
    // A second attempt would create a Kafka client, which rejects these settings.
    var unusableConfig = Map.<String, Object>of("security.protocol", "none");
    try (var server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      fillBacklog(server);
      String address = server.getInetAddress().getHostAddress() + ":" + server.getLocalPort();

      assertThat(ApiVersionsProbe.probe(address, EndpointType.BROKER, unusableConfig, TIMEOUT_MS))
          .isInstanceOf(ApiVersionsProbe.Result.TimedOut.class);
    }
  }

  private static void fillBacklog(ServerSocket server) throws Exception {
    while (true) {
      try (var socket = new Socket()) {
        socket.connect(server.getLocalSocketAddress(), TIMEOUT_MS);
      } catch (SocketTimeoutException _) {
        return;
      }
    }
  }
}
