// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.upstream;

import static dev.sluice.proxy.runtime.ConfigOverrides.withUpstream;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Serving;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Stopped;
import dev.sluice.proxy.lifecycle.VirtualClusterState.SwitchMode;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.protocol.MetadataProbeCodec;
import dev.sluice.proxy.runtime.BlackholeServer;
import dev.sluice.proxy.runtime.ConfigOverrides;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ProxyFixture.Options;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.ProxyTlsFixture;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestLimits;
import dev.sluice.proxy.runtime.upstream.UpstreamHealth.Status;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Upstream health is reported without client traffic and does not change the lifecycle state. */
@Tag("integration")
class UpstreamHealthMonitorTest {

  private static final String REACHABLE = "sluice.upstream.broker.reachable";
  private static final String LAST_RESPONSE = "sluice.upstream.broker.last.response.timestamp";

  private final Map<Integer, Endpoint> advertised = new ConcurrentHashMap<>();
  private final Endpoint refusing = new Endpoint("127.0.0.1", FreePorts.allocate());

  @Test
  void shouldReportDiscoveredBrokersEvenIfNoGatewayExposesThem() throws Exception {
    try (var broker = plaintextBroker("a")) {
      advertised.putAll(Map.of(1, broker.endpoint(), 7, refusing));
      try (var proxy = ProxyFixture.serving(broker)) {
        awaitBrokers(proxy, "1 up", "7 down");
        assertThat(proxy.status().upstream().status()).isEqualTo(Status.DEGRADED);
        assertThat(gauge(proxy, REACHABLE, "1")).isEqualTo(1);
        assertThat(gauge(proxy, REACHABLE, "7")).isZero();
        assertThat(gauge(proxy, LAST_RESPONSE, "1")).isPositive();
        assertThat(gauge(proxy, LAST_RESPONSE, "7")).isZero();
        assertThat(broker.connectionCount()).isZero();
      }
    }
  }

  @Test
  void shouldReportWhyEachBootstrapServerIsUnreachable() throws Exception {
    try (var blackhole = new BlackholeServer();
        var proxy =
            ProxyFixture.serving(
                List.of(refusing, new Endpoint("no-such-host.invalid", 9092), blackhole.endpoint()),
                TestLimits.connectTimeout(200))) {
      awaitBrokers(proxy, "bootstrap down", "bootstrap down", "bootstrap down");
      assertThat(errors(proxy))
          .containsExactly(
              "connection refused", "no such host", "connection timed out after 200ms");
      assertThat(proxy.status().upstream().status()).isEqualTo(Status.UNREACHABLE);
      assertThat(proxy.status().lifecycle().state()).isInstanceOf(Serving.class);
    }
  }

  @Test
  @Tag("tls")
  void shouldReportTlsHandshakeFailure(@TempDir Path directory) throws Exception {
    var tls = new ProxyTlsFixture(directory);
    try (var broker =
        new StubBroker(tls.listen(tls.issueForWrongHost("broker")), StubBroker::echo, _ -> {})) {
      var config =
          withUpstream(
              ProxyFixture.clusterConfig(
                  ProxyFixture.NAME, refusing, FreePorts.allocateRange(ProxyFixture.NODES + 1)),
              List.of(broker.endpoint()),
              Optional.of(tls.clientConfig()));
      try (var proxy =
          ProxyFixture.start(
              TestLimits.NETWORK, VirtualClusterFailurePolicy.DEFAULT, List.of(config))) {
        awaitBrokers(proxy, "bootstrap down");
        assertThat(errors(proxy).getFirst()).startsWith("the TLS handshake failed: ");
      }
    }
  }

  @Test
  @Tag("tls")
  void shouldReportHungTlsBrokerAfterConnectTimeout(@TempDir Path directory) throws Exception {
    // The kernel completes the TCP handshake, but nothing answers the ClientHello.
    try (var hung = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      var config =
          withUpstream(
              ProxyFixture.clusterConfig(
                  ProxyFixture.NAME, refusing, FreePorts.allocateRange(ProxyFixture.NODES + 1)),
              List.of(new Endpoint("127.0.0.1", hung.getLocalPort())),
              Optional.of(new ProxyTlsFixture(directory).clientConfig()));
      try (var proxy =
          ProxyFixture.start(
              TestLimits.connectTimeout(200).network(),
              VirtualClusterFailurePolicy.DEFAULT,
              List.of(config))) {
        awaitBrokers(proxy, "bootstrap down");
        assertThat(errors(proxy))
            .containsExactly("no TLS connection within connectTimeout of 200ms");
      }
    }
  }

