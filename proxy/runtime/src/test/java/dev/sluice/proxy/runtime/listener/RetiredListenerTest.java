// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.listener;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Stopped;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.protocol.MetadataProbeCodec;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestLimits;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.VirtualClusterConfigs;
import dev.sluice.proxy.runtime.config.GatewayConfig;
import dev.sluice.proxy.runtime.config.GatewayConfig.NodeIdRange;
import dev.sluice.proxy.runtime.config.GatewayConfig.NodeRouting;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.reload.ReloadReport;
import dev.sluice.proxy.runtime.reload.ReloadReport.Outcome;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests clients that still use the old ports after a virtual cluster has moved to new ones. */
class RetiredListenerTest {

  private static final String ONE = ProxyFixture.NAME;
  private static final String TWO = "two";
  private static final int PORTS_PER_CLUSTER = ProxyFixture.NODES + 1;

  private final int firstPort = FreePorts.allocateRange(3 * PORTS_PER_CLUSTER);
  private final int secondPort = firstPort + PORTS_PER_CLUSTER;
  private final int thirdPort = secondPort + PORTS_PER_CLUSTER;

  private final StubBroker node2Broker = StubBroker.echo();
  private final StubBroker bootstrapBroker =
      new StubBroker(
          StubBroker::echo,
          peer ->
              peer.write(
                  KafkaFrames.response(
                      ApiKeys.METADATA, MetadataProbeCodec.VERSION, 0, node2Metadata())));

  @AfterEach
  void tearDown() throws Exception {
    bootstrapBroker.close();
    node2Broker.close();
  }

  @Test
  void shouldRouteRetiredNodePortAfterSeveralMoves() throws Exception {
    try (var proxy = startProxy(cluster(ONE, firstPort))) {
      reload(proxy, cluster(ONE, secondPort));
      reload(proxy, cluster(ONE, thirdPort));
      for (int port : List.of(firstPort + 2, secondPort + 2, thirdPort + 2)) {
        ProxyFixture.assertEchoedAt(endpoint(port));
      }
      assertThat(node2Broker.connectionCount()).isEqualTo(3);
      assertThat(bootstrapBroker.connectionCount()).isZero();
    }
  }

  @Test
  void shouldReuseRetiredPortsWhenMovingBack() throws Exception {
    try (var proxy = startProxy(cluster(ONE, firstPort))) {
      for (int i = 0; i < 3; i++) {
        reload(proxy, cluster(ONE, secondPort));
        assertThat(proxy.status().retiredPorts())
            .containsOnlyKeys(firstPort, firstPort + 1, firstPort + 2);
        reload(proxy, cluster(ONE, firstPort));
        assertThat(proxy.status().retiredPorts())
            .containsOnlyKeys(secondPort, secondPort + 1, secondPort + 2);
      }
      ProxyFixture.assertEchoedAt(endpoint(secondPort));
    }
  }

  @Test
  void shouldKeepRetiredPortsWhenReloadFails() throws Exception {
    try (var proxy = startProxy(cluster(ONE, firstPort));
        var _ = ProxyFixture.occupyPort(thirdPort)) {
      reload(proxy, cluster(ONE, secondPort));
      var before = proxy.status().retiredPorts();
      // Both configurations need some of the cluster's own ports and the occupied one.
      assertThat(
              tryReload(proxy, cluster(ONE, "local", thirdPort - 2, PORTS_PER_CLUSTER)).outcome())
          .isEqualTo(Outcome.FAILED);
      assertThat(
              tryReload(proxy, cluster(ONE, "local", firstPort, 2 * PORTS_PER_CLUSTER)).outcome())
          .isEqualTo(Outcome.FAILED);
      assertThat(proxy.status().retiredPorts()).isEqualTo(before);
      ProxyFixture.assertEchoedAt(endpoint(firstPort));
      ProxyFixture.assertEchoedAt(endpoint(secondPort));
    }
  }

  @Test
  void shouldReleaseRetiredPortToAnotherCluster() throws Exception {
    try (var otherBroker =
            new StubBroker(client -> client.write(KafkaFrames.opaqueResponse(1, 3)));
        var proxy = startProxy(cluster(ONE, firstPort))) {
      reload(proxy, cluster(ONE, thirdPort));
      // The new cluster needs one retired port and two free ones.
      reload(proxy, cluster(ONE, thirdPort), cluster(TWO, firstPort + 2, otherBroker));
      try (var client = TestSocket.connect(endpoint(firstPort + 2))) {
        client.write(KafkaFrames.heartbeat(1));
        assertThat(client.readFrame()).isEqualTo(KafkaFrames.opaqueResponse(1, 3));
      }
      assertThat(proxy.status().retiredPorts()).containsOnlyKeys(firstPort, firstPort + 1);
      ProxyFixture.assertEchoedAt(endpoint(firstPort));
    }
  }

