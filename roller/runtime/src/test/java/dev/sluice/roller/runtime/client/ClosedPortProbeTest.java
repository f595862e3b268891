// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ClosedPortProbeTest {
  @Test
  void shouldReportClosedPortsOnlyIfNoBrokerOrControllerListens() throws Exception {
    var loopback = InetAddress.ofLiteral("127.0.0.1");
    // A bound socket keeps its port from others, but does not listen.
    try (var bound = new Socket();
        var silent = new ServerSocket(0, 50, loopback)) {
      bound.bind(new InetSocketAddress(loopback, 0));
      String closed = "127.0.0.1:" + bound.getLocalPort();
      String open = "127.0.0.1:" + silent.getLocalPort();

      assertThat(areAllClosed(closed, Optional.empty())).isTrue();
      assertThat(areAllClosed(closed + "," + open, Optional.empty())).isFalse();
      assertThat(areAllClosed(closed, Optional.of(open))).isFalse();
    }
  }

  private static boolean areAllClosed(String brokers, Optional<String> controllers)
      throws Exception {
    try (var clients = TestAdminClients.plaintext(brokers, controllers)) {
      return clients.areAllPortsClosed();
    }
  }
}
