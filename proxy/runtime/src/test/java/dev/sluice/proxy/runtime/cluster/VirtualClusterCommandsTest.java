// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.lifecycle.TransitionReason;
import dev.sluice.proxy.lifecycle.TransitionResult;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Draining;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Stopped;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.ReloadSteps;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestLimits;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.config.ShutdownConfig;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

/** Tests draining, starting, adding and removing individual virtual clusters. */
class VirtualClusterCommandsTest {

  @Test
  void shouldRejectCommandsDuringReload() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.serving(broker)) {
      var submission =
          ProxyOperations.awaitResult(
              ReloadSteps.of(proxy.proxy()).submit(proxy.status().config()));
      ProxyOperations.awaitPrepared(proxy, submission.generation());
      for (var result :
          List.of(
              ProxyOperations.awaitResult(
                  proxy.proxy().restart(ProxyFixture.NAME, RestartMode.CLOSE_CONNECTIONS)),
              ProxyOperations.awaitResult(proxy.proxy().drain(ProxyFixture.NAME)),
              ProxyOperations.awaitResult(proxy.proxy().start(ProxyFixture.NAME)))) {
        assertThat(result).isInstanceOf(TransitionResult.Rejected.class);
        assertThat(result.reason().code()).isEqualTo(TransitionReason.Code.RELOAD_IN_PROGRESS);
      }
      assertThat(proxy.proxy().restart("nobody", RestartMode.KEEP_CONNECTIONS)).isEmpty();
    }
  }

  @Test
  void shouldStartClusterAfterManualDrain() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.serving(broker)) {
      ProxyOperations.awaitResult(proxy.proxy().drain(ProxyFixture.NAME));
      proxy.awaitState(ProxyFixture.NAME, Stopped.class);
      ProxyFixture.awaitRefusedAt(proxy.bootstrap());
      assertThat(
              ProxyOperations.awaitResult(
                  proxy.proxy().restart(ProxyFixture.NAME, RestartMode.CLOSE_CONNECTIONS)))
          .isInstanceOf(TransitionResult.Rejected.class);
      ProxyOperations.awaitResult(proxy.proxy().start(ProxyFixture.NAME));
      proxy.awaitServing(ProxyFixture.NAME);
      assertThat(proxy.status().lifecycle().previous()).isPresent();
      try (var client = proxy.connect()) {
        client.write(KafkaFrames.heartbeat(1));
        assertThat(client.readFrame())
            .isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(1)));
      }
    }
  }

  @Test
  void shouldRemoveMetersAndRememberStopReasonOfRemovedCluster() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy = start(broker, "one", "two")) {
      var config = proxy.proxy().virtualCluster("two").orElseThrow().config();
      ProxyOperations.awaitResult(ReloadSteps.of(proxy.proxy()).remove("two"));
      await().until(() -> proxy.proxy().virtualCluster("two").isEmpty());
      await()
          .untilAsserted(
              () ->
                  assertThat(proxy.registry().getMeters())
                      .noneMatch(meter -> "two".equals(meter.getId().getTag("virtual_cluster"))));
      assertThat(ProxyOperations.awaitResult(ReloadSteps.of(proxy.proxy()).add(config)))
          .isInstanceOf(TransitionResult.Updated.class);
      proxy.awaitServing("two");
      var previous = proxy.proxy().virtualCluster("two").orElseThrow().lifecycle().previous();
      assertThat(previous.orElseThrow().reason().code()).isEqualTo(TransitionReason.Code.DRAINED);
      try (var client = TestSocket.connect(config.gateways().getFirst().bootstrapAddress())) {
        client.write(KafkaFrames.heartbeat(1));
        assertThat(client.readFrame())
            .isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(1)));
      }
    }
  }

  @Test
  void shouldAddClusterAndRejectDuplicate() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy = start(broker, "one")) {
      var newCluster =
          ProxyFixture.clusterConfig("two", broker.endpoint(), FreePorts.allocateRange(3));
      ProxyOperations.awaitResult(ReloadSteps.of(proxy.proxy()).add(newCluster));
      proxy.awaitServing("two");
      assertThat(ProxyOperations.awaitResult(ReloadSteps.of(proxy.proxy()).add(newCluster)))
          .isInstanceOf(TransitionResult.Rejected.class);
      assertThat(proxy.proxy().virtualClusters())
          .extracting(status -> status.lifecycle().name())
          .containsExactly("one", "two");
    }
  }

  @Test
  void shouldRefuseConnectionsDuringShutdownWhenPortsCloseFirst() throws Exception {
    var mayRespond = new CountDownLatch(1);
    try (var broker =
            new StubBroker(
                client -> {
                  var first = client.readFrame();
                  mayRespond.await();
                  client.write(KafkaFrames.echoResponse(first));
                });
        var proxy =
            ProxyFixture.servingWithShutdown(broker, new ShutdownConfig(Duration.ZERO, true));
        var client = proxy.connect()) {
      client.write(KafkaFrames.heartbeat(1));
      await().until(broker::connectionCount, count -> count == 1);
      var _ = proxy.proxy().stop("now");
      ProxyFixture.awaitRefusedAt(proxy.bootstrap());
      proxy.awaitState(ProxyFixture.NAME, Draining.class);
      mayRespond.countDown();
      assertThat(client.readToEnd()).isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(1)));
      client.disconnect();
      proxy.awaitShutdown();
    }
  }

  private static ProxyFixture start(StubBroker broker, String... names) {
    var clusters =
        Arrays.stream(names)
            .map(
                name ->
                    ProxyFixture.clusterConfig(
                        name, broker.endpoint(), FreePorts.allocateRange(ProxyFixture.NODES + 1)))
            .toList();
    var proxy =
        ProxyFixture.start(
            TestLimits.NETWORK, VirtualClusterFailurePolicy.DEFAULT, List.copyOf(clusters));
    for (var name : names) {
      proxy.awaitServing(name);
    }
    return proxy;
  }
}
