// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.drain;

import static dev.sluice.proxy.runtime.ProxyFixture.NAME;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import dev.sluice.proxy.lifecycle.VirtualClusterState.SwitchMode;
import dev.sluice.proxy.lifecycle.quiesce.DrainCounts;
import dev.sluice.proxy.lifecycle.quiesce.DrainDeadline;
import dev.sluice.proxy.lifecycle.quiesce.QuiesceLimits;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.connection.ConnectionInfo;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests listing connections and closing selected ones, also during drains and reloads. */
class CloseOperationTest {

  /** The correlation ID of the request that the broker delays. */
  private static final int DELAYED = 99;

  private final CountDownLatch mayRespond = new CountDownLatch(1);

  @Test
  void shouldRespondBeforeClosingAndKeepOtherConnections() throws Exception {
    try (var broker = new StubBroker(this::echoWithDelay);
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect();
        var other = proxy.connect()) {
      assertRoundTrip(other, 1);
      var id = sendDelayedRequest(proxy, client);

      assertThat(close(proxy, id)).isEqualTo(1);
      assertThat(close(proxy, id)).as("repeated").isEqualTo(1);

      assertThat(connections(proxy))
          .hasSize(2)
          .allMatch(connection -> connection.closing() == (connection.id() == id));
      assertRespondedAndClosed(client);
      proxy.awaitDisconnect(DisconnectCause.DRAINED);
      assertRoundTrip(other, 2);
      assertThat(proxy.metricValue("sluice.drain.connections")).isZero();
      assertThat(proxy.status().lastDrain()).isEmpty();
      assertThat(proxy.log().atLeast(Level.INFO))
          .anyMatch(line -> line.contains("at an operator's request"));
      assertThat(proxy.log().atLeast(Level.WARN)).isEmpty();
      try (var _ = proxy.connect()) {
        await().until(() -> connections(proxy), list -> list.size() == 2);
        assertThat(connections(proxy)).noneMatch(connection -> connection.id() == id);
      }
    }
  }

  @Test
  void shouldCloseOneNodeOfClientAtATime() throws Exception {
    try (var broker = new StubBroker(this::echoWithDelay);
        var proxy = ProxyFixture.serving(broker);
        var bootstrap = proxy.connect();
        var node = TestSocket.connect(proxy.node(1))) {
      assertRoundTrip(node, 1);
      sendDelayedRequest(proxy, bootstrap);

      ProxyOperations.awaitResult(proxy.proxy().closeConnections(NAME, _ -> true, "any ID"));

      proxy.awaitQuiescing();
      // A quiescing connection would be closed in the quiet period after a response.
      var pause = QuiesceLimits.QUIET_PERIOD.multipliedBy(5);
      await()
          .pollInterval(pause)
          .during(pause.multipliedBy(3))
          .untilAsserted(() -> assertRoundTrip(node, 2));
      assertRespondedAndClosed(bootstrap);
      assertThat(node.readToEnd()).isEmpty();
    }
  }

