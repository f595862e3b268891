// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.runtime.BlackholeServer;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestLimits;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.config.LimitType;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that limits, timeouts and malformed input affect only one connection and are logged once.
 */
@Tag("integration")
class ConnectionLimitsTest {

  private static final Duration TRICKLE_INTERVAL = Duration.ofMillis(100);

  @Test
  void shouldPauseAndResumeReadsAtMaxInFlight() throws Exception {
    int maxInFlightRequests = 4;
    var mayRespond = new Semaphore(0);
    var receivedCount = new AtomicInteger();
    try (var broker =
            new StubBroker(client -> respondWhenAllowed(client, receivedCount, mayRespond));
        var proxy =
            ProxyFixture.serving(broker, TestLimits.limits(1 << 20, 10, maxInFlightRequests));
        var client = proxy.connect()) {
      for (int i = 0; i < 100; i++) {
        client.write(KafkaFrames.heartbeat(i));
      }
      await().until(receivedCount::get, count -> count == maxInFlightRequests);
      proxy.awaitPendingTasks();
      assertThat(proxy.status().requestsInFlight()).isEqualTo(maxInFlightRequests);
      assertThat(proxy.limitReachedCount(LimitType.MAX_IN_FLIGHT_REQUESTS)).isPositive();
      mayRespond.release(100);
      for (int i = 0; i < 100; i++) {
        assertThat(KafkaFrames.correlationIdOfResponse(client.readFrame())).isEqualTo(i);
      }
    }
  }

  /** Reads on a separate thread, so that the test can count the requests that have arrived. */
  private static void respondWhenAllowed(
      TestSocket client, AtomicInteger receivedCount, Semaphore mayRespond)
      throws IOException, InterruptedException {
    var requests = new java.util.concurrent.LinkedBlockingQueue<byte[]>();
    var reader =
        Thread.ofVirtual()
            .start(
                () -> {
                  try {
                    for (var frame = client.tryReadFrame();
                        frame.isPresent();
                        frame = client.tryReadFrame()) {
                      receivedCount.incrementAndGet();
                      requests.add(frame.get());
                    }
                  } catch (IOException e) {
                    return;
                  }
                });
    for (int i = 0; i < 100; i++) {
      mayRespond.acquire();
      client.write(KafkaFrames.echoResponse(requests.take()));
    }
    reader.join();
  }

