package dev.sluice.proxy.filter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.filter.ApiSelector;
import dev.sluice.filter.RequestFilterResult;
import dev.sluice.filter.ResponseFilterResult;
import dev.sluice.lifecycle.quiesce.QuiesceLimits;
import dev.sluice.proxy.KafkaFrames;
import dev.sluice.proxy.ProxyFixture;
import dev.sluice.proxy.ScriptedFilter;
import dev.sluice.proxy.StubBroker;
import dev.sluice.proxy.TestSocket;
import java.io.IOException;
import java.util.Arrays;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopicCollection;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicResult;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that filters see both the request and the response when a drain responds locally. */
class FilterDrainTest {

  private static final int FETCH_VERSION = 12;
  private static final int CREATE_TOPICS_VERSION = 7;

  /** An incomplete header keeps the connection from being quiesced. */
  private static final int PARTIAL_HEADER_BYTES = 6;

  private static final ApiSelector CREATE_TOPICS =
      ApiSelector.NONE.withRequests(ApiKeys.CREATE_TOPICS).withResponses(ApiKeys.CREATE_TOPICS);
  private static final ApiSelector FETCHES =
      ApiSelector.NONE.withRequests(ApiKeys.FETCH).withResponses(ApiKeys.FETCH);

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shouldFilterRejectedRequestAndItsResponse(boolean async) throws Exception {
    Queue<String> received = new ConcurrentLinkedQueue<>();
    var filter =
        new ScriptedFilter(CREATE_TOPICS)
            .onRequest(
                (context, body) -> {
                  context.attach("kept");
                  topic(body).setName("x.t");
                  return maybeDelay(async, RequestFilterResult.forward(body));
                })
            .onResponse(
                (context, body) -> {
                  var result = result(body);
                  received.add(context.attachment(String.class) + " " + result.name());
                  result.setName(result.name().substring("x.".length()));
                  return maybeDelay(async, ResponseFilterResult.forward(body));
                });
    var response = createTopicDuringDrain(filter);

    assertThat(response.name()).isEqualTo("t");
    assertThat(response.errorCode()).isEqualTo(Errors.NOT_CONTROLLER.code());
    assertThat(received).containsExactly("kept x.t");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shouldPreferShortCircuitResponseToRejection(boolean async) throws Exception {
    var filter =
        new ScriptedFilter(CREATE_TOPICS)
            .onRequest(
                (_, body) -> {
                  var response = new CreateTopicsResponseData();
                  response
                      .topics()
                      .add(
                          new CreatableTopicResult()
                              .setName(topic(body).name())
                              .setErrorCode(Errors.POLICY_VIOLATION.code()));
                  return maybeDelay(async, RequestFilterResult.shortCircuit(response));
                });

    var topicResult = createTopicDuringDrain(filter);

    assertThat(topicResult.errorCode()).isEqualTo(Errors.POLICY_VIOLATION.code());
    assertThat(filter.responseIds).isEmpty();
  }

  private static CreatableTopicResult createTopicDuringDrain(ScriptedFilter filter)
      throws Exception {
    var fetch = fetchRequest(1);
    var createTopicsRequest = createTopicsRequest(2);
    try (var broker = singleResponseBroker();
        var proxy = ProxyFixture.serving(broker, filter);
        var client = proxy.connect()) {
      sendFirstRequest(client);
      client.write(KafkaFrames.concat(fetch, partialHeader(createTopicsRequest)));
      proxy.awaitRequestsInFlight(1);
      var _ = proxy.proxy().stop("now");
      assertThat(client.readFrame())
          .isEqualTo(emptyFetchResponse(1, (int) QuiesceLimits.DEFAULT_THROTTLE_TIME.toMillis()));
      client.write(createTopicsRequest, PARTIAL_HEADER_BYTES, createTopicsRequest.length);
      var response =
          new CreateTopicsResponseData(
              KafkaFrames.responseBody(
                  ApiKeys.CREATE_TOPICS, CREATE_TOPICS_VERSION, client.readFrame()),
              (short) CREATE_TOPICS_VERSION);
      assertThat(client.readToEnd()).isEmpty();
      client.disconnect();
      proxy.awaitShutdown();
      assertThat(broker.failure()).isNull();
      assertThat(proxy.log().connectionWarnings()).isEmpty();
      return response.topics().iterator().next();
    }
  }

  @Test
  void shouldKeepOrderOfEarlyFetchResponsesWithSlowFilter() throws Exception {
    var slow =
        new ScriptedFilter(FETCHES)
            .onResponse((_, body) -> maybeDelay(true, ResponseFilterResult.forward(body)));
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

  private static <V> CompletionStage<V> maybeDelay(boolean async, CompletionStage<V> result) {
    return async ? result.thenApplyAsync(value -> value, delayedExecutor()) : result;
  }

  private static Executor delayedExecutor() {
    return CompletableFuture.delayedExecutor(20, TimeUnit.MILLISECONDS);
  }

  private static byte[] fetchRequest(int correlationId) {
    var body = new FetchRequestData().setMaxWaitMs(Integer.MAX_VALUE);
    return KafkaFrames.request(ApiKeys.FETCH, FETCH_VERSION, correlationId, body);
  }

  private static byte[] emptyFetchResponse(int correlationId, int throttleTimeMs) {
    var body = new FetchResponseData().setThrottleTimeMs(throttleTimeMs);
    return KafkaFrames.response(ApiKeys.FETCH, FETCH_VERSION, correlationId, body);
  }

  private static FetchResponseData errorResponse() {
    return new FetchResponseData().setErrorCode((short) 77);
  }

  private static ByteBufferAccessor body(byte[] frame) {
    return KafkaFrames.responseBody(ApiKeys.FETCH, FETCH_VERSION, frame);
  }

  private static byte[] createTopicsRequest(int correlationId) {
    var topics = new CreatableTopicCollection();
    topics.add(new CreatableTopic().setName("t").setNumPartitions(1));
    var body = new CreateTopicsRequestData().setTopics(topics);
    return KafkaFrames.request(ApiKeys.CREATE_TOPICS, CREATE_TOPICS_VERSION, correlationId, body);
  }

  private static byte[] partialHeader(byte[] request) {
    return Arrays.copyOf(request, PARTIAL_HEADER_BYTES);
  }

  private static CreatableTopic topic(ApiMessage request) {
    return ((CreateTopicsRequestData) request).topics().iterator().next();
  }

  private static CreatableTopicResult result(ApiMessage response) {
    return ((CreateTopicsResponseData) response).topics().iterator().next();
  }
}