  @Test
  void shouldForceCloseAndWarnAfterDrainTimeout() throws Exception {
    var options = ProxyFixture.Options.DEFAULT.withDrainTimeout(Duration.ofMillis(100));
    try (var broker = new StubBroker(this::echoWithDelay);
        var proxy = ProxyFixture.serving(broker, options);
        var client = proxy.connect()) {
      close(proxy, sendDelayedRequest(proxy, client));

      assertThat(client.readToEnd()).isEmpty();
      assertThat(proxy.log().atLeast(Level.WARN))
          .singleElement()
          .asString()
          .contains("closed before its requests completed");
      mayRespond.countDown();
      proxy.awaitDisconnect(DisconnectCause.FORCED);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void shouldCountConnectionOnceIfDrainAndOperatorCloseIt(boolean drainFirst) throws Exception {
    try (var broker = new StubBroker(this::echoWithDelay);
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      var id = sendDelayedRequest(proxy, client);
      if (!drainFirst) {
        close(proxy, id);
      }
      ProxyOperations.awaitResult(proxy.proxy().drain(NAME));
      assertThat(close(proxy, id)).isEqualTo(1);

      assertRespondedAndClosed(client);
      var totals = ProxyOperations.awaitDrainReport(proxy).counts();
      assertThat(totals).isEqualTo(DrainCounts.ofClosed(false, 0));
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"IN_PLACE", "HANDOVER"})
  void shouldListAndCloseConnectionOfPreviousGeneration(SwitchMode mode) throws Exception {
    try (var broker = new StubBroker(this::echoWithDelay);
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      var id = sendDelayedRequest(proxy, client);
      ProxyOperations.switchTo(proxy, proxy.status().config(), mode);

      assertThat(connections(proxy)).extracting(ConnectionInfo::id).containsExactly(id);
      assertThat(close(proxy, id)).isEqualTo(1);

      // The close must have reached the event loop before the response does.
      proxy.awaitPendingTasks();
      assertRespondedAndClosed(client);
      ProxyOperations.awaitReloadComplete(proxy);
      assertThat(ProxyOperations.awaitDrainReport(proxy).counts())
          .isEqualTo(DrainCounts.ofClosed(false, 0));
    }
  }

  @Test
  void shouldNotSwitchConnectionThatIsBeingClosed() throws Exception {
    try (var broker = new StubBroker(this::echoWithDelay);
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      close(proxy, sendDelayedRequest(proxy, client));

      ProxyOperations.switchTo(proxy, proxy.status().config(), SwitchMode.IN_PLACE);

      assertRespondedAndClosed(client);
      ProxyOperations.awaitReloadComplete(proxy);
    }
  }

  @Test
  void shouldNotHurryClosingConnectionForReloadThatRestrictsNothing() throws Exception {
    var options = ProxyFixture.Options.DEFAULT.withDrainTimeout(Duration.ZERO);
    try (var broker = new StubBroker(this::echoWithDelay);
        var proxy = ProxyFixture.serving(broker, options);
        var client = proxy.connect()) {
      sendDelayedRequest(proxy, client);
      proxy.onlyConnection().closeGracefully(DrainDeadline.never(System.nanoTime()));

      ProxyOperations.switchTo(proxy, proxy.status().config(), SwitchMode.IN_PLACE);
      ProxyOperations.awaitReloadComplete(proxy);

      assertRespondedAndClosed(client);
    }
  }

  @Test
  void shouldKeepIdAgeAndByteCountsAcrossInPlaceSwitch() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      var request = KafkaFrames.heartbeat(1, 100);
      var response = client.write(request).readFrame();
      proxy.awaitRequestsInFlight(0);
      var before = connections(proxy).getFirst();
      assertThat(before.address()).isEqualTo(client.socket().getLocalSocketAddress());
      assertThat(before.requestBytes()).isEqualTo(request.length);
      assertThat(before.responseBytes()).isEqualTo(response.length);

      ProxyOperations.switchTo(proxy, proxy.status().config(), SwitchMode.IN_PLACE);
      ProxyOperations.awaitReloadComplete(proxy);

      assertThat(connections(proxy)).containsExactly(before);
    }
  }

  private void echoWithDelay(TestSocket client) throws IOException, InterruptedException {
    for (var frame = client.tryReadFrame(); frame.isPresent(); frame = client.tryReadFrame()) {
      if (KafkaFrames.correlationIdOfRequest(frame.get()) == DELAYED) {
        mayRespond.await();
      }
      client.write(KafkaFrames.echoResponse(frame.get()));
    }
  }

  /** Returns the ID of the client's connection. */
  private static long sendDelayedRequest(ProxyFixture proxy, TestSocket client) throws IOException {
    client.write(KafkaFrames.heartbeat(DELAYED));
    return await()
        .until(
            () ->
                connections(proxy).stream()
                    .filter(each -> each.address().equals(client.socket().getLocalSocketAddress()))
                    .filter(each -> each.requestsInFlight() == 1)
                    .toList(),
            list -> !list.isEmpty())
        .getFirst()
        .id();
  }

  private void assertRespondedAndClosed(TestSocket client) throws IOException {
    mayRespond.countDown();
    assertThat(KafkaFrames.correlationIdOfResponse(client.readFrame())).isEqualTo(DELAYED);
    assertThat(client.readToEnd()).isEmpty();
    client.disconnect();
  }

  private static void assertRoundTrip(TestSocket client, int correlationId) throws IOException {
    var request = KafkaFrames.heartbeat(correlationId);
    assertThat(client.write(request).readFrame()).isEqualTo(KafkaFrames.echoResponse(request));
  }

  private static List<ConnectionInfo> connections(ProxyFixture proxy) {
    return proxy.proxy().connections(NAME).orElseThrow();
  }

  private static int close(ProxyFixture proxy, long id) {
    return ProxyOperations.awaitResult(
            proxy.proxy().closeConnections(NAME, connection -> connection.id() == id, "ID " + id))
        .connections();
  }
}
