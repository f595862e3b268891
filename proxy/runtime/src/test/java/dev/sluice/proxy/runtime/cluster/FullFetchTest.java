// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.cluster;

import static dev.sluice.proxy.runtime.cluster.InPlaceSwitchTest.assertRoundTrip;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.proxy.filter.api.ApiSelector;
import dev.sluice.proxy.filter.api.RequestFilterResult;
import dev.sluice.proxy.lifecycle.VirtualClusterState.SwitchMode;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.SaslStubScript;
import dev.sluice.proxy.runtime.ScriptedFilter;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.RequestHeader;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Reloads and drains while the broker holds a Fetch that is not part of a session. */
class FullFetchTest {
  private static final short VERSION = 12;
  private static final short KAFKA_GO_API_VERSIONS = 0;
  private static final short KAFKAJS_API_VERSIONS = 2;
  private static final int HOUR_MS = 3_600_000;
  private static final byte[] RESPONSE =
      KafkaFrames.response(ApiKeys.FETCH, VERSION, 2, new FetchResponseData().setSessionId(77));

  private final List<FetchRequestData> received = new CopyOnWriteArrayList<>();
  private final CountDownLatch mayRespond = new CountDownLatch(1);

  @ParameterizedTest
  @ValueSource(ints = {-1, 0})
  void shouldRepeatFetchWithRemainingWaitOnNewBrokerConnection(int epoch) throws Exception {
    var fetch = fetch(1).setSessionId(5).setSessionEpoch(epoch);
    var next = KafkaFrames.heartbeat(3);
    try (var broker = new StubBroker(this::holdFetches);
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      send(client, fetch, Arrays.copyOf(next, 6));
      reload(proxy, proxy.status().config());
      mayRespond.countDown();

      assertThat(client.readFrame()).isEqualTo(RESPONSE);
      assertThat(client.write(next, 6, next.length).readFrame())
          .isEqualTo(KafkaFrames.echoResponse(next));
      assertThat(received.get(1).maxWaitMs()).isStrictlyBetween(HOUR_MS / 2, HOUR_MS);
      assertThat(received.get(1).setMaxWaitMs(HOUR_MS)).isEqualTo(fetch);
    }
  }

  @Test
  void shouldRepeatFetchThroughNewFilterWithoutWaitingTwiceOnSameBrokerConnection()
      throws Exception {
    var filter =
        new ScriptedFilter(ApiSelector.NONE.withRequests(ApiKeys.FETCH))
            .onRequest(
                (_, body) ->
                    RequestFilterResult.forward(((FetchRequestData) body).setRackId("filtered")));
    try (var broker = new StubBroker(this::holdFetches);
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      send(client, fetch(1).setMaxWaitMs(1000), new byte[0]);
      reload(proxy, ScriptedFilter.addTo(proxy.status().config(), filter));
      mayRespond.countDown();

      assertThat(client.readFrame()).isEqualTo(RESPONSE);
      assertRoundTrip(client, 3);
      assertThat(received.get(1)).isEqualTo(fetch(1).setMaxWaitMs(0).setRackId("filtered"));
    }
  }