  @Test
  void shouldRejectConnectionsOverLimitUntilOneCloses() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.serving(broker, TestLimits.limits(1 << 20, 2, 10))) {
      try (var first = proxy.connect();
          var second = proxy.connect()) {
        assertRoundTrip(first, 1);
        assertRoundTrip(second, 2);
        try (var third = proxy.connect();
            var fourth = proxy.connect()) {
          assertThat(third.readToEnd()).isEmpty();
          assertThat(fourth.readToEnd()).isEmpty();
          first.disconnect();
          proxy.awaitDisconnect(DisconnectCause.CLIENT_CLOSED);
          // Rejected connections linger but do not count toward the limit.
          try (var fifth = proxy.connect()) {
            assertRoundTrip(fifth, 5);
          }
        }
        assertRoundTrip(second, 3);
      }
      proxy.awaitNoConnections();
      assertThat(proxy.disconnects(DisconnectCause.TOO_MANY_CONNECTIONS)).isEqualTo(2);
      assertThat(proxy.limitReachedCount(LimitType.MAX_CONNECTIONS)).isEqualTo(2);
      assertThat(proxy.log().connectionWarnings())
          .hasSize(2)
          .allMatch(line -> line.contains("limits.maxConnections of 2"));
    }
  }

  @Test
  void shouldReportLimitInStatusWhileItIsReached() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.serving(broker, singleConnectionOptions(Duration.ofHours(1)))) {
      try (var accepted = proxy.connect()) {
        assertRoundTrip(accepted, 1);
        try (var refused = proxy.connect()) {
          assertThat(refused.readToEnd()).isEmpty();

          assertThat(proxy.status().reachedLimits().maxConnections()).isTrue();
          var recent = proxy.status().recentDisconnects().getFirst();
          assertThat(recent.cause()).isEqualTo(DisconnectCause.TOO_MANY_CONNECTIONS);
          assertThat(recent.addresses().getFirst().detail()).contains("limits.maxConnections of 1");
        }
      }
      proxy.awaitNoConnections();

      assertThat(proxy.status().reachedLimits().maxConnections()).isFalse();
      assertThat(proxy.status().recentDisconnects()).hasSize(1);
    }
  }

  @Test
  void shouldLogFloodOfRejectedConnectionsOnce() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.serving(broker, singleConnectionOptions(Duration.ofHours(1)))) {
      flood(proxy, 50);
      assertThat(proxy.disconnects(DisconnectCause.TOO_MANY_CONNECTIONS)).isEqualTo(50);
      assertThat(proxy.log().connectionWarnings()).hasSize(1);
    }
  }

  @Test
  void shouldLogSuppressedCountAfterInterval() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.serving(broker, singleConnectionOptions(Duration.ofMillis(500)))) {
      flood(proxy, 50);
      await().until(() -> proxy.log().closedConnectionCount(), count -> count == 50);
      assertThat(proxy.log().connectionWarnings().size()).isLessThan(50);
    }
  }

  private static ProxyFixture.Options singleConnectionOptions(Duration logInterval) {
    return ProxyFixture.Options.DEFAULT
        .withNetwork(TestLimits.logRateLimit(logInterval))
        .withLimitsOf(TestLimits.limits(1 << 20, 1, 10));
  }

  /** Holds the only connection slot while further clients are rejected. */
  private static void flood(ProxyFixture proxy, int rejectedCount) throws IOException {
    try (var acceptedClient = proxy.connect()) {
      assertRoundTrip(acceptedClient, 1);
      for (int i = 0; i < rejectedCount; i++) {
        try (var client = proxy.connect()) {
          assertThat(client.readToEnd()).isEmpty();
        }
      }
    }
    proxy.awaitNoConnections();
  }

  /** Reconnects until a request succeeds, and returns that connection. */
  private static TestSocket connectUntilServed(ProxyFixture proxy) throws IOException {
    var client = proxy.connect();
    while (!tryRoundTrip(client)) {
      client.disconnect();
      client = proxy.connect();
    }
    return client;
  }

  /** Returns false if the connection timed out first, which can happen on a slow machine. */
  private static boolean tryRoundTrip(TestSocket client) {
    try {
      client.write(KafkaFrames.heartbeat(1));
      return client.tryReadFrame().isPresent();
    } catch (IOException e) {
      return false;
    }
  }

  private static void assertRoundTrip(TestSocket client, int id) throws IOException {
    client.write(KafkaFrames.heartbeat(id));
    assertThat(client.readFrame()).isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(id)));
  }

  @Test
  void shouldCloseOnlyConnectionThatSendsMalformedRequest() throws Exception {
    var malformedInputs =
        Map.of(
            "an HTTP request", "GET /metrics HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.US_ASCII),
            "a TLS handshake", new byte[] {0x16, 3, 1, 2, 0, 1, 0, 1, (byte) 0xfc, 3, 3, 9, 9},
            "a negative frame length", new byte[] {-1, -2, -3, -4, 0, 0, 0, 0, 0, 0, 0, 0},
            "exceeds maxFrameSize of 65536", ByteBuffer.allocate(16).putInt(65537).array(),
            "an unknown API key", header(9999, 0),
            "Fetch version 30", header(1, 30));
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.serving(broker, TestLimits.limits(65536, 100, 10));
        var other = proxy.connect()) {
      assertRoundTrip(other, 1);
      for (var entry : malformedInputs.entrySet()) {
        int before = proxy.log().connectionWarnings().size();
        try (var client = proxy.connect()) {
          client.write(entry.getValue());
          assertThat(client.readToEnd()).as(entry.getKey()).isEmpty();
        }
        assertThat(proxy.log().connectionWarnings()).hasSize(before + 1);
        assertThat(proxy.log().connectionWarnings().getLast()).contains(entry.getKey());
      }
      assertRoundTrip(other, 2);
      assertThat(broker.connectionCount())
          .as("broker connections after malformed requests")
          .isEqualTo(1);
      await()
          .until(
              () -> proxy.disconnects(DisconnectCause.BAD_REQUEST),
              count -> count == malformedInputs.size());
    }
  }

  private static byte[] header(int key, int version) {
    return ByteBuffer.allocate(16)
        .putInt(12)
        .putShort((short) key)
        .putShort((short) version)
        .putInt(7)
        .array();
  }

  @Test
  void shouldCountOnlyOversizedRequestsAgainstFrameLimit() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.serving(broker, TestLimits.limits(65536, 100, 10))) {
      for (var first :
          List.of(
              ByteBuffer.allocate(16).putInt(65537).array(),
              "GET / HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.US_ASCII))) {
        try (var client = proxy.connect()) {
          client.write(first);
          assertThat(client.readToEnd()).isEmpty();
        }
      }
      proxy.awaitNoConnections();
      assertThat(proxy.limitReachedCount(LimitType.MAX_FRAME_SIZE)).isEqualTo(1);
    }
  }

  @Test
  void shouldForwardValidRequestsBeforeMalformedOne() throws Exception {
    var received = new java.util.concurrent.CompletableFuture<byte[]>();
    try (var broker = new StubBroker(client -> received.complete(client.readToEnd()));
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      client.write(
          KafkaFrames.concat(KafkaFrames.produce(1, 0, 10), new byte[] {-1, -1, -1, -1, 0}));
      assertThat(client.readToEnd()).isEmpty();
      client.disconnect();
      assertThat(received.get()).isEqualTo(KafkaFrames.produce(1, 0, 10));
    }
  }

  @Test
  void shouldCloseConnectionOnInvalidResponse() throws Exception {
    var tls = new byte[] {0x15, 3, 3, 0, 2, 2, 70, 0};
    var invalidResponses =
        Map.of(
            "correlation ID 2 does not match 1", KafkaFrames.opaqueResponse(2, 5),
            "a TLS alert", tls,
            "an HTTP response", "HTTP/1.1 400 Bad Request\r\n".getBytes(StandardCharsets.US_ASCII),
            "a negative frame length", new byte[] {-9, 1, 1, 1, 0, 0, 0, 1},
            "no request in flight",
                KafkaFrames.concat(
                    KafkaFrames.opaqueResponse(1, 9), KafkaFrames.opaqueResponse(2, 9)));
    for (var entry : invalidResponses.entrySet()) {
      try (var broker =
              new StubBroker(
                  client -> {
                    client.readFrame();
                    client.write(entry.getValue());
                    client.readToEnd();
                  });
          var proxy = ProxyFixture.serving(broker);
          var client = proxy.connect()) {
        client.write(KafkaFrames.heartbeat(1));
        var received = client.readToEnd();
        assertThat(received)
            .isEqualTo(
                entry.getKey().equals("no request in flight")
                    ? KafkaFrames.opaqueResponse(1, 9)
                    : new byte[0]);
        client.disconnect();
        proxy.awaitDisconnect(DisconnectCause.BAD_RESPONSE);
        assertThat(proxy.log().connectionWarnings())
            .singleElement()
            .satisfies(line -> assertThat(line).contains(entry.getKey()));
      }
    }
  }

  @Test
  void shouldServeLateFirstRequestIfBrokerNeedsNoSasl() throws Exception {
    var network =
        TestLimits.network(
            Map.of(
                LimitType.AUTHENTICATION_TIMEOUT, Duration.ofMillis(100),
                LimitType.PARTIAL_FRAME_TIMEOUT, Duration.ofMillis(500)));
    try (var broker = StubBroker.echo();
        var proxy =
            ProxyFixture.serving(broker, ProxyFixture.Options.DEFAULT.withNetwork(network));
        var silentClient = proxy.connect();
        var stalledClient = proxy.connect()) {
      // The stalled client shows that the authentication timeout has elapsed.
      assertThat(stalledClient.write(new byte[] {0, 0, 0}).readToEnd()).isEmpty();
      proxy.awaitPendingTasks();

      assertRoundTrip(silentClient, 1);
    }
  }

  @Test
  void shouldCloseConnectionThatTricklesFirstRequest() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy =
            ProxyFixture.serving(broker, TestLimits.partialFrameTimeout(Duration.ofMillis(600)));
        var client = proxy.connect()) {
      var trickle =
          Thread.ofVirtual()
              .start(
                  () -> {
                    try {
                      for (byte b : KafkaFrames.produce(1, 1, 2_000)) {
                        client.write(new byte[] {b});
                        LockSupport.parkNanos(TRICKLE_INTERVAL.toNanos());
                      }
                    } catch (IOException e) {
                      return; // Expected: the proxy closed the connection.
                    }
                  });

      assertThat(client.readToEnd()).isEmpty();
      client.disconnect();
      trickle.join();
      proxy.awaitDisconnect(DisconnectCause.STALLED);
    }
  }

  @Test
  void shouldCloseConnectionWhenPartialRequestStalls() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy =
            ProxyFixture.serving(broker, TestLimits.partialFrameTimeout(Duration.ofMillis(300)));
        var idleClient = proxy.connect();
        var stalledClient = proxy.connect();
        var partialHeaderClient = proxy.connect()) {
      assertRoundTrip(idleClient, 1);
      assertRoundTrip(stalledClient, 1);
      assertRoundTrip(partialHeaderClient, 1);
      stalledClient.write(KafkaFrames.heartbeat(2, 1_000), 0, 500);
      partialHeaderClient.write(KafkaFrames.heartbeat(2), 0, 3);
      assertThat(stalledClient.readToEnd()).isEmpty();
      assertThat(partialHeaderClient.readToEnd()).isEmpty();
      assertRoundTrip(idleClient, 2);
      stalledClient.disconnect();
      partialHeaderClient.disconnect();
      await().until(() -> proxy.disconnects(DisconnectCause.STALLED), count -> count == 2);
      assertThat(proxy.limitReachedCount(LimitType.PARTIAL_FRAME_TIMEOUT)).isEqualTo(2);
      assertThat(proxy.log().connectionWarnings())
          .hasSize(2)
          .allMatch(line -> line.contains("a partial request from the client stalled"))
          .allMatch(line -> line.contains("partialFrameTimeout of 300ms"));
    }
  }

  @Test
  void shouldCloseConnectionWhenPartialResponseStalls() throws Exception {
    try (var broker =
            new StubBroker(
                client -> {
                  client.readFrame();
                  client.write(KafkaFrames.opaqueResponse(1, 1_000), 0, 500);
                  client.readToEnd();
                });
        var proxy =
            ProxyFixture.serving(broker, TestLimits.partialFrameTimeout(Duration.ofMillis(300)));
        var client = proxy.connect()) {
      client.write(KafkaFrames.heartbeat(1));
      assertThat(client.readToEnd()).hasSize(500);
      client.disconnect();
      proxy.awaitDisconnect(DisconnectCause.STALLED);
      assertThat(proxy.log().connectionWarnings())
          .singleElement()
          .asString()
          .contains("a partial response from the broker stalled");
    }
  }

  /** Otherwise, clients that keep reconnecting to a hung broker would accumulate connections. */
  @Test
  void shouldReleaseClosedClientWhenBrokerNeverResponds() throws Exception {
    var mayContinue = new Semaphore(0);
    try (var broker =
            new StubBroker(
                client -> {
                  client.write(KafkaFrames.echoResponse(client.readFrame()));
                  mayContinue.acquire();
                });
        var proxy =
            ProxyFixture.serving(broker, TestLimits.partialFrameTimeout(Duration.ofMillis(300)))) {
      try (var client = proxy.connect()) {
        assertRoundTrip(client, 1);
        client.write(KafkaFrames.heartbeat(2));
        proxy.awaitRequestsInFlight(1);
      }
      proxy.awaitDisconnect(DisconnectCause.CLIENT_CLOSED);
      assertThat(proxy.limitReachedCount(LimitType.PARTIAL_FRAME_TIMEOUT)).isEqualTo(1);
      mayContinue.release();
    }
  }

  /** Control clients without deferred requests show that the timeout has elapsed. */
  @Test
  void shouldKeepHalfClosedConnectionWithDeferredRequests() throws Exception {
    var mayRespond = new Semaphore(0);
    try (var broker = new StubBroker(client -> echoWhenAllowed(client, mayRespond));
        var proxy =
            ProxyFixture.serving(
                broker,
                TestLimits.partialFrameTimeout(Duration.ofMillis(300))
                    .withLimitsOf(TestLimits.limits(1 << 20, 10, 1)));
        var client = proxy.connect()) {
      assertRoundTrip(client, 1);
      client
          .write(KafkaFrames.concat(KafkaFrames.heartbeat(7), KafkaFrames.heartbeat(8)))
          .halfClose();
      for (int i = 1; i <= 2; i++) {
        var expectedCount = i;
        try (var controlClient = proxy.connect()) {
          assertRoundTrip(controlClient, 1);
          controlClient.write(KafkaFrames.heartbeat(7)).halfClose();
          assertThat(controlClient.readToEnd()).isEmpty();
        }
        await()
            .until(
                () -> proxy.limitReachedCount(LimitType.PARTIAL_FRAME_TIMEOUT),
                count -> count == expectedCount);
      }
      mayRespond.release(3);
      assertThat(client.readFrame()).isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(7)));
      assertThat(client.readFrame()).isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(8)));
      assertThat(client.readToEnd()).isEmpty();
    }
  }

  /** Echoes requests, but waits for a permit before responding to correlation ID 7. */
  private static void echoWhenAllowed(TestSocket client, Semaphore mayRespond)
      throws IOException, InterruptedException {
    for (var frame = client.tryReadFrame(); frame.isPresent(); frame = client.tryReadFrame()) {
      if (KafkaFrames.correlationIdOfRequest(frame.get()) == 7) {
        mayRespond.acquire();
      }
      client.write(KafkaFrames.echoResponse(frame.get()));
    }
  }

  /** Control clients that really stall show that the timeout has elapsed. */
  @Test
  void shouldNotTimeOutPartialRequestWhileReadsArePaused() throws Exception {
    var mayRespond = new Semaphore(0);
    try (var broker = new StubBroker(client -> echoWhenAllowed(client, mayRespond));
        var proxy =
            ProxyFixture.serving(
                broker,
                TestLimits.partialFrameTimeout(Duration.ofMillis(300))
                    .withLimitsOf(TestLimits.limits(1 << 20, 10, 1)));
        var client = proxy.connect()) {
      var next = KafkaFrames.heartbeat(8, 1_000);
      assertRoundTrip(client, 1);
      client.write(KafkaFrames.heartbeat(7)).write(next, 0, 500);
      for (int i = 0; i < 2; i++) {
        try (var controlClient = proxy.connect()) {
          assertRoundTrip(controlClient, 1);
          controlClient.write(next, 0, 500);
          assertThat(controlClient.readToEnd()).isEmpty();
        }
      }
      // The response resumes reads and restarts the timeout, so complete the request first.
      client.write(next, 500, next.length);
      mayRespond.release();
      assertThat(client.readFrame()).isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(7)));
      assertThat(client.readFrame()).isEqualTo(KafkaFrames.echoResponse(next));
    }
  }

  /** The broker responds only after silent clients have timed out twice. */
  @Test
  void shouldNotTimeOutConnectionThatAwaitsResponse() throws Exception {
    var mayRespond = new Semaphore(0);
    try (var broker =
            new StubBroker(
                client -> {
                  var request = client.readFrame();
                  mayRespond.acquire();
                  client.write(KafkaFrames.echoResponse(request));
                  client.readToEnd();
                });
        var proxy =
            ProxyFixture.serving(
                broker, TestLimits.idleTimeouts(Duration.ofMillis(300), Duration.ofMillis(300)));
        var waitingClient = connectWithPendingRequest(proxy, broker)) {
      for (int i = 0; i < 2; i++) {
        try (var silentClient = proxy.connect()) {
          assertThat(silentClient.readToEnd()).isEmpty();
        }
      }
      mayRespond.release();
      assertThat(KafkaFrames.correlationIdOfResponse(waitingClient.readFrame())).isEqualTo(1);
    }
  }

  /**
   * Retries if the connection times out before its request is sent, as it can on a slow machine.
   */
  private static TestSocket connectWithPendingRequest(ProxyFixture proxy, StubBroker broker)
      throws IOException {
    while (true) {
      var client = proxy.connect();
      client.write(KafkaFrames.heartbeat(1));
      var closed = new AtomicBoolean();
      Thread.ofVirtual().start(() -> closed.set(!client.awaitData()));
      await().until(() -> broker.connectionCount() == 1 || closed.get());
      if (!closed.get()) {
        return client;
      }
      client.disconnect();
    }
  }

  @Test
  void shouldCloseConnectionWhenBothPeersAreSilentWithRequestInFlight() throws Exception {
    var timeout = Duration.ofMillis(200);
    var network =
        TestLimits.network(
            Map.of(LimitType.IDLE_TIMEOUT, timeout, LimitType.PARTIAL_FRAME_TIMEOUT, timeout));
    try (var broker = new StubBroker(TestSocket::readToEnd);
        var proxy =
            ProxyFixture.serving(broker, ProxyFixture.Options.DEFAULT.withNetwork(network));
        var client = proxy.connect()) {
      assertThat(client.write(KafkaFrames.heartbeat(1)).readToEnd()).isEmpty();
    }
  }

  @Test
  void shouldCloseIdleConnectionWithoutWarning() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy =
            ProxyFixture.serving(
                broker, TestLimits.idleTimeouts(Duration.ofMillis(700), TestLimits.NEVER));
        var client = connectUntilServed(proxy)) {
      assertThat(client.readToEnd()).isEmpty();
      client.disconnect();
      await().until(() -> proxy.disconnects(DisconnectCause.IDLE), count -> count >= 1);
      proxy.awaitNoConnections();
      assertThat(proxy.log().connectionWarnings()).isEmpty();
      assertThat(proxy.limitReachedCount(LimitType.IDLE_TIMEOUT))
          .isEqualTo(proxy.disconnects(DisconnectCause.IDLE));
    }
  }

  @Test
  void shouldLogEveryAddressWhenNoBrokerIsReachable() throws Exception {
    int closedPort = FreePorts.allocate();
    try (var blackhole = new BlackholeServer();
        var proxy =
            ProxyFixture.serving(
                List.of(
                    new dev.sluice.proxy.protocol.Endpoint("127.0.0.1", closedPort),
                    blackhole.endpoint(),
                    new dev.sluice.proxy.protocol.Endpoint("no-such-host.invalid", 9092)),
                TestLimits.connectTimeout(300));
        var client = proxy.connect()) {
      client.write(KafkaFrames.heartbeat(1));
      client.assertReset();
      proxy.awaitDisconnect(DisconnectCause.UPSTREAM_UNREACHABLE);
      assertThat(proxy.limitReachedCount(LimitType.CONNECT_TIMEOUT))
          .as("connect timeouts, including broker discovery")
          .isPositive();
      assertThat(proxy.log().connectionWarnings())
          .singleElement()
          .satisfies(
              line ->
                  assertThat(line)
                      .contains(
                          ":" + closedPort,
                          ":" + blackhole.endpoint().port(),
                          "no-such-host.invalid:9092: no such host"));
    }
  }
}