  @Test
  void shouldLearnBrokersOfSaslClusterFromClient() throws Exception {
    try (var broker =
            new StubBroker(
                peer -> {
                  peer.write(KafkaFrames.echoResponse(peer.readFrame()));
                  while (peer.awaitData()) {
                    peer.write(metadata(KafkaFrames.correlationIdOfRequest(peer.readFrame()), "a"));
                  }
                },
                _ -> {});
        var proxy = ProxyFixture.serving(broker)) {
      awaitBrokers(proxy, "bootstrap up");
      advertised.putAll(Map.of(1, broker.endpoint(), 2, refusing));
      try (var client = proxy.connect()) {
        var login = new SaslAuthenticateRequestData();
        client.write(KafkaFrames.request(ApiKeys.SASL_AUTHENTICATE, 2, 0, login)).readFrame();
        var request = new MetadataRequestData();
        client.write(KafkaFrames.request(ApiKeys.METADATA, MetadataProbeCodec.VERSION, 1, request));
        client.readFrame();
      }
      awaitBrokers(proxy, "1 up", "2 down");
      assertThat(nodeIdLabels(proxy)).containsExactlyInAnyOrder("1", "2");
    }
  }

  @ParameterizedTest
  @EnumSource(SwitchMode.class)
  void shouldKeepResultsAcrossReload(SwitchMode mode) throws Exception {
    try (var broker = plaintextBroker("a")) {
      advertised.putAll(Map.of(1, broker.endpoint(), 2, refusing));
      try (var proxy = ProxyFixture.serving(broker)) {
        awaitBrokers(proxy, "1 up", "2 down");
        var failedAt = proxy.status().upstream().brokers().getLast().lastError();
        advertised.remove(2); // The controller has fenced it.
        reload(proxy, broker, mode);
        await()
            .until(
                () -> !proxy.status().upstream().brokers().getLast().lastError().equals(failedAt));
        awaitBrokers(proxy, "1 up", "2 down");
        assertThat(logLines(proxy, "is unreachable")).hasSize(1);
        assertThat(nodeIdLabels(proxy)).containsExactlyInAnyOrder("1", "2");
      }
    }
  }

  @Test
  void shouldForgetBrokersOfPreviousTargetCluster() throws Exception {
    try (var broker = plaintextBroker("a");
        var other = plaintextBroker("b")) {
      advertised.putAll(Map.of(1, broker.endpoint(), 2, refusing));
      try (var proxy = ProxyFixture.serving(broker)) {
        awaitBrokers(proxy, "1 up", "2 down");
        advertised.clear();
        advertised.put(3, other.endpoint());
        ProxyOperations.switchTo(
            proxy,
            ConfigOverrides.withClusterId(
                withUpstream(proxy.status().config(), List.of(other.endpoint()), Optional.empty()),
                "b"),
            SwitchMode.DRAIN);
        awaitBrokers(proxy, "3 up");
        assertThat(nodeIdLabels(proxy)).containsExactly("3");
      }
    }
  }

