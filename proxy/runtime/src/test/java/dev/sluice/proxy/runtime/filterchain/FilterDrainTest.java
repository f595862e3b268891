// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.filterchain;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.proxy.filter.api.ApiSelector;
import dev.sluice.proxy.filter.api.RequestFilterResult;
import dev.sluice.proxy.filter.api.ResponseFilterResult;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ScriptedFilter;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestSocket;
import java.io.IOException;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that filters see both the request and the response when a drain responds early. */
class FilterDrainTest {

  private static final int FETCH_VERSION = 12;

  private static final ApiSelector FETCHES =
      ApiSelector.NONE.withRequests(ApiKeys.FETCH).withResponses(ApiKeys.FETCH);

  @Test
  void shouldKeepOrderOfEarlyFetchResponsesWithSlowFilter() throws Exception {
    var slow =
        new ScriptedFilter(FETCHES)
            .onResponse(
                (_, body) ->
                    ResponseFilterResult.forward(body)
                        .thenApplyAsync(result -> result, delayedExecutor()));
    try (var broker = singleResponseBroker();
        var proxy = ProxyFixture.serving(broker, slow);
        var client = proxy.connect()) {
      sendFirstRequest(client);
      client.write(KafkaFrames.concat(fetchRequest(1), fetchRequest(2)));
      proxy.awaitRequestsInFlight(2);
      var _ = proxy.proxy().stop("now");
      assertThat(KafkaFrames.correlationIdOfResponse(client.readFrame())).isEqualTo(1);
      assertThat(KafkaFrames.correlationIdOfResponse(client.readFrame())).isEqualTo(2);
      assertThat(client.readToEnd()).isEmpty();
      client.disconnect();
      proxy.awaitShutdown();
      assertThat(proxy.log().connectionWarnings()).isEmpty();
      assertThat(slow.responseIds).containsExactly(1, 2);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shouldNotCompleteFetchEarlyWhileFilterIsPending(boolean shortCircuit) throws Exception {
    var result = new CompletableFuture<RequestFilterResult>();
    Queue<ApiMessage> requests = new ConcurrentLinkedQueue<>();
    Queue<String> received = new ConcurrentLinkedQueue<>();
    var filter =
        new ScriptedFilter(FETCHES)
            .onRequest(
                (context, body) -> {
                  context.attach("kept");
                  requests.add(body);
                  return result;
                })
            .onResponse(
                (context, body) -> {
                  received.add(String.valueOf(context.attachment(String.class)));
                  return ResponseFilterResult.forward(body);
                });
    try (var broker = singleResponseBroker();
        var proxy = ProxyFixture.serving(broker, filter);
        var client = proxy.connect()) {
      sendFirstRequest(client);
      client.write(fetchRequest(1));
      await().until(requests::size, size -> size == 1);
      var _ = proxy.proxy().stop("now");
      proxy.awaitQuiescing();
      var decision =
          shortCircuit
              ? RequestFilterResult.shortCircuit(errorResponse())
              : RequestFilterResult.forward(requests.peek());
      decision.thenAccept(result::complete);
      var response = new FetchResponseData(body(client.readFrame()), (short) FETCH_VERSION);
      assertThat(response.errorCode()).isEqualTo((short) (shortCircuit ? 77 : 0));
      assertThat(client.readToEnd()).isEmpty();
      client.disconnect();
      proxy.awaitShutdown();
      assertThat(received).hasSize(shortCircuit ? 0 : 1).allMatch("kept"::equals);
      assertThat(proxy.log().connectionWarnings()).isEmpty();
    }
  }

  /** Responds only to the first request, so that the client counts as served. */
  private static StubBroker singleResponseBroker() {
    return new StubBroker(
        client -> {
          client.write(KafkaFrames.echoResponse(client.readFrame()));
          client.readToEnd();
        });
  }

  private static void sendFirstRequest(TestSocket client) throws IOException {
    client.write(KafkaFrames.heartbeat(0));
    client.readFrame();
  }

  private static Executor delayedExecutor() {
    return CompletableFuture.delayedExecutor(20, TimeUnit.MILLISECONDS);
  }

  private static byte[] fetchRequest(int correlationId) {
    var body =
        new FetchRequestData().setSessionId(7).setSessionEpoch(1).setMaxWaitMs(Integer.MAX_VALUE);
    return KafkaFrames.request(ApiKeys.FETCH, FETCH_VERSION, correlationId, body);
  }

  private static FetchResponseData errorResponse() {
    return new FetchResponseData().setErrorCode((short) 77);
  }

  private static ByteBufferAccessor body(byte[] frame) {
    return KafkaFrames.responseBody(ApiKeys.FETCH, FETCH_VERSION, frame);
  }
}
