// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.drain;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.lifecycle.VirtualClusterState;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Kind;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestLimits;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.cluster.LifecycleListener;
import dev.sluice.proxy.runtime.config.LimitsConfig;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the draining of connections during shutdown. */
class ShutdownDrainTest {

  /** Three times what the kernel's send buffer for the client can hold. */
  private static final int LARGE_RESPONSE_BYTES = 12 * 1024 * 1024;

  @Test
  void shouldWaitUntilSlowClientHasReadResponse() throws Exception {
    var written = new AtomicLong();
    try (var broker =
            new StubBroker(client -> respondInChunks(client, LARGE_RESPONSE_BYTES, written));
        var proxy = ProxyFixture.serving(broker);
        var client = slowReader(proxy)) {
      client.write(KafkaFrames.heartbeat(1));
      await().until(written::get, bytes -> bytes > 0);
      var done = proxy.proxy().stop("now").toCompletableFuture();
      proxy.awaitQuiescing();
      assertThat(done).isNotDone();
      assertThat(client.readFrame()).isEqualTo(KafkaFrames.opaqueResponse(1, LARGE_RESPONSE_BYTES));
      assertThat(client.readToEnd()).isEmpty();
      client.disconnect();
      proxy.awaitShutdown();
      assertThat(proxy.disconnects(DisconnectCause.DRAINED)).isEqualTo(1);
    }
  }

  @Test
  void shouldForceCloseStalledClientAtDeadline() throws Exception {
    var written = new AtomicLong();
    try (var broker =
            new StubBroker(client -> respondInChunks(client, LARGE_RESPONSE_BYTES, written));
        var proxy =
            ProxyFixture.serving(
                broker, ProxyFixture.Options.DEFAULT.withDrainTimeout(Duration.ofMillis(600)));
        var client = slowReader(proxy)) {
      client.write(KafkaFrames.heartbeat(1));
      await().until(written::get, bytes -> bytes > 0);
      long startNanos = System.nanoTime();
      proxy.stop();

      assertThat(Duration.ofNanos(System.nanoTime() - startNanos))
          .isGreaterThan(Duration.ofMillis(500));
      assertThat(proxy.disconnects(DisconnectCause.FORCED)).isEqualTo(1);
      assertForceClosed(proxy);
    }
  }

  private static void assertForceClosed(ProxyFixture proxy) {
    var counters = proxy.status().lastDrain().orElseThrow().counts();
    assertThat(counters.forceClosed()).isEqualTo(1);
    assertThat(counters.lostRequests()).isOne();
    assertThat(proxy.registry().get("sluice.drain.lost.requests").counter().count()).isEqualTo(1);
  }

  @Test
  void shouldDrainContinuousAcksZeroProducerWithoutLoss() throws Exception {
    var received = new AtomicLong();
    try (var broker =
            new StubBroker(
                client -> {
                  while (client.tryReadFrame().isPresent()) {
                    received.incrementAndGet();
                  }
                });
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      var sent = new AtomicLong();
      var done = new AtomicBoolean();
      var writer = Thread.ofVirtual().start(() -> writeUntil(done, client, sent));
      await().until(received::get, count -> count > 100);
      var stopped = proxy.proxy().stop("now").toCompletableFuture();
      assertThat(client.readToEnd()).isEmpty();
      done.set(true);
      writer.join();
      client.disconnect();
      stopped.get();
      await().untilAsserted(() -> assertThat(received).hasValue(sent.get()));
      var counters = ProxyOperations.awaitDrainReport(proxy).counts();
      assertThat(counters.forceClosed()).as("force-closed connections").isZero();
      assertThat(counters.lostRequests()).isZero();
    }
  }

