// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.listener;

import static dev.sluice.proxy.runtime.ProxyFixture.assertEchoedAt;
import static dev.sluice.proxy.runtime.ProxyFixture.assertRefusedAt;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.localcluster.ports.LoopbackAliases;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.lifecycle.VirtualClusterState.SwitchMode;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.ProxyTlsFixture;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestLimits;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.config.GatewayConfig;
import dev.sluice.proxy.runtime.config.GatewayConfig.NodeIdRange;
import dev.sluice.proxy.runtime.config.GatewayConfig.NodeRouting;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import dev.sluice.proxy.runtime.reload.ReloadReport;
import dev.sluice.proxy.runtime.reload.ReloadReport.Outcome;
import dev.sluice.proxy.runtime.tls.TlsConfig;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the addresses that a gateway without a {@code bindAddress} listens on. */
class LoopbackBindingTest {

  /** A local address that only a socket on all interfaces accepts connections for. */
  private static final String OTHER_ADDRESS = "127.0.0.2";

  @TempDir private Path dir;
  private final StubBroker broker = StubBroker.echo();
  private final int port = FreePorts.allocateRange(ProxyFixture.NODES + 1);

  @BeforeEach
  void assumeOtherAddress() {
    assumeTrue(LoopbackAliases.exist(), LoopbackAliases.SKIP_REASON);
  }

