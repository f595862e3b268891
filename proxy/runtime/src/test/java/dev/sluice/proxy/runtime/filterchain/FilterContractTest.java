// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.filterchain;

import static dev.sluice.proxy.runtime.ConfigOverrides.withFilters;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.filter.api.ApiSelector;
import dev.sluice.proxy.filter.api.RequestFilterResult;
import dev.sluice.proxy.filter.api.ResponseFilterResult;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Failed;
import dev.sluice.proxy.lifecycle.VirtualClusterState.SwitchMode;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.ScriptedFilter;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestLimits;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the guarantees of the filter API that other filter tests do not cover. */
class FilterContractTest {

  private static final int HEARTBEAT_VERSION = 4;
  private static final ApiSelector REQUESTS = ApiSelector.NONE.withRequests(ApiKeys.HEARTBEAT);
  private static final ApiSelector RESPONSES = ApiSelector.NONE.withResponses(ApiKeys.HEARTBEAT);

  @Test
  void shouldNotDecodeUnselectedMessages() throws Exception {
    var filter = new ScriptedFilter(REQUESTS.or(RESPONSES));
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.serving(broker, filter);
        var client = proxy.connect()) {
      client.write(undecodableRequest(1));
      assertThat(client.readFrame()).isEqualTo(KafkaFrames.echoResponse(undecodableRequest(1)));
      assertThat(filter.responseIds).isEmpty();
    }
  }

  @Test
  void shouldNotForwardUndecodableSelectedRequest() throws Exception {
    Queue<byte[]> received = new ConcurrentLinkedQueue<>();
    var filter = new ScriptedFilter(ApiSelector.NONE.withRequests(ApiKeys.END_TXN));
    try (var broker =
            new StubBroker(
                client -> {
                  for (var frame = client.tryReadFrame();
                      frame.isPresent();
                      frame = client.tryReadFrame()) {
                    received.add(frame.get());
                  }
                });
        var proxy = ProxyFixture.serving(broker, filter);
        var client = proxy.connect()) {
      client.write(undecodableRequest(1));
      assertThat(client.readToEnd()).isEmpty();
      client.disconnect();
      await().until(() -> proxy.status().connections(), connections -> connections == 0);
      assertThat(received).isEmpty();
    }
  }

  @Test
  void shouldBypassFilterForUnselectedVersion() throws Exception {
    Queue<Short> versions = new ConcurrentLinkedQueue<>();
    var filter =
        new ScriptedFilter(
                ApiSelector.NONE.withRequests(
                    ApiKeys.HEARTBEAT, HEARTBEAT_VERSION, HEARTBEAT_VERSION))
            .onRequest(
                (context, body) -> {
                  versions.add(context.apiVersion());
                  return RequestFilterResult.forward(body);
                });
    var older =
        KafkaFrames.request(
            ApiKeys.HEARTBEAT,
            HEARTBEAT_VERSION - 1,
            1,
            new HeartbeatRequestData().setGroupId("g").setMemberId("m"));
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.serving(broker, filter);
        var client = proxy.connect()) {
      client.write(KafkaFrames.concat(older, KafkaFrames.heartbeat(2)));
      assertThat(client.readFrame()).isEqualTo(KafkaFrames.echoResponse(older));
      assertThat(client.readFrame()).isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(2)));
      assertThat(versions).containsExactly((short) HEARTBEAT_VERSION);
    }
  }

  /** Returns a request with a malformed body, for an API that the proxy does not rewrite. */
  private static byte[] undecodableRequest(int correlationId) {
    var data = new EndTxnRequestData().setTransactionalId("t");
    var frame = KafkaFrames.request(ApiKeys.END_TXN, 3, correlationId, data);
    // Transactional ID (2), producer ID (8), epoch (2), committed (1), tagged fields (1).
    int bodyBytes = 14;
    Arrays.fill(frame, frame.length - bodyBytes, frame.length, (byte) 0xff);
    return frame;
  }

  @Test
  void shouldCloseConnectionWhenResponseFilterClosesFailsOrTimesOut() throws Exception {
    assertClosesConnection(
        new ScriptedFilter(RESPONSES)
            .onResponse((_, _) -> ResponseFilterResult.close("not allowed")),
        "filter 'f0' requested a disconnect: not allowed");
    assertClosesConnection(
        new ScriptedFilter(RESPONSES)
            .onResponse(
                (_, _) -> {
                  throw new IllegalStateException("injected failure");
                }),
        "filter 'f0' failed: java.lang.IllegalStateException: injected failure");
    assertClosesConnection(
        new ScriptedFilter(RESPONSES)
            .onResponse((_, _) -> CompletableFuture.failedFuture(new IOException("no response"))),
        "filter 'f0' failed: java.io.IOException: no response");
    assertClosesConnection(
        new ScriptedFilter(RESPONSES)
            .onResponse((_, _) -> new CompletableFuture<>())
            .timeout(Duration.ofMillis(50)),
        "filter 'f0' timed out after 50ms");
  }

  private static void assertClosesConnection(ScriptedFilter filter, String reason)
      throws Exception {
    try (var broker =
            new StubBroker(
                client -> {
                  client.readFrame();
                  client.write(
                      KafkaFrames.response(
                          ApiKeys.HEARTBEAT, HEARTBEAT_VERSION, 1, new HeartbeatResponseData()));
                  client.readToEnd();
                });
        var proxy = ProxyFixture.serving(broker, filter);
        var client = proxy.connect()) {
      client.write(KafkaFrames.heartbeat(1));
      assertThat(client.readToEnd()).as("bytes sent to the client").isEmpty();
      client.disconnect();
      proxy.awaitDisconnect(DisconnectCause.FILTERED);
      assertThat(proxy.log().connectionWarnings()).singleElement().asString().contains(reason);
    }
  }

  @Test
  void shouldCreateOneFilterPerClusterFromSharedDefinition() throws Exception {
    Queue<Integer> correlationIds = new ConcurrentLinkedQueue<>();
    var shared =
        new ScriptedFilter(REQUESTS)
            .onRequest(
                (context, body) -> {
                  correlationIds.add(context.header().correlationId());
                  return RequestFilterResult.forward(body);
                });
    int firstPort = FreePorts.allocateRange(6);
    try (var broker = StubBroker.echo();
        var proxy =
            ProxyFixture.start(
                TestLimits.NETWORK,
                VirtualClusterFailurePolicy.DEFAULT,
                List.of(
                    ScriptedFilter.addTo(
                        ProxyFixture.clusterConfig(ProxyFixture.NAME, broker.endpoint(), firstPort),
                        shared),
                    ScriptedFilter.addTo(
                        ProxyFixture.clusterConfig("beside", broker.endpoint(), firstPort + 3),
                        shared)))) {
      proxy.awaitServing(ProxyFixture.NAME);
      proxy.awaitServing("beside");
      assertThat(shared.createCount).hasValue(2);
      ProxyOperations.switchTo(
          proxy, withFilters(proxy.status().config(), List.of()), SwitchMode.IN_PLACE);
      ProxyOperations.awaitReloadComplete(proxy);
      await().untilAsserted(() -> assertThat(shared.closeCount).hasValue(1));
      assertRoundTrip(firstPort, 1);
      assertRoundTrip(firstPort + 3, 2);

      assertThat(correlationIds).as("filtered requests").containsExactly(2);
    }
    await().untilAsserted(() -> assertThat(shared.closeCount).hasValue(2));
  }

  private static void assertRoundTrip(int port, int correlationId) throws Exception {
    try (var client = TestSocket.connect(new Endpoint("127.0.0.1", port))) {
      client.write(KafkaFrames.heartbeat(correlationId));
      assertThat(client.readFrame())
          .isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(correlationId)));
    }
  }

  @Test
  void shouldCloseOtherFiltersWhenCloseThrows() throws Exception {
    var failing =
        new ScriptedFilter(REQUESTS)
            .onClose(
                () -> {
                  throw new IllegalStateException("injected failure");
                });
    var other = new ScriptedFilter(REQUESTS);
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.serving(broker, failing, other)) {
      ProxyOperations.switchTo(
          proxy, withFilters(proxy.status().config(), List.of()), SwitchMode.IN_PLACE);
      await().untilAsserted(() -> assertThat(other.closeCount).hasValue(1));
      await().untilAsserted(() -> assertThat(failing.closeCount).hasValue(1));
      await()
          .until(
              () -> String.join("\n", proxy.log().atLeast(Level.WARN)),
              output -> output.contains("Failed to close filter"));
    }
    assertThat(failing.closeCount).hasValue(1);
  }

  @Test
  @Tag("acceptance")
  void shouldFailClusterWhenInitializeTimesOut() throws Exception {
    var mayContinue = new CountDownLatch(1);
    var hanging =
        new ScriptedFilter(REQUESTS)
            .onInitialize(
                () -> {
                  mayContinue.await();
                  return null;
                });
    try (var broker = StubBroker.echo();
        var proxy =
            ProxyFixture.start(
                TestLimits.NETWORK,
                new VirtualClusterFailurePolicy(
                    VirtualClusterFailurePolicy.Serve.REMAINING, Optional.empty()),
                List.of(
                    ScriptedFilter.addTo(
                        ProxyFixture.clusterConfig(
                            ProxyFixture.NAME, broker.endpoint(), FreePorts.allocateRange(3)),
                        hanging)))) {
      await()
          .atMost(Duration.ofMinutes(2))
          .pollInterval(Duration.ofMillis(200))
          .until(() -> proxy.status().lifecycle().state(), Failed.class::isInstance);
      assertThat(((Failed) proxy.status().lifecycle().state()).failure().cause())
          .contains("f0", "timed out after 30s");
      mayContinue.countDown();
      await().untilAsserted(() -> assertThat(hanging.closeCount).hasValue(1));
    } finally {
      mayContinue.countDown();
    }
  }
}
