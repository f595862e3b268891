// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import dev.sluice.proxy.filter.api.ApiSelector;
import dev.sluice.proxy.protocol.RemovedApiVersion;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.ScriptedFilter;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the API versions that Kafka 4.0 removed (KIP-896). */
class LegacyApiVersionsTest {

  private static final byte[] OFFSET_COMMIT_V1 = request(ApiKeys.OFFSET_COMMIT, 1, 7, "0000");

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void shouldExpectNoResponseToProduceWithAcksZero(int version) throws Exception {
    var acksZero = request(ApiKeys.PRODUCE, version, 1, "0000 00007530 00000000");
    var acksOne = request(ApiKeys.PRODUCE, version, 2, "0001 00000000 00000000");
    try (var broker =
            new StubBroker(
                client -> {
                  assertThat(client.readFrame()).isEqualTo(acksZero);
                  StubBroker.echo(client);
                });
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      client.write(KafkaFrames.concat(acksZero, acksOne));

      assertThat(client.readFrame()).isEqualTo(KafkaFrames.echoResponse(acksOne));
    }
  }

  @ParameterizedTest
  @CsvSource({"0, '', 4", "1, '', 8", "2, '', 8", "3, 00100000, 8"})
  @Tag("integration")
  void shouldCompletePendingFetchDuringDrain(int version, String maxBytes, int responseBytes)
      throws Exception {
    var fetch =
        request(ApiKeys.FETCH, version, 2, "ffffffff 7fffffff 00000001" + maxBytes + "00000000");
    try (var broker =
            new StubBroker(
                client -> {
                  client.write(KafkaFrames.echoResponse(client.readFrame()));
                  client.readToEnd();
                });
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      client.write(KafkaFrames.heartbeat(1)).readFrame();
      client.write(fetch);
      proxy.awaitRequestsInFlight(1);

      ProxyOperations.awaitResult(proxy.proxy().drain(ProxyFixture.NAME));

      var expected = ByteBuffer.allocate(8 + responseBytes).putInt(4 + responseBytes).putInt(2);
      if (version >= 1) {
        expected.putInt(1); // A broker omits the topics only together with a throttle time.
      }
      assertThat(client.readToEnd()).isEqualTo(expected.array());
      client.disconnect();
      proxy.awaitDisconnect(DisconnectCause.DRAINED);
    }
  }

