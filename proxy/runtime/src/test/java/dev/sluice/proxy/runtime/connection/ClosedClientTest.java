// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection;

import static dev.sluice.proxy.runtime.KafkaFrames.concat;
import static dev.sluice.proxy.runtime.KafkaFrames.heartbeat;
import static dev.sluice.proxy.runtime.KafkaFrames.produce;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestLimits;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.cluster.RestartMode;
import io.netty.channel.epoll.Epoll;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the requests that still wait in the proxy when their client's socket is reset. */
class ClosedClientTest {

  private static final ProxyFixture.Options ONE_IN_FLIGHT = TestLimits.limits(1 << 22, 10, 1);

  /** Each {@code acks=0} request has an even correlation ID, and follows a heartbeat. */
  private static final byte[] WAITING_REQUESTS =
      concat(
          produce(2, 0, 500), heartbeat(3), produce(4, 0, 500), heartbeat(5), produce(6, 0, 500));

  private final CountDownLatch mayRespond = new CountDownLatch(1);
  private final List<Integer> received = new CopyOnWriteArrayList<>();

  @BeforeAll
  static void assumeEpoll() {
    assumeTrue(Epoll.isAvailable(), "only epoll notices a reset while reads are paused");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void shouldForwardRequestsThatWaitBehindResponses(boolean eofFirst) throws Exception {
    try (var broker = new StubBroker(this::serve);
        var proxy = ProxyFixture.serving(broker, ONE_IN_FLIGHT);
        var client = connectWithRequestInFlight(proxy)) {
      sendAndReset(proxy, client, eofFirst);

      assertAllForwarded(proxy);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void shouldForwardRequestsThatWaitForRestart(boolean eofFirst) throws Exception {
    try (var broker = new StubBroker(this::serve);
        var proxy = ProxyFixture.serving(broker);
        var client = connectWithRequestInFlight(proxy)) {
      ProxyOperations.awaitResult(
          proxy.proxy().restart(ProxyFixture.NAME, RestartMode.KEEP_CONNECTIONS));
      await().until(() -> !proxy.onlyClientChannel().config().isAutoRead());
      sendAndReset(proxy, client, eofFirst);

      assertAllForwarded(proxy);
    }
  }

  @Test
  void shouldForwardAcksZeroRequestsBeforeShutdownEnds() throws Exception {
    try (var broker = new StubBroker(this::serve);
        var proxy = ProxyFixture.serving(broker, ONE_IN_FLIGHT);
        var client = connectWithRequestInFlight(proxy)) {
      sendAndReset(proxy, client, true);
      proxy.proxy().stop("now");
      proxy.awaitQuiescing();

      mayRespond.countDown();

      proxy.awaitShutdown();
      await().untilAsserted(() -> assertThat(received).containsSubsequence(2, 4, 6));
    }
  }

  @Test
  void shouldEndConnectionIfBrokerNeverResponds() throws Exception {
    try (var broker = new StubBroker(this::serve);
        var proxy = ProxyFixture.serving(broker, ONE_IN_FLIGHT);
        var client = connectWithRequestInFlight(proxy)) {
      var connection = proxy.onlyConnection();
      sendAndReset(proxy, client, true);

      long afterIdleTimeout = System.nanoTime() + 2 * TestLimits.NEVER.toNanos();
      connection.checkTimeouts(afterIdleTimeout, TestLimits.NETWORK);

      proxy.awaitNoConnections();
      mayRespond.countDown();
    }
  }

  private void serve(TestSocket proxy) throws IOException, InterruptedException {
    for (var frame = proxy.tryReadFrame(); frame.isPresent(); frame = proxy.tryReadFrame()) {
      int correlationId = KafkaFrames.correlationIdOfRequest(frame.get());
      received.add(correlationId);
      if (correlationId % 2 == 1) {
        mayRespond.await();
        // The proxy needs several reads for a response of this size.
        proxy.write(KafkaFrames.opaqueResponse(correlationId, 1 << 21));
      }
    }
  }

  private TestSocket connectWithRequestInFlight(ProxyFixture proxy) throws IOException {
    var client = proxy.connect().write(heartbeat(1));
    await().until(() -> received.contains(1));
    return client;
  }

  /** A client that has closed its socket sends EOF, and answers the next response with a reset. */
  private static void sendAndReset(ProxyFixture proxy, TestSocket client, boolean eofFirst)
      throws IOException {
    var channel = proxy.onlyClientChannel();
    client.write(WAITING_REQUESTS);
    if (eofFirst) {
      client.halfClose();
      await().until(channel::isInputShutdown);
    }
    client.reset();
    await().until(() -> !channel.isRegistered());
  }

  private void assertAllForwarded(ProxyFixture proxy) {
    mayRespond.countDown();
    proxy.awaitNoConnections();
    await().untilAsserted(() -> assertThat(received).containsExactly(1, 2, 3, 4, 5, 6));
  }
}
