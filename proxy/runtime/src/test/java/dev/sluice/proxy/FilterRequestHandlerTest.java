package dev.sluice.proxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.sluice.filter.ApiSelector;
import dev.sluice.filter.FilterContext;
import dev.sluice.filter.Forward;
import dev.sluice.filter.RequestFilterResult;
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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Filters send an EndTxn request of their own here; the test plays both client and broker. */
class FilterRequestHandlerTest {
  private static final short VERSION = 3;
  private static final EndTxnResponseData RESULT = new EndTxnResponseData().setThrottleTimeMs(42);

  private final CompletableFuture<Peer> accepted = new CompletableFuture<>();
  private final CompletableFuture<Boolean> finished = new CompletableFuture<>();
  private final CompletableFuture<Boolean> queried = new CompletableFuture<>();
  private final ScriptedFilter onRequest =
      new ScriptedFilter(ApiSelector.NOTHING.andRequests(ApiKeys.HEARTBEAT))
          .onRequest((exchange, body) -> query(exchange).thenApply(_ -> new Forward(body)));
  private final ScriptedFilter onResponse =
      new ScriptedFilter(ApiSelector.NOTHING.andResponses(ApiKeys.HEARTBEAT))
          .onResponse((exchange, body) -> query(exchange).thenApply(_ -> new Forward(body)));

  @ParameterizedTest
  @ValueSource(ints = {1, 5, 1000})
  void shouldSeparateFilterResponseFromClientResponses(int chunkSize) throws Exception {
    run(
        (client, broker) -> {
          // The client uses the correlation ID that the proxy would choose first.
          client.write(Frames.joined(unfiltered(-1), Frames.heartbeat(2)));
          assertThat(broker.frame()).isEqualTo(unfiltered(-1));
          var responses = Frames.joined(Frames.answer(-1, 20), result(broker.frame()));
          for (int from = 0; from < responses.length; from += chunkSize) {
            broker.write(responses, from, Math.min(responses.length, from + chunkSize));
          }
          assertThat(broker.frame()).isEqualTo(Frames.heartbeat(2));
          broker.write(heartbeat(2));
          assertThat(client.frame()).isEqualTo(Frames.answer(-1, 20));
          assertThat(client.frame()).isEqualTo(heartbeat(2));
        },
        onRequest);
  }

  @Test
  void shouldQueryFromResponseFilterBehindPartlyForwardedRequest() throws Exception {
    run(
        (client, broker) -> {
          var partial = unfiltered(2);
          client.write(Frames.heartbeat(1)).write(partial, 0, 20);
          broker.frame();
          var head = broker.read(20);
          broker.write(heartbeat(1));
          await().until(queried::isDone);
          client.write(partial, 20, partial.length);
          assertThat(Frames.joined(head, broker.read(partial.length - 20))).isEqualTo(partial);
          var result = result(broker.frame());
          client.write(unfiltered(-1));
          broker.frame();
          broker.write(Frames.joined(Frames.answer(2, 500_000), result, Frames.answer(-1, 0)));
          assertThat(client.frame()).isEqualTo(heartbeat(1));
          assertThat(client.frame()).isEqualTo(Frames.answer(2, 500_000));
          assertThat(client.frame()).isEqualTo(Frames.answer(-1, 0));
        },
        onResponse);
  }

  @Test
  void shouldNotCountBrokerWaitTowardTimeLimit() throws Exception {
    run(
        (client, broker) -> {
          client.write(Frames.heartbeat(1));
          var query = broker.frame();
          client.socket().setSoTimeout(1500);
          assertThatThrownBy(client::read).isInstanceOf(SocketTimeoutException.class);
          assertThat(broker.write(result(query)).frame()).isEqualTo(Frames.heartbeat(1));
        },
        onRequest.timeLimit(Duration.ofSeconds(1)));
  }

  @Test
  void shouldPassOnlyLaterFilters() throws Exception {
    var wanted = ApiSelector.NOTHING.andRequests(ApiKeys.END_TXN);
    run(
        (client, broker) -> {
          client.write(Frames.heartbeat(1));
          assertThat(broker.frame()).isEqualTo(Frames.heartbeat(1));
        },
        new ScriptedFilter(wanted).onRequest((_, _) -> RequestFilterResult.close("unexpected")),
        onRequest,
        new ScriptedFilter(wanted).onRequest((_, _) -> RequestFilterResult.answer(RESULT)));
  }

  @Test
  void shouldCloseConnectionWhenBrokerClosesDuringQuery() throws Exception {
    run(
        (client, broker) -> {
          client.write(Frames.heartbeat(1));
          broker.frame();
          broker.write(heartbeat(1)).frame();
          broker.halfClose();
          assertThat(client.readToEnd()).isEmpty();
        },
        onResponse);
  }

  private interface Scenario {
    void run(Peer client, Peer broker) throws Exception;
  }

  private void run(Scenario scenario, ScriptedFilter... filters) throws Exception {
    try (var stub =
            new StubBroker(
                peer -> {
                  accepted.complete(peer);
                  finished.join();
                });
        var proxy = ProxyUnderTest.inFrontOf(stub, filters);
        var client = proxy.connect()) {
      try {
        client.write(unfiltered(0));
        var broker = accepted.get(1, TimeUnit.MINUTES);
        broker.write(Frames.echoed(broker.frame()));
        client.frame();
        scenario.run(client, broker);
      } finally {
        finished.complete(true);
      }
    }
  }

  private CompletionStage<?> query(FilterContext exchange) {
    var response = exchange.upstream().ask(new EndTxnRequestData(), VERSION);
    queried.complete(true);
    return response.thenAccept(body -> assertThat(body).isEqualTo(RESULT));
  }

  private static byte[] unfiltered(int correlationId) {
    return Frames.request(ApiKeys.LEAVE_GROUP, 0, correlationId, new LeaveGroupRequestData());
  }

  private static byte[] result(byte[] request) {
    return Frames.response(
        ApiKeys.END_TXN, VERSION, Frames.correlationIdOfRequest(request), RESULT);
  }

  private static byte[] heartbeat(int correlationId) {
    return Frames.response(ApiKeys.HEARTBEAT, 4, correlationId, new HeartbeatResponseData());
  }
}
