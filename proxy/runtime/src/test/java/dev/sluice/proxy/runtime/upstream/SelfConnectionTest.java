// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.upstream;

import static dev.sluice.proxy.runtime.ProxyFixture.NAME;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.lifecycle.VirtualClusterState;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.protocol.MetadataProbeCodec;
import dev.sluice.proxy.runtime.ConfigOverrides;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TcpRelay;
import dev.sluice.proxy.runtime.TestLimits;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.config.GatewayConfig;
import dev.sluice.proxy.runtime.config.GatewayConfig.NodeIdRange;
import dev.sluice.proxy.runtime.config.GatewayConfig.NodeRouting;
import dev.sluice.proxy.runtime.config.LimitType;
import dev.sluice.proxy.runtime.config.LimitsConfig;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.reload.ReloadReport;
import dev.sluice.proxy.runtime.reload.ReloadReport.Outcome;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests brokers that advertise the proxy on the listener that the proxy itself uses. */
class SelfConnectionTest {

  private final int port = FreePorts.allocateRange(2 * (ProxyFixture.NODES + 1));
  private final StubBroker broker = new StubBroker(StubBroker::echo, this::advertise);
  private final VirtualClusterConfig config =
      ProxyFixture.clusterConfig(NAME, broker.endpoint(), port);
  private volatile Endpoint advertised = broker.endpoint();
  private volatile boolean listsSecondBroker;

  @AfterEach
  void tearDown() throws IOException {
    broker.close();
  }

  @ParameterizedTest
  @CsvSource({"127.0.0.1, 0", "127.0.0.1, 1", "127.0.0.1, 2", "localhost, 1"})
  void shouldFailToStart(String host, int portOffset) {
    advertised = new Endpoint(host, port + portOffset);

    assertStartFails(config);
  }

  @Test
  void shouldServeBrokerWhoseNameAndPortTheGatewayAdvertises() throws IOException {
    // A sidecar: only its clients resolve the broker's name to the gateway's address.
    int brokerPort = broker.endpoint().port();
    var routing =
        new NodeRouting.ByPort(
            port + 1, List.of(new NodeIdRange("all", 1, 2)), 0, brokerPort, Optional.empty());
    var gateway =
        new GatewayConfig(
            "local",
            Optional.of("127.0.0.1"),
            new Endpoint("127.0.0.1", port),
            routing,
            "127.0.0.1");

    try (var proxy = start(config.withGateways(List.of(gateway)))) {
      await().until(() -> proxy.status().upstream().status() == UpstreamHealth.Status.HEALTHY);
    }
  }

  @Test
  void shouldStartIfAnotherBrokerIsUsable() {
    advertised = new Endpoint("127.0.0.1", port + 1);
    listsSecondBroker = true;

    try (var proxy = start(config)) {
      await().until(() -> proxy.status().upstream().status() == UpstreamHealth.Status.DEGRADED);
      assertThat(proxy.status().upstream().toString()).contains("advertised.listeners");
    }
  }

  @Test
  @Tag("integration")
  void shouldKeepLoopSmallIfAddressHasRespondedBefore() throws IOException {
    var network = TestLimits.network(Map.of(LimitType.CONNECT_TIMEOUT, Duration.ofSeconds(2)));
    try (var loadBalancer = new TcpRelay(broker.endpoint())) {
      advertised = loadBalancer.endpoint();
      try (var proxy =
          ProxyFixture.start(network, VirtualClusterFailurePolicy.DEFAULT, List.of(config))) {
        await()
            .until(
                () ->
                    proxy.status().upstream().toString().contains("nodeId=OptionalInt[1]")
                        && proxy.status().upstream().status() == UpstreamHealth.Status.HEALTHY);

        loadBalancer.setTarget(proxy.node(1));

        await()
            .pollInterval(Duration.ofMillis(20))
            .until(
                () -> {
                  assertThat(proxy.status().connections()).isLessThan(100);
                  return proxy
                      .status()
                      .upstream()
                      .toString()
                      .contains("may lead back to the proxy");
                });
        loadBalancer.setTarget(broker.endpoint());
        await().until(() -> proxy.status().upstream().status() == UpstreamHealth.Status.HEALTHY);
      }
    }
  }

