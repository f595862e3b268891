// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.filterchain;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.filter.api.ApiSelector;
import dev.sluice.proxy.filter.api.Forward;
import dev.sluice.proxy.filter.api.RequestFilterResult;
import dev.sluice.proxy.filter.api.ResponseFilterResult;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Failed;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Serving;
import dev.sluice.proxy.lifecycle.VirtualClusterState.SwitchMode;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.ReloadSteps;
import dev.sluice.proxy.runtime.ScriptedFilter;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestLimits;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.connection.ConnectionChannels;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.junit.jupiter.api.Test;

/** Tests the ordering, results and lifecycle of filters in a running proxy. */
class FilterChainTest {

  private static final int HEARTBEAT_VERSION = 4;
  private static final int FETCH_VERSION = 12;
  private static final long PAUSE_NANOS = 500_000;
  private static final Executor DELAYED_EXECUTOR =
      CompletableFuture.delayedExecutor(20, TimeUnit.MILLISECONDS);
  private static final ApiSelector REQUESTS = ApiSelector.NONE.withRequests(ApiKeys.HEARTBEAT);
  private static final ApiSelector RESPONSES = ApiSelector.NONE.withResponses(ApiKeys.HEARTBEAT);

  @Test
  void shouldModifyRequestSplitAtAnyByte() throws Exception {
    var filter = new ScriptedFilter(REQUESTS).onRequest((_, body) -> prefixGroupId(body, "x."));
    var requests =
        KafkaFrames.concat(
            KafkaFrames.produce(1, 1, 3),
            KafkaFrames.heartbeat(2, 5),
            KafkaFrames.heartbeat(3, 0),
            unselectedRequest(4));
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.serving(broker, filter)) {
      for (int splitIndex = 1; splitIndex < requests.length; splitIndex++) {
        try (var client = proxy.connect()) {
          client.write(requests, 0, splitIndex);
          LockSupport.parkNanos(PAUSE_NANOS); // Makes the second chunk a separate read.
          client.write(requests, splitIndex, requests.length);
          assertThat(client.readFrame())
              .isEqualTo(KafkaFrames.echoResponse(KafkaFrames.produce(1, 1, 3)));
          assertThat(client.readFrame())
              .as("split at %d", splitIndex)
              .isEqualTo(KafkaFrames.echoResponse(heartbeatRequest(2, "x.ggggg")));
          assertThat(client.readFrame())
              .isEqualTo(KafkaFrames.echoResponse(heartbeatRequest(3, "x.")));
          assertThat(client.readFrame()).isEqualTo(KafkaFrames.echoResponse(unselectedRequest(4)));
        }
      }
    }
  }

  @Test
  void shouldKeepRequestOrderWithAsyncFilter() throws Exception {
    var filter =
        new ScriptedFilter(REQUESTS)
            .onRequest(
                (_, body) ->
                    CompletableFuture.supplyAsync(
                        () -> (RequestFilterResult) new Forward(body), DELAYED_EXECUTOR));
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.serving(broker, filter);
        var client = proxy.connect()) {
      var sent =
          KafkaFrames.concat(
              KafkaFrames.heartbeat(1),
              KafkaFrames.produce(2, 1, 0),
              KafkaFrames.heartbeat(3),
              unselectedRequest(4));
      client.write(sent);
      client.write(sent);
      for (int id : List.of(1, 2, 3, 4, 1, 2, 3, 4)) {
        assertThat(KafkaFrames.correlationIdOfResponse(client.readFrame())).isEqualTo(id);
      }
    }
  }

  @Test
  void shouldKeepResponseOrderWithAsyncFilter() throws Exception {
    var filter =
        new ScriptedFilter(RESPONSES)
            .onResponse(
                (_, body) -> setThrottleTime(body, 7).thenApplyAsync(x -> x, DELAYED_EXECUTOR));
    var count = 40;
    try (var broker = heartbeatBroker(count);
        var proxy = ProxyFixture.serving(broker, filter);
        var client = proxy.connect()) {
      for (int id = 0; id < count; id++) {
        client.write(id % 3 == 0 ? unselectedRequest(id) : KafkaFrames.heartbeat(id));
      }
      for (int id = 0; id < count; id++) {
        var expected = id % 3 == 0 ? KafkaFrames.opaqueResponse(id, 10) : heartbeatResponse(id, 7);
        assertThat(client.readFrame()).as("response %d", id).isEqualTo(expected);
      }
    }
  }

  @Test
  void shouldDeliverShortCircuitResponseInRequestOrder() throws Exception {
    var filter =
        new ScriptedFilter(REQUESTS)
            .onRequest(
                (context, body) ->
                    context.header().correlationId() == 2
                        ? RequestFilterResult.shortCircuit(
                            new HeartbeatResponseData().setThrottleTimeMs(9))
                        : RequestFilterResult.forward(body));
    try (var broker =
            new StubBroker(
                client -> {
                  var first = client.readFrame();
                  var third = client.readFrame();
                  client
                      .write(KafkaFrames.echoResponse(first))
                      .write(KafkaFrames.echoResponse(third));
                  client.readToEnd();
                });
        var proxy = ProxyFixture.serving(broker, filter);
        var client = proxy.connect()) {
      client.write(
          KafkaFrames.concat(
              KafkaFrames.heartbeat(1), KafkaFrames.heartbeat(2), KafkaFrames.heartbeat(3)));
      assertThat(client.readFrame()).isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(1)));
      assertThat(client.readFrame()).isEqualTo(heartbeatResponse(2, 9));
      assertThat(client.readFrame()).isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(3)));
    }
  }

  @Test
  void shouldPassShortCircuitResponseOnlyToEarlierFilters() throws Exception {
    var first =
        new ScriptedFilter(REQUESTS.or(RESPONSES)).onResponse((_, b) -> setThrottleTime(b, 3));
    var shortCircuiting =
        new ScriptedFilter(REQUESTS.or(RESPONSES))
            .onRequest((_, _) -> RequestFilterResult.shortCircuit(new HeartbeatResponseData()));
    var last = new ScriptedFilter(RESPONSES);
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.serving(broker, first, shortCircuiting, last);
        var client = proxy.connect()) {
      client.write(KafkaFrames.heartbeat(5));
      assertThat(client.readFrame()).isEqualTo(heartbeatResponse(5, 3));
      assertThat(first.responseIds).containsExactly(5);
      assertThat(shortCircuiting.responseIds).isEmpty();
      assertThat(last.responseIds).isEmpty();
    }
  }

  @Test
  void shouldFilterRequestsInOrderAndResponsesInReverse() throws Exception {
    var first =
        new ScriptedFilter(REQUESTS.or(RESPONSES))
            .onRequest((_, body) -> prefixGroupId(body, "a"))
            .onResponse((_, body) -> setThrottleTime(body, 1));
    var second =
        new ScriptedFilter(REQUESTS.or(RESPONSES))
            .onRequest((_, body) -> prefixGroupId(body, "b"))
            .onResponse((_, body) -> setThrottleTime(body, 2));
    Queue<byte[]> received = new ConcurrentLinkedQueue<>();
    try (var broker =
            new StubBroker(
                client -> {
                  received.add(client.readFrame());
                  client.write(heartbeatResponse(1, 0));
                  client.readToEnd();
                });
        var proxy = ProxyFixture.serving(broker, first, second);
        var client = proxy.connect()) {
      client.write(KafkaFrames.heartbeat(1, 0));
      assertThat(client.readFrame()).isEqualTo(heartbeatResponse(1, 1));
      assertThat(received).containsExactly(heartbeatRequest(1, "ba"));
    }
  }

  @Test
  void shouldCloseConnectionWhenRequestFilterClosesFailsOrTimesOut() throws Exception {
    assertClosesConnection(
        new ScriptedFilter(REQUESTS).onRequest((_, _) -> RequestFilterResult.close("not allowed")),
        "filter 'f0' requested a disconnect: not allowed");
    assertClosesConnection(
        new ScriptedFilter(REQUESTS)
            .onRequest(
                (_, _) -> {
                  throw new IllegalStateException("injected failure");
                }),
        "filter 'f0' failed: java.lang.IllegalStateException: injected failure");
    assertClosesConnection(
        new ScriptedFilter(REQUESTS)
            .onRequest((_, _) -> CompletableFuture.failedFuture(new IOException("no response"))),
        "filter 'f0' failed: java.io.IOException: no response");
    assertClosesConnection(
        new ScriptedFilter(REQUESTS)
            .onRequest((_, _) -> new CompletableFuture<>())
            .timeout(Duration.ofMillis(50)),
        "filter 'f0' timed out after 50ms");
    assertClosesConnection(
        new ScriptedFilter(REQUESTS)
            .onRequest((_, _) -> RequestFilterResult.forward(new ProduceRequestData())),
        "unexpected body type ProduceRequestData");
  }

  private static void assertClosesConnection(ScriptedFilter filter, String reason)
      throws Exception {
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.serving(broker, filter);
        var client = proxy.connect()) {
      client.write(KafkaFrames.concat(KafkaFrames.produce(1, 1, 0), KafkaFrames.heartbeat(2)));
      client.readToEnd();
      client.disconnect();
      proxy.awaitDisconnect(DisconnectCause.FILTERED);
      assertThat(proxy.log().connectionWarnings()).singleElement().asString().contains(reason);
    }
  }

  @Test
  void shouldForwardAcksZeroRequestsAfterClientCloses() throws Exception {
    var filter =
        new ScriptedFilter(ApiSelector.NONE.withRequests(ApiKeys.PRODUCE))
            .onRequest(
                (_, body) ->
                    CompletableFuture.supplyAsync(
                        () -> (RequestFilterResult) new Forward(body), DELAYED_EXECUTOR));
    Queue<byte[]> received = new ConcurrentLinkedQueue<>();
    try (var broker =
            new StubBroker(
                client -> {
                  for (var frame = client.tryReadFrame();
                      frame.isPresent();
                      frame = client.tryReadFrame()) {
                    received.add(frame.get());
                  }
                });
        var proxy = ProxyFixture.serving(broker, filter)) {
      try (var client = proxy.connect()) {
        client.write(
            KafkaFrames.concat(
                KafkaFrames.produce(1, 0, 9), KafkaFrames.produce(2, 0, 0), unselectedRequest(3)));
      }
      await().untilAsserted(() -> assertThat(received).hasSize(3));
      assertThat(received)
          .containsExactly(
              KafkaFrames.produce(1, 0, 9), KafkaFrames.produce(2, 0, 0), unselectedRequest(3));
    }
  }

  @Test
  void shouldFilterLocalResponseOnce() throws Exception {
    var filter =
        new ScriptedFilter(ApiSelector.NONE.withResponses(ApiKeys.FETCH))
            .onResponse(
                (_, body) -> {
                  ((FetchResponseData) body).setErrorCode((short) 77);
                  return CompletableFuture.supplyAsync(
                      () -> (ResponseFilterResult) new Forward(body), DELAYED_EXECUTOR);
                });
    var fetch =
        KafkaFrames.request(
            ApiKeys.FETCH,
            FETCH_VERSION,
            2,
            new FetchRequestData()
                .setSessionId(7)
                .setSessionEpoch(1)
                .setMaxWaitMs(Integer.MAX_VALUE));
    try (var broker =
            new StubBroker(
                client -> {
                  client.write(KafkaFrames.echoResponse(client.readFrame()));
                  client.readToEnd();
                });
        var proxy = ProxyFixture.serving(broker, filter);
        var client = proxy.connect()) {
      client.write(KafkaFrames.heartbeat(1));
      client.readFrame();
      client.write(fetch);
      proxy.awaitRequestsInFlight(1);
      var _ = proxy.proxy().stop("now");
      var body = KafkaFrames.responseBody(ApiKeys.FETCH, FETCH_VERSION, client.readFrame());
      assertThat(new FetchResponseData(body, (short) FETCH_VERSION).errorCode())
          .isEqualTo((short) 77);
      assertThat(client.readToEnd()).isEmpty();
      client.disconnect();
      proxy.awaitShutdown();
      assertThat(filter.responseIds).containsExactly(2);
      assertThat(proxy.disconnects(DisconnectCause.DRAINED)).isEqualTo(1);
    }
  }

  @Test
  void shouldReplaceFiltersWithoutClosingConnection() throws Exception {
    var previous = new ScriptedFilter(REQUESTS).onRequest((_, body) -> prefixGroupId(body, "a"));
    var next = new ScriptedFilter(REQUESTS).onRequest((_, body) -> prefixGroupId(body, "b"));
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.serving(broker, previous);
        var client = proxy.connect()) {
      client.write(KafkaFrames.heartbeat(1));
      assertThat(client.readFrame()).isEqualTo(KafkaFrames.echoResponse(heartbeatRequest(1, "a")));
      ProxyOperations.switchTo(
          proxy, ScriptedFilter.addTo(proxy.status().config(), next), SwitchMode.IN_PLACE);
      ProxyOperations.awaitReloadComplete(proxy);
      client.write(KafkaFrames.heartbeat(2));
      assertThat(client.readFrame()).isEqualTo(KafkaFrames.echoResponse(heartbeatRequest(2, "b")));
      await().untilAsserted(() -> assertThat(previous.closeCount).hasValue(1));
      assertThat(next.closeCount).hasValue(0);
      assertThat(broker.connectionCount()).isEqualTo(1);
      client.disconnect();
    }
    await().untilAsserted(() -> assertThat(next.closeCount).hasValue(1));
    assertThat(previous.closeCount).hasValue(1);
  }

  @Test
  void shouldKeepServingWhenNextGenerationsFilterFails() throws Exception {
    var failing = new ScriptedFilter(REQUESTS).failOnInitialize("missing key");
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      client.write(KafkaFrames.heartbeat(1));
      assertThat(client.readFrame()).isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(1)));
      var submission =
          ProxyOperations.awaitResult(
              ReloadSteps.of(proxy.proxy())
                  .submit(ScriptedFilter.addTo(proxy.status().config(), failing)));
      ProxyOperations.awaitPrepared(proxy, submission.generation());
      assertThat(proxy.status().lifecycle().state()).isInstanceOf(Serving.class);
      client.write(KafkaFrames.heartbeat(2));
      assertThat(client.readFrame()).isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(2)));
      await().untilAsserted(() -> assertThat(failing.closeCount).hasValue(1));
      client.disconnect();
    }
  }

  @Test
  void shouldFailOnlyClusterWhoseFilterCannotInitialize() throws Exception {
    var healthy = new ScriptedFilter(REQUESTS);
    var failing = new ScriptedFilter(REQUESTS).failOnInitialize("missing key");
    int badPort = FreePorts.allocateRange(3);
    int goodPort = FreePorts.allocateRange(3);
    try (var broker = StubBroker.echo();
        var proxy =
            ProxyFixture.start(
                TestLimits.NETWORK,
                new VirtualClusterFailurePolicy(
                    VirtualClusterFailurePolicy.Serve.REMAINING, Optional.empty()),
                List.of(
                    ScriptedFilter.addTo(
                        ProxyFixture.clusterConfig("bad", broker.endpoint(), badPort),
                        healthy,
                        failing),
                    ScriptedFilter.addTo(
                        ProxyFixture.clusterConfig("good", broker.endpoint(), goodPort),
                        healthy)))) {
      proxy.awaitServing("good");
      proxy.awaitState("bad", Failed.class);
      var failure =
          ((Failed) proxy.proxy().virtualCluster("bad").orElseThrow().lifecycle().state())
              .failure();
      assertThat(failure.code()).isEqualTo("filter_failed");
      assertThat(failure.cause()).contains("filter 'f1' of type Scripted", "missing key");
      await().untilAsserted(() -> assertThat(failing.closeCount).hasValue(1));
      await().untilAsserted(() -> assertThat(healthy.closeCount).hasValue(1));
    }
    await().untilAsserted(() -> assertThat(healthy.closeCount).hasValue(2));
    assertThat(healthy.createCount).hasValue(2);
  }

  /** Sends opaque bytes for every third request and a Heartbeat response for the others. */
  private static StubBroker heartbeatBroker(int count) {
    return new StubBroker(
        client -> {
          for (int id = 0; id < count; id++) {
            client.readFrame();
            client.write(
                id % 3 == 0 ? KafkaFrames.opaqueResponse(id, 10) : heartbeatResponse(id, 0));
          }
          client.readToEnd();
        });
  }

  private static byte[] unselectedRequest(int correlationId) {
    return KafkaFrames.request(
        ApiKeys.END_TXN, 3, correlationId, new EndTxnRequestData().setTransactionalId("t"));
  }

  private static byte[] heartbeatRequest(int correlationId, String group) {
    return KafkaFrames.request(
        ApiKeys.HEARTBEAT,
        HEARTBEAT_VERSION,
        correlationId,
        new HeartbeatRequestData().setGroupId(group).setMemberId("m"));
  }

  private static byte[] heartbeatResponse(int correlationId, int throttleTimeMs) {
    return KafkaFrames.response(
        ApiKeys.HEARTBEAT,
        HEARTBEAT_VERSION,
        correlationId,
        new HeartbeatResponseData().setThrottleTimeMs(throttleTimeMs));
  }

  private static CompletionStage<RequestFilterResult> prefixGroupId(
      ApiMessage body, String prefix) {
    var heartbeat = (HeartbeatRequestData) body;
    return RequestFilterResult.forward(heartbeat.setGroupId(prefix + heartbeat.groupId()));
  }

  private static CompletionStage<ResponseFilterResult> setThrottleTime(
      ApiMessage body, int throttleTimeMs) {
    return ResponseFilterResult.forward(
        ((HeartbeatResponseData) body).setThrottleTimeMs(throttleTimeMs));
  }

  @Test
  void shouldKeepResponseOrderWhenFilterSuspendsWithinBufferedChunk() throws Exception {
    var suspended = new LinkedBlockingQueue<CompletableFuture<Boolean>>();
    var filter =
        new ScriptedFilter(ApiSelector.NONE.withResponses(ApiKeys.HEARTBEAT))
            .onResponse(
                (_, body) -> {
                  var resumed = new CompletableFuture<Boolean>();
                  suspended.add(resumed);
                  return resumed.thenCompose(_ -> ResponseFilterResult.forward(body));
                });
    var responses =
        IntStream.range(0, 4)
            .mapToObj(
                id -> KafkaFrames.response(ApiKeys.HEARTBEAT, 4, id, new HeartbeatResponseData()))
            .toArray(byte[][]::new);
    try (var broker = new StubBroker(TestSocket::readToEnd);
        var proxy = ProxyFixture.serving(broker, filter);
        var client = proxy.connect()) {
      for (int id = 0; id < responses.length; id++) {
        client.write(KafkaFrames.heartbeat(id));
      }
      await().until(() -> broker.connectionCount() == 1);
      proxy.awaitRequestsInFlight(responses.length);
      var connection = proxy.onlyConnection();
      var loop = connection.eventLoop();
      // A TLS decoder delivers further chunks like this after autoRead has been turned off.
      loop.submit(
              () ->
                  ConnectionChannels.broker(connection)
                      .pipeline()
                      .fireChannelRead(
                          Unpooled.copiedBuffer(responses[0], responses[1], responses[2]))
                      .fireChannelRead(Unpooled.copiedBuffer(responses[3])))
          .sync();

      for (var response : responses) {
        var next = suspended.take();
        loop.submit(() -> next.complete(true)).sync();
        assertThat(client.readFrame()).isEqualTo(response);
      }
    }
  }
}