  @Test
  void shouldRemoveResultsAndMetricsWhenStopped() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.serving(broker)) {
      awaitBrokers(proxy, "1 up", "2 up");
      ProxyOperations.awaitResult(proxy.proxy().drain(ProxyFixture.NAME));
      proxy.awaitState(ProxyFixture.NAME, Stopped.class);
      awaitBrokers(proxy);
      assertThat(proxy.registry().find(REACHABLE).meters()).isEmpty();
      assertThat(proxy.registry().find(LAST_RESPONSE).meters()).isEmpty();
    }
  }

  @Test
  @Tag("acceptance")
  void shouldDiscoverBrokersOfClusterThatStartsLater() throws Exception {
    try (var proxy = ProxyFixture.serving(List.of(refusing), Options.DEFAULT)) {
      awaitBrokers(proxy, "bootstrap down");
      advertised.put(1, refusing);
      var socket = new ServerSocket(refusing.port(), 100, InetAddress.getLoopbackAddress());
      try (var _ = new StubBroker(socket, StubBroker::echo, peer -> peer.write(metadata(0, "a")))) {
        awaitBrokers(proxy, "1 up");
        assertThat(logLines(proxy, "reachable")).hasSize(2);
        assertThat(proxy.log().atLeast(Level.WARN)).hasSize(1);
      }
    }
  }

  @Test
  @Tag("acceptance")
  void shouldNotRepeatDiscoveryOnSaslListener() throws Exception {
    var attempts = new AtomicInteger();
    try (var broker = new StubBroker(StubBroker::echo, _ -> attempts.incrementAndGet());
        var _ = ProxyFixture.serving(broker)) {
      await().until(() -> broker.probeCount() >= 4);
      assertThat(attempts).hasValue(1);
    }
  }

  @Test
  @Tag("acceptance")
  void shouldReportAndAvoidHungBrokerUntilItResponds() throws Exception {
    try (var first = new StubBroker(StubBroker::echo, StubBroker::advertiseNothing);
        var second = new StubBroker(StubBroker::echo, StubBroker::advertiseNothing);
        var proxy =
            ProxyFixture.serving(List.of(first.endpoint(), second.endpoint()), Options.DEFAULT)) {
      awaitBrokers(proxy, "bootstrap up", "bootstrap up");
      first.setHung(true);
      awaitBrokers(proxy, "bootstrap down", "bootstrap up");
      assertThat(errors(proxy)).containsExactly("no response within 5s");
      first.setHung(false);
      awaitBrokers(proxy, "bootstrap up", "bootstrap up");
      ProxyFixture.assertEchoedAt(proxy.bootstrap());
      assertThat(first.connectionCount()).isEqualTo(1);
      assertThat(logLines(proxy, "is unreachable")).hasSize(1);
      assertThat(logLines(proxy, "is reachable again")).hasSize(1);
    }
  }

  private StubBroker plaintextBroker(String clusterId) {
    return new StubBroker(StubBroker::echo, peer -> peer.write(metadata(0, clusterId)));
  }

  private byte[] metadata(int correlationId, String clusterId) {
    var metadata = new MetadataResponseData().setClusterId(clusterId);
    advertised.forEach(
        (nodeId, address) ->
            metadata
                .brokers()
                .add(
                    new MetadataResponseBroker()
                        .setNodeId(nodeId)
                        .setHost(address.host())
                        .setPort(address.port())));
    return KafkaFrames.response(
        ApiKeys.METADATA, MetadataProbeCodec.VERSION, correlationId, metadata);
  }

  private static void reload(ProxyFixture proxy, StubBroker broker, SwitchMode mode) {
    ProxyOperations.switchTo(
        proxy,
        withUpstream(proxy.status().config(), List.of(broker.endpoint()), Optional.empty()),
        mode);
    ProxyOperations.awaitReloadComplete(proxy);
  }

  private static void awaitBrokers(ProxyFixture proxy, String... expected) {
    await()
        .untilAsserted(
            () ->
                assertThat(proxy.status().upstream().brokers())
                    .map(UpstreamHealthMonitorTest::describe)
                    .containsExactly(expected));
    proxy.awaitPendingTasks();
  }

  private static String describe(BrokerHealth broker) {
    return (broker.nodeId().isPresent() ? String.valueOf(broker.nodeId().getAsInt()) : "bootstrap")
        + broker.reachable().map(reachable -> reachable ? " up" : " down").orElse(" unknown");
  }

  private static List<String> errors(ProxyFixture proxy) {
    return proxy.status().upstream().brokers().stream()
        .flatMap(broker -> broker.lastError().stream())
        .map(BrokerHealth.ProbeError::message)
        .toList();
  }

  private static double gauge(ProxyFixture proxy, String name, String nodeId) {
    return proxy.registry().get(name).tag("node_id", nodeId).gauge().value();
  }

  private static List<String> nodeIdLabels(ProxyFixture proxy) {
    return proxy.registry().find(REACHABLE).gauges().stream()
        .map(gauge -> String.valueOf(gauge.getId().getTag("node_id")))
        .toList();
  }

  private static List<String> logLines(ProxyFixture proxy, String text) {
    return proxy.log().atLeast(Level.INFO).stream().filter(line -> line.contains(text)).toList();
  }

  @Test
  void shouldSuggestConnectionLimitIfBrokerClosesNewConnections() throws Exception {
    try (var full = ProxyFixture.occupyPort(FreePorts.allocate());
        var proxy =
            ProxyFixture.start(
                TestLimits.NETWORK,
                VirtualClusterFailurePolicy.DEFAULT,
                List.of(
                    ProxyFixture.clusterConfig(
                        ProxyFixture.NAME,
                        new Endpoint("127.0.0.1", full.getLocalPort()),
                        FreePorts.allocateRange(ProxyFixture.NODES + 1))))) {
      Thread.ofVirtual()
          .start(
              () -> {
                try {
                  while (true) {
                    full.accept().close();
                  }
                } catch (IOException _) { // The test has ended.
                }
              });

      await()
          .untilAsserted(
              () ->
                  assertThat(proxy.status().upstream().brokers().toString())
                      .contains("max.connections.per.ip"));
    }
  }
}
