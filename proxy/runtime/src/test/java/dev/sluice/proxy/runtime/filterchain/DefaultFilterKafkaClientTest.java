// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.filterchain;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.filter.api.ApiSelector;
import dev.sluice.proxy.filter.api.FilterKafkaClient;
import dev.sluice.proxy.filter.api.Forward;
import dev.sluice.proxy.filter.api.RequestFilterResult;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Failed;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ScriptedFilter;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestLimits;
import dev.sluice.proxy.runtime.TestSocket;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.junit.jupiter.api.Test;

/** Tests requests that filters send independently of any client connection. */
class DefaultFilterKafkaClientTest {

  private static final short METADATA_VERSION = 12;
  private static final int METADATA_KEY = ApiKeys.METADATA.id;

  private static final ApiSelector HEARTBEATS = ApiSelector.NONE.withRequests(ApiKeys.HEARTBEAT);

  @Test
  void shouldUseSeparateConnectionThatIsNotCountedAsClient() throws Exception {
    var mayRespond = new CountDownLatch(1);
    var filter = new ScriptedFilter(HEARTBEATS);
    filter.onRequest((_, body) -> setGroupToClusterId(filter.factoryContext().kafkaClient(), body));
    try (var broker = delayedMetadataBroker(mayRespond);
        var proxy = ProxyFixture.serving(broker, filter);
        var client = proxy.connect()) {
      client.write(KafkaFrames.concat(KafkaFrames.heartbeat(1), KafkaFrames.heartbeat(2)));
      // The client's broker connection has sent nothing yet, so the stub does not count it.
      await().until(broker::connectionCount, count -> count == 1);
      assertThat(proxy.status().requestsInFlight()).isEqualTo(1);
      assertThat(proxy.status().connections()).isEqualTo(1);
      mayRespond.countDown();
      assertThat(client.readFrame())
          .isEqualTo(KafkaFrames.echoResponse(heartbeatOf(1, "a-cluster")));
      assertThat(client.readFrame())
          .isEqualTo(KafkaFrames.echoResponse(heartbeatOf(2, "a-cluster")));
      assertThat(broker.connectionCount()).as("connections").isEqualTo(2);
      client.disconnect();
    }
  }

  private static CompletionStage<RequestFilterResult> setGroupToClusterId(
      FilterKafkaClient kafkaClient, ApiMessage body) {
    return kafkaClient
        .send(new MetadataRequestData(), METADATA_VERSION)
        .thenApply(
            response ->
                new Forward(
                    ((HeartbeatRequestData) body)
                        .setGroupId(((MetadataResponseData) response).clusterId())));
  }

  @Test
  void shouldRejectRequestsOverLimitAndCompleteOthersInOrder() throws Exception {
    var mayRespond = new CountDownLatch(1);
    var filter = new ScriptedFilter(HEARTBEATS);
    try (var broker = delayedMetadataBroker(mayRespond);
        var _ = ProxyFixture.serving(broker, filter)) {
      var kafkaClient = filter.factoryContext().kafkaClient();
      var order = new ArrayList<Integer>();
      var responses = new ArrayList<CompletableFuture<Void>>();
      for (int i = 0; i < FilterKafkaClient.MAX_IN_FLIGHT_REQUESTS; i++) {
        int number = i;
        responses.add(
            kafkaClient
                .send(new MetadataRequestData(), METADATA_VERSION)
                .thenAccept(_ -> order.add(number))
                .toCompletableFuture());
      }
      assertThat(awaitFailure(kafkaClient.send(new MetadataRequestData(), METADATA_VERSION)))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("filter 'f0'")
          .hasMessageContaining("limit of 64 in-flight requests");
      mayRespond.countDown();
      CompletableFuture.allOf(responses.toArray(CompletableFuture[]::new)).get();
      assertThat(order).hasSize(FilterKafkaClient.MAX_IN_FLIGHT_REQUESTS).isSorted();
      assertThat(
              kafkaClient
                  .send(new MetadataRequestData(), METADATA_VERSION)
                  .toCompletableFuture()
                  .get())
          .isInstanceOf(MetadataResponseData.class);
    }
  }

  @Test
  void shouldRejectInvalidRequestWithoutConnecting() throws Exception {
    var filter = new ScriptedFilter(HEARTBEATS);
    try (var broker = StubBroker.echo();
        var _ = ProxyFixture.serving(broker, filter)) {
      var kafkaClient = filter.factoryContext().kafkaClient();
      assertThat(
              List.of(
                  awaitFailure(kafkaClient.send(new MetadataResponseData(), METADATA_VERSION)),
                  awaitFailure(kafkaClient.send(new MetadataRequestData(), (short) 99)),
                  awaitFailure(
                      kafkaClient.send(new ProduceRequestData().setAcks((short) 0), (short) 9))))
          .allSatisfy(error -> assertThat(error).isInstanceOf(IllegalArgumentException.class));
      assertThat(broker.connectionCount()).isZero();
    }
  }

