// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.reload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.lifecycle.VirtualClusterState.DrainPurpose;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Draining;
import dev.sluice.proxy.lifecycle.VirtualClusterState.SwitchMode;
import dev.sluice.proxy.runtime.ConfigOverrides;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestSocket;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

/**
 * Tests reloads in which generations must not overlap, so new connections queue during the drain.
 */
class ReloadByDrainTest {

  @Test
  void shouldServeQueuedClientOnlyFromNewGeneration() throws Exception {
    var mayRespond = new CountDownLatch(1);
    try (var oldBroker = delayedBroker(mayRespond);
        var newBroker = StubBroker.echo();
        var proxy = ProxyFixture.serving(oldBroker);
        var oldClient = proxy.connect()) {
      oldClient.write(KafkaFrames.heartbeat(1));
      await().until(oldBroker::connectionCount, count -> count == 1);
      var config =
          ProxyFixture.clusterConfig(
              ProxyFixture.NAME, newBroker.endpoint(), proxy.bootstrap().port());
      ProxyOperations.switchTo(proxy, config, SwitchMode.DRAIN);
      try (var queuedClient = proxy.connect()) {
        queuedClient.write(KafkaFrames.heartbeat(2));
        assertThat(proxy.status().lifecycle().state()).isInstanceOf(Draining.class);
        mayRespond.countDown();
        assertThat(oldClient.readToEnd())
            .isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(1)));
        oldClient.disconnect();
        assertThat(queuedClient.readFrame())
            .isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(2)));
        assertThat(newBroker.connectionCount()).isEqualTo(1);
        assertThat(oldBroker.connectionCount()).isEqualTo(1);
      }
      ProxyOperations.awaitReloadComplete(proxy);
      assertThat(proxy.status().lifecycle().generation()).isEqualTo(2);
      assertThat(ProxyOperations.awaitDrainReport(proxy).counts().kept()).isZero();
    }
  }

  @Test
  void shouldServeQueuedAndLaterClientsOnRetiredPort() throws Exception {
    int newPort = FreePorts.allocateRange(ProxyFixture.NODES + 1);
    var mayRespond = new CountDownLatch(1);
    try (var oldBroker = delayedBroker(mayRespond);
        var newBroker = StubBroker.echo();
        var proxy = ProxyFixture.serving(oldBroker);
        var oldClient = proxy.connect()) {
      var oldAddress = proxy.bootstrap();
      oldClient.write(KafkaFrames.heartbeat(1));
      await().until(oldBroker::connectionCount, count -> count == 1);
      ProxyOperations.switchTo(
          proxy,
          ProxyFixture.clusterConfig(ProxyFixture.NAME, newBroker.endpoint(), newPort),
          SwitchMode.DRAIN);
      try (var queuedClient = TestSocket.connect(oldAddress)) {
        queuedClient.write(KafkaFrames.heartbeat(2));
        mayRespond.countDown();
        oldClient.readToEnd();
        oldClient.disconnect();
        assertThat(queuedClient.readFrame())
            .isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(2)));
      }
      ProxyOperations.awaitReloadComplete(proxy);
      ProxyFixture.assertEchoedAt(oldAddress);
    }
  }

  @Test
  void shouldServeQueuedClientsWhenShutdownInterruptsReload() throws Exception {
    var mayRespond = new CountDownLatch(1);
    try (var oldBroker = delayedBroker(mayRespond);
        var newBroker = StubBroker.echo();
        var proxy = ProxyFixture.serving(oldBroker);
        var oldClient = proxy.connect()) {
      oldClient.write(KafkaFrames.heartbeat(1));
      await().until(oldBroker::connectionCount, count -> count == 1);
      var config =
          ProxyFixture.clusterConfig(
              ProxyFixture.NAME, newBroker.endpoint(), proxy.bootstrap().port());
      ProxyOperations.switchTo(proxy, config, SwitchMode.DRAIN);
      try (var queuedClient = proxy.connect()) {
        queuedClient.write(KafkaFrames.heartbeat(2));
        var _ = proxy.proxy().stop("now");
        await().until(oldBroker::connectionCount, count -> count == 2);
        assertThat(proxy.status().lifecycle().state())
            .isInstanceOfSatisfying(
                Draining.class,
                state -> assertThat(state.purpose()).isEqualTo(new DrainPurpose.Shutdown()));
        mayRespond.countDown();
        assertThat(queuedClient.readFrame())
            .isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(2)));
      }
      oldClient.readToEnd();
      oldClient.disconnect();
      proxy.awaitShutdown();
      assertThat(newBroker.connectionCount()).isZero();
    }
  }

  @Test
  void shouldPassThroughDrainingAndInitializingWhenKafkaClusterChanges() throws Exception {
    try (var oldBroker = StubBroker.echo("old-cluster");
        var newBroker = StubBroker.echo("new-cluster");
        var proxy = ProxyFixture.serving(oldBroker)) {
      var config =
          ProxyFixture.clusterConfig(
              ProxyFixture.NAME, newBroker.endpoint(), proxy.bootstrap().port());

      var report =
          ProxyOperations.awaitResult(
              proxy.proxy().reload(List.of(ConfigOverrides.withClusterId(config, "new-cluster"))));

      assertThat(report.clusters().getFirst().message()).contains("different Kafka cluster");
      assertThat(proxy.status().lifecycle().history().transitions())
          .extracting(transition -> transition.to().label())
          .containsExactly("serving", "draining", "initializing", "serving");
    }
  }

  private static StubBroker delayedBroker(CountDownLatch mayRespond) {
    return new StubBroker(
        client -> {
          var first = client.readFrame();
          mayRespond.await();
          client.write(KafkaFrames.echoResponse(first));
          StubBroker.echo(client);
        });
  }
}
