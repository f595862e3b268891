// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.lifecycle.TransitionReason;
import dev.sluice.proxy.lifecycle.VirtualClusterState;
import dev.sluice.proxy.lifecycle.VirtualClusterState.GenerationChange;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Serving;
import dev.sluice.proxy.lifecycle.VirtualClusterState.SwitchMode;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.ReloadSteps;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestLimits;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.config.DrainConfig;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests handovers, in which a new generation serves while the previous one drains. */
class HandoverTest {

  private static final Duration CONNECT_INTERVAL = Duration.ofMillis(2);

  @Test
  void shouldCloseConnectionsAndKeepServingOnRestart() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      client.write(KafkaFrames.heartbeat(1));
      client.readFrame();
      var result =
          ProxyOperations.awaitResult(
              proxy.proxy().restart(ProxyFixture.NAME, RestartMode.CLOSE_CONNECTIONS));
      assertThat(result.reason().code()).isEqualTo(TransitionReason.Code.RESTARTED);
      assertThat(client.readToEnd()).isEmpty();
      client.disconnect();
      ProxyOperations.awaitReloadComplete(proxy);
      var status = proxy.status();
      assertThat(status.lifecycle().generation()).isEqualTo(2);
      assertThat(status.lifecycle().history().transitions())
          .allMatch(transition -> transition.to() == status.lifecycle().state().kind());
      var report = ProxyOperations.awaitDrainReport(proxy);

