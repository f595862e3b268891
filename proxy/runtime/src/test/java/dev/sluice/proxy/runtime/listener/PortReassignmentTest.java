// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.listener;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.localcluster.ports.LoopbackAliases;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.protocol.Endpoint;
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
import dev.sluice.proxy.runtime.config.LimitsConfig;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.reload.ReloadReport;
import dev.sluice.proxy.runtime.reload.ReloadReport.Outcome;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests changes of bind address and ports that move between virtual clusters. */
class PortReassignmentTest {

  private static final String WILDCARD = "0.0.0.0";
  private static final String LOOPBACK = "127.0.0.1";
  private static final String OTHER = "two";
  private static final int PORTS_PER_CLUSTER = ProxyFixture.NODES + 1;

  private final StubBroker broker = StubBroker.echo();

  @AfterEach
  void tearDown() throws Exception {
    broker.close();
  }

  @Test
  void shouldNotRefuseConnectionsWhileBindAddressChanges() throws Exception {
    int port = FreePorts.allocateRange(PORTS_PER_CLUSTER);
    try (var proxy = startProxy(cluster(ProxyFixture.NAME, WILDCARD, port))) {
      var connector = new BackgroundConnector(proxy);
      for (int i = 0; i < 3; i++) {
        assertServedAt(LOOPBACK, port);
        reload(proxy, cluster(ProxyFixture.NAME, LOOPBACK, port));
        assertServedAt(LOOPBACK, port);
        reload(proxy, cluster(ProxyFixture.NAME, WILDCARD, port));
      }
      assertThat(connector.stop()).isNull();
    }
  }

  @Test
  void shouldBindOnlyNarrowedAddressExclusively() throws Exception {
    assumeTrue(LoopbackAliases.exist(), LoopbackAliases.SKIP_REASON);
    int port = FreePorts.allocateRange(PORTS_PER_CLUSTER);
    try (var proxy = startProxy(cluster(ProxyFixture.NAME, WILDCARD, port))) {
      reload(proxy, cluster(ProxyFixture.NAME, LOOPBACK, port));
      assertServedAt(LOOPBACK, port);
      try (var otherSocket = new ServerSocket(port, 1, InetAddress.getByName("127.0.0.2"))) {
        assertThat(otherSocket.isBound()).as("free at another address").isTrue();
      }
      org.assertj.core.api.Assertions.assertThatThrownBy(() -> ProxyFixture.occupyPort(port))
          .isInstanceOf(IOException.class);
    }
  }

  @Test
  void shouldKeepPreviousAddressWhenBindFails() throws Exception {
    assumeTrue(LoopbackAliases.exist(), LoopbackAliases.SKIP_REASON);
    int port = FreePorts.allocateRange(PORTS_PER_CLUSTER);
    try (var proxy = startProxy(cluster(ProxyFixture.NAME, LOOPBACK, port));
        var _ = new ServerSocket(port + 1, 1, InetAddress.getByName("127.0.0.2"))) {
      var report = tryReload(proxy, cluster(ProxyFixture.NAME, WILDCARD, port));
      assertThat(report.outcome()).isEqualTo(Outcome.FAILED);
      assertThat(outcome(report, ProxyFixture.NAME).message()).contains("port " + (port + 1));
      assertServedAt(LOOPBACK, port);
    }
  }

  @Test
  void shouldTransferPortsBetweenClustersInOneReload() throws Exception {
    int firstPort = FreePorts.allocateRange(3 * PORTS_PER_CLUSTER);
    int secondPort = firstPort + PORTS_PER_CLUSTER;
    int thirdPort = secondPort + PORTS_PER_CLUSTER;
    try (var proxy =
        startProxy(
            cluster(ProxyFixture.NAME, LOOPBACK, firstPort),
            cluster(OTHER, LOOPBACK, secondPort))) {
      reload(
          proxy,
          cluster(ProxyFixture.NAME, LOOPBACK, secondPort),
          cluster(OTHER, LOOPBACK, thirdPort));
      assertServedAt(LOOPBACK, secondPort);
      assertServedAt(LOOPBACK, thirdPort);
      assertThat(proxy.status().config().gateways().getFirst().bootstrapAddress().port())
          .isEqualTo(secondPort);
    }
  }

