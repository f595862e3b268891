// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.tls;

import static dev.sluice.proxy.runtime.ConfigOverrides.withGateways;
import static dev.sluice.proxy.runtime.ConfigOverrides.withUpstream;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.localcluster.tls.IssuedCertificate;
import dev.sluice.localcluster.tls.TestCertificateAuthority;
import dev.sluice.proxy.lifecycle.TransitionResult;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Serving;
import dev.sluice.proxy.lifecycle.VirtualClusterState.SwitchMode;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.ProxyTlsFixture;
import dev.sluice.proxy.runtime.ReloadSteps;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestLimits;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.config.LimitType;
import dev.sluice.proxy.runtime.config.LimitsConfig;
import dev.sluice.proxy.runtime.config.NetworkConfig;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import dev.sluice.proxy.runtime.tls.TrustConfig.ClientAuth;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCounted;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.Certificate;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import org.apache.kafka.clients.CommonClientConfigs;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests client and upstream TLS at the socket level. Integration tests cover real Kafka clients.
 */
@Tag("tls")
@Tag("integration")
class ProxyTlsTest {

  private static final int LARGE_RESPONSE_BYTES = 6 * 1024 * 1024;

  @TempDir private static Path dir;
  private static ProxyTlsFixture tls;
  private static IssuedCertificate firstCertificate;
  private static IssuedCertificate secondCertificate;

  @BeforeAll
  static void issueCertificates() {
    tls = new ProxyTlsFixture(dir);
    firstCertificate = tls.issue("first");
    secondCertificate = tls.issue("second");
  }

