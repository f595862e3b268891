// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.filterchain;

import static dev.sluice.proxy.runtime.filterchain.FetchResponsePatcherTest.SHIFT;
import static dev.sluice.proxy.runtime.filterchain.FetchResponsePatcherTest.response;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.proxy.filter.api.ApiSelector;
import dev.sluice.proxy.filter.api.FetchResponsePatch;
import dev.sluice.proxy.filter.api.RequestFilterResult;
import dev.sluice.proxy.filter.api.ResponseFilterResult;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ScriptedFilter;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests filters that skip or patch responses, through sockets. */
class ResponsePatchTest {

  private static final int VERSION = 17;
  private static final ApiSelector REQUESTS = ApiSelector.NONE.withRequests(ApiKeys.FETCH);
  private static final ApiSelector FETCHES = REQUESTS.withResponses(ApiKeys.FETCH);

  /** The broker sends each piece only after the client has received the previous ones. */
  @ParameterizedTest
  @ValueSource(ints = {11, 12, VERSION})
  void shouldStreamAndPatchSkippedResponseWithoutReservingMemory(int version) throws Exception {
    var filter =
        new ScriptedFilter(FETCHES)
            .onRequest(
                (context, body) -> {
                  context.skipResponse();
                  context.patchResponse(SHIFT);
                  return RequestFilterResult.forward(body);
                });
    var peers = new CompletableFuture<TestSocket>();
    try (var broker =
            new StubBroker(
                peer -> {
                  peer.readFrame();
                  peers.complete(peer);
                  peer.readToEnd();
                });
        var proxy = ProxyFixture.serving(broker, filter);
        var client = proxy.connect().write(request(version, 1))) {
      var frame = response(version, 1, 0);
      var received = new ByteArrayOutputStream();
      // The throttle time, error code and session ID are held until all three have arrived.
      int maxWithheldBytes = 10;
      for (int end = 0; end < frame.length; ) {
        peers.get().write(frame, end, Math.min(frame.length, end + 7));
        end = Math.min(frame.length, end + 7);
        received.write(client.read(Math.max(0, end - maxWithheldBytes - received.size())));
        if (end > 700 && end < 720) {
          await().until(() -> proxy.metricValue("sluice.memory.used") == 0);
        }
      }
      received.write(client.read(frame.length - received.size()));

      assertThat(received.toByteArray()).isEqualTo(response(version, 1, 1));
      assertThat(filter.responseIds).isEmpty();
    }
  }

  @Test
  void shouldKeepOrderOfSkippedAndFilteredResponses() throws Exception {
    var filter =
        new ScriptedFilter(FETCHES)
            .onRequest(
                (context, body) -> {
                  if (context.header().correlationId() % 2 == 0) {
                    context.skipResponse();
                  }
                  context.patchResponse(SHIFT);
                  return RequestFilterResult.forward(body);
                });
    try (var broker = new StubBroker(ResponsePatchTest::serve);
        var proxy = ProxyFixture.serving(broker, filter);
        var client = proxy.connect()) {
      for (int id = 0; id < 6; id++) {
        client.write(request(VERSION, id));
      }
      for (int id = 0; id < 6; id++) {
        assertThat(client.readFrame()).isEqualTo(response(VERSION, id, 1));
      }
      assertThat(filter.responseIds).containsExactly(1, 3, 5);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shouldApplyPatchesInChainOrderAroundFilterThatNeedsTheResponse(boolean inline)
      throws Exception {
    var seen = new ConcurrentLinkedQueue<Integer>();
    var reader =
        new ScriptedFilter(FETCHES)
            .onResponse(
                (_, body) -> {
                  seen.add(((FetchResponseData) body).sessionId());
                  return ResponseFilterResult.forward(body);
                });
    if (inline) {
      reader.inline((_, _) -> true, (_, _) -> true);
    }
    try (var broker = new StubBroker(ResponsePatchTest::serve);
        var proxy =
            ProxyFixture.serving(
                broker, patching(SHIFT), reader, patching(SHIFT), patching(SHIFT));
        var client = proxy.connect().write(request(VERSION, 1))) {
      assertThat(client.readFrame()).isEqualTo(response(VERSION, 1, 3));
      assertThat(seen).containsExactly(5 + 2);
    }
  }

  @Test
  void shouldCloseConnectionWithoutForwardingFieldWhosePatchThrows() throws Exception {
    FetchResponsePatch failing =
        _ -> {
          throw new IllegalStateException("unknown session");
        };
    try (var broker = new StubBroker(ResponsePatchTest::serve);
        var proxy = ProxyFixture.serving(broker, patching(failing));
        var client = proxy.connect().write(request(VERSION, 1))) {
      assertThat(client.readToEnd()).isEmpty();
      client.disconnect();
      proxy.awaitDisconnect(DisconnectCause.FILTERED);
    }
  }

  @Test
  void shouldPatchEarlyResponseOfDrain() throws Exception {
    try (var broker =
            new StubBroker(
                peer -> {
                  peer.write(KafkaFrames.echoResponse(peer.readFrame()));
                  peer.readToEnd();
                });
        var proxy = ProxyFixture.serving(broker, patching(SHIFT));
        var client = proxy.connect()) {
      client.write(KafkaFrames.heartbeat(0)).readFrame();
      client.write(request(VERSION, 1));
      proxy.awaitRequestsInFlight(1);
      var _ = proxy.proxy().stop("now");

      var body = KafkaFrames.responseBody(ApiKeys.FETCH, VERSION, client.readFrame());
      assertThat(new FetchResponseData(body, (short) VERSION).sessionId()).isEqualTo(8);
    }
  }

  @Test
  void shouldKeepSeparateStateForEachConnection() throws Exception {
    var counts = new ConcurrentLinkedQueue<Integer>();
    var filter =
        new ScriptedFilter(REQUESTS)
            .onRequest(
                (context, body) -> {
                  counts.add(
                      context
                          .connectionState(AtomicInteger.class, AtomicInteger::new)
                          .incrementAndGet());
                  return RequestFilterResult.forward(body);
                });
    try (var broker = new StubBroker(ResponsePatchTest::serve);
        var proxy = ProxyFixture.serving(broker, filter);
        var first = proxy.connect();
        var second = proxy.connect()) {
      for (var client : List.of(first, first, second, first)) {
        client.write(request(VERSION, 1)).readFrame();
      }
      assertThat(counts).containsExactly(1, 2, 1, 3);
    }
  }

  private static ScriptedFilter patching(FetchResponsePatch patch) {
    return new ScriptedFilter(REQUESTS)
        .onRequest(
            (context, body) -> {
              context.patchResponse(patch);
              return RequestFilterResult.forward(body);
            });
  }

  private static byte[] request(int version, int id) {
    var fetch =
        new FetchRequestData().setMaxWaitMs(Integer.MAX_VALUE).setSessionId(7).setSessionEpoch(1);
    return KafkaFrames.request(ApiKeys.FETCH, version, id, fetch);
  }

  private static void serve(TestSocket peer) throws IOException {
    for (var next = peer.tryReadFrame(); next.isPresent(); next = peer.tryReadFrame()) {
      peer.write(response(VERSION, KafkaFrames.correlationIdOfRequest(next.get()), 0));
    }
  }
}