  @Test
  void shouldFailInitializationWhenRequestGetsNoResponse() throws Exception {
    assertThat(initializationFailure(new StubBroker(TestSocket::readToEnd), Duration.ofMillis(300)))
        .contains("failed: timed out after 300ms");
    assertThat(initializationFailure(new StubBroker(_ -> {}), TestLimits.NEVER))
        .contains("closed before the response arrived. Check whether the listener requires SASL");
    var unreachableBroker = new StubBroker(_ -> {});
    unreachableBroker.stopAccepting();
    assertThat(initializationFailure(unreachableBroker, TestLimits.NEVER))
        .contains("cannot connect to any broker");
  }

  /**
   * Returns the failure of a virtual cluster whose filter queries the broker during initialization.
   */
  private static String initializationFailure(StubBroker stub, Duration timeout) throws Exception {
    var filter = new ScriptedFilter(HEARTBEATS).timeout(timeout);
    filter.onInitialize(
        () -> {
          var response =
              filter
                  .factoryContext()
                  .kafkaClient()
                  .send(new MetadataRequestData(), METADATA_VERSION);
          var _ = response.toCompletableFuture().get();
          return null;
        });
    try (var broker = stub;
        var proxy =
            ProxyFixture.start(
                TestLimits.NETWORK,
                new VirtualClusterFailurePolicy(
                    VirtualClusterFailurePolicy.Serve.REMAINING, Optional.empty()),
                List.of(
                    ScriptedFilter.addTo(
                        ProxyFixture.clusterConfig(
                            ProxyFixture.NAME, broker.endpoint(), FreePorts.allocateRange(3)),
                        filter)))) {
      proxy.awaitState(ProxyFixture.NAME, Failed.class);
      return ((Failed) proxy.status().lifecycle().state()).failure().cause();
    }
  }

  @Test
  void shouldReconnectAfterCorrelationIdMismatch() throws Exception {
    var filter = new ScriptedFilter(HEARTBEATS);
    try (var broker = wrongCorrelationIdBroker();
        var _ = ProxyFixture.serving(broker, filter)) {
      var kafkaClient = filter.factoryContext().kafkaClient();
      for (int connections = 1; connections <= 2; connections++) {
        assertThat(awaitFailure(kafkaClient.send(new MetadataRequestData(), METADATA_VERSION)))
            .hasMessageContaining("the connection closed before the response arrived");
        assertThat(broker.connectionCount()).isEqualTo(connections);
      }
    }
  }

  @Test
  void shouldFailPendingRequestsWhenFilterIsClosed() throws Exception {
    var filter = new ScriptedFilter(HEARTBEATS);
    try (var broker = new StubBroker(TestSocket::readToEnd);
        var proxy = ProxyFixture.serving(broker, filter)) {
      var kafkaClient = filter.factoryContext().kafkaClient();
      var pending =
          kafkaClient.send(new MetadataRequestData(), METADATA_VERSION).toCompletableFuture();
      proxy.stop();
      await().until(pending::isDone);
      assertThat(awaitFailure(pending))
          .hasMessageContaining("Kafka request from filter 'f0' failed");
      await()
          .untilAsserted(
              () ->
                  assertThat(
                          awaitFailure(
                              kafkaClient.send(new MetadataRequestData(), METADATA_VERSION)))
                      .hasMessageContaining("the filter is closed"));
    }
  }

  private static Throwable awaitFailure(CompletionStage<?> stage) throws InterruptedException {
    try {
      throw new AssertionError("Unexpected success: " + stage.toCompletableFuture().get());
    } catch (ExecutionException | CompletionException e) {
      return Objects.requireNonNull(e.getCause());
    }
  }

  /** Delays Metadata responses until the latch opens and echoes other requests. */
  private static StubBroker delayedMetadataBroker(CountDownLatch mayRespond) {
    return new StubBroker(
        client -> {
          for (var frame = client.tryReadFrame();
              frame.isPresent();
              frame = client.tryReadFrame()) {
            if (ByteBuffer.wrap(frame.get()).getShort(Integer.BYTES) != METADATA_KEY) {
              client.write(KafkaFrames.echoResponse(frame.get()));
              continue;
            }
            mayRespond.await();
            client.write(
                KafkaFrames.response(
                    ApiKeys.METADATA,
                    METADATA_VERSION,
                    KafkaFrames.correlationIdOfRequest(frame.get()),
                    new MetadataResponseData().setClusterId("a-cluster")));
          }
        });
  }

  private static StubBroker wrongCorrelationIdBroker() {
    return new StubBroker(
        client -> {
          int correlationId = KafkaFrames.correlationIdOfRequest(client.readFrame());
          client.write(KafkaFrames.opaqueResponse(correlationId + 1, 10));
          client.readToEnd();
        });
  }

  private static byte[] heartbeatOf(int correlationId, String group) {
    return KafkaFrames.request(
        ApiKeys.HEARTBEAT,
        4,
        correlationId,
        new HeartbeatRequestData().setGroupId(group).setMemberId("m"));
  }
}