  @Test
  void shouldReportClientsThatUseRemovedVersions() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.serving(broker);
        var first = proxy.connect();
        var second = proxy.connect();
        var current = proxy.connect()) {
      for (var client : List.of(first, first, second)) {
        client.write(OFFSET_COMMIT_V1).readFrame();
      }
      current.write(request(ApiKeys.OFFSET_COMMIT, 2, 7, "0000")).readFrame();

      var removed = List.of(new RemovedApiVersion("OffsetCommit", 1, 2));
      assertThat(proxy.proxy().connections(ProxyFixture.NAME).orElseThrow())
          .extracting(ConnectionInfo::removedApiVersions)
          .containsExactlyInAnyOrder(removed, removed, List.of());
      var counter = proxy.registry().get("sluice.removed.api.requests");
      assertThat(counter.tags("api", "OffsetCommit", "api_version", "1").counter().count())
          .isEqualTo(3);
      assertThat(proxy.log().atLeast(Level.INFO))
          .filteredOn(line -> line.contains("Client uses OffsetCommit v1"))
          .hasSize(1);
    }
  }

  @Test
  void shouldRejectVersionThatWouldBypassFilter() throws Exception {
    for (var selector :
        List.of(
            ApiSelector.NONE.withRequests(ApiKeys.OFFSET_COMMIT),
            ApiSelector.NONE.withResponses(ApiKeys.OFFSET_COMMIT),
            ApiSelector.NONE.withRequests(ApiKeys.OFFSET_COMMIT, 0, 0))) {
      try (var broker = StubBroker.echo();
          var proxy = ProxyFixture.serving(broker, new ScriptedFilter(selector));
          var client = proxy.connect()) {
        assertThat(client.write(OFFSET_COMMIT_V1).readToEnd()).isEmpty();

        assertThat(broker.connectionCount()).isZero();
        assertThat(proxy.log().connectionWarnings())
            .singleElement()
            .asString()
            .contains(
                "OffsetCommit version 1 is not allowed", "filter 'f0'", "version 2 and later");
      }
    }
  }

  @Test
  void shouldRejectWithheldVersionWhoseHeaderSpansReads() throws Exception {
    var filter = new ScriptedFilter(ApiSelector.NONE.withRequests(ApiKeys.OFFSET_COMMIT));
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.serving(broker, filter);
        var client = proxy.connect()) {
      var heartbeat = KafkaFrames.heartbeat(1);
      var requests = KafkaFrames.concat(heartbeat, OFFSET_COMMIT_V1);
      client.write(requests, 0, heartbeat.length + 6).readFrame();

      assertThat(client.write(requests, heartbeat.length + 6, requests.length).readToEnd())
          .isEmpty();
    }
  }

  @Test
  void shouldForwardVersionThatNoFilterNeeds() throws Exception {
    var filter =
        new ScriptedFilter(
            ApiSelector.NONE.withRequests(ApiKeys.FETCH).withRequests(ApiKeys.OFFSET_COMMIT, 8, 9));
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.serving(broker, filter);
        var client = proxy.connect()) {
      assertThat(client.write(OFFSET_COMMIT_V1).readFrame())
          .isEqualTo(KafkaFrames.echoResponse(OFFSET_COMMIT_V1));
    }
  }

  @Test
  void shouldLeaveWithheldVersionsOutOfApiVersionsExceptThoseOfProduce() throws Exception {
    var filter =
        new ScriptedFilter(
            ApiSelector.NONE.withRequests(ApiKeys.PRODUCE).withResponses(ApiKeys.OFFSET_COMMIT));
    var request =
        new ApiVersionsRequestData()
            .setClientSoftwareName("ClickHouse")
            .setClientSoftwareVersion("1");
    try (var broker = new StubBroker(LegacyApiVersionsTest::listVersions);
        var proxy = ProxyFixture.serving(broker, filter);
        var client = proxy.connect()) {
      var frame =
          client.write(KafkaFrames.request(ApiKeys.API_VERSIONS, 3, 1, request)).readFrame();

      var response =
          new ApiVersionsResponseData(
              KafkaFrames.responseBody(ApiKeys.API_VERSIONS, 3, frame), (short) 3);
      assertThat(response.apiKeys())
          .containsExactly(
              range(ApiKeys.PRODUCE, 0), range(ApiKeys.FETCH, 0), range(ApiKeys.OFFSET_COMMIT, 2));
    }
  }

  private static void listVersions(TestSocket client) throws IOException {
    var response = new ApiVersionsResponseData();
    response.apiKeys().add(range(ApiKeys.PRODUCE, 0));
    response.apiKeys().add(range(ApiKeys.FETCH, 0));
    response.apiKeys().add(range(ApiKeys.OFFSET_COMMIT, 0));
    int correlationId = KafkaFrames.correlationIdOfRequest(client.readFrame());
    client.write(KafkaFrames.response(ApiKeys.API_VERSIONS, 3, correlationId, response));
    client.readToEnd();
  }

  private static ApiVersion range(ApiKeys key, int minVersion) {
    return new ApiVersion()
        .setApiKey(key.id)
        .setMinVersion((short) minVersion)
        .setMaxVersion((short) 8);
  }

  private static byte[] request(ApiKeys key, int version, int correlationId, String hexBody) {
    var body = HexFormat.of().parseHex(hexBody.replace(" ", ""));
    return ByteBuffer.allocate(14 + body.length)
        .putInt(10 + body.length)
        .putShort(key.id)
        .putShort((short) version)
        .putInt(correlationId)
        .putShort((short) -1)
        .put(body)
        .array();
  }
}
