// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.sluice.proxy.runtime.BlackholeServer;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestLimits;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import dev.sluice.proxy.runtime.net.GracefulChannelCloser;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests closes, half-closes and resets by the client and the broker. */
class ConnectionCloseTest {

  private static final Duration LONGER_THAN_LINGER =
      Duration.ofSeconds(GracefulChannelCloser.LINGER_SECONDS + 1);

  private static final int ACKS_ZERO_REQUEST_COUNT = 300;

  @Test
  void shouldForwardAcksZeroRequestsAfterClientCloses() throws Exception {
    var sent = acksZeroRequests();
    var received = new CompletableFuture<byte[]>();
    try (var broker = new StubBroker(client -> received.complete(client.readToEnd()));
        var proxy = ProxyFixture.serving(broker)) {
      try (var client = proxy.connect()) {
        client.write(sent);
      }
      assertThat(received.get()).isEqualTo(sent);
      proxy.awaitDisconnect(DisconnectCause.CLIENT_CLOSED);
    }
  }

  @Test
  void shouldCountResetAsClosedByClient() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      client.write(KafkaFrames.heartbeat(1)).readFrame();
      client.reset();
      proxy.awaitNoConnections();
      assertThat(proxy.disconnects(DisconnectCause.FAILED)).isZero();
      proxy.awaitDisconnect(DisconnectCause.CLIENT_CLOSED);
    }
  }

  @Test
  @Tag("integration")
  void shouldForwardRequestsWhenClientClosesBeforeBrokerConnects() throws Exception {
    var sent = acksZeroRequests();
    var received = new CompletableFuture<byte[]>();
    try (var broker = new StubBroker(client -> received.complete(client.readToEnd()));
        var proxy = ProxyFixture.connectingTo(broker, ProxyFixture.Options.DEFAULT)) {
      try (var client = proxy.connect()) {
        client.write(sent, 0, 5);
        client.write(sent, 5, sent.length);
      }
      proxy.awaitPendingTasks();
      broker.releaseProbes();
      assertThat(received.get()).isEqualTo(sent);
    }
  }

  @Test
  void shouldDelayDrainUntilClosedClientsRequestsReachBroker() throws Exception {
    var sent = KafkaFrames.concat(KafkaFrames.produce(1, 0, 30_000), largeAcksZeroRequest());
    var received = new CompletableFuture<byte[]>();
    var mayRead = new CountDownLatch(1);
    try (var broker =
            new StubBroker(
                client -> {
                  mayRead.await();
                  received.complete(client.readToEnd());
                });
        var proxy = ProxyFixture.serving(broker)) {
      var client = proxy.connect();
      var writer = Thread.ofVirtual().start(() -> writeAndClose(client, sent));
      await().until(() -> proxy.status().requestsInFlight(), inFlight -> inFlight > 0);
      var shutdown = proxy.proxy().stop("now").toCompletableFuture();
      proxy.awaitQuiescing();
      assertThat(shutdown).isNotDone();
      mayRead.countDown();
      assertThat(received.get()).isEqualTo(sent);
      writer.join();
      proxy.awaitShutdown();
    }
  }

  private static void writeAndClose(TestSocket client, byte[] bytes) {
    try (client) {
      client.write(bytes);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns a request that is larger than the kernel's socket buffers. */
  private static byte[] largeAcksZeroRequest() {
    var head = KafkaFrames.produce(2, 0, 0);
    var bytes = Arrays.copyOf(head, head.length + 12 * 1024 * 1024);
    ByteBuffer.wrap(bytes).putInt(bytes.length - Integer.BYTES);
    return bytes;
  }

  private static byte[] acksZeroRequests() {
    var bytes = new ByteArrayOutputStream();
    for (int i = 0; i < ACKS_ZERO_REQUEST_COUNT; i++) {
      bytes.writeBytes(KafkaFrames.produce(i, 0, 500));
    }
    return bytes.toByteArray();
  }

  @Test
  @Tag("integration")
  void shouldDeliverLateResponseAfterClientHalfClose() throws Exception {
    try (var broker =
            new StubBroker(
                client -> {
                  client.readFrame();
                  assertThat(client.readToEnd()).isEmpty();
                  await().pollDelay(LONGER_THAN_LINGER).until(() -> true);
                  client.write(KafkaFrames.opaqueResponse(1, 3000));
                });
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      client.write(KafkaFrames.heartbeat(1)).halfClose();
      assertThat(client.readToEnd()).isEqualTo(KafkaFrames.opaqueResponse(1, 3000));
    }
  }

  @Test
  @Tag("integration")
  void shouldServeRequestsOverInFlightLimitAfterClientHalfClose() throws Exception {
    int requests = 50;
    var bytes = new ByteArrayOutputStream();
    var expected = new ByteArrayOutputStream();
    for (int i = 0; i < requests; i++) {
      bytes.writeBytes(KafkaFrames.heartbeat(i));
      expected.writeBytes(KafkaFrames.echoResponse(KafkaFrames.heartbeat(i)));
    }
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.connectingTo(broker, TestLimits.limits(1 << 20, 10, 3));
        var client = proxy.connect()) {
      client.write(bytes.toByteArray()).halfClose();
      proxy.awaitPendingTasks();
      broker.releaseProbes();
      assertThat(client.readToEnd()).isEqualTo(expected.toByteArray());
    }
  }

  @Test
  void shouldDeliverResponseBeforePropagatingBrokerClose() throws Exception {
    var response = KafkaFrames.opaqueResponse(1, 8 * 1024 * 1024);
    try (var broker =
            new StubBroker(
                client -> {
                  client.readFrame();
                  client.write(response);
                });
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      client.write(KafkaFrames.heartbeat(1)).halfClose();
      // Once response bytes arrive, the proxy has already read the client's EOF.
      await().until(() -> client.socket().getInputStream().available() > 0);
      assertThat(client.readToEnd()).isEqualTo(response);
      proxy.awaitDisconnect(DisconnectCause.CLIENT_CLOSED);
    }
  }

  @Test
  void shouldCloseClientWhenBrokerCloses() throws Exception {
    try (var broker = new StubBroker(TestSocket::readFrame);
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      client.write(KafkaFrames.heartbeat(1));
      assertThat(client.readToEnd()).isEmpty();
      client.disconnect();
      proxy.awaitDisconnect(DisconnectCause.UPSTREAM_CLOSED);
    }
  }

  @Test
  void shouldCloseClientWhenBrokerHalfCloses() throws Exception {
    try (var broker =
            new StubBroker(
                client -> {
                  client.readFrame();
                  client.halfClose();
                  client.readToEnd();
                });
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      client.write(KafkaFrames.heartbeat(1));
      assertThat(client.readToEnd()).isEmpty();
      client.disconnect();
      proxy.awaitDisconnect(DisconnectCause.UPSTREAM_CLOSED);
    }
  }

  @Test
  void shouldCloseClientGracefullyWhenBrokerResetsMidResponse() throws Exception {
    var response = KafkaFrames.opaqueResponse(1, 1000);
    try (var broker =
            new StubBroker(
                client -> {
                  client.readFrame();
                  client.write(response, 0, 500);
                  client.reset();
                });
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      client.write(KafkaFrames.heartbeat(1));
      assertThat(client.readToEnd().length).isLessThanOrEqualTo(500);
      client.disconnect();
      proxy.awaitDisconnect(DisconnectCause.UPSTREAM_CLOSED);
    }
  }

  @Test
  void shouldNotLeakWhenBrokerResetsUnderLoad() throws Exception {
    try (var broker =
            new StubBroker(
                client -> {
                  client.readFrame();
                  client.reset();
                });
        var proxy = ProxyFixture.serving(broker)) {
      for (int i = 0; i < 50; i++) {
        try (var client = proxy.connect()) {
          flood(client);
        }
      }
    }
  }

  private static void flood(TestSocket client) {
    try {
      for (int i = 0; i < 200; i++) {
        client.write(
            KafkaFrames.concat(KafkaFrames.heartbeat(i, 2000), KafkaFrames.futureApiVersions(i)));
      }
    } catch (IOException e) {
      return; // Expected: the proxy closed the connection.
    }
  }

  @Test
  void shouldClearInFlightWhenClientResetsMidAcksZeroRequest() throws Exception {
    try (var broker = new StubBroker(TestSocket::readToEnd);
        var proxy = ProxyFixture.serving(broker)) {
      var client = proxy.connect();
      client.write(largeAcksZeroRequest(), 0, 300);
      proxy.awaitRequestsInFlight(1);
      client.reset();
      proxy.awaitNoConnections();
    }
  }

  @Test
  void shouldNotLeakLocalResponsesWhenClientResets() throws Exception {
    try (var broker = new StubBroker(TestSocket::readToEnd);
        var proxy = ProxyFixture.serving(broker)) {
      var client = proxy.connect();
      client.write(KafkaFrames.concat(KafkaFrames.heartbeat(1), KafkaFrames.futureApiVersions(2)));
      proxy.awaitRequestsInFlight(2);
      client.reset();
      proxy.awaitNoConnections();
    }
  }

  @Test
  void shouldReleaseConnectionWhenClientResetsMidResponse() throws Exception {
    try (var broker =
            new StubBroker(
                client -> {
                  client.readFrame();
                  assertThatThrownBy(
                          () -> {
                            client.write(KafkaFrames.opaqueResponse(1, 30 * 1024 * 1024));
                            client.readToEnd();
                            throw new SocketException("The write completed");
                          })
                      .isInstanceOf(IOException.class);
                });
        var proxy = ProxyFixture.serving(broker)) {
      var client = proxy.connect();
      client.write(KafkaFrames.heartbeat(1));
      client.read(100_000);
      client.reset();
      proxy.awaitNoConnections();
    }
  }

  @Test
  void shouldReleaseConnectionWhenClientClosesWhileBrokerIsUnreachable() throws Exception {
    try (var blackhole = new BlackholeServer();
        var proxy =
            ProxyFixture.serving(List.of(blackhole.endpoint()), TestLimits.connectTimeout(500))) {
      for (int i = 0; i < 10; i++) {
        var client = proxy.connect();
        client.write(
            KafkaFrames.concat(KafkaFrames.heartbeat(1), KafkaFrames.produce(2, 0, 90)), 0, 60);
        if (i % 2 == 0) {
          client.reset();
        } else {
          client.disconnect();
        }
      }
      proxy.awaitNoConnections();
    }
  }

  @Test
  void shouldNotWarnWhenClientClosesMidHeader() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.serving(broker)) {
      try (var client = proxy.connect()) {
        client.write(KafkaFrames.heartbeat(1), 0, 7).halfClose();
        assertThat(client.readToEnd()).isEmpty();
      }
      proxy.awaitDisconnect(DisconnectCause.CLIENT_CLOSED);
      assertThat(proxy.log().connectionWarnings()).isEmpty();
      assertThat(broker.connectionCount()).isZero();
    }
  }

  @Test
  void shouldNotSpinOnHalfClosedConnection() throws Exception {
    var mayClose = new CountDownLatch(1);
    try (var broker = new StubBroker(_ -> mayClose.await());
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      client.write(KafkaFrames.heartbeat(1)).halfClose();
      await().until(broker::connectionCount, count -> count == 1);
      proxy.awaitPendingTasks();

      var previous = new AtomicLong();
      await("event loops that use no CPU time")
          .pollInterval(Duration.ofMillis(200))
          .until(ConnectionCloseTest::workerCpuNanos, nanos -> nanos == previous.getAndSet(nanos));

      mayClose.countDown();
      assertThat(client.readToEnd()).isEmpty();
    }
  }

  private static long workerCpuNanos() {
    var threads = java.lang.management.ManagementFactory.getThreadMXBean();
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> thread.getName().startsWith("sluice-worker"))
        .mapToLong(thread -> threads.getThreadCpuTime(thread.threadId()))
        .sum();
  }
}