  private static void writeUntil(AtomicBoolean done, TestSocket client, AtomicLong sent) {
    try {
      while (!done.get()) {
        client.write(KafkaFrames.produce((int) sent.get(), 0, 5_000));
        sent.incrementAndGet();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void respondInChunks(TestSocket client, int size, AtomicLong written)
      throws IOException {
    client.readFrame();
    var response = KafkaFrames.opaqueResponse(1, size);
    int chunkSize = 64 * 1024;
    for (int offset = 0; offset < response.length; offset += chunkSize) {
      int to = Math.min(response.length, offset + chunkSize);
      client.write(response, offset, to);
      written.set(to);
    }
    client.readToEnd();
  }

  private static TestSocket slowReader(ProxyFixture proxy) throws IOException {
    var socket = new Socket();
    socket.setReceiveBufferSize(16 * 1024);
    return TestSocket.connect(proxy.bootstrap(), socket);
  }

  @Test
  void shouldServeRequestsUntilClientIsIdle() throws Exception {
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
        var client = proxy.connect();
        var idle = proxy.connect()) {
      client.write(KafkaFrames.heartbeat(1));
      await().until(broker::connectionCount, count -> count == 1);
      await().until(() -> proxy.status().connections() == 2);

      var _ = proxy.proxy().stop("now");
      proxy.awaitState(ProxyFixture.NAME, VirtualClusterState.Draining.class);
      assertThat(idle.readToEnd()).isEmpty();
      client.write(KafkaFrames.heartbeat(2));
      mayRespond.countDown();
      assertThat(client.readToEnd())
          .isEqualTo(
              KafkaFrames.concat(
                  KafkaFrames.echoResponse(KafkaFrames.heartbeat(1)),
                  KafkaFrames.echoResponse(KafkaFrames.heartbeat(2))));
      client.disconnect();
      idle.disconnect();
      proxy.awaitShutdown();
    }
  }

  @Test
  @Tag("integration")
  void shouldForwardRequestsReadBeforeBrokerConnected() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.connectingTo(broker, ProxyFixture.Options.DEFAULT);
        var client = proxy.connect()) {
      client.write(KafkaFrames.heartbeat(1));
      await().until(() -> proxy.status().connections(), connections -> connections == 1);
      proxy.awaitPendingTasks();
      var _ = proxy.proxy().stop("now");
      proxy.awaitQuiescing();
      broker.releaseProbes();
      assertThat(client.readToEnd()).isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(1)));
      client.disconnect();
      proxy.awaitShutdown();
    }
  }

  @Test
  void shouldCompletePartialRequest() throws Exception {
    var request = KafkaFrames.heartbeat(1, 20_000);
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      client.write(request, 0, 10_000);
      proxy.awaitRequestsInFlight(1);
      var _ = proxy.proxy().stop("now");
      proxy.awaitState(ProxyFixture.NAME, VirtualClusterState.Draining.class);
      client.write(request, 10_000, request.length);
      assertThat(client.readToEnd()).isEqualTo(KafkaFrames.echoResponse(request));
      client.disconnect();
      proxy.awaitShutdown();
    }
  }

  @Test
  void shouldDrainClustersConcurrently() throws Exception {
    try (var broker = new StubBroker(TestSocket::readToEnd)) {
      var clusters =
          List.of("a", "b", "c").stream()
              .map(
                  name ->
                      ProxyFixture.clusterConfig(
                          name,
                          List.of(broker.endpoint()),
                          FreePorts.allocateRange(3),
                          LimitsConfig.DEFAULT,
                          Duration.ofMillis(300)))
              .toList();
      Queue<Kind> states = new ConcurrentLinkedQueue<>();
      LifecycleListener listener =
          (before, after, _) -> {
            if (before.state().kind() != after.state().kind()) {
              states.add(after.state().kind());
            }
          };
      try (var proxy =
          ProxyFixture.start(
              TestLimits.NETWORK, VirtualClusterFailurePolicy.DEFAULT, clusters, listener)) {
        clusters.forEach(cluster -> proxy.awaitServing(cluster.name()));
        // The garbage collector closes a socket that nothing refers to.
        try (var _ = sendRequest(clusters.get(0));
            var _ = sendRequest(clusters.get(1));
            var _ = sendRequest(clusters.get(2))) {
          await().until(broker::connectionCount, count -> count == 3);
          proxy.stop();
        }
        assertThat(states.stream().takeWhile(state -> state != Kind.STOPPED))
            .as("states before the first virtual cluster stops")
            .filteredOn(Kind.DRAINING::equals)
            .hasSize(3);
        assertThat(proxy.proxy().virtualClusters())
            .extracting(status -> status.lastDrain().orElseThrow())
            .allSatisfy(drain -> assertThat(drain.counts().forceClosed()).isOne());
      }
    }
  }

  private static TestSocket sendRequest(VirtualClusterConfig cluster) throws IOException {
    return TestSocket.connect(cluster.gateways().getFirst().bootstrapAddress())
        .write(KafkaFrames.heartbeat(1));
  }

  @Test
  void shouldForceCloseImmediatelyWhenTimeoutIsZero() throws Exception {
    try (var broker = new StubBroker(TestSocket::readToEnd);
        var proxy =
            ProxyFixture.serving(
                broker, ProxyFixture.Options.DEFAULT.withDrainTimeout(Duration.ZERO));
        var client = proxy.connect()) {
      client.write(KafkaFrames.heartbeat(1));
      await().until(broker::connectionCount, count -> count == 1);

      proxy.stop();

      assertForceClosed(proxy);
    }
  }

  @Test
  void shouldLimitDrainToShutdownTimeout() throws Exception {
    var network = TestLimits.shutdownTimeout(Duration.ofMillis(500));
    try (var broker = new StubBroker(TestSocket::readToEnd);
        var proxy =
            ProxyFixture.serving(broker, ProxyFixture.Options.DEFAULT.withNetwork(network));
        var client = proxy.connect()) {
      client.write(KafkaFrames.heartbeat(1));
      await().until(broker::connectionCount, count -> count == 1);

      proxy.stop();
      assertForceClosed(proxy);
    }
  }

  @Test
  void shouldIgnoreRepeatedStop() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.serving(broker)) {
      var first = proxy.proxy().stop("first");
      var second = proxy.proxy().stop("second");
      assertThat(first.toCompletableFuture().get().reason()).isEqualTo("first");
      assertThat(second.toCompletableFuture().get().reason()).isEqualTo("first");
      assertThat(proxy.proxy().stop("third").toCompletableFuture()).isCompleted();
      assertThat(proxy.proxy().start(ProxyFixture.NAME).orElseThrow().toCompletableFuture())
          .isCompletedExceptionally();
    }
  }

  @Test
  void shouldReleaseThreadsAndPortsOnShutdown() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.serving(broker)) {
      var client = proxy.connect();
      client.write(KafkaFrames.heartbeat(1));
      client.readFrame();
      client.disconnect();
      proxy.stop();
      await()
          .untilAsserted(
              () ->
                  assertThat(Thread.getAllStackTraces().keySet())
                      .extracting(Thread::getName)
                      .noneMatch(name -> name.startsWith("sluice-")));
      for (int port = 0; port <= ProxyFixture.NODES; port++) {
        ProxyFixture.occupyPort(proxy.bootstrap().port() + port).close();
      }
    }
  }
}
