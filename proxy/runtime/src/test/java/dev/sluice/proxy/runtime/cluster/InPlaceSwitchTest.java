// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.proxy.lifecycle.VirtualClusterState.SwitchMode;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.VirtualClusterConfigs;
import dev.sluice.proxy.runtime.config.LimitsConfig;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.connection.ConnectionChannels;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;

/** Tests switching to a new generation while clients keep their connections. */
class InPlaceSwitchTest {

  private static final int FETCH_VERSION = 12;
  private static final int SHARE_VERSION = 1;

  @Test
  void shouldKeepClientConnectionWhenBrokerChanges() throws Exception {
    try (var oldBroker = StubBroker.echo();
        var newBroker = StubBroker.echo();
        var proxy = ProxyFixture.serving(oldBroker);
        var client = proxy.connect()) {
      assertRoundTrip(client, 1);
      switchTo(proxy, newBroker);
      assertRoundTrip(client, 2);
      assertThat(oldBroker.connectionCount()).isEqualTo(1);
      assertThat(newBroker.connectionCount()).isEqualTo(1);
      var report = ProxyOperations.awaitDrainReport(proxy);
      assertThat(report.counts().kept()).isEqualTo(1);
      assertThat(proxy.status().connections()).isEqualTo(1);
      client.disconnect();
      proxy.awaitDisconnect(DisconnectCause.CLIENT_CLOSED);
    }
  }

