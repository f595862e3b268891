// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestSocket;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs a client, the proxy and a broker in a network namespace whose firewall silently forgets idle
 * connections, as a NAT gateway does.
 */
@Tag("acceptance")
class KeepAliveTest {
  /** With tcp_loose=0, conntrack treats a packet of a forgotten connection as invalid. */
  private static final String SET_UP_FIREWALL =
      """
      set -e
      PATH=$PATH:/usr/sbin
      ip link set lo up
      nft 'add table inet firewall
        add chain inet firewall input { type filter hook input priority 0; }
        add rule inet firewall input ct state invalid drop'
      echo 0 > /proc/sys/net/netfilter/nf_conntrack_tcp_loose
      echo 75 > /proc/sys/net/netfilter/nf_conntrack_tcp_timeout_established
      exec "$@"
      """;

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void shouldKeepIdleConnectionThatFirewallWouldForget(boolean epoll) throws Exception {
    var probe =
        new ProcessBuilder(
            "sh",
            "-c",
            "PATH=$PATH:/usr/sbin; unshare --net nft list tables && conntrack --version");
    assumeTrue(probe.start().waitFor() == 0, "requires root, nftables and conntrack");

    var process =
        new ProcessBuilder(
                "unshare",
                "--net",
                "sh",
                "-c",
                SET_UP_FIREWALL,
                "sh",
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Dio.netty.transport.noNative=" + !epoll,
                "--enable-native-access=ALL-UNNAMED",
                "-cp",
                System.getProperty("java.class.path"),
                InNamespace.class.getName())
            .redirectErrorStream(true)
            .start();
    try {
      var output = process.inputReader().readAllAsString();
      assertThat(process.waitFor()).as(output).isZero();
    } finally {
      process.destroyForcibly();
    }
  }

  /** The part of the test that runs behind the firewall. */
  static final class InNamespace {
    private InNamespace() {}

    public static void main(String[] args) {
      try {
        sendAfterIdleTime();
      } catch (IOException | RuntimeException | AssertionError e) {
        e.printStackTrace(System.out);
        System.exit(1);
      }
      System.exit(0);
    }

    private static void sendAfterIdleTime() throws IOException {
      var broker =
          new StubBroker(
              peer -> {
                // Otherwise, the stub closes an idle connection before the firewall forgets it.
                peer.socket().setSoTimeout(0);
                StubBroker.echo(peer);
              });
      var client = ProxyFixture.serving(broker).connect();
      assertEchoed(client);
      // This connection sends no probes, and was used last. It shows when the firewall forgets.
      var direct = TestSocket.connect(broker.endpoint());
      assertEchoed(direct);
      assertThat(isTracked(direct)).isTrue();

      await()
          .atMost(Duration.ofMinutes(10))
          .pollInterval(Duration.ofSeconds(1))
          .until(() -> !isTracked(direct));

      assertEchoed(client);
    }

    private static void assertEchoed(TestSocket socket) throws IOException {
      var request = KafkaFrames.heartbeat(1);
      assertThat(socket.write(request).readFrame()).isEqualTo(KafkaFrames.echoResponse(request));
    }

    private static boolean isTracked(TestSocket socket) throws IOException {
      var port = String.valueOf(socket.socket().getLocalPort());
      var conntrack =
          new ProcessBuilder("conntrack", "--dump", "--proto", "tcp", "--sport", port).start();
      return conntrack.inputReader().readAllAsString().contains("ESTABLISHED");
    }
  }
}
