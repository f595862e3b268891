// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.setup;

import static dev.sluice.proxy.runtime.ProxyOperations.awaitResult;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.protocol.MetadataProbeCodec;
import dev.sluice.proxy.runtime.ConfigOverrides;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ProxyTlsFixture;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.config.CertificateLending;
import dev.sluice.proxy.runtime.config.GatewayConfig;
import dev.sluice.proxy.runtime.config.GatewayConfig.ProxyProtocol;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import dev.sluice.proxy.runtime.metrics.RecentDisconnects;
import dev.sluice.proxy.runtime.reload.ReloadReport;
import dev.sluice.proxy.runtime.reload.ReloadReport.Outcome;
import dev.sluice.proxy.runtime.tls.TlsConfig;
import dev.sluice.proxy.runtime.tls.TrustConfig.ClientAuth;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which clients reach a TLS listener to which the proxy presents a certificate. */
class CertificateLendingTest {

  private static final String ALL_INTERFACES = "0.0.0.0";
  private static final String LOOPBACK = "127.0.0.1";
  private static final byte[] HEARTBEAT = KafkaFrames.heartbeat(3);

  private final AtomicInteger heartbeats = new AtomicInteger();
  private final int port = FreePorts.allocateRange(ProxyFixture.NODES + 1);
  private ProxyTlsFixture tls;
  private TlsConfig withKey;
  private StubBroker broker;
  private volatile boolean offersSasl;

  @BeforeEach
  void startBroker(@TempDir Path dir) throws IOException {
    tls = new ProxyTlsFixture(dir);
    withKey = tls.mutualTlsServerConfig(tls.issue("proxy"), ClientAuth.NONE);
    broker = new StubBroker(tls.listen(tls.issue("broker")), this::serve, this::serveDiscovery);
  }

  @AfterEach
  void closeBroker() throws IOException {
    broker.close();
  }

  @Test
  void shouldRefuseAnonymousClientEvenAfterRejectedHandshake() throws Exception {
    try (var proxy = start(config(gateway(ALL_INTERFACES), withKey));
        var client = proxy.connect()) {
      client.write(handshake()).readFrame();

      assertThat(client.write(HEARTBEAT).readToEnd()).isEmpty();

      assertThat(heartbeats).hasValue(0);
      assertThat(proxy.status().impassableGateway().orElseThrow())
          .contains("tls.trust", "anonymous: true");
      assertThat(proxy.status().recentDisconnects())
          .map(RecentDisconnects.Summary::cause)
          .containsExactly(DisconnectCause.UNIDENTIFIED);
    }
  }

  @ParameterizedTest
  @CsvSource({"DISABLED, true", "ALLOWED, false"})
  void shouldExemptLoopbackGatewayWithoutProxyProtocol(ProxyProtocol mode, boolean served)
      throws Exception {
    var gateway = gateway(LOOPBACK).withProxyProtocol(mode, List.of());
    try (var proxy = start(config(gateway, withKey));
        var client = proxy.connect()) {
      assertThat(client.write(HEARTBEAT).tryReadFrame().isPresent()).isEqualTo(served);
    }
  }

  @ParameterizedTest
  @CsvSource({"REQUESTED, true", "REQUESTED, false", "REQUIRED, true"})
  void shouldServeOnlyClientWithCertificate(ClientAuth clientAuth, boolean hasCertificate)
      throws Exception {
    var serverTls = tls.mutualTlsServerConfig(tls.issue("gateway"), clientAuth);
    var sockets = tls.sslContext(hasCertificate ? tls.issue("alice") : null).getSocketFactory();
    try (var proxy =
            start(config(gateway(ALL_INTERFACES).withTls(Optional.of(serverTls)), withKey));
        var client = new TestSocket(sockets.createSocket(LOOPBACK, port))) {
      assertThat(client.write(HEARTBEAT).tryReadFrame().isPresent()).isEqualTo(hasCertificate);
      assertThat(proxy.status().impassableGateway()).isEmpty();
    }
  }