  @Test
  void shouldRejectPortSwapAndNameBothClusters() throws Exception {
    int firstPort = FreePorts.allocateRange(2 * PORTS_PER_CLUSTER);
    int secondPort = firstPort + PORTS_PER_CLUSTER;
    try (var proxy =
        startProxy(
            cluster(ProxyFixture.NAME, LOOPBACK, firstPort),
            cluster(OTHER, LOOPBACK, secondPort))) {
      var report =
          tryReload(
              proxy,
              cluster(ProxyFixture.NAME, LOOPBACK, secondPort),
              cluster(OTHER, LOOPBACK, firstPort));
      assertThat(report.outcome()).isEqualTo(Outcome.FAILED);
      assertThat(outcome(report, OTHER).message()).contains(ProxyFixture.NAME + ", " + OTHER);
      assertThat(proxy.status().lifecycle().latestGeneration()).isEqualTo(1);
    }
  }

  @Test
  void shouldRejectPortOwnedByAnotherCluster() throws Exception {
    int firstPort = FreePorts.allocateRange(3 * PORTS_PER_CLUSTER);
    int secondPort = firstPort + PORTS_PER_CLUSTER;
    try (var proxy =
        startProxy(
            cluster(ProxyFixture.NAME, LOOPBACK, firstPort),
            cluster(OTHER, LOOPBACK, secondPort))) {
      // The same conflict arises when the other cluster fails to move off the port.
      var report =
          tryReload(
              proxy,
              cluster(ProxyFixture.NAME, LOOPBACK, secondPort + 1),
              cluster(OTHER, LOOPBACK, secondPort));
      assertThat(report.outcome()).isEqualTo(Outcome.FAILED);
      assertThat(outcome(report, ProxyFixture.NAME).message())
          .contains("port " + (secondPort + 1), "bootstrap of gateway", "virtual cluster " + OTHER);
    }
  }

  private static ProxyFixture startProxy(VirtualClusterConfig... clusters) {
    var proxy =
        ProxyFixture.start(
            TestLimits.NETWORK, VirtualClusterFailurePolicy.DEFAULT, List.of(clusters));
    for (var cluster : clusters) {
      proxy.awaitServing(cluster.name());
    }
    return proxy;
  }

  private VirtualClusterConfig cluster(String name, String bindAddress, int port) {
    var gateway =
        new GatewayConfig(
            "local",
            Optional.of(bindAddress),
            new Endpoint(LOOPBACK, port),
            new NodeRouting.ByPort(
                port + 1, List.of(new NodeIdRange("all", 1, ProxyFixture.NODES))),
            LOOPBACK);
    return VirtualClusterConfigs.create(
        name, TestLimits.NEVER, List.of(broker.endpoint()), List.of(gateway), LimitsConfig.DEFAULT);
  }

  private static void reload(ProxyFixture proxy, VirtualClusterConfig... clusters) {
    var report = tryReload(proxy, clusters);
    assertThat(report.outcome()).as("%s", report).isEqualTo(Outcome.APPLIED);
  }

  private static ReloadReport tryReload(ProxyFixture proxy, VirtualClusterConfig... clusters) {
    return ProxyOperations.awaitResult(proxy.proxy().reload(Arrays.asList(clusters)));
  }

  private static ReloadReport.ClusterReport outcome(ReloadReport report, String name) {
    return report.clusters().stream()
        .filter(cluster -> cluster.change().name().equals(name))
        .findFirst()
        .orElseThrow();
  }

  private static void assertServedAt(String address, int port) throws IOException {
    try (var client = TestSocket.connect(new Endpoint(address, port))) {
      client.write(KafkaFrames.heartbeat(1));
      assertThat(client.readFrame()).isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(1)));
    }
  }

  /** Opens connections continuously and records the first failure. */
  private static final class BackgroundConnector {

    private final AtomicBoolean stopped = new AtomicBoolean();
    private final AtomicReference<IOException> failure = new AtomicReference<>();
    private final Thread thread;

    BackgroundConnector(ProxyFixture proxy) {
      var address = proxy.bootstrap();
      thread = Thread.ofPlatform().name("arrivals").start(() -> connectRepeatedly(address));
    }

    private void connectRepeatedly(Endpoint address) {
      try {
        while (!stopped.get()) {
          assertServedAt(address.host(), address.port());
        }
      } catch (IOException e) {
        failure.set(e);
      }
    }

    IOException stop() throws InterruptedException {
      stopped.set(true);
      thread.join();
      return failure.get();
    }
  }
}
