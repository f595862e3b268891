// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.proxy.lifecycle.TransitionReason;
import dev.sluice.proxy.lifecycle.VirtualClusterState;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import java.util.ArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;

/** Tests restarts of a virtual cluster that keep client connections open. */
class VirtualClusterRestartTest {

  @Test
  void shouldKeepClientConnectionAndReconnectToBroker() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      InPlaceSwitchTest.assertRoundTrip(client, 1);
      var result =
          ProxyOperations.awaitResult(
              proxy.proxy().restart(ProxyFixture.NAME, RestartMode.KEEP_CONNECTIONS));
      assertThat(result.reason().code()).isEqualTo(TransitionReason.Code.RESTARTED);
      ProxyOperations.awaitReloadComplete(proxy);
      InPlaceSwitchTest.assertRoundTrip(client, 2);
      assertThat(broker.connectionCount()).isEqualTo(2);
      var report = ProxyOperations.awaitDrainReport(proxy);
      var status = proxy.status();
      assertThat(status.lifecycle().generation()).isEqualTo(2);
      assertThat(status.drain()).isEmpty();
      assertThat(status.lifecycle().history().transitions())
          .allMatch(transition -> transition.to() == VirtualClusterState.Kind.SERVING);

      assertThat(report.counts().kept()).isEqualTo(1);
      assertThat(proxy.disconnects()).isZero();
      client.disconnect();
    }
  }

  @Test
  void shouldKeepBrokerConnectionOfShareConsumer() throws Exception {
    try (var broker = new StubBroker(InPlaceSwitchTest::serveShareConsumer);
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      InPlaceSwitchTest.sendShareAcknowledge(client);
      for (int restart = 0; restart < 3; restart++) {
        restart(proxy);
        InPlaceSwitchTest.assertRoundTrip(client, restart);
      }
      assertThat(broker.connectionCount()).isEqualTo(1);
      assertThat(proxy.status().connections()).isEqualTo(1);
      client.disconnect();
    }
  }

  @Test
  void shouldKeepBrokerConnectionOfAuthenticatedClient() throws Exception {
    var handshake =
        KafkaFrames.request(ApiKeys.SASL_HANDSHAKE, 1, 1, new SaslHandshakeRequestData());
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      client.write(handshake);
      client.readFrame();
      restart(proxy);
      InPlaceSwitchTest.assertRoundTrip(client, 2);
      assertThat(broker.connectionCount()).isEqualTo(1);
      client.disconnect();
    }
  }

  @Test
  void shouldKeepBrokerConnectionWhenReconnectFails() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      InPlaceSwitchTest.assertRoundTrip(client, 1);
      broker.stopAccepting();
      restart(proxy);
      InPlaceSwitchTest.assertRoundTrip(client, 2);
      assertThat(proxy.disconnects()).isZero();
      client.disconnect();
    }
  }

  @Test
  void shouldServeNewClientWhileSwitchIsPending() throws Exception {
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
          proxy.proxy().restart(ProxyFixture.NAME, RestartMode.KEEP_CONNECTIONS));
      try (var newClient = proxy.connect()) {
        InPlaceSwitchTest.assertRoundTrip(newClient, 2);
        mayRespond.countDown();
        assertThat(oldClient.readFrame())
            .isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(1)));
        ProxyOperations.awaitReloadComplete(proxy);
        InPlaceSwitchTest.assertRoundTrip(oldClient, 3);
        InPlaceSwitchTest.assertRoundTrip(newClient, 4);
        assertThat(proxy.status().connections()).isEqualTo(2);
        newClient.disconnect();
      }
      oldClient.disconnect();
    }
  }

  @Test
  void shouldDrainWhenShutdownInterruptsSwitch() throws Exception {
    var mayRespond = new CountDownLatch(1);
    try (var broker =
            new StubBroker(
                client -> {
                  var request = client.readFrame();
                  mayRespond.await();
                  client.write(KafkaFrames.echoResponse(request));
                  client.readToEnd();
                });
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      client.write(KafkaFrames.heartbeat(1));
      await().until(broker::connectionCount, count -> count == 1);
      ProxyOperations.awaitResult(
          proxy.proxy().restart(ProxyFixture.NAME, RestartMode.KEEP_CONNECTIONS));
      assertThat(proxy.status().drain()).isPresent();
      var _ = proxy.proxy().stop("now");
      proxy.awaitState(ProxyFixture.NAME, VirtualClusterState.Draining.class);
      mayRespond.countDown();
      assertThat(client.readToEnd()).isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(1)));
      client.disconnect();
      proxy.awaitShutdown();
      assertThat(proxy.disconnects(DisconnectCause.DRAINED)).isEqualTo(1);
    }
  }

  @Test
  void shouldKeepHundredsOfClientConnections() throws Exception {
    int count = 300;
    var clients = new ArrayList<TestSocket>();
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.serving(broker)) {
      try {
        for (int i = 0; i < count; i++) {
          var client = proxy.connect();
          clients.add(client);
          InPlaceSwitchTest.assertRoundTrip(client, i);
        }
        restart(proxy);
        for (var client : clients) {
          InPlaceSwitchTest.assertRoundTrip(client, 1);
        }
        assertThat(broker.connectionCount()).isEqualTo(2 * count);
        assertThat(proxy.disconnects()).isZero();
      } finally {
        for (var client : clients) {
          client.close();
        }
      }
    }
  }

  private static void restart(ProxyFixture proxy) {
    ProxyOperations.awaitResult(
        proxy.proxy().restart(ProxyFixture.NAME, RestartMode.KEEP_CONNECTIONS));
    ProxyOperations.awaitReloadComplete(proxy);
  }
}