  @Test
  void shouldServeLoginWithUnknownMechanismOnceBrokerServesMetadata() throws Exception {
    offersSasl = true;
    try (var proxy = start(config(gateway(ALL_INTERFACES), withKey));
        var client = proxy.connect()) {
      client.write(handshake()).readFrame();

      assertThat(client.write(HEARTBEAT).readFrame())
          .isEqualTo(KafkaFrames.echoResponse(HEARTBEAT));
      assertThat(proxy.status().impassableGateway()).isEmpty();
    }
  }

  @Test
  void shouldRejectReloadAfterWhichNoClientCouldPass() throws Exception {
    try (var proxy = start(config(gateway(ALL_INTERFACES), tls.clientConfig()))) {
      var report =
          awaitResult(proxy.proxy().reload(List.of(config(gateway(ALL_INTERFACES), withKey))));

      assertThat(report.outcome()).isNotEqualTo(Outcome.APPLIED);
      assertThat(report.toString()).contains(CertificateLending.REMEDY);
      ProxyFixture.assertEchoedAt(proxy.bootstrap());
    }
  }

  @Test
  void shouldNotKeepAnonymousConnectionWhenReloadAddsKey() throws Exception {
    var serverTls = tls.mutualTlsServerConfig(tls.issue("gateway"), ClientAuth.REQUESTED);
    var gateway = gateway(ALL_INTERFACES).withTls(Optional.of(serverTls));
    try (var proxy = start(config(gateway, tls.clientConfig()))) {
      CompletionStage<ReloadReport> reload;
      try (var client = new TestSocket(tls.connect(proxy.bootstrap()))) {
        client.write(HEARTBEAT).readFrame();

        reload = proxy.proxy().reload(List.of(config(gateway, withKey)));

        assertThat(client.readToEnd()).isEmpty();
      }
      assertThat(awaitResult(reload).outcome()).isEqualTo(Outcome.APPLIED);
    }
  }

  private GatewayConfig gateway(String bindAddress) {
    return ProxyFixture.gatewayConfig(bindAddress, port);
  }

  private VirtualClusterConfig config(GatewayConfig gateway, TlsConfig upstreamTls) {
    var base = ProxyFixture.clusterConfig(ProxyFixture.NAME, broker.endpoint(), port);
    return ConfigOverrides.withUpstream(
        ConfigOverrides.withGateways(base, List.of(gateway)),
        base.bootstrapServers(),
        Optional.of(upstreamTls));
  }

  private static ProxyFixture start(VirtualClusterConfig config) {
    var proxy = ProxyFixture.start(config, Clock.systemUTC());
    proxy.awaitServing(ProxyFixture.NAME);
    return proxy;
  }

  private static byte[] handshake() {
    return KafkaFrames.request(
        ApiKeys.SASL_HANDSHAKE, 1, 1, new SaslHandshakeRequestData().setMechanism("CUSTOM"));
  }

  private void serveDiscovery(TestSocket peer) throws IOException {
    if (!offersSasl) {
      serve(peer.write(metadata()));
    }
  }

  private void serve(TestSocket peer) throws IOException {
    for (var frame = peer.tryReadFrame(); frame.isPresent(); frame = peer.tryReadFrame()) {
      switch (ApiKeys.forId(ByteBuffer.wrap(frame.get()).getShort(Integer.BYTES))) {
        case METADATA -> peer.write(metadata());
        case SASL_HANDSHAKE -> {
          var error = offersSasl ? Errors.NONE : Errors.ILLEGAL_SASL_STATE;
          var response = new SaslHandshakeResponseData().setErrorCode(error.code());
          peer.write(KafkaFrames.response(ApiKeys.SASL_HANDSHAKE, 1, 1, response));
        }
        default -> {
          heartbeats.incrementAndGet();
          peer.write(KafkaFrames.echoResponse(frame.get()));
        }
      }
    }
  }

  private static byte[] metadata() {
    var metadata = new MetadataResponseData().setClusterId("own");
    return KafkaFrames.response(ApiKeys.METADATA, MetadataProbeCodec.VERSION, 0, metadata);
  }
}
