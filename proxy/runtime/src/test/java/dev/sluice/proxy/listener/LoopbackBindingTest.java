package dev.sluice.proxy.listener;

import dev.sluice.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.config.VirtualClusterConfig;
import org.junit.jupiter.params.provider.ValueSource;
import dev.sluice.proxy.tls.TlsConfig;
import dev.sluice.proxy.TestSocket;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import dev.sluice.proxy.StubBroker;
import dev.sluice.lifecycle.VirtualClusterState.Serving;
import java.net.ServerSocket;
import dev.sluice.proxy.reload.ReloadRequest;
import dev.sluice.proxy.reload.ReloadReport;
import dev.sluice.lifecycle.reload.ReloadPolicy;
import dev.sluice.proxy.ProxyTlsFixture;
import dev.sluice.proxy.config.GatewayConfig.ProxyProtocol;
import dev.sluice.proxy.ProxyOperations;
import dev.sluice.proxy.ProxyFixture;
import java.nio.file.Path;
import org.junit.jupiter.params.ParameterizedTest;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import dev.sluice.proxy.config.GatewayConfig.NodeRouting;
import dev.sluice.proxy.config.GatewayConfig.NodeIdRange;
import java.net.NetworkInterface;
import dev.sluice.proxy.config.NetworkConfig;
import java.util.List;
import dev.sluice.proxy.KafkaFrames;
import java.net.InetAddress;
import java.io.IOException;
import dev.sluice.proxy.config.GatewayConfig;
import dev.sluice.localcluster.FreePorts;
import dev.sluice.protocol.Endpoint;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.provider.CsvSource;
import dev.sluice.proxy.reload.ReloadReport.Outcome;
import static dev.sluice.proxy.ProxyFixture.assertEchoedAt;
import static dev.sluice.proxy.ProxyFixture.assertRefusedAt;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;



/** Tests the addresses that a gateway without a {@code bindAddress} listens on. */
class LoopbackBindingTest {

  /** A local address that only a socket on all interfaces accepts connections for. */
  private static final String OTHER_ADDRESS = "127.0.0.2";

  @TempDir private Path dir;
  private final StubBroker broker = StubBroker.echo();
  private final int port = FreePorts.allocateRange(ProxyFixture.NODES + 1);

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
  void shouldOtherwiseListenOnAllInterfaces(String host, @Nullable String bindAddress) throws Exception {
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
  void shouldFailIfAnotherProcessHasThePortOnOneLoopbackAddress() throws Exception {
    try (var proxy = start(cluster("127.0.0.3", null));
        var _ = new ServerSocket(port, 1, InetAddress.ofLiteral(loopbacks().getLast()))) {
      var report = tryReload(proxy, cluster("localhost", null));

      assertThat(report.clusters().getFirst().outcome().orElseThrow().message())
          .containsOnlyOnce("already in use");
      assertRefusedAt(new Endpoint("127.0.0.1", port + 1));
    }
  }

  @Test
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
            port + 1,
            List.of(new NodeIdRange("all", 1, ProxyFixture.NODES)),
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
            "broker-$(nodeId)." + host,
            Optional.of(tls),
            ProxyProtocol.DISABLED);
    return ProxyFixture.clusterConfig(host.substring(0, host.indexOf('.')), broker.endpoint(), port)
        .withGateways(List.of(gateway));
  }

  private static ProxyFixture start(VirtualClusterConfig... clusters) {
    var proxy =
        ProxyFixture.start(
            NetworkConfig.DEFAULT, VirtualClusterFailurePolicy.DEFAULT, List.of(clusters));
    for (var cluster : clusters) {
      proxy.awaitState(cluster.name(), Serving.class);
    }
    return proxy;
  }

  private static void reload(ProxyFixture proxy, VirtualClusterConfig... clusters) {
    var report = tryReload(proxy, clusters);
    assertThat(report.outcome()).as("%s", report).isEqualTo(Outcome.APPLIED);
  }

  private static ReloadReport tryReload(ProxyFixture proxy, VirtualClusterConfig... clusters) {
    return ProxyOperations.awaitResult(
        proxy.proxy().reload(new ReloadRequest(List.of(clusters), ReloadPolicy.DEFAULT)));
  }
}
