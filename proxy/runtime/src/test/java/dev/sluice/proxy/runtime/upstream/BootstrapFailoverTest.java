// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.upstream;

import static dev.sluice.proxy.runtime.ConfigOverrides.withUpstream;
import static dev.sluice.proxy.runtime.ProxyFixture.assertEchoedAt;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.localcluster.ports.LoopbackAliases;
import dev.sluice.proxy.filter.api.ApiSelector;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.lifecycle.VirtualClusterState;
import dev.sluice.proxy.lifecycle.VirtualClusterState.SwitchMode;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.protocol.MetadataProbeCodec;
import dev.sluice.proxy.runtime.BlackholeServer;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.ProxyTlsFixture;
import dev.sluice.proxy.runtime.ScriptedFilter;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestLimits;
import dev.sluice.proxy.runtime.TestResolverProvider;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.tls.TlsConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Nothing waits for a bootstrap server that does not respond while another one does. */
@Tag("integration")
class BootstrapFailoverTest {

  private static final int TLS_HANDSHAKE_RECORD = 0x16;

  private final StubBroker first = StubBroker.echo();
  private final StubBroker second = StubBroker.echo();

  @TempDir private Path directory;

  @AfterEach
  void closeBrokers() throws IOException {
    first.close();
    second.close();
  }

  @Test
  void shouldSkipServerThatHasJustStoppedResponding() throws Exception {
    try (var proxy = serving(config(first.endpoint(), second.endpoint()))) {
      assertEchoedAt(proxy.bootstrap());
      int before = second.connectionCount();
      first.setHung(true);
      for (int i = 0; i < 8; i++) {
        assertEchoedAt(proxy.bootstrap());
      }
      assertThat(second.connectionCount()).isEqualTo(before + 8);
    }
  }