  @AfterEach
  void tearDown() throws IOException {
    broker.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"localhost", "LocalHost.", "kafka.localhost", "ip6-localhost"})
  void shouldListenOnlyOnLoopbackForLoopbackName(String host) throws Exception {
    try (var _ = start(cluster(host, null))) {
      assertLoopbackOnly();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"127.0.0.1", "127.0.0.3", "::1"})
  void shouldListenOnlyOnLoopbackAddress(String host) throws Exception {
    assumeTrue(!host.equals("::1") || loopbacks().contains(host), "IPv6 is disabled");
    try (var _ = start(cluster(host, null))) {
      assertEchoedAt(new Endpoint(host, port));
      assertRefusedAt(new Endpoint(OTHER_ADDRESS, port));
    }
  }

  @ParameterizedTest
  @CsvSource({"localhost,0.0.0.0", "localhost.example,", "notlocalhost,"})
  void shouldOtherwiseListenOnAllInterfaces(String host, @Nullable String bindAddress)
      throws Exception {
    try (var _ = start(cluster(host, bindAddress))) {
      assertEchoedAt(new Endpoint(OTHER_ADDRESS, port + 1));
    }
  }

  @Test
  void shouldFollowBootstrapAddressOnReload() throws Exception {
    try (var proxy = start(cluster("proxy.example", null))) {
      for (int i = 0; i < 2; i++) {
        reload(proxy, cluster("localhost", null));
        assertLoopbackOnly();
        reload(proxy, cluster("proxy.example", null));
        assertEchoedAt(new Endpoint(OTHER_ADDRESS, port));
      }
    }
  }

  @Test
  void shouldNotServeNewRemoteClientDuringHandoverToLoopback() throws Exception {
    var remote =
        NetworkInterface.networkInterfaces()
            .flatMap(NetworkInterface::inetAddresses)
            .filter(address -> address instanceof Inet4Address && !address.isLoopbackAddress())
            .map(address -> new Endpoint(address.getHostAddress(), port))
            .findFirst();
    assumeTrue(remote.isPresent(), "the host has no other address");
    try (var proxy = start(cluster("proxy.example", null));
        var stalled = TestSocket.connect(remote.get())) {
      stalled.write(KafkaFrames.heartbeat(1, 100), 0, 50);
      await().until(() -> broker.connectionCount() == 1);
      ProxyOperations.switchTo(proxy, cluster("localhost", null), SwitchMode.HANDOVER);

      assertThatThrownBy(() -> assertEchoedAt(remote.get())).isInstanceOf(IOException.class);
      proxy.awaitDisconnect(DisconnectCause.UNTRUSTED);
      stalled.reset(); // Ends the drain.
    }
  }

  @Test
  void shouldFailIfAnotherProcessHasThePortOnOneLoopbackAddress() throws Exception {
    try (var proxy = start(cluster("127.0.0.3", null));
        var _ = new ServerSocket(port, 1, InetAddress.ofLiteral(loopbacks().getLast()))) {
      var report = tryReload(proxy, cluster("localhost", null));

      assertThat(report.clusters().getFirst().message()).containsOnlyOnce("already in use");
      assertRefusedAt(new Endpoint("127.0.0.1", port + 1));
    }
  }

  @Test
  @Tag("integration")
  void shouldMoveSharedSniPortBetweenLoopbackAndAllInterfaces() throws Exception {
    var tls = new ProxyTlsFixture(dir);
    var server = tls.serverConfig(tls.issue("shared"));
    try (var proxy =
        start(sniCluster("one.localhost", server), sniCluster("two.localhost", server))) {
      assertSniServedAt(tls, loopbacks(), "one.localhost", "two.localhost");
      assertRefusedAt(new Endpoint(OTHER_ADDRESS, port));

      reload(proxy, sniCluster("one.example", server), sniCluster("two.example", server));
      assertSniServedAt(tls, List.of("127.0.0.1", OTHER_ADDRESS), "one.example", "two.example");

      // The state between the two clusters' changes.
      reload(proxy, sniCluster("one.localhost", server), sniCluster("two.example", server));
      assertSniServedAt(tls, loopbacks(), "one.localhost", "two.example");
      assertThatThrownBy(() -> assertSniServedAt(tls, List.of(OTHER_ADDRESS), "one.localhost"))
          .isInstanceOf(IOException.class);

      reload(proxy, sniCluster("one.localhost", server), sniCluster("two.localhost", server));
      assertSniServedAt(tls, loopbacks(), "one.localhost", "two.localhost");
      assertRefusedAt(new Endpoint(OTHER_ADDRESS, port));
    }
  }

  private void assertSniServedAt(ProxyTlsFixture tls, List<String> addresses, String... hosts)
      throws IOException {
    for (var address : addresses) {
      for (var host : hosts) {
        try (var client = new TestSocket(tls.connect(new Endpoint(address, port), host))) {
          assertThat(client.write(KafkaFrames.heartbeat(1)).readFrame())
              .isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(1)));
        }
      }
    }
  }

  private void assertLoopbackOnly() throws IOException {
    for (int offset = 0; offset <= ProxyFixture.NODES; offset++) {
      for (var address : loopbacks()) {
        assertEchoedAt(new Endpoint(address, port + offset));
      }
      assertRefusedAt(new Endpoint(OTHER_ADDRESS, port + offset));
    }
  }

  private static List<String> loopbacks() throws IOException {
    return NetworkInterface.getByInetAddress(InetAddress.ofLiteral("::1")) == null
        ? List.of("127.0.0.1")
        : List.of("127.0.0.1", "::1");
  }

  private VirtualClusterConfig cluster(String host, @Nullable String bindAddress) {
    var gateway =
        new GatewayConfig(
            "local",
            Optional.ofNullable(bindAddress),
            new Endpoint(host, port),
            new NodeRouting.ByPort(
                port + 1, List.of(new NodeIdRange("all", 1, ProxyFixture.NODES))),
            host);
    return ProxyFixture.clusterConfig(ProxyFixture.NAME, broker.endpoint(), port)
        .withGateways(List.of(gateway));
  }

  private VirtualClusterConfig sniCluster(String host, TlsConfig tls) {
    var gateway =
        new GatewayConfig(
                "shared",
                Optional.empty(),
                new Endpoint(host, port),
                new NodeRouting.BySniHost(port),
                "broker-$(nodeId)." + host)
            .withTls(Optional.of(tls));
    return ProxyFixture.clusterConfig(host.substring(0, host.indexOf('.')), broker.endpoint(), port)
        .withGateways(List.of(gateway));
  }

  private static ProxyFixture start(VirtualClusterConfig... clusters) {
    var proxy =
        ProxyFixture.start(
            TestLimits.NETWORK, VirtualClusterFailurePolicy.DEFAULT, List.of(clusters));
    for (var cluster : clusters) {
      proxy.awaitServing(cluster.name());
    }
    return proxy;
  }

  private static void reload(ProxyFixture proxy, VirtualClusterConfig... clusters) {
    var report = tryReload(proxy, clusters);
    assertThat(report.outcome()).as("%s", report).isEqualTo(Outcome.APPLIED);
  }

  private static ReloadReport tryReload(ProxyFixture proxy, VirtualClusterConfig... clusters) {
    return ProxyOperations.awaitResult(proxy.proxy().reload(List.of(clusters)));
  }
}
