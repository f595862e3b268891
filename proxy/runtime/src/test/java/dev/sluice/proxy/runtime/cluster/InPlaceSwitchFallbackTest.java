// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.proxy.lifecycle.VirtualClusterState.SwitchMode;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.ReloadSteps;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestSocket;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;

/** Tests that connections that cannot be switched in place are closed in order. */
class InPlaceSwitchFallbackTest {

  @Test
  void shouldCloseAuthenticatedConnection() throws Exception {
    var handshake =
        KafkaFrames.request(ApiKeys.SASL_HANDSHAKE, 1, 1, new SaslHandshakeRequestData());
    try (var oldBroker = StubBroker.echo();
        var newBroker = StubBroker.echo();
        var proxy = ProxyFixture.serving(oldBroker);
        var client = proxy.connect()) {
      client.write(handshake);
      client.readFrame();
      InPlaceSwitchTest.assertRoundTrip(client, 2);
      ProxyOperations.switchTo(
          proxy, InPlaceSwitchTest.configWithUpstream(proxy, newBroker), SwitchMode.IN_PLACE);
      assertThat(client.readToEnd()).isEmpty();
      client.disconnect();
      ProxyOperations.awaitReloadComplete(proxy);
      assertThat(newBroker.connectionCount()).isZero();
    }
  }

  @Test
  void shouldCloseConnectionWhenNewBrokerIsUnreachable() throws Exception {
    try (var oldBroker = StubBroker.echo();
        var newBroker = StubBroker.echo();
        var proxy = ProxyFixture.serving(oldBroker);
        var client = proxy.connect()) {
      InPlaceSwitchTest.assertRoundTrip(client, 1);
      var steps = ReloadSteps.of(proxy.proxy());
      int generation =
          ProxyOperations.awaitResult(
                  steps.submit(InPlaceSwitchTest.configWithUpstream(proxy, newBroker)))
              .generation();
      ProxyOperations.awaitPrepared(proxy, generation);
      newBroker.stopAccepting();

      ProxyOperations.awaitResult(
          steps.switchTo(ProxyFixture.NAME, generation, SwitchMode.IN_PLACE));
      assertThat(client.readToEnd()).isEmpty();
      client.disconnect();
      ProxyOperations.awaitReloadComplete(proxy);
    }
  }

  @Test
  void shouldCloseConnectionsOfClientOneNodeAtATime() throws Exception {
    var mayRespond = new CountDownLatch(1);
    try (var oldBroker =
            new StubBroker(
                client -> {
                  client.write(KafkaFrames.echoResponse(client.readFrame()));
                  for (var request = client.tryReadFrame(); request.isPresent(); ) {
                    mayRespond.await();
                    client.write(KafkaFrames.echoResponse(request.get()));
                    request = client.tryReadFrame();
                  }
                });
        var newBroker = StubBroker.echo();
        var proxy = ProxyFixture.serving(oldBroker);
        var node1Client = connectWithSasl(proxy.node(1));
        var node2Client = connectWithSasl(proxy.node(2))) {
      node1Client.write(KafkaFrames.heartbeat(2));
      proxy.awaitRequestsInFlight(1);
      ProxyOperations.switchTo(
          proxy, InPlaceSwitchTest.configWithUpstream(proxy, newBroker), SwitchMode.IN_PLACE);
      // Long enough for the idle connection to be closed if it did not wait for the busy one.
      await().during(Duration.ofMillis(900)).until(() -> proxy.disconnects() == 0);
      mayRespond.countDown();
      assertThat(node1Client.readToEnd())
          .isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(2)));
      node1Client.disconnect();
      assertThat(node2Client.readToEnd()).isEmpty();
      node2Client.disconnect();
      ProxyOperations.awaitReloadComplete(proxy);
      assertThat(ProxyOperations.awaitDrainReport(proxy).counts().closed()).isEqualTo(2);
    }
  }

  private static TestSocket connectWithSasl(Endpoint address) throws IOException {
    var client = TestSocket.connect(address);
    client.write(KafkaFrames.request(ApiKeys.SASL_HANDSHAKE, 1, 1, new SaslHandshakeRequestData()));
    client.readFrame();
    return client;
  }
}