  @Test
  void shouldAvoidServerUntilItRespondsToProbe() throws Exception {
    first.setHung(true);
    try (var proxy = serving(config(first.endpoint(), second.endpoint()))) {
      assertEchoedAt(proxy.bootstrap());
      first.setHung(false);
      assertEchoedAt(proxy.bootstrap());
      assertThat(first.connectionCount()).isZero();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shouldUseKnownBrokerWhileBootstrapServerIsDown(boolean hung) throws Exception {
    try (var bootstrap =
            new StubBroker(StubBroker::echo, peer -> peer.write(metadata(0, second.endpoint())));
        var proxy = serving(config(bootstrap.endpoint()))) {
      assertEchoedAt(proxy.node(1));
      assertEchoedAt(proxy.bootstrap());
      assertThat(bootstrap.connectionCount()).isEqualTo(1);

      if (hung) {
        bootstrap.setHung(true);
      } else {
        bootstrap.stopAccepting();
      }

      assertEchoedAt(proxy.bootstrap());
      assertThat(second.connectionCount()).isEqualTo(2);
    }
  }

  @Test
  void shouldSkipBlackholedServer() throws Exception {
    try (var blackhole = new BlackholeServer();
        var proxy = serving(config(blackhole.endpoint(), second.endpoint()))) {
      assertEchoedAt(proxy.bootstrap());
    }
  }

  @Test
  void shouldSkipHungAddressOfHostName() throws Exception {
    first.setHung(true);
    try (var _ = echoAtSecondAddress(first.endpoint().port());
        var proxy = serving(config(twoAddresses(first.endpoint().port())))) {
      assertEchoedAt(proxy.bootstrap());
    }
  }

  @Test
  void shouldSkipBlackholedAddressOfBroker() throws Exception {
    try (var blackhole = new BlackholeServer();
        var broker = echoAtSecondAddress(blackhole.endpoint().port());
        var bootstrap =
            new StubBroker(
                StubBroker::echo,
                peer -> peer.write(metadata(0, twoAddresses(blackhole.endpoint().port()))));
        var proxy = serving(config(bootstrap.endpoint()))) {
      assertEchoedAt(proxy.node(1));
      assertThat(broker.connectionCount()).isEqualTo(1);
    }
  }

  @Test
  @Tag("tls")
  void shouldSkipServerThatHangsInTlsHandshake() throws Exception {
    var tls = new ProxyTlsFixture(directory);
    first.setHung(true);
    try (var broker =
            new StubBroker(
                tls.listen(tls.issue("broker")), StubBroker::echo, StubBroker::advertiseNothing);
        var proxy =
            serving(withTls(config(first.endpoint(), broker.endpoint()), tls.clientConfig()))) {
      assertEchoedAt(proxy.bootstrap());
    }
  }

  @Test
  void shouldDiscoverBrokersThroughNextServer() throws Exception {
    first.setHung(true);
    try (var proxy = serving(config(first.endpoint(), second.endpoint()))) {
      assertEchoedAt(proxy.node(1));
    }
  }

  @Test
  void shouldAuthenticateWithNextServerWhileBrokerAddressIsUnknown() throws Exception {
    first.setHung(true);
    var login =
        KafkaFrames.request(ApiKeys.SASL_AUTHENTICATE, 2, 1, new SaslAuthenticateRequestData());
    try (var sasl = new StubBroker(StubBroker::echo, _ -> {});
        var proxy = serving(config(first.endpoint(), sasl.endpoint()));
        var client = TestSocket.connect(proxy.node(1))) {
      assertThat(client.write(login).readFrame()).isEqualTo(KafkaFrames.echoResponse(login));
    }
  }

  @Test
  void shouldSendFilterRequestsToNextServer() throws Exception {
    first.setHung(true);
    var filter = new ScriptedFilter(ApiSelector.NONE);
    try (var broker =
            new StubBroker(
                peer ->
                    peer.write(
                        metadata(
                            KafkaFrames.correlationIdOfRequest(peer.readFrame()),
                            second.endpoint())));
        var _ =
            serving(ScriptedFilter.addTo(config(first.endpoint(), broker.endpoint()), filter))) {
      var response =
          filter
              .factoryContext()
              .kafkaClient()
              .send(new MetadataRequestData(), MetadataProbeCodec.VERSION);
      assertThat(ProxyOperations.awaitResult(response)).isInstanceOf(MetadataResponseData.class);
    }
  }

  @Test
  void shouldSwitchConnectionToNextServerOnReload() throws Exception {
    first.setHung(true);
    try (var old = StubBroker.echo();
        var proxy = ProxyFixture.serving(old);
        var client = proxy.connect()) {
      client.write(KafkaFrames.heartbeat(1)).readFrame();
      var servers = List.of(first.endpoint(), second.endpoint());
      ProxyOperations.switchTo(
          proxy,
          withUpstream(proxy.status().config(), servers, Optional.empty()),
          SwitchMode.IN_PLACE);
      ProxyOperations.awaitReloadComplete(proxy);
      client.write(KafkaFrames.heartbeat(2)).readFrame();
      assertThat(second.connectionCount()).isEqualTo(1);
    }
  }

  @Test
  @Tag("tls")
  void shouldRejectReloadWithUntrustedCertificateWhileFirstServerHangs() throws Exception {
    var tls = new ProxyTlsFixture(directory);
    try (var broker =
        new StubBroker(tls.listen(tls.issueForWrongHost("broker")), StubBroker::echo, _ -> {})) {
      assertTlsReloadRejected(broker, tls.clientConfig());
    }
  }

  @Test
  @Tag("tls")
  void shouldRejectTlsReloadForPlaintextListenerWhileFirstServerHangs() throws Exception {
    var response = KafkaFrames.response(ApiKeys.API_VERSIONS, 0, 0, new ApiVersionsResponseData());
    try (var broker =
        new StubBroker(
            peer -> {
              if (peer.read() != TLS_HANDSHAKE_RECORD) {
                peer.write(response).readToEnd();
              }
            })) {
      assertTlsReloadRejected(broker, new ProxyTlsFixture(directory).clientConfig());
    }
  }

  /** Retries, because a reload proceeds if it gets no answer within two seconds. */
  private void assertTlsReloadRejected(StubBroker broker, TlsConfig tls) {
    first.setHung(true);
    await().until(() -> generationAfterTlsReload(broker, tls) == 1);
  }

  private int generationAfterTlsReload(StubBroker broker, TlsConfig tls) {
    try (var proxy = serving(config(second.endpoint()))) {
      var servers = List.of(first.endpoint(), broker.endpoint());
      ProxyOperations.switchTo(
          proxy,
          withUpstream(proxy.status().config(), servers, Optional.of(tls)),
          SwitchMode.DRAIN);
      return ProxyOperations.awaitReloadComplete(proxy).generation();
    }
  }

  private static StubBroker echoAtSecondAddress(int port) throws IOException {
    assumeTrue(LoopbackAliases.exist(), LoopbackAliases.SKIP_REASON);
    var address = InetAddress.ofLiteral("127.0.0.2");
    return new StubBroker(
        new ServerSocket(port, 100, address), StubBroker::echo, StubBroker::advertiseNothing);
  }

  private static Endpoint twoAddresses(int port) {
    return new Endpoint(TestResolverProvider.TWO_ADDRESSES, port);
  }

  private static byte[] metadata(int correlationId, Endpoint broker) {
    var metadata = new MetadataResponseData();
    metadata
        .brokers()
        .add(
            new MetadataResponseBroker()
                .setNodeId(1)
                .setHost(broker.host())
                .setPort(broker.port()));
    return KafkaFrames.response(
        ApiKeys.METADATA, MetadataProbeCodec.VERSION, correlationId, metadata);
  }

  private static VirtualClusterConfig config(Endpoint... servers) {
    var config =
        ProxyFixture.clusterConfig(
            ProxyFixture.NAME, servers[0], FreePorts.allocateRange(ProxyFixture.NODES + 1));
    return withUpstream(config, List.of(servers), Optional.empty());
  }

  private static VirtualClusterConfig withTls(VirtualClusterConfig config, TlsConfig tls) {
    return withUpstream(config, config.bootstrapServers(), Optional.of(tls));
  }

  private static ProxyFixture serving(VirtualClusterConfig config) {
    var proxy =
        ProxyFixture.start(
            TestLimits.NETWORK, VirtualClusterFailurePolicy.DEFAULT, List.of(config));
    proxy.awaitServing(ProxyFixture.NAME);
    return proxy;
  }

  @Test
  void shouldStartAfterDrainAlthoughOnlyBootstrapServerHasLeft() throws Exception {
    var host = "left.temporary.test";
    TestResolverProvider.LOOPBACK_NAMES.add(host);
    StubBroker.Script discovery = peer -> answerLookups(peer.write(metadataOf(peer)));
    try (var broker = new StubBroker(BootstrapFailoverTest::answerLookups, discovery);
        var proxy =
            ProxyFixture.serving(
                List.of(new Endpoint(host, broker.endpoint().port())),
                ProxyFixture.Options.DEFAULT)) {
      proxy.awaitServing(ProxyFixture.NAME);
      ProxyOperations.awaitResult(proxy.proxy().drain(ProxyFixture.NAME));
      proxy.awaitState(ProxyFixture.NAME, VirtualClusterState.Stopped.class);
      TestResolverProvider.LOOPBACK_NAMES.remove(host);
      await().until(() -> !resolves(host));

      ProxyOperations.awaitResult(proxy.proxy().start(ProxyFixture.NAME));

      proxy.awaitServing(ProxyFixture.NAME);
      ProxyFixture.assertEchoedAt(proxy.bootstrap());
    }
  }

  private static void answerLookups(TestSocket peer) throws IOException {
    for (var frame = peer.tryReadFrame(); frame.isPresent(); frame = peer.tryReadFrame()) {
      boolean lookup = ByteBuffer.wrap(frame.get()).getShort(Integer.BYTES) == ApiKeys.METADATA.id;
      peer.write(lookup ? metadataOf(peer) : KafkaFrames.echoResponse(frame.get()));
    }
  }

  private static byte[] metadataOf(TestSocket peer) {
    var metadata = new MetadataResponseData().setClusterId("kafka");
    metadata
        .brokers()
        .add(
            new MetadataResponseBroker()
                .setNodeId(1)
                .setHost("127.0.0.1")
                .setPort(peer.socket().getLocalPort()));
    return KafkaFrames.response(ApiKeys.METADATA, MetadataProbeCodec.VERSION, 0, metadata);
  }

  private static boolean resolves(String host) {
    try {
      return InetAddress.getAllByName(host).length > 0;
    } catch (UnknownHostException _) {
      return false;
    }
  }
}
