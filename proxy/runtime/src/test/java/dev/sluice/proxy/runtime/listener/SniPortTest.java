// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.listener;

import static dev.sluice.proxy.runtime.ConfigOverrides.withGateways;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.localcluster.tls.IssuedCertificate;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Stopped;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.ConfigOverrides;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.ProxyTlsFixture;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestLimits;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.VirtualClusterConfigs;
import dev.sluice.proxy.runtime.config.GatewayConfig;
import dev.sluice.proxy.runtime.config.GatewayConfig.NodeRouting;
import dev.sluice.proxy.runtime.config.GatewayConfig.ProxyProtocol;
import dev.sluice.proxy.runtime.config.IpRange;
import dev.sluice.proxy.runtime.config.LimitType;
import dev.sluice.proxy.runtime.config.LimitsConfig;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.metrics.SniRejectReason;
import dev.sluice.proxy.runtime.reload.ReloadReport.Outcome;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import javax.net.ssl.SSLException;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests virtual clusters that share a port and are selected by SNI hostname. */
@Tag("tls")
class SniPortTest {

  private static final String ONE = ProxyFixture.NAME;
  private static final String TWO = "two";

  @TempDir private static Path dir;
  private static ProxyTlsFixture tls;
  private static IssuedCertificate certificate;

  private final int port = FreePorts.allocateRange(ProxyFixture.NODES + 1);
  private final Endpoint address = new Endpoint("127.0.0.1", port);

  @BeforeAll
  static void issueCertificates() {
    tls = new ProxyTlsFixture(dir);
    certificate = tls.issue("shared", "one.example", "two.example");
  }