  @Test
  void shouldRejectReloadAndKeepServing() throws Exception {
    advertised = new Endpoint("127.0.0.1", port + 1);
    try (var working = StubBroker.echo("kafka");
        var proxy = start(ProxyFixture.clusterConfig(NAME, working.endpoint(), port))) {
      var report = reload(proxy, config);

      assertThat(report.outcome()).isNotEqualTo(Outcome.APPLIED);
      assertThat(report.toString()).contains("advertised.listeners");
      assertThat(proxy.status().config().bootstrapServers()).containsExactly(working.endpoint());
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  @Tag("integration")
  void shouldReportLoopThatArisesLaterAndRecover(int portOffset) throws Exception {
    // The two virtual clusters have the same brokers, so they would share their health probes.
    var other =
        ProxyFixture.clusterConfig("other", broker.endpoint(), port + ProxyFixture.NODES + 1);
    try (var proxy = start(other, config)) {
      advertised = new Endpoint("127.0.0.1", port + portOffset);

      await()
          .untilAsserted(
              () ->
                  assertThat(proxy.status().upstream().toString())
                      .contains("advertised.listeners"));
      try (var client = TestSocket.connect(proxy.node(1))) {
        client.write(KafkaFrames.heartbeat(1)).assertReset();
      }
      assertThat(proxy.status().connections()).isLessThan(10);
      var limited = ConfigOverrides.withLimits(config, new LimitsConfig(1_000, 100, 10));
      assertThat(reload(proxy, other, limited).outcome())
          .as("an unrelated change")
          .isEqualTo(Outcome.APPLIED);

      advertised = broker.endpoint();
      await().until(() -> proxy.status().upstream().status() == UpstreamHealth.Status.HEALTHY);
    }
  }

  @Test
  @Tag("integration")
  void shouldKeepLoopThroughAnotherVirtualClusterSmall() {
    int otherPort = port + ProxyFixture.NODES + 1;
    advertised = new Endpoint("127.0.0.1", otherPort + 1);
    var other = ProxyFixture.clusterConfig("other", new Endpoint("127.0.0.1", port), otherPort);
    var network = TestLimits.network(Map.of(LimitType.CONNECT_TIMEOUT, Duration.ofSeconds(2)));
    try (var proxy =
        ProxyFixture.start(network, VirtualClusterFailurePolicy.DEFAULT, List.of(config, other))) {
      await()
          .pollInterval(Duration.ofMillis(20))
          .until(
              () -> {
                assertThat(proxy.status().connections()).isLessThan(100);
                return proxy.proxy().virtualClusters().stream()
                    .anyMatch(
                        status ->
                            status.upstream().toString().contains("may lead back to the proxy"));
              });
    }
  }

  @Test
  void shouldServeThroughGatewayOfAnotherVirtualCluster() throws IOException {
    var front =
        ProxyFixture.clusterConfig(
            "front", new Endpoint("127.0.0.1", port), port + ProxyFixture.NODES + 1);
    try (var echo = StubBroker.echo();
        var proxy = start(ProxyFixture.clusterConfig(NAME, echo.endpoint(), port))) {
      assertThat(reload(proxy, proxy.status().config(), front).outcome())
          .isEqualTo(Outcome.APPLIED);

      await()
          .until(
              () ->
                  proxy.proxy().virtualCluster("front").orElseThrow().upstream().status()
                      == UpstreamHealth.Status.HEALTHY);
    }
  }

  private void advertise(TestSocket client) throws IOException {
    var metadata = new MetadataResponseData().setClusterId("kafka");
    var address = advertised;
    metadata
        .brokers()
        .add(
            new MetadataResponseBroker()
                .setNodeId(1)
                .setHost(address.host())
                .setPort(address.port()));
    if (listsSecondBroker) {
      metadata
          .brokers()
          .add(
              new MetadataResponseBroker()
                  .setNodeId(2)
                  .setHost("127.0.0.1")
                  .setPort(broker.endpoint().port()));
    }
    // A gateway verifies the broker, and then forwards another virtual cluster's discovery.
    do {
      client.write(KafkaFrames.response(ApiKeys.METADATA, MetadataProbeCodec.VERSION, 0, metadata));
    } while (client.tryReadFrame().isPresent());
  }

  private void assertStartFails(VirtualClusterConfig cluster) {
    try (var proxy = ProxyFixture.start(cluster, Clock.systemUTC())) {
      await()
          .until(
              () ->
                  !(proxy.status().lifecycle().state()
                      instanceof VirtualClusterState.Initializing));

      assertThat(proxy.status().lifecycle().reason().message())
          .contains("Broker 1 advertises " + advertised, "advertised.listeners");
    }
  }

  private static ProxyFixture start(VirtualClusterConfig... clusters) {
    var proxy =
        ProxyFixture.start(
            TestLimits.NETWORK, VirtualClusterFailurePolicy.DEFAULT, List.of(clusters));
    proxy.awaitServing(NAME);
    return proxy;
  }

  private static ReloadReport reload(ProxyFixture proxy, VirtualClusterConfig... clusters) {
    return ProxyOperations.awaitResult(proxy.proxy().reload(List.of(clusters)));
  }
}