  @Test
  void shouldKeepBrokerConnectionWhenUpstreamIsUnchanged() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      assertRoundTrip(client, 1);
      switchTo(proxy, broker);
      assertRoundTrip(client, 2);
      assertThat(broker.connectionCount()).isEqualTo(1);
      client.disconnect();
    }
  }

  @Test
  void shouldCompleteInFlightRequestOnOldBroker() throws Exception {
    var mayRespond = new CountDownLatch(1);
    try (var oldBroker =
            new StubBroker(
                client -> {
                  var request = client.readFrame();
                  mayRespond.await();
                  client.write(KafkaFrames.echoResponse(request));
                  assertThat(client.readToEnd()).isEmpty();
                });
        var newBroker = StubBroker.echo();
        var proxy = ProxyFixture.serving(oldBroker);
        var client = proxy.connect()) {
      client.write(KafkaFrames.heartbeat(1));
      await().until(oldBroker::connectionCount, count -> count == 1);
      ProxyOperations.switchTo(proxy, configWithUpstream(proxy, newBroker), SwitchMode.IN_PLACE);
      awaitSwitchPending(proxy);
      client.write(KafkaFrames.heartbeat(2));
      mayRespond.countDown();
      assertThat(client.readFrame()).isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(1)));
      assertThat(client.readFrame()).isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(2)));
      ProxyOperations.awaitReloadComplete(proxy);
      assertThat(oldBroker.failure()).isNull();
      client.disconnect();
    }
  }

  @Test
  void shouldCompleteFetchEarlyAndDropLateResponse() throws Exception {
    var mayRespond = new CountDownLatch(1);
    try (var oldBroker =
            new StubBroker(
                client -> {
                  client.write(KafkaFrames.echoResponse(client.readFrame()));
                  var fetch = client.readFrame();
                  mayRespond.await();
                  client.write(KafkaFrames.echoResponse(fetch));
                  client.readToEnd();
                });
        var newBroker = StubBroker.echo();
        var proxy = ProxyFixture.serving(oldBroker);
        var client = proxy.connect()) {
      assertRoundTrip(client, 1);
      client.write(fetchRequest(2));
      proxy.awaitRequestsInFlight(1);
      switchTo(proxy, newBroker); // The old broker has not responded yet.
      assertThat(ProxyOperations.awaitDrainReport(proxy).counts().kept()).isEqualTo(1);
      assertThat(KafkaFrames.correlationIdOfResponse(client.readFrame())).isEqualTo(2);
      mayRespond.countDown();
      assertRoundTrip(client, 3);
      client.disconnect();
    }
  }

  @Test
  void shouldReconnectToSameBrokerWhenFetchIsPending() throws Exception {
    var connections = new AtomicInteger();
    try (var broker =
            new StubBroker(
                client -> {
                  if (connections.incrementAndGet() == 1) {
                    client.write(KafkaFrames.echoResponse(client.readFrame()));
                    client.readFrame();
                    client.readToEnd();
                  } else {
                    StubBroker.echo(client);
                  }
                });
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      assertRoundTrip(client, 1);
      client.write(fetchRequest(2));
      proxy.awaitRequestsInFlight(1);
      switchTo(proxy, broker);
      assertThat(KafkaFrames.correlationIdOfResponse(client.readFrame())).isEqualTo(2);
      assertRoundTrip(client, 3);
      assertThat(broker.connectionCount()).isEqualTo(2);
      client.disconnect();
    }
  }

  @Test
  void shouldCompletePartialRequestOnOldConnection() throws Exception {
    var request = KafkaFrames.heartbeat(2, 20_000);
    try (var oldBroker = StubBroker.echo();
        var newBroker = StubBroker.echo();
        var proxy = ProxyFixture.serving(oldBroker);
        var client = proxy.connect()) {
      assertRoundTrip(client, 1);
      client.write(request, 0, 10_000);
      proxy.awaitRequestsInFlight(1);
      ProxyOperations.switchTo(proxy, configWithUpstream(proxy, newBroker), SwitchMode.IN_PLACE);
      awaitSwitchPending(proxy);
      client.write(request, 10_000, request.length);
      assertThat(client.readFrame()).isEqualTo(KafkaFrames.echoResponse(request));
      ProxyOperations.awaitReloadComplete(proxy);
      assertRoundTrip(client, 3);
      client.disconnect();
    }
  }

  @Test
  void shouldKeepPartialHeaderAcrossSwitch() throws Exception {
    var request = KafkaFrames.heartbeat(2);
    try (var oldBroker = StubBroker.echo();
        var newBroker = StubBroker.echo();
        var proxy = ProxyFixture.serving(oldBroker);
        var client = proxy.connect()) {
      assertRoundTrip(client, 1);
      client.write(request, 0, 7);
      proxy.awaitPendingTasks();
      switchTo(proxy, newBroker);
      client.write(request, 7, request.length);
      assertThat(client.readFrame()).isEqualTo(KafkaFrames.echoResponse(request));
      client.disconnect();
    }
  }

  @Test
  void shouldNotLoseAcksZeroRequests() throws Exception {
    int count = 2_000;
    var received = new AtomicInteger();
    StubBroker.Script counting =
        client -> {
          while (client.tryReadFrame().isPresent()) {
            received.incrementAndGet();
          }
        };
    try (var oldBroker = new StubBroker(counting);
        var newBroker = new StubBroker(counting);
        var proxy = ProxyFixture.serving(oldBroker);
        var client = proxy.connect()) {
      var writer = Thread.ofVirtual().start(() -> writeAcksZeroRequests(client, count));
      await().until(received::get, receivedCount -> receivedCount > 100);
      switchTo(proxy, newBroker);
      writer.join();
      await().untilAsserted(() -> assertThat(received).hasValue(count));
      client.disconnect();
    }
  }

  @Test
  void shouldNotOvertakeUnreadAcksZeroRequest() throws Exception {
    var mayRead = new CountDownLatch(1);
    try (var oldBroker =
            new StubBroker(
                client -> {
                  client.write(KafkaFrames.echoResponse(client.readFrame()));
                  mayRead.await();
                  client.readToEnd();
                });
        var newBroker = new StubBroker(StubBroker::echo);
        var proxy = ProxyFixture.serving(oldBroker);
        var client = proxy.connect()) {
      assertRoundTrip(client, 1);
      client.write(KafkaFrames.produce(2, 0, 1_000));
      await().until(() -> proxy.metricValue("sluice.request.bytes"), bytes -> bytes > 1_000);
      ProxyOperations.switchTo(proxy, configWithUpstream(proxy, newBroker), SwitchMode.IN_PLACE);
      ProxyOperations.awaitReloadComplete(proxy);
      client.write(KafkaFrames.heartbeat(3));
      proxy.awaitPendingTasks();
      assertThat(newBroker.connectionCount()).isZero();
      mayRead.countDown();
      assertThat(client.readFrame()).isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(3)));
      ProxyOperations.awaitReloadComplete(proxy);
      assertThat(newBroker.connectionCount()).isEqualTo(1);
      client.disconnect();
    }
  }

  /** The client's requests are still in the kernel, where the proxy cannot count them. */
  @Test
  void shouldNotTakeClientForIdleWhileOldBrokerReadsAcksZeroRequests() throws Exception {
    var mayRead = new CountDownLatch(1);
    try (var oldBroker =
            new StubBroker(
                peer -> {
                  peer.write(KafkaFrames.echoResponse(peer.readFrame()));
                  mayRead.await();
                });
        var newBroker = new StubBroker(StubBroker::echo);
        var proxy = ProxyFixture.serving(oldBroker);
        var client = proxy.connect()) {
      assertRoundTrip(client, 1);
      client.write(KafkaFrames.produce(2, 0, 1_000));
      await().until(() -> proxy.metricValue("sluice.request.bytes"), bytes -> bytes > 1_000);
      switchTo(proxy, newBroker);
      var connection = proxy.onlyConnection();
      client.write(KafkaFrames.produce(3, 0, 1_000));

      connection.forceClose().sync();

      assertThat(ProxyOperations.awaitResult(connection.outcome()).forceClosed()).isOne();
      mayRead.countDown();
    }
  }

  private static void writeAcksZeroRequests(TestSocket client, int count) {
    try {
      for (int i = 0; i < count; i++) {
        client.write(KafkaFrames.produce(i, 0, 20_000));
      }
    } catch (IOException e) {
      throw new java.io.UncheckedIOException(e);
    }
  }

  @Test
  void shouldCloseShareConsumerWhenUpstreamChanges() throws Exception {
    try (var oldBroker = new StubBroker(InPlaceSwitchTest::serveShareConsumer);
        var newBroker = StubBroker.echo();
        var proxy = ProxyFixture.serving(oldBroker);
        var client = proxy.connect()) {
      sendShareAcknowledge(client);

      ProxyOperations.switchTo(proxy, configWithUpstream(proxy, newBroker), SwitchMode.IN_PLACE);

      assertThat(client.readToEnd()).isEmpty();
      assertThat(newBroker.connectionCount()).isZero();
    }
  }

  @Test
  void shouldSwitchShareConsumerWhenUpstreamIsUnchanged() throws Exception {
    try (var broker = new StubBroker(InPlaceSwitchTest::serveShareConsumer);
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      sendShareAcknowledge(client);
      switchTo(proxy, broker);
      assertRoundTrip(client, 2);
      assertThat(broker.connectionCount()).isEqualTo(1);
      client.disconnect();
    }
  }

  @Test
  void shouldSwitchWhenJoinGroupCompletes() throws Exception {
    var join = KafkaFrames.request(ApiKeys.JOIN_GROUP, 5, 2, new JoinGroupRequestData());
    var mayRespond = new CountDownLatch(1);
    try (var oldBroker =
            new StubBroker(
                client -> {
                  client.write(KafkaFrames.echoResponse(client.readFrame()));
                  var request = client.readFrame();
                  mayRespond.await();
                  client.write(KafkaFrames.echoResponse(request));
                  client.readToEnd();
                });
        var newBroker = StubBroker.echo();
        var proxy = ProxyFixture.serving(oldBroker);
        var client = proxy.connect()) {
      assertRoundTrip(client, 1);
      client.write(join);
      proxy.awaitRequestsInFlight(1);
      ProxyOperations.switchTo(proxy, configWithUpstream(proxy, newBroker), SwitchMode.IN_PLACE);
      awaitSwitchPending(proxy);
      mayRespond.countDown();
      assertThat(client.readFrame()).isEqualTo(KafkaFrames.echoResponse(join));
      ProxyOperations.awaitReloadComplete(proxy);
      assertRoundTrip(client, 3);
      client.disconnect();
    }
  }

  @Test
  void shouldApplyLimitsOfNewGeneration() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      assertRoundTrip(client, 1);
      var config = proxy.status().config();
      ProxyOperations.switchTo(
          proxy,
          VirtualClusterConfigs.create(
              config.name(),
              config.drain(),
              config.bootstrapServers(),
              config.gateways(),
              new LimitsConfig(1_000, 10, 10)),
          SwitchMode.IN_PLACE);
      ProxyOperations.awaitReloadComplete(proxy);
      client.write(KafkaFrames.heartbeat(2, 2_000));
      assertThat(client.readToEnd()).isEmpty();
      client.disconnect();
      proxy.awaitDisconnect(DisconnectCause.BAD_REQUEST);
    }
  }

  @Test
  void shouldRespondExactlyOnceAcrossRepeatedSwitches() throws Exception {
    try (var oldBroker = StubBroker.echo();
        var newBroker = StubBroker.echo();
        var proxy = ProxyFixture.serving(oldBroker);
        var client = proxy.connect()) {
      int id = 0;
      for (int i = 0; i < 20; i++) {
        ProxyOperations.switchTo(
            proxy,
            configWithUpstream(proxy, i % 2 == 0 ? newBroker : oldBroker),
            SwitchMode.IN_PLACE);
        do {
          assertRoundTrip(client, ++id);
        } while (proxy.status().lifecycle().state().isReloading());
      }
      assertThat(proxy.status().connections()).isEqualTo(1);
      client.disconnect();
    }
  }

  static void sendShareAcknowledge(TestSocket client) throws IOException {
    client.write(
        KafkaFrames.request(
            ApiKeys.SHARE_ACKNOWLEDGE, SHARE_VERSION, 1, new ShareAcknowledgeRequestData()));
    client.readFrame();
  }

  static void serveShareConsumer(TestSocket client) throws IOException {
    client.readFrame();
    client.write(
        KafkaFrames.response(
            ApiKeys.SHARE_ACKNOWLEDGE, SHARE_VERSION, 1, new ShareAcknowledgeResponseData()));
    StubBroker.echo(client);
  }

  /** Waits until the switch has connected to the new broker and is blocked on the old one. */
  private static void awaitSwitchPending(ProxyFixture proxy) {
    await().until(() -> ConnectionChannels.isQuiescing(proxy.onlyConnection()));
    proxy.awaitPendingTasks();
    assertThat(proxy.status().drain()).isPresent();
  }

  private static void switchTo(ProxyFixture proxy, StubBroker broker) {
    ProxyOperations.switchTo(proxy, configWithUpstream(proxy, broker), SwitchMode.IN_PLACE);
    ProxyOperations.awaitReloadComplete(proxy);
  }

  static VirtualClusterConfig configWithUpstream(ProxyFixture proxy, StubBroker broker) {
    return configWithUpstream(proxy, broker.endpoint());
  }

  static VirtualClusterConfig configWithUpstream(ProxyFixture proxy, Endpoint broker) {
    var config = proxy.status().config();
    return VirtualClusterConfigs.create(
        config.name(), config.drain(), List.of(broker), config.gateways(), config.limits());
  }

  private static byte[] fetchRequest(int correlationId) {
    return KafkaFrames.request(
        ApiKeys.FETCH,
        FETCH_VERSION,
        correlationId,
        new FetchRequestData().setSessionId(7).setSessionEpoch(1).setMaxWaitMs(Integer.MAX_VALUE));
  }

  static void assertRoundTrip(TestSocket client, int correlationId) throws IOException {
    var request = KafkaFrames.heartbeat(correlationId);
    client.write(request);
    assertThat(client.readFrame()).isEqualTo(KafkaFrames.echoResponse(request));
  }
}