  @Test
  void shouldGivePortToAnotherClusterOnlyOnceRetired() throws Exception {
    try (var proxy = startProxy(cluster(ONE, firstPort))) {
      assertThat(tryReload(proxy, cluster(ONE, firstPort), cluster(TWO, firstPort)).outcome())
          .isEqualTo(Outcome.FAILED);
      reload(proxy, cluster(ONE, secondPort));
      reload(proxy, cluster(ONE, secondPort), cluster(TWO, firstPort));
      assertThat(proxy.status().retiredPorts()).isEmpty();
      ProxyFixture.assertEchoedAt(endpoint(firstPort));
    }
  }

  @Test
  void shouldClosePortsOfRemovedGateway() throws Exception {
    try (var proxy = startProxy(cluster(ONE, firstPort))) {
      reload(proxy, cluster(ONE, "another", secondPort, ProxyFixture.NODES));
      assertThat(proxy.status().retiredPorts()).isEmpty();
      ProxyFixture.awaitRefusedAt(endpoint(firstPort));
    }
  }

  @Test
  void shouldCloseAllPortsWhenClusterIsRemoved() throws Exception {
    try (var proxy = startProxy(cluster(ONE, firstPort))) {
      reload(proxy, cluster(ONE, secondPort));
      reload(proxy);
      for (int port = firstPort; port < thirdPort; port++) {
        ProxyFixture.awaitRefusedAt(endpoint(port));
      }
    }
  }

  @Test
  void shouldCloseAllPortsOnManualDrain() throws Exception {
    try (var proxy = startProxy(cluster(ONE, firstPort))) {
      reload(proxy, cluster(ONE, secondPort));
      ProxyOperations.awaitResult(proxy.proxy().drain(ONE));
      proxy.awaitState(ONE, Stopped.class);
      for (int port = firstPort; port < thirdPort; port++) {
        ProxyFixture.awaitRefusedAt(endpoint(port));
      }
    }
  }

  private static Endpoint endpoint(int port) {
    return new Endpoint("127.0.0.1", port);
  }

  private MetadataResponseData node2Metadata() {
    var response = new MetadataResponseData();
    response
        .brokers()
        .add(
            new MetadataResponseBroker()
                .setNodeId(2)
                .setHost("127.0.0.1")
                .setPort(node2Broker.endpoint().port()));
    return response;
  }

  private VirtualClusterConfig cluster(String name, int port) {
    return cluster(name, port, bootstrapBroker);
  }

  private static VirtualClusterConfig cluster(String name, int port, StubBroker broker) {
    return ProxyFixture.clusterConfig(name, broker.endpoint(), port);
  }

  private VirtualClusterConfig cluster(String name, String gateway, int port, int nodes) {
    var template = cluster(name, port);
    var gatewayConfig =
        new GatewayConfig(
            gateway,
            Optional.of("127.0.0.1"),
            endpoint(port),
            new NodeRouting.ByPort(port + 1, List.of(new NodeIdRange("all", 1, nodes))),
            "127.0.0.1");
    return VirtualClusterConfigs.create(
        name,
        template.drain(),
        template.bootstrapServers(),
        List.of(gatewayConfig),
        template.limits());
  }

  private static ProxyFixture startProxy(VirtualClusterConfig cluster) {
    var proxy =
        ProxyFixture.start(
            TestLimits.NETWORK, VirtualClusterFailurePolicy.DEFAULT, List.of(cluster));
    proxy.awaitServing(ONE);
    return proxy;
  }

  private static void reload(ProxyFixture proxy, VirtualClusterConfig... clusters) {
    var report = tryReload(proxy, clusters);
    assertThat(report.outcome()).as("%s", report).isEqualTo(Outcome.APPLIED);
  }

  private static ReloadReport tryReload(ProxyFixture proxy, VirtualClusterConfig... clusters) {
    return ProxyOperations.awaitResult(proxy.proxy().reload(Arrays.asList(clusters)));
  }
}