  @Test
  void shouldTerminateClientTls() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy = startWithGatewayTls(broker, tls.serverConfig(firstCertificate));
        var client = new TestSocket(tls.connect(proxy.bootstrap()))) {
      client.write(KafkaFrames.heartbeat(1));
      assertThat(client.readFrame()).isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(1)));
    }
  }

  @Test
  void shouldDeliverResponsesAfterClientHalfClose() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy = startWithGatewayTls(broker, tls.serverConfig(firstCertificate));
        var plain = new Socket(proxy.bootstrap().host(), proxy.bootstrap().port());
        var client = new TestSocket(tls.wrap(plain, proxy.bootstrap(), null))) {
      client.write(KafkaFrames.heartbeat(1)).write(KafkaFrames.heartbeat(2));
      if (ProxyTlsFixture.BORINGSSL) {
        plain.shutdownOutput(); // After close_notify, BoringSSL writes nothing more.
      } else {
        client.halfClose();
      }

      assertThat(client.readToEnd())
          .isEqualTo(
              KafkaFrames.concat(
                  KafkaFrames.echoResponse(KafkaFrames.heartbeat(1)),
                  KafkaFrames.echoResponse(KafkaFrames.heartbeat(2))));
    }
  }

  @Test
  void shouldForwardAllRequestsThatPrecedeCloseNotify() throws Exception {
    int count = LimitsConfig.DEFAULT_MAX_IN_FLIGHT_REQUESTS + 10;
    var received = new AtomicInteger();
    try (var broker =
            new StubBroker(
                socket -> {
                  for (int i = 0; i < count; i++) {
                    socket.write(KafkaFrames.echoResponse(socket.readFrame()));
                    received.incrementAndGet();
                  }
                });
        var proxy = startWithGatewayTls(broker, tls.serverConfig(firstCertificate));
        var client = new TestSocket(tls.connect(proxy.bootstrap()))) {
      var requests = IntStream.range(0, count).mapToObj(KafkaFrames::heartbeat);
      client.write(KafkaFrames.concat(requests.toArray(byte[][]::new))).halfClose();

      client.readToEnd();
      await().untilAtomic(received, value -> assertThat(value).isEqualTo(count));
    }
  }

  @Test
  void shouldReadBrokerResponsesAfterSendingCloseNotify() throws Exception {
    var response = KafkaFrames.opaqueResponse(1, LARGE_RESPONSE_BYTES);
    StubBroker.Script respondAfterEof =
        socket -> {
          socket.readToEnd();
          socket.write(response);
        };
    try (var broker =
            new StubBroker(
                tls.listen(firstCertificate), respondAfterEof, StubBroker::advertiseNothing);
        var proxy = startWithUpstreamTls(broker, tls.clientConfig());
        var client = proxy.connect()) {
      client.write(KafkaFrames.heartbeat(1)).halfClose();

      assertThat(Arrays.equals(client.readToEnd(), response)).isTrue();
    }
  }

  @Test
  void shouldLimitSegmentSizeOnlyWhileGatewayUsesTls() throws Exception {
    assumeTrue(Epoll.isAvailable(), "only epoll can set the segment size");
    try (var broker = StubBroker.echo();
        var proxy = startWithGatewayTls(broker, tls.serverConfig(firstCertificate))) {
      var withTls = proxy.status().config();
      var gateway = withTls.gateways().getFirst().withTls(Optional.empty());
      assertThat(segmentSize(proxy)).isLessThanOrEqualTo(16 * 1024);

      reload(proxy, withGateways(withTls, List.of(gateway)));
      assertThat(segmentSize(proxy)).isGreaterThan(16 * 1024);

      reload(proxy, withTls);
      assertThat(segmentSize(proxy)).isLessThanOrEqualTo(16 * 1024);
    }
  }

  private static long segmentSize(ProxyFixture proxy) throws IOException {
    long bytes;
    try (var _ = proxy.connect()) {
      bytes = ((EpollSocketChannel) awaitClientChannel(proxy)).tcpInfo().sndMss();
    }
    proxy.awaitNoConnections();
    return bytes;
  }

  @Test
  @Tag("boringssl")
  void shouldFreeNativeMemoryOfClosedConnectionsAndReplacedContexts() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy = startWithGatewayTls(broker, tls.serverConfig(firstCertificate))) {
      var context =
          new WeakReference<>(proxy.status().gatewayTls().firstEntry().getValue().context());
      for (boolean completeHandshake : List.of(true, false)) {
        ReferenceCounted engine;
        try (var plain = new Socket(proxy.bootstrap().host(), proxy.bootstrap().port())) {
          var handler = awaitClientChannel(proxy).pipeline().get(SslHandler.class);
          engine = (ReferenceCounted) handler.engine();
          if (completeHandshake) {
            var client = new TestSocket(tls.wrap(plain, proxy.bootstrap(), null));
            client.write(KafkaFrames.heartbeat(1)).readFrame();
          }
        }
        proxy.awaitNoConnections();
        await().until(() -> engine.refCnt() == 0);
      }

      reload(proxy, withGatewayTls(proxy, tls.serverConfig(secondCertificate)));

      // A reference from native code would keep the context from being finalized.
      await()
          .until(
              () -> {
                System.gc();
                return context.get() == null;
              });
    }
  }

  private static SocketChannel awaitClientChannel(ProxyFixture proxy) {
    await().until(() -> proxy.status().connections() == 1);
    proxy.awaitPendingTasks();
    return proxy.onlyClientChannel();
  }

  private static void reload(ProxyFixture proxy, VirtualClusterConfig config) {
    ProxyOperations.awaitResult(proxy.proxy().reload(List.of(config)));
  }

  @Test
  void shouldForwardLargeFramesToSlowReader() throws Exception {
    var request = KafkaFrames.heartbeat(1, 30_000);
    var response = KafkaFrames.opaqueResponse(1, LARGE_RESPONSE_BYTES);
    try (var broker =
            new StubBroker(
                client -> {
                  client.readFrame();
                  client.write(response);
                  client.readToEnd();
                });
        var proxy = startWithGatewayTls(broker, tls.serverConfig(firstCertificate));
        var client = new TestSocket(tls.connect(proxy.bootstrap()))) {
      client.write(request);
      for (int offset = 0; offset < response.length; offset += 64 * 1024) {
        int bytes = Math.min(64 * 1024, response.length - offset);
        assertThat(client.read(bytes)).hasSize(bytes);
        Thread.onSpinWait();
      }
    }
  }

  @Test
  void shouldRejectPlaintextWithoutLoggingItsBytes() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy = startWithGatewayTls(broker, tls.serverConfig(firstCertificate));
        var client = proxy.connect()) {
      client.write(KafkaFrames.heartbeat(1));
      awaitClose(client);
      client.disconnect();

      proxy.awaitDisconnect(DisconnectCause.TLS_FAILED);
      assertThat(proxy.log().connectionWarnings())
          .singleElement()
          .asString()
          .contains("non-TLS data instead of a TLS handshake")
          .doesNotContain("612d636c69656e74"); // The client ID in Netty's hex dump.
    }
  }

  @Test
  void shouldWaitForHandshakeAsLongAsKafkaClientsByDefault() {
    assertThat(NetworkConfig.DEFAULT.tlsHandshakeTimeout().toMillis())
        .isGreaterThanOrEqualTo(CommonClientConfigs.DEFAULT_SOCKET_CONNECTION_SETUP_TIMEOUT_MAX_MS);
  }

  @Test
  void shouldCloseConnectionWhenHandshakeTimesOut() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy =
            startWithGatewayTls(
                broker,
                tls.serverConfig(firstCertificate),
                TestLimits.handshakeTimeout(Duration.ofMillis(300)));
        var client = proxy.connect()) {
      client.write(new byte[] {22, 3, 1, 2, 0, 1}); // The beginning of a ClientHello.
      awaitClose(client);
      client.disconnect();
      proxy.awaitDisconnect(DisconnectCause.TLS_FAILED);
      assertThat(proxy.limitReachedCount(LimitType.TLS_HANDSHAKE_TIMEOUT)).isEqualTo(1);
      assertThat(proxy.log().connectionWarnings())
          .singleElement()
          .asString()
          .contains("300ms", "network.proxy.tlsHandshakeTimeout");
    }
  }

  @Test
  void shouldStartAuthenticationTimeoutAfterHandshake() throws Exception {
    var network =
        TestLimits.network(
            Map.of(
                LimitType.TLS_HANDSHAKE_TIMEOUT, Duration.ofHours(1),
                LimitType.AUTHENTICATION_TIMEOUT, Duration.ofMillis(200)));
    try (var broker = new StubBroker(StubBroker::echo, _ -> {});
        var proxy = startWithGatewayTls(broker, tls.serverConfig(firstCertificate), network);
        var slow = new Socket(proxy.bootstrap().host(), proxy.bootstrap().port())) {
      // A later client times out, which shows that the slow one is older than the timeout.
      try (var silent = tls.connect(proxy.bootstrap())) {
        silent.startHandshake();
        awaitClose(new TestSocket(silent));
      }
      assertThat(proxy.limitReachedCount(LimitType.AUTHENTICATION_TIMEOUT)).isEqualTo(1);

      try (var secured = tls.wrap(slow, proxy.bootstrap(), null)) {
        secured.startHandshake();
        awaitClose(new TestSocket(secured));
      }
      assertThat(proxy.limitReachedCount(LimitType.AUTHENTICATION_TIMEOUT)).isEqualTo(2);
    }
  }

  @Test
  void shouldReleaseConnectionClosedDuringHandshake() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy = startWithGatewayTls(broker, tls.serverConfig(firstCertificate))) {
      try (var client = proxy.connect()) {
        client.write(new byte[] {22, 3, 1, 2, 0, 1}); // The beginning of a ClientHello.
        client.halfClose();
        client.readToEnd();
      }
      proxy.awaitNoConnections();
      assertThat(proxy.log().connectionWarnings()).isEmpty();
    }
  }

  @Test
  void shouldRejectClientWithoutRequiredCertificate() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy =
            startWithGatewayTls(
                broker, tls.mutualTlsServerConfig(firstCertificate, ClientAuth.REQUIRED));
        var client = new TestSocket(tls.connect(proxy.bootstrap()))) {
      assertThatThrownBy(
              () -> {
                client.write(KafkaFrames.heartbeat(1));
                client.readFrame();
              })
          .isInstanceOf(IOException.class);
      client.disconnect();
      proxy.awaitDisconnect(DisconnectCause.TLS_FAILED);
    }
  }

  @Test
  void shouldNameExpiredClientCertificateInStatus() throws Exception {
    var factory = tls.sslContext(tls.authority().issueExpired("billing")).getSocketFactory();
    try (var broker = StubBroker.echo();
        var proxy =
            startWithGatewayTls(
                broker, tls.mutualTlsServerConfig(firstCertificate, ClientAuth.REQUIRED));
        var client =
            new TestSocket(
                factory.createSocket(proxy.bootstrap().host(), proxy.bootstrap().port()))) {
      assertThatThrownBy(() -> client.write(KafkaFrames.heartbeat(1)).readFrame())
          .isInstanceOf(IOException.class);
      client.disconnect();
      proxy.awaitDisconnect(DisconnectCause.TLS_FAILED);

      assertThat(proxy.status().recentDisconnects().getFirst().addresses().getFirst().detail())
          .contains("certificate CN=billing expired at");
    }
  }

  @Test
  void shouldServeClientWithoutRequestedCertificate() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy =
            startWithGatewayTls(
                broker, tls.mutualTlsServerConfig(firstCertificate, ClientAuth.REQUESTED));
        var client = new TestSocket(tls.connect(proxy.bootstrap()))) {
      client.write(KafkaFrames.heartbeat(1));
      assertThat(client.readFrame()).isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(1)));
    }
  }

  @Test
  void shouldReceiveOptionalEd25519Certificate() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy =
            startWithGatewayTls(
                broker, tls.mutualTlsServerConfig(firstCertificate, ClientAuth.REQUESTED));
        var socket = connectWithKeyType(proxy, "Ed25519")) {
      assertThat(socket.getSession().getLocalPrincipal()).hasToString("CN=client");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"Ed25519", "Ed448", "P-521", "RSASSA-PSS"})
  void shouldServeClientWithKeyThatBoringSslLacks(String key) throws Exception {
    try (var broker = StubBroker.echo();
        var proxy =
            startWithGatewayTls(
                broker, tls.mutualTlsServerConfig(firstCertificate, ClientAuth.REQUIRED));
        var client = new TestSocket(connectWithKeyType(proxy, key))) {
      assertThat(client.write(KafkaFrames.heartbeat(1)).readFrame())
          .isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(1)));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"Ed25519", "Ed448", "P-521", "RSASSA-PSS"})
  void shouldConnectToBrokerWithKeyThatBoringSslLacks(String key) throws Exception {
    var certificate = tls.authority().issueWithKeyType(key, "broker", "ip:127.0.0.1");
    try (var broker = tlsBroker(tls.listen(certificate));
        var proxy = startWithUpstreamTls(broker, tls.clientConfig())) {
      ProxyFixture.assertEchoedAt(proxy.bootstrap());
    }
  }

  private SSLSocket connectWithKeyType(ProxyFixture proxy, String key) throws IOException {
    return (SSLSocket)
        tls.sslContext(tls.authority().issueWithKeyType(key, "client"))
            .getSocketFactory()
            .createSocket(proxy.bootstrap().host(), proxy.bootstrap().port());
  }

  @Test
  void shouldConnectToBrokerWithMatchingCertificate() throws Exception {
    try (var broker = tlsBroker(tls.listen(firstCertificate));
        var proxy = startWithUpstreamTls(broker, tls.clientConfig());
        var client = proxy.connect()) {
      client.write(KafkaFrames.heartbeat(1)).write(KafkaFrames.produce(2, 0, 10)).halfClose();
      assertThat(client.readToEnd()).startsWith(KafkaFrames.echoResponse(KafkaFrames.heartbeat(1)));
    }
  }

  @Test
  void shouldRejectBrokerWithHostnameMismatch() throws Exception {
    try (var broker = tlsBroker(tls.listen(tls.issueForWrongHost("nobody")));
        var proxy = startWithUpstreamTls(broker, tls.clientConfig());
        var client = proxy.connect()) {
      client.write(KafkaFrames.heartbeat(1)).assertReset();

      proxy.awaitDisconnect(DisconnectCause.UPSTREAM_UNREACHABLE);
      assertThat(proxy.log().connectionWarnings())
          .singleElement()
          .asString()
          .contains("127.0.0.1", "the TLS handshake failed", "No subject alternative names");
    }
  }

  @Test
  void shouldRotateCertificateWithoutClosingConnections() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy = startWithGatewayTls(broker, tls.serverConfig(firstCertificate));
        var socket = tls.connect(proxy.bootstrap());
        var client = new TestSocket(socket)) {
      client.write(KafkaFrames.heartbeat(1));
      client.readFrame();
      var result =
          ProxyOperations.switchTo(
              proxy,
              withGatewayTls(proxy, tls.serverConfig(secondCertificate)),
              SwitchMode.IN_PLACE);
      assertThat(result).isNotInstanceOf(TransitionResult.Rejected.class);
      ProxyOperations.awaitReloadComplete(proxy);

      client.write(KafkaFrames.heartbeat(2));
      assertThat(client.readFrame()).isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(2)));
      assertThat(peerCertificate(socket)).isEqualTo(firstCertificate.chain().getFirst());
      try (var newSocket = tls.connect(proxy.bootstrap())) {
        assertThat(peerCertificate(newSocket)).isEqualTo(secondCertificate.chain().getFirst());
      }
    }
  }

  @Test
  void shouldKeepCertificateWhenReplacementHasExpired() throws Exception {
    var expired = TestCertificateAuthority.create("other").issueExpired("expired");
    try (var broker = StubBroker.echo();
        var proxy = startWithGatewayTls(broker, tls.serverConfig(firstCertificate))) {
      var config = withGatewayTls(proxy, tls.serverConfig(expired));

      var submission = ProxyOperations.awaitResult(ReloadSteps.of(proxy.proxy()).submit(config));
      var lifecycle = ProxyOperations.awaitPrepared(proxy, submission.generation());

      assertThat(lifecycle.lastFailure().orElseThrow().cause()).contains("certificate expired at");
      try (var socket = tls.connect(proxy.bootstrap())) {
        assertThat(peerCertificate(socket)).isEqualTo(firstCertificate.chain().getFirst());
      }
    }
  }

  @Test
  void shouldReloadWhenExpiredCertificateIsUnchanged() throws Exception {
    var expired = TestCertificateAuthority.create("other").issueExpired("expired");
    try (var broker = StubBroker.echo();
        var proxy = startWithGatewayTls(broker, tls.serverConfig(expired))) {
      var config = withGatewayTls(proxy, tls.mutualTlsServerConfig(expired, ClientAuth.REQUESTED));

      var submission = ProxyOperations.awaitResult(ReloadSteps.of(proxy.proxy()).submit(config));

      assertThat(ProxyOperations.awaitPrepared(proxy, submission.generation()).lastFailure())
          .isEmpty();
    }
  }

  @Test
  void shouldKeepCertificateWhenReplacementIsForAnotherHost() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy = startWithGatewayTls(broker, tls.serverConfig(firstCertificate))) {
      var config = withGatewayTls(proxy, tls.serverConfig(tls.issueForWrongHost("wrong")));

      var submission = ProxyOperations.awaitResult(ReloadSteps.of(proxy.proxy()).submit(config));
      var lifecycle = ProxyOperations.awaitPrepared(proxy, submission.generation());

      assertThat(lifecycle.lastFailure().orElseThrow().cause())
          .contains("does not cover 127.0.0.1", "DNS:nobody.example");
      try (var socket = tls.connect(proxy.bootstrap())) {
        assertThat(peerCertificate(socket)).isEqualTo(firstCertificate.chain().getFirst());
      }
    }
  }

  @Test
  void shouldRotateCertificateWhenCurrentOneIsAlsoForAnotherHost() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy = startWithGatewayTls(broker, tls.serverConfig(tls.issueForWrongHost("old")))) {
      var config = withGatewayTls(proxy, tls.serverConfig(tls.issueForWrongHost("new")));

      var submission = ProxyOperations.awaitResult(ReloadSteps.of(proxy.proxy()).submit(config));

      assertThat(ProxyOperations.awaitPrepared(proxy, submission.generation()).lastFailure())
          .isEmpty();
    }
  }

  @Test
  void shouldExplainUnencryptedAlertFromOpenSslClient() throws Exception {
    var engine = SSLContext.getDefault().createSSLEngine();
    engine.setUseClientMode(true);
    var hello = ByteBuffer.allocate(engine.getSession().getPacketBufferSize());
    engine.wrap(ByteBuffer.allocate(0), hello);
    byte[] unknownCaAlert = {21, 3, 3, 0, 2, 2, 48};
    try (var broker = StubBroker.echo();
        var proxy = startWithGatewayTls(broker, tls.serverConfig(firstCertificate));
        var client = proxy.connect()) {
      client.write(Arrays.copyOf(hello.array(), hello.position()));
      assertThat(client.read()).isNotNegative();
      client.write(unknownCaAlert);
      client.readToEnd();
      client.disconnect();

      proxy.awaitDisconnect(DisconnectCause.TLS_FAILED);
      // Newer JDKs read the alert.
      assertThat(proxy.log().connectionWarnings())
          .singleElement()
          .asString()
          .containsAnyOf("rejected the proxy's certificate", "unknown_ca");
    }
  }

  @Test
  void shouldKeepServingWhenNewTrustStoreRejectsBrokers() throws Exception {
    var otherAuthority = new ProxyTlsFixture(Files.createDirectory(dir.resolve("else")));
    try (var broker = tlsBroker(tls.listen(firstCertificate));
        var proxy = startWithUpstreamTls(broker, tls.clientConfig());
        var client = proxy.connect()) {
      client.write(KafkaFrames.heartbeat(1));
      client.readFrame();
      var config = proxy.status().config();
      var untrustingConfig =
          withUpstream(
              config, config.bootstrapServers(), Optional.of(otherAuthority.clientConfig()));
      var submission =
          ProxyOperations.awaitResult(ReloadSteps.of(proxy.proxy()).submit(untrustingConfig));
      var lifecycle = ProxyOperations.awaitPrepared(proxy, submission.generation());

      assertThat(lifecycle.lastFailure().orElseThrow().cause()).contains("tls", "handshake failed");
      assertThat(lifecycle.state()).isInstanceOf(Serving.class);
      client.write(KafkaFrames.heartbeat(2));
      assertThat(client.readFrame()).isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(2)));
    }
  }

  private static ProxyFixture startWithGatewayTls(StubBroker broker, TlsConfig tlsConfig) {
    var plain = plaintextCluster(broker.endpoint());
    return start(
        withGateways(plain, List.of(plain.gateways().getFirst().withTls(Optional.of(tlsConfig)))));
  }

  private static ProxyFixture startWithGatewayTls(
      StubBroker broker, TlsConfig tlsConfig, NetworkConfig network) {
    var plain = plaintextCluster(broker.endpoint());
    var cluster =
        withGateways(plain, List.of(plain.gateways().getFirst().withTls(Optional.of(tlsConfig))));
    var proxy = ProxyFixture.start(network, VirtualClusterFailurePolicy.DEFAULT, List.of(cluster));
    proxy.awaitServing(cluster.name());
    return proxy;
  }

  private static ProxyFixture startWithUpstreamTls(StubBroker broker, TlsConfig tlsConfig) {
    var plain = plaintextCluster(broker.endpoint());
    return start(withUpstream(plain, plain.bootstrapServers(), Optional.of(tlsConfig)));
  }

  private static VirtualClusterConfig plaintextCluster(Endpoint broker) {
    return ProxyFixture.clusterConfig(
        ProxyFixture.NAME, broker, FreePorts.allocateRange(ProxyFixture.NODES + 1));
  }

  private static ProxyFixture start(VirtualClusterConfig cluster) {
    var proxy =
        ProxyFixture.start(
            TestLimits.NETWORK, VirtualClusterFailurePolicy.DEFAULT, List.of(cluster));
    proxy.awaitServing(ProxyFixture.NAME);
    return proxy;
  }

  private static VirtualClusterConfig withGatewayTls(ProxyFixture proxy, TlsConfig tlsConfig) {
    var config = proxy.status().config();
    return withGateways(
        config, List.of(config.gateways().getFirst().withTls(Optional.of(tlsConfig))));
  }

  private static StubBroker tlsBroker(ServerSocket socket) {
    return new StubBroker(socket, StubBroker::echo, StubBroker::advertiseNothing);
  }

  private static Certificate peerCertificate(SSLSocket socket) throws SSLException {
    return socket.getSession().getPeerCertificates()[0];
  }

  /** Waits for EOF or for the reset that results from closing with unread bytes. */
  private static void awaitClose(TestSocket client) {
    await()
        .until(
            () -> {
              try {
                return client.read() < 0;
              } catch (IOException e) {
                return true;
              }
            });
  }
}