  @Test
  void shouldRouteBySniHostname() throws Exception {
    try (var broker = StubBroker.echo();
        var otherBroker =
            new StubBroker(client -> client.write(KafkaFrames.opaqueResponse(1, 3)).readToEnd());
        var proxy = start(cluster(ONE, broker), cluster(TWO, otherBroker));
        var firstClient = new TestSocket(tls.connect(address, "ONE.example"));
        var secondClient = new TestSocket(tls.connect(address, "broker-2.two.example"))) {
      firstClient.write(KafkaFrames.heartbeat(1));
      assertThat(firstClient.readFrame())
          .isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(1)));
      secondClient.write(KafkaFrames.heartbeat(1));
      assertThat(secondClient.readFrame()).isEqualTo(KafkaFrames.opaqueResponse(1, 3));
      assertThat(proxy.proxy().virtualCluster(TWO).orElseThrow().connections()).isEqualTo(1);
    }
  }

  @Test
  void shouldLimitConnectionsPerAddressAndRecordHostName() throws Exception {
    var limits = new LimitsConfig(1 << 20, 10, 10, 1, OptionalLong.empty());
    try (var broker = StubBroker.echo();
        var proxy = start(ConfigOverrides.withLimits(cluster(ONE, broker), limits));
        var first = new TestSocket(tls.connect(address, "one.example"))) {
      first.write(KafkaFrames.heartbeat(1)).readFrame();
      assertThat(proxy.onlyConnection().identity().sniHostName()).contains("one.example");
      assertThat(proxy.onlyConnection().identity().isAuthenticated()).isFalse();

      try (var second = new TestSocket(tls.connect(address, "broker-1.one.example"))) {
        assertThatThrownBy(() -> second.write(KafkaFrames.heartbeat(1)).readFrame())
            .isInstanceOf(IOException.class);
      }
      assertThat(proxy.limitReachedCount(LimitType.MAX_CONNECTIONS_PER_ADDRESS)).isEqualTo(1);
    }
  }

  @Test
  void shouldLimitConnectionsPerAddressBeforeClientHello() throws Exception {
    var limits = new LimitsConfig(1 << 20, 10, 10, 2, OptionalLong.empty());
    try (var broker = StubBroker.echo();
        var proxy = start(ConfigOverrides.withLimits(cluster(ONE, broker), limits))) {
      try (var _ = TestSocket.connect(address);
          var _ = TestSocket.connect(address);
          var _ = TestSocket.connect(address)) {
        await().until(() -> proxy.sniRejections(SniRejectReason.TOO_MANY_CONNECTIONS) == 1);
      }
      await()
          .ignoreExceptionsInstanceOf(IOException.class)
          .untilAsserted(
              () -> {
                try (var client = new TestSocket(tls.connect(address, "one.example"))) {
                  client.write(KafkaFrames.heartbeat(1)).readFrame();
                }
              });
    }
  }

  @Test
  void shouldServeClientHelloThatArrivesAfterTakeOver() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy = start(cluster(ONE, broker));
        var slowClient = TestSocket.connect(address)) {
      try (var later = tls.connect(address, "one.example")) {
        later.startHandshake(); // Connections are accepted in order.
      }
      proxy.proxy().takeOver().closeListeners().toCompletableFuture().join();
      ProxyFixture.assertRefusedAt(address);

      try (var client = new TestSocket(tls.wrap(slowClient.socket(), address, "one.example"))) {
        assertThat(client.write(KafkaFrames.heartbeat(1)).readFrame())
            .isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(1)));
      }
    }
  }

  @Test
  void shouldSendAlertAndLogKnownHostsForUnknownHost() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy = start(cluster(ONE, broker), cluster(TWO, broker));
        var client = tls.connect(address, "three.example")) {
      assertThatThrownBy(client::startHandshake)
          .isInstanceOf(SSLException.class)
          .hasMessageContaining("unrecognized_name");
      assertThat(proxy.log().atLeast(Level.WARN))
          .singleElement()
          .asString()
          .contains("'three.example'", "one.example, broker-$(nodeId).one.example", "two.example");
      assertThat(proxy.sniRejections(SniRejectReason.UNKNOWN_HOST)).isEqualTo(1);
      assertThat(proxy.sniRejections(SniRejectReason.CLUSTER_UNAVAILABLE)).isZero();
    }
  }

  @Test
  void shouldCloseConnectionWhenClientHelloTimesOut() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy =
            ProxyFixture.start(
                TestLimits.handshakeTimeout(Duration.ofMillis(300)),
                VirtualClusterFailurePolicy.DEFAULT,
                List.of(cluster(ONE, broker)))) {
      proxy.awaitServing(ONE);
      try (var client = TestSocket.connect(address)) {
        client.write(new byte[] {22, 3, 1, 2, 0, 1}); // The beginning of a ClientHello.
        assertThat(client.readToEnd()).isEmpty();
      }
      assertThat(proxy.sniRejections(SniRejectReason.HANDSHAKE_TIMEOUT)).isEqualTo(1);
      assertThat(proxy.log().connectionWarnings())
          .singleElement()
          .asString()
          .contains("tlsHandshakeTimeout of 300ms");
    }
  }

  @Test
  void shouldCloseConnectionForStoppedCluster() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy = start(cluster(ONE, broker), cluster(TWO, broker))) {
      ProxyOperations.awaitResult(proxy.proxy().drain(TWO));
      proxy.awaitState(TWO, Stopped.class);
      try (var client = tls.connect(address, "two.example")) {
        assertThatThrownBy(client::startHandshake)
            .satisfiesAnyOf(
                failure -> assertThat(failure).isInstanceOf(EOFException.class),
                failure -> assertThat(failure).hasRootCauseInstanceOf(EOFException.class));
        assertThat(proxy.sniRejections(SniRejectReason.CLUSTER_UNAVAILABLE)).isEqualTo(1);
      }
    }
  }

  @Test
  void shouldAddAndRemoveClusterWithoutAffectingOthers() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy = start(cluster(ONE, broker));
        var firstClient = new TestSocket(tls.connect(address, "one.example"))) {
      firstClient.write(KafkaFrames.heartbeat(1));
      firstClient.readFrame();
      reload(proxy, cluster(ONE, broker), cluster(TWO, broker));
      try (var secondClient = new TestSocket(tls.connect(address, "two.example"))) {
        secondClient.write(KafkaFrames.heartbeat(2));
        assertThat(secondClient.readFrame())
            .isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(2)));
      }
      reload(proxy, cluster(ONE, broker));

      firstClient.write(KafkaFrames.heartbeat(3));
      assertThat(firstClient.readFrame())
          .isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(3)));
    }
  }

  @Test
  void shouldKeepHostnamesOfRenamedCluster() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy = start(cluster(ONE, broker))) {
      var config = proxy.status().config();
      var renamed =
          VirtualClusterConfigs.create(
              TWO, config.drain(), config.bootstrapServers(), config.gateways(), config.limits());
      reload(proxy, renamed);
      try (var client = new TestSocket(tls.connect(address, "one.example"))) {
        client.write(KafkaFrames.heartbeat(1));
        assertThat(client.readFrame())
            .isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(1)));
      }
      reload(proxy, config);
    }
  }

  @Test
  void shouldRouteRetiredHostnameUntilAnotherClusterClaimsIt() throws Exception {
    try (var broker = StubBroker.echo();
        var otherBroker = new StubBroker(client -> client.write(KafkaFrames.opaqueResponse(1, 3)));
        var proxy = start(cluster(ONE, broker))) {
      var moved = withGateways(cluster(ONE, broker), cluster(TWO, broker).gateways());
      reload(proxy, moved);
      assertThat(sendHeartbeatTo("one.example"))
          .isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(1)));

      reload(
          proxy,
          moved,
          withGateways(cluster(TWO, otherBroker), cluster(ONE, otherBroker).gateways()));
      assertThat(sendHeartbeatTo("one.example")).isEqualTo(KafkaFrames.opaqueResponse(1, 3));
      assertThat(sendHeartbeatTo("two.example"))
          .isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(1)));
    }
  }

  private byte[] sendHeartbeatTo(String name) throws Exception {
    try (var client = new TestSocket(tls.connect(address, name))) {
      client.write(KafkaFrames.heartbeat(1));
      return client.readFrame();
    }
  }

  @Test
  void shouldNameOwnerOfConflictingPort() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy = start(cluster(ONE, broker))) {
      var conflicting = ProxyFixture.clusterConfig(TWO, broker.endpoint(), port);
      var report =
          ProxyOperations.awaitResult(
              proxy.proxy().reload(request(proxy.status().config(), conflicting)));

      assertThat(report.outcome()).isEqualTo(Outcome.FAILED);
      assertThat(report.clusters().getLast().message())
          .contains(
              "port "
                  + port
                  + " (bootstrap of gateway local) is already in use by virtual cluster one");
    }
  }

  @Test
  void shouldCloseAndLogPlaintextConnection() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy = start(cluster(ONE, broker));
        var client = TestSocket.connect(address)) {
      client.write(KafkaFrames.heartbeat(1));
      assertThat(client.readToEnd()).isEmpty();
      await().until(() -> proxy.log().connectionWarnings(), lines -> lines.size() == 1);
      proxy.awaitPendingTasks();
      assertThat(proxy.log().connectionWarnings().getFirst())
          .contains("non-TLS data instead of a TLS handshake");
      assertThat(proxy.sniRejections(SniRejectReason.BAD_HANDSHAKE)).isEqualTo(1);
    }
  }

  @Test
  void shouldReadProxyHeaderBeforeHandshake() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy = start(withProxyProtocol(cluster(ONE, broker), ProxyProtocol.REQUIRED));
        var socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket
          .getOutputStream()
          .write("PROXY TCP4 192.0.2.7 192.0.2.1 5555 443\r\n".getBytes(StandardCharsets.US_ASCII));
      try (var client = new TestSocket(tls.wrap(socket, address, "one.example"))) {
        client.write("GET / HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
        client.readToEnd();

        assertThat(proxy.log().connectionWarnings())
            .singleElement()
            .asString()
            .contains("192.0.2.7");
      }
    }
  }

  @Test
  void shouldCountMissingProxyHeader() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy = start(withProxyProtocol(cluster(ONE, broker), ProxyProtocol.REQUIRED));
        var client = tls.connect(address, "one.example")) {
      assertThatThrownBy(client::startHandshake).isInstanceOf(IOException.class);
      assertThat(proxy.sniRejections(SniRejectReason.BAD_PROXY_HEADER)).isEqualTo(1);
    }
  }

  @Test
  void shouldRejectProxyHeaderFromUntrustedSender() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy =
            start(withProxyProtocol(cluster(ONE, broker), ProxyProtocol.ALLOWED, "127.0.0.3"))) {
      assertThatThrownBy(() -> sendHeartbeatWithHeaderTo("one.example"))
          .isInstanceOf(IOException.class);

      assertThat(proxy.sniRejections(SniRejectReason.BAD_PROXY_HEADER)).isEqualTo(1);
      sendHeartbeatTo("one.example");
    }
  }

  /** The settings differ during a reload, and after one that failed for one of the clusters. */
  @Test
  void shouldApplyProxyProtocolSettingsOfRequestedGateway() throws Exception {
    try (var broker = StubBroker.echo();
        var _ =
            start(
                withProxyProtocol(cluster(ONE, broker), ProxyProtocol.ALLOWED, "127.0.0.3"),
                withProxyProtocol(cluster(TWO, broker), ProxyProtocol.REQUIRED))) {
      assertThatThrownBy(() -> sendHeartbeatWithHeaderTo("one.example"))
          .isInstanceOf(IOException.class);
      assertThatThrownBy(() -> sendHeartbeatTo("two.example")).isInstanceOf(IOException.class);

      sendHeartbeatTo("one.example");
      sendHeartbeatWithHeaderTo("two.example");
    }
  }

  private void sendHeartbeatWithHeaderTo(String name) throws IOException {
    try (var plain = TestSocket.connect(address)) {
      plain.write(
          "PROXY TCP4 192.0.2.7 192.0.2.1 5555 443\r\n".getBytes(StandardCharsets.US_ASCII));
      try (var client = new TestSocket(tls.wrap(plain.socket(), address, name))) {
        client.write(KafkaFrames.heartbeat(1)).readFrame();
      }
    }
  }

  private VirtualClusterConfig cluster(String name, StubBroker broker) {
    return withGateways(
        ProxyFixture.clusterConfig(name, broker.endpoint(), 1),
        List.of(
            new GatewayConfig(
                    "shared",
                    Optional.of("127.0.0.1"),
                    new Endpoint(name + ".example", port),
                    new NodeRouting.BySniHost(port),
                    "broker-$(nodeId)." + name + ".example")
                .withTls(Optional.of(tls.serverConfig(certificate)))));
  }

  private static VirtualClusterConfig withProxyProtocol(
      VirtualClusterConfig cluster, ProxyProtocol mode) {
    return withProxyProtocol(cluster, mode, "127.0.0.1");
  }

  private static VirtualClusterConfig withProxyProtocol(
      VirtualClusterConfig cluster, ProxyProtocol mode, String trustedSender) {
    var senders = List.of(IpRange.parse(trustedSender).orElseThrow());
    return withGateways(
        cluster, List.of(cluster.gateways().getFirst().withProxyProtocol(mode, senders)));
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
    var report = ProxyOperations.awaitResult(proxy.proxy().reload(request(clusters)));
    assertThat(report.outcome()).isEqualTo(Outcome.APPLIED);
  }

  private static List<VirtualClusterConfig> request(VirtualClusterConfig... clusters) {
    return List.of(clusters);
  }
}
