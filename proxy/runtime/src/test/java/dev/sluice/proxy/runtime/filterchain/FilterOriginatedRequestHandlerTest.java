// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.filterchain;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.sluice.proxy.filter.api.ApiSelector;
import dev.sluice.proxy.filter.api.FilterContext;
import dev.sluice.proxy.filter.api.Forward;
import dev.sluice.proxy.filter.api.RequestFilterResult;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ScriptedFilter;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestSocket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Filters send an EndTxn request of their own here; the test plays both client and broker. */
class FilterOriginatedRequestHandlerTest {
  private static final short VERSION = 3;
  private static final EndTxnResponseData RESULT = new EndTxnResponseData().setThrottleTimeMs(42);

  private final CompletableFuture<TestSocket> accepted = new CompletableFuture<>();
  private final CompletableFuture<Boolean> finished = new CompletableFuture<>();
  private final CompletableFuture<Boolean> queried = new CompletableFuture<>();
  private final ScriptedFilter onRequest =
      new ScriptedFilter(ApiSelector.NONE.withRequests(ApiKeys.HEARTBEAT))
          .onRequest((context, body) -> query(context).thenApply(_ -> new Forward(body)));
  private final ScriptedFilter onResponse =
      new ScriptedFilter(ApiSelector.NONE.withResponses(ApiKeys.HEARTBEAT))
          .onResponse((context, body) -> query(context).thenApply(_ -> new Forward(body)));

  @ParameterizedTest
  @ValueSource(ints = {1, 5, 1000})
  void shouldSeparateFilterResponseFromClientResponses(int chunkSize) throws Exception {
    run(
        (client, broker) -> {
          // The client uses the correlation ID that the proxy would choose first.
          client.write(KafkaFrames.concat(unfiltered(-1), KafkaFrames.heartbeat(2)));
          assertThat(broker.readFrame()).isEqualTo(unfiltered(-1));
          var responses =
              KafkaFrames.concat(KafkaFrames.opaqueResponse(-1, 20), result(broker.readFrame()));
          for (int from = 0; from < responses.length; from += chunkSize) {
            broker.write(responses, from, Math.min(responses.length, from + chunkSize));
          }
          assertThat(broker.readFrame()).isEqualTo(KafkaFrames.heartbeat(2));
          broker.write(heartbeat(2));
          assertThat(client.readFrame()).isEqualTo(KafkaFrames.opaqueResponse(-1, 20));
          assertThat(client.readFrame()).isEqualTo(heartbeat(2));
        },
        onRequest);
  }

  @Test
  void shouldQueryFromResponseFilterBehindPartlyForwardedRequest() throws Exception {
    run(
        (client, broker) -> {
          var partial = unfiltered(2);
          client.write(KafkaFrames.heartbeat(1)).write(partial, 0, 20);
          broker.readFrame();
          var head = broker.read(20);
          broker.write(heartbeat(1));
          await().until(queried::isDone);
          client.write(partial, 20, partial.length);
          assertThat(KafkaFrames.concat(head, broker.read(partial.length - 20))).isEqualTo(partial);
          var result = result(broker.readFrame());
          client.write(unfiltered(-1));
          broker.readFrame();
          broker.write(
              KafkaFrames.concat(
                  KafkaFrames.opaqueResponse(2, 500_000),
                  result,
                  KafkaFrames.opaqueResponse(-1, 0)));
          assertThat(client.readFrame()).isEqualTo(heartbeat(1));
          assertThat(client.readFrame()).isEqualTo(KafkaFrames.opaqueResponse(2, 500_000));
          assertThat(client.readFrame()).isEqualTo(KafkaFrames.opaqueResponse(-1, 0));
        },
        onResponse);
  }

  @Test
  @Tag("integration")
  void shouldNotCountBrokerWaitTowardTimeLimit() throws Exception {
    run(
        (client, broker) -> {
          client.write(KafkaFrames.heartbeat(1));
          var query = broker.readFrame();
          client.socket().setSoTimeout(3_500);
          assertThatThrownBy(client::read).isInstanceOf(SocketTimeoutException.class);
          assertThat(broker.write(result(query)).readFrame()).isEqualTo(KafkaFrames.heartbeat(1));
        },
        onRequest.timeout(Duration.ofSeconds(3)));
  }

  @Test
  void shouldPassOnlyLaterFilters() throws Exception {
    var selector = ApiSelector.NONE.withRequests(ApiKeys.END_TXN);
    run(
        (client, broker) -> {
          client.write(KafkaFrames.heartbeat(1));
          assertThat(broker.readFrame()).isEqualTo(KafkaFrames.heartbeat(1));
        },
        new ScriptedFilter(selector).onRequest((_, _) -> RequestFilterResult.close("unexpected")),
        onRequest,
        new ScriptedFilter(selector).onRequest((_, _) -> RequestFilterResult.shortCircuit(RESULT)));
  }

  @Test
  void shouldCloseConnectionWhenBrokerClosesDuringQuery() throws Exception {
    run(
        (client, broker) -> {
          client.write(KafkaFrames.heartbeat(1));
          broker.readFrame();
          broker.write(heartbeat(1)).readFrame();
          broker.halfClose();
          assertThat(client.readToEnd()).isEmpty();
        },
        onResponse);
  }

  private interface Scenario {
    void run(TestSocket client, TestSocket broker) throws Exception;
  }

  private void run(Scenario scenario, ScriptedFilter... filters) throws Exception {
    try (var stub =
            new StubBroker(
                peer -> {
                  accepted.complete(peer);
                  finished.join();
                });
        var proxy = ProxyFixture.serving(stub, filters);
        var client = proxy.connect()) {
      try {
        client.write(unfiltered(0));
        var broker = accepted.get(1, TimeUnit.MINUTES);
        broker.write(KafkaFrames.echoResponse(broker.readFrame()));
        client.readFrame();
        scenario.run(client, broker);
      } finally {
        finished.complete(true);
      }
    }
  }

  private CompletionStage<?> query(FilterContext context) {
    var response = context.upstream().send(new EndTxnRequestData(), VERSION);
    queried.complete(true);
    return response.thenAccept(body -> assertThat(body).isEqualTo(RESULT));
  }

  private static byte[] unfiltered(int correlationId) {
    return KafkaFrames.request(ApiKeys.LEAVE_GROUP, 0, correlationId, new LeaveGroupRequestData());
  }

  private static byte[] result(byte[] request) {
    return KafkaFrames.response(
        ApiKeys.END_TXN, VERSION, KafkaFrames.correlationIdOfRequest(request), RESULT);
  }

  private static byte[] heartbeat(int correlationId) {
    return KafkaFrames.response(ApiKeys.HEARTBEAT, 4, correlationId, new HeartbeatResponseData());
  }
}