  @Test
  void shouldNotLetNextFetchWaitAgainBehindOneThatWasAnsweredEarly() throws Exception {
    var incremental = fetch(1).setSessionId(5).setSessionEpoch(1);
    try (var broker = new StubBroker(this::holdFetches);
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      // A share consumer keeps its broker connection, as a client with a SASL login does.
      client
          .write(
              KafkaFrames.request(
                  ApiKeys.SHARE_ACKNOWLEDGE, 1, 0, new ShareAcknowledgeRequestData()))
          .readFrame();
      send(client, incremental, new byte[0]);
      reload(proxy, proxy.status().config());
      client.readFrame();

      for (byte next : KafkaFrames.request(ApiKeys.FETCH, VERSION, 2, incremental)) {
        client.write(new byte[] {next});
      }
      proxy.awaitRequestsInFlight(1);
      mayRespond.countDown();

      assertThat(client.readFrame()).isEqualTo(RESPONSE);
      assertThat(received.get(1)).isEqualTo(incremental.setMaxWaitMs(0));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shouldWaitForBrokerIfFetchIsLargeOrFollowedByAnotherRequest(boolean large) throws Exception {
    try (var broker = new StubBroker(this::holdFetches);
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      send(
          client,
          fetch(large ? 1000 : 1).setMaxWaitMs(1000),
          large ? new byte[0] : KafkaFrames.heartbeat(3));
      proxy.awaitRequestsInFlight(large ? 1 : 2);
      ProxyOperations.switchTo(proxy, proxy.status().config(), SwitchMode.IN_PLACE);
      proxy.awaitQuiescing();
      mayRespond.countDown();

      assertThat(client.readFrame()).isEqualTo(RESPONSE);
      assertThat(ProxyOperations.awaitDrainReport(proxy).counts().kept()).isEqualTo(1);
      assertThat(received).hasSize(1);
    }
  }

  @Test
  void shouldAnswerLargeFetchThatWouldOutlastDeadlineOfNewFilter() throws Exception {
    var filter = new ScriptedFilter(ApiSelector.NONE.withRequests(ApiKeys.PRODUCE));
    try (var broker = new StubBroker(this::holdFetches);
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      send(client, fetch(1000).setMaxWaitMs(Integer.MAX_VALUE), new byte[0]);

      reload(proxy, ScriptedFilter.addTo(proxy.status().config(), filter));
      mayRespond.countDown();

      var body = KafkaFrames.responseBody(ApiKeys.FETCH, VERSION, client.readFrame());
      assertThat(new FetchResponseData(body, VERSION).throttleTimeMs()).isPositive();
      assertRoundTrip(client, 3);
    }
  }

  @Test
  void shouldNotWaitForFetchOfClientThatHasLeft() throws Exception {
    try (var broker = new StubBroker(this::holdFetches);
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      // A reload waits for a Fetch of this size and wait while its client is connected.
      send(client, fetch(1000).setMaxWaitMs(1000), new byte[0]);
      client.halfClose();

      ProxyOperations.switchTo(proxy, proxy.status().config(), SwitchMode.IN_PLACE);

      var body = KafkaFrames.responseBody(ApiKeys.FETCH, VERSION, client.readFrame());
      assertThat(new FetchResponseData(body, VERSION).throttleTimeMs()).isPositive();
      assertThat(ProxyOperations.awaitDrainReport(proxy).counts().forceClosed()).isZero();
      mayRespond.countDown();
    }
  }

  @Test
  void shouldNameEveryPartitionToKafkaGoInDrain() throws Exception {
    var topic = drain(KAFKA_GO_API_VERSIONS, fetch(2)).responses().getFirst();

    assertThat(topic.topic()).isEqualTo("orders");
    assertThat(topic.partitions())
        .hasSize(2)
        .allMatch(each -> each.errorCode() == Errors.NOT_LEADER_OR_FOLLOWER.code());
  }

  @Test
  void shouldReportNoErrorToKafkaJsInDrain() throws Exception {
    var response = drain(KAFKAJS_API_VERSIONS, fetch(2));

    assertThat(response.throttleTimeMs()).isPositive();
    assertThat(response.setThrottleTimeMs(0)).isEqualTo(new FetchResponseData());
  }

  @Test
  void shouldThrottleLargeFetchInDrainWithoutConfirmingItsSession() throws Exception {
    var response = drain(KAFKA_GO_API_VERSIONS, fetch(1000).setSessionId(5).setSessionEpoch(0));

    assertThat(response.throttleTimeMs()).isPositive();
    assertThat(response.setThrottleTimeMs(0)).isEqualTo(new FetchResponseData());
  }

  private FetchResponseData drain(short apiVersionsVersion, FetchRequestData fetch)
      throws Exception {
    try (var broker = new StubBroker(this::holdFetches);
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      client
          .write(
              KafkaFrames.request(
                  ApiKeys.API_VERSIONS, apiVersionsVersion, 0, new ApiVersionsRequestData()))
          .readFrame();
      send(client, fetch, new byte[0]);
      ProxyOperations.awaitResult(proxy.proxy().drain(ProxyFixture.NAME));
      var response = client.readFrame();
      mayRespond.countDown();
      assertThat(client.readToEnd()).isEmpty();
      return new FetchResponseData(
          KafkaFrames.responseBody(ApiKeys.FETCH, VERSION, response), VERSION);
    }
  }

  private static void reload(ProxyFixture proxy, VirtualClusterConfig config) {
    ProxyOperations.switchTo(proxy, config, SwitchMode.IN_PLACE);
    assertThat(ProxyOperations.awaitDrainReport(proxy).counts().kept()).isEqualTo(1);
  }

  /** Splits the Fetch between two reads, by sending its start together with another request. */
  private void send(TestSocket client, FetchRequestData fetch, byte[] following)
      throws IOException {
    var first = KafkaFrames.heartbeat(1);
    var bytes =
        KafkaFrames.concat(first, KafkaFrames.request(ApiKeys.FETCH, VERSION, 2, fetch), following);
    int split = first.length + 60;
    client.write(bytes, 0, split).readFrame();
    client.write(bytes, split, bytes.length);
    await().until(() -> !received.isEmpty());
  }

  /** Like Kafka, reads a connection's next request only after it has answered the previous one. */
  private void holdFetches(TestSocket peer) throws IOException, InterruptedException {
    for (var frame = peer.tryReadFrame(); frame.isPresent(); frame = peer.tryReadFrame()) {
      var request = ByteBuffer.wrap(frame.get()).position(Integer.BYTES);
      var header = RequestHeader.parse(request);
      if (header.apiKey() == ApiKeys.API_VERSIONS) {
        peer.write(
            KafkaFrames.response(
                ApiKeys.API_VERSIONS,
                header.apiVersion(),
                header.correlationId(),
                new ApiVersionsResponseData()));
      } else if (header.apiKey() == ApiKeys.SHARE_ACKNOWLEDGE) {
        SaslStubScript.respond(peer, header, new ShareAcknowledgeResponseData());
      } else if (header.apiKey() == ApiKeys.FETCH) {
        received.add(new FetchRequestData(new ByteBufferAccessor(request), VERSION));
        mayRespond.await();
        peer.write(RESPONSE);
      } else {
        peer.write(KafkaFrames.echoResponse(frame.get()));
      }
    }
  }

  private static FetchRequestData fetch(int partitions) {
    var topic = new FetchTopic().setTopic("orders");
    for (int i = 0; i < partitions; i++) {
      topic.partitions().add(new FetchPartition().setPartition(i));
    }
    return new FetchRequestData().setMaxWaitMs(HOUR_MS).setTopics(List.of(topic));
  }
}