      assertThat(report.counts().closed()).isEqualTo(1);
      assertThat(status.drain()).isEmpty();
    }
  }

  @Test
  void shouldServeNewClientWhilePreviousGenerationDrains() throws Exception {
    var mayRespond = new CountDownLatch(1);
    var requestCount = new AtomicInteger();
    try (var broker =
            new StubBroker(
                client -> {
                  var first = client.readFrame();
                  if (requestCount.incrementAndGet() == 1) {
                    mayRespond.await();
                  }
                  client.write(KafkaFrames.echoResponse(first));
                  StubBroker.echo(client);
                });
        var proxy = ProxyFixture.serving(broker);
        var oldClient = proxy.connect()) {
      oldClient.write(KafkaFrames.heartbeat(1));
      await().until(requestCount::get, count -> count == 1);
      ProxyOperations.awaitResult(
          proxy.proxy().restart(ProxyFixture.NAME, RestartMode.CLOSE_CONNECTIONS));
      try (var client = proxy.connect()) {
        client.write(KafkaFrames.heartbeat(2));
        assertThat(client.readFrame())
            .isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(2)));
        var progress = proxy.status().drain().orElseThrow();
        assertThat(progress.remainingConnections()).isEqualTo(1);
        assertThat(progress.remainingConnections()).isEqualTo(1);
        assertThat(proxy.status().connections()).isEqualTo(2);
        mayRespond.countDown();
        assertThat(oldClient.readToEnd())
            .isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(1)));
        oldClient.disconnect();
        ProxyOperations.awaitReloadComplete(proxy);
        client.write(KafkaFrames.heartbeat(3));
        assertThat(client.readFrame())
            .isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(3)));
      }
    }
  }

  @Test
  void shouldNotRefuseConnectionsDuringHandovers() throws Exception {
    var stopped = new AtomicBoolean();
    var servedCount = new AtomicInteger();
    var failure = new AtomicReference<Exception>();
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.serving(broker)) {
      var connector =
          Thread.ofPlatform()
              .name("arrivals")
              .start(
                  () -> {
                    while (!stopped.get() && failure.get() == null) {
                      try (var client = proxy.connect()) {
                        client.write(KafkaFrames.heartbeat(1));
                        client.readFrame();
                        servedCount.incrementAndGet();
                        LockSupport.parkNanos(CONNECT_INTERVAL.toNanos());
                      } catch (IOException e) {
                        failure.set(e);
                      }
                    }
                  });
      for (int restart = 0; restart < 5; restart++) {
        int before = servedCount.get();
        ProxyOperations.awaitResult(
            proxy.proxy().restart(ProxyFixture.NAME, RestartMode.CLOSE_CONNECTIONS));
        ProxyOperations.awaitReloadComplete(proxy);
        await().until(() -> servedCount.get() > before || failure.get() != null);
      }
      stopped.set(true);
      connector.join();
      assertThat(failure.get()).isNull();
      assertThat(proxy.status().lifecycle().generation()).isEqualTo(6);
    }
  }

  @Test
  void shouldKeepPreviousGenerationWhenNewPortIsInUse() throws Exception {
    int newPort = FreePorts.allocateRange(ProxyFixture.NODES + 1);
    try (var broker = StubBroker.echo();
        var occupiedSocket = ProxyFixture.occupyPort(newPort + 1);
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      client.write(KafkaFrames.heartbeat(1));
      client.readFrame();
      var next = ProxyFixture.clusterConfig(ProxyFixture.NAME, broker.endpoint(), newPort);
      var submission = ProxyOperations.awaitResult(ReloadSteps.of(proxy.proxy()).submit(next));
      var lifecycle = ProxyOperations.awaitPrepared(proxy, submission.generation());
      assertThat(lifecycle.state()).isEqualTo(new Serving(1, GenerationChange.NONE));
      var cause = lifecycle.lastFailure().orElseThrow();
      assertThat(cause.code()).isEqualTo("port_busy");
      assertThat(cause.cause()).contains("port " + (newPort + 1), "already in use");
      ProxyFixture.awaitPortFree(newPort);
      client.write(KafkaFrames.heartbeat(2));
      assertThat(client.readFrame()).isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(2)));
      ProxyFixture.releasePort(occupiedSocket);
      var resubmission = ProxyOperations.awaitResult(ReloadSteps.of(proxy.proxy()).submit(next));
      assertThat(ProxyOperations.awaitPrepared(proxy, resubmission.generation()).state())
          .isEqualTo(new Serving(1, new GenerationChange.Ready(resubmission.generation())));
      client.disconnect();
    }
  }

  @Test
  void shouldReleasePortsOfPreparedGenerationWhenClusterIsRemoved() throws Exception {
    int newPort = FreePorts.allocateRange(ProxyFixture.NODES + 1);
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.serving(broker)) {
      var next = ProxyFixture.clusterConfig(ProxyFixture.NAME, broker.endpoint(), newPort);
      var submission = ProxyOperations.awaitResult(ReloadSteps.of(proxy.proxy()).submit(next));
      ProxyOperations.awaitPrepared(proxy, submission.generation());
      ProxyOperations.awaitResult(ReloadSteps.of(proxy.proxy()).remove(ProxyFixture.NAME));
      ProxyFixture.awaitPortFree(newPort);
    }
  }

  @Test
  void shouldServeRetiredPortFromNewGeneration() throws Exception {
    int newPort = FreePorts.allocateRange(ProxyFixture.NODES + 1);
    var mayRespond = new CountDownLatch(1);
    var requestCount = new AtomicInteger();
    try (var broker =
            new StubBroker(
                client -> {
                  var first = client.readFrame();
                  if (requestCount.incrementAndGet() == 1) {
                    mayRespond.await();
                  }
                  client.write(KafkaFrames.echoResponse(first));
                  StubBroker.echo(client);
                });
        var proxy = ProxyFixture.serving(broker)) {
      var before = proxy.bootstrap();
      try (var oldClient = proxy.connect()) {
        oldClient.write(KafkaFrames.heartbeat(1));
        await().until(requestCount::get, count -> count == 1);
        ProxyOperations.switchTo(proxy, cluster(broker, newPort), SwitchMode.HANDOVER);
        for (var address : List.of(before, proxy.bootstrap())) {
          try (var client = TestSocket.connect(address)) {
            client.write(KafkaFrames.heartbeat(2));
            assertThat(client.readFrame())
                .isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(2)));
          }
        }
        mayRespond.countDown();
        oldClient.readToEnd();
      }
      ProxyOperations.awaitReloadComplete(proxy);
      assertThat(proxy.bootstrap().port()).isEqualTo(newPort);
      ProxyFixture.assertEchoedAt(before);
      assertThat(proxy.status().retiredPorts()).containsOnlyKeys(portsFrom(before));
    }
  }

  private static Integer[] portsFrom(Endpoint bootstrap) {
    return IntStream.rangeClosed(bootstrap.port(), bootstrap.port() + ProxyFixture.NODES)
        .boxed()
        .toArray(Integer[]::new);
  }

  private static VirtualClusterConfig cluster(StubBroker broker, int firstPort) {
    return ProxyFixture.clusterConfig(ProxyFixture.NAME, broker.endpoint(), firstPort);
  }

  @Test
  void shouldForceCloseAndReportConnectionsAtTimeout() throws Exception {
    try (var broker = new StubBroker(TestSocket::readToEnd);
        var proxy =
            ProxyFixture.serving(
                broker, ProxyFixture.Options.DEFAULT.withDrainTimeout(Duration.ofMillis(400)));
        var client = proxy.connect()) {
      client.write(KafkaFrames.heartbeat(1));
      await().until(broker::connectionCount, count -> count == 1);
      ProxyOperations.awaitResult(
          proxy.proxy().restart(ProxyFixture.NAME, RestartMode.CLOSE_CONNECTIONS));
      ProxyOperations.awaitReloadComplete(proxy);
      var counters = ProxyOperations.awaitDrainReport(proxy).counts();
      assertThat(counters.forceClosed()).isEqualTo(1);
      assertThat(counters.lostRequests()).isOne();
      client.disconnect();
    }
  }

  @Test
  void shouldDrainBothGenerationsOnShutdown() throws Exception {
    var mayRespond = new CountDownLatch(1);
    try (var broker =
            new StubBroker(
                client -> {
                  var first = client.readFrame();
                  mayRespond.await();
                  client.write(KafkaFrames.echoResponse(first));
                  StubBroker.echo(client);
                });
        var proxy = ProxyFixture.serving(broker);
        var oldClient = proxy.connect()) {
      oldClient.write(KafkaFrames.heartbeat(1));
      await().until(broker::connectionCount, count -> count == 1);
      ProxyOperations.awaitResult(
          proxy.proxy().restart(ProxyFixture.NAME, RestartMode.CLOSE_CONNECTIONS));
      try (var client = proxy.connect()) {
        client.write(KafkaFrames.heartbeat(2));
        await().until(broker::connectionCount, count -> count == 2);
        var _ = proxy.proxy().stop("now");
        proxy.awaitState(ProxyFixture.NAME, VirtualClusterState.Draining.class);
        assertThat(proxy.status().drain().orElseThrow().remainingConnections()).isEqualTo(2);
        mayRespond.countDown();
        assertThat(oldClient.readToEnd())
            .isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(1)));
        assertThat(client.readToEnd())
            .isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(2)));
        oldClient.disconnect();
        client.disconnect();
        proxy.awaitShutdown();
        assertThat(proxy.disconnects(DisconnectCause.DRAINED)).isEqualTo(2);
      }
    }
  }

  @Test
  void shouldStopWaitingOnceClientReconnects() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy =
            ProxyFixture.servingWithDrain(
                broker, new DrainConfig(TestLimits.NEVER, TestLimits.NEVER));
        var first = TestSocket.connect(proxy.node(1));
        var second = TestSocket.connect(proxy.node(2))) {
      first.write(KafkaFrames.heartbeat(1));
      first.readFrame();
      second.write(KafkaFrames.heartbeat(1));
      second.readFrame();
      ProxyOperations.awaitResult(
          proxy.proxy().restart(ProxyFixture.NAME, RestartMode.CLOSE_CONNECTIONS));
      assertThat(first.readToEnd()).isEmpty();
      try (var reconnected = TestSocket.connect(proxy.node(1))) {
        reconnected.write(KafkaFrames.heartbeat(2));
        reconnected.readFrame();
        first.disconnect();
        assertThat(second.readToEnd()).isEmpty();
        second.disconnect();
        ProxyOperations.awaitReloadComplete(proxy);
        assertThat(ProxyOperations.awaitDrainReport(proxy).counts().closed()).isEqualTo(2);
      }
    }
  }

  @Test
  void shouldEnforceMaxConnectionsAcrossGenerations() throws Exception {
    var mayRespond = new CountDownLatch(1);
    try (var broker =
            new StubBroker(
                peer -> {
                  var request = peer.readFrame();
                  if (KafkaFrames.correlationIdOfRequest(request) == 1) {
                    mayRespond.await();
                  }
                  peer.write(KafkaFrames.echoResponse(request)).readToEnd();
                });
        var proxy = ProxyFixture.serving(broker, TestLimits.limits(1024, 1, 10));
        var first = proxy.connect()) {
      first.write(KafkaFrames.heartbeat(1));
      await().until(() -> broker.connectionCount() == 1);
      ProxyOperations.awaitResult(
          proxy.proxy().restart(ProxyFixture.NAME, RestartMode.CLOSE_CONNECTIONS));

      try (var second = proxy.connect()) {
        assertThat(second.write(KafkaFrames.heartbeat(2)).tryReadFrame()).isEmpty();
      } finally {
        mayRespond.countDown();
      }

      first.readToEnd();
      first.disconnect();
      ProxyOperations.awaitReloadComplete(proxy);
      ProxyFixture.assertEchoedAt(proxy.bootstrap());
    }
  }
}
