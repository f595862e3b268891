// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.protocol.MetadataProbeCodec;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestSocket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.NodeEndpoint;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that broker addresses never reach clients and that node ports route to their brokers. */
class AddressRewritingTest {

  private static final int FETCH_VERSION = 17;
  private static final short METADATA_VERSION = 12;
  private static final long PAUSE_NANOS = 500_000;
  private static final String BROKER_HOST = "kafka-1.upstream.internal";

  /** The broker writes this response in two chunks. */
  private final AtomicReference<byte[]> brokerResponse = new AtomicReference<>(new byte[0]);

  private final AtomicInteger responseSplitIndex = new AtomicInteger();

  @Test
  void shouldRewriteEndpointsInUnsplitResponse() throws Exception {
    try (var broker = new StubBroker(this::respond);
        var proxy = ProxyFixture.serving(broker)) {
      assertEndpointsRewritten(proxy, fetchResponse(0), 0);
    }
  }

  @Test
  void shouldRewriteEndpointsInSplitResponse() throws Exception {
    var response = fetchResponse(1000);
    try (var broker = new StubBroker(this::respond);
        var proxy = ProxyFixture.serving(broker)) {
      for (int splitIndex = 9;
          splitIndex < response.length;
          splitIndex += splitIndex < 900 ? 31 : 1) {
        assertEndpointsRewritten(proxy, response, splitIndex);
      }
    }
  }

  @Test
  void shouldPreserveRecordsInLargeResponse() throws Exception {
    try (var broker = new StubBroker(this::respond);
        var proxy = ProxyFixture.serving(broker)) {
      assertEndpointsRewritten(proxy, fetchResponse(3_000_000), 0);
    }
  }

  private void assertEndpointsRewritten(ProxyFixture proxy, byte[] bytes, int splitIndex)
      throws Exception {
    brokerResponse.set(bytes);
    responseSplitIndex.set(splitIndex);
    try (var client = proxy.connect()) {
      client.write(fetchRequest());
      var frame = client.readFrame();
      var actual =
          new FetchResponseData(
              KafkaFrames.responseBody(ApiKeys.FETCH, FETCH_VERSION, frame), (short) FETCH_VERSION);
      assertThat(new String(frame, StandardCharsets.ISO_8859_1)).doesNotContain(BROKER_HOST);
      assertThat(actual.nodeEndpoints().find(1).port()).isEqualTo(proxy.node(1).port());
      var original =
          new FetchResponseData(
              KafkaFrames.responseBody(ApiKeys.FETCH, FETCH_VERSION, bytes), (short) FETCH_VERSION);
      assertThat(actual.responses()).isEqualTo(original.responses());
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1_100, 1_300, 20_000})
  void shouldRewriteLargeMetadataBetweenOtherResponses(int topics) throws Exception {
    var original = largeMetadata(topics);
    var heartbeats = List.of(KafkaFrames.heartbeat(1), KafkaFrames.heartbeat(3));
    StubBroker.Script script =
        peer -> {
          for (int i = 0; i < 3; i++) {
            peer.readFrame();
          }
          peer.write(
              KafkaFrames.concat(
                  KafkaFrames.echoResponse(heartbeats.getFirst()),
                  KafkaFrames.response(ApiKeys.METADATA, METADATA_VERSION, 2, original),
                  KafkaFrames.echoResponse(heartbeats.getLast())));
        };
    try (var broker = new StubBroker(script);
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      client.write(
          KafkaFrames.concat(heartbeats.getFirst(), metadataRequest(), heartbeats.getLast()));

      assertThat(client.readFrame()).isEqualTo(KafkaFrames.echoResponse(heartbeats.getFirst()));
      var actual =
          new MetadataResponseData(
              KafkaFrames.responseBody(ApiKeys.METADATA, METADATA_VERSION, client.readFrame()),
              METADATA_VERSION);
      assertThat(client.readFrame()).isEqualTo(KafkaFrames.echoResponse(heartbeats.getLast()));
      var expected = original.duplicate();
      expected.brokers().find(1).setHost(proxy.node(1).host()).setPort(proxy.node(1).port());
      assertThat(actual).isEqualTo(expected);
    }
  }

  @Test
  void shouldStreamLargeMetadataBeforeItIsComplete() throws Exception {
    var response =
        KafkaFrames.response(ApiKeys.METADATA, METADATA_VERSION, 2, largeMetadata(5_000));
    StubBroker.Script script =
        peer -> {
          peer.readFrame();
          peer.write(response, 0, response.length - 1);
        };
    try (var broker = new StubBroker(script);
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      client.write(metadataRequest());

      var received = new String(client.readToEnd(), StandardCharsets.ISO_8859_1);
      assertThat(received.length()).isGreaterThan(response.length / 2);
      assertThat(received.contains(BROKER_HOST)).isFalse();
    }
  }

  private static byte[] metadataRequest() {
    return KafkaFrames.request(ApiKeys.METADATA, METADATA_VERSION, 2, new MetadataRequestData());
  }

  /** Each topic takes about 230 bytes. */
  private static MetadataResponseData largeMetadata(int topics) {
    var response = new MetadataResponseData().setClusterId("cluster");
    response
        .brokers()
        .add(new MetadataResponseBroker().setNodeId(1).setHost(BROKER_HOST).setPort(9092));
    for (int i = 0; i < topics; i++) {
      response.topics().add(new MetadataResponseTopic().setName("t".repeat(200) + i));
    }
    return response;
  }

  @Test
  @Tag("integration")
  void shouldNotLeakAddressFromCorruptResponse() throws Exception {
    var valid = fetchResponse(50);
    try (var broker = new StubBroker(this::respond);
        var proxy = ProxyFixture.serving(broker)) {
      for (int index = 8; index < valid.length; index++) {
        if (index == nodeEndpointsTagIndex(valid)) {
          continue; // A different tag is a valid unknown field, which clients skip.
        }
        var corrupt = Arrays.copyOf(valid, valid.length);
        corrupt[index] = (byte) 0x7F;
        assertNoAddressLeaked(proxy, corrupt, 0, index);
        assertNoAddressLeaked(proxy, corrupt, valid.length - 5, index);
      }
    }
  }

  /** Steps back from the host over its length, the node ID, the array length and the field size. */
  private static int nodeEndpointsTagIndex(byte[] frame) {
    return new String(frame, StandardCharsets.ISO_8859_1).indexOf(BROKER_HOST) - 1 - 4 - 1 - 1 - 1;
  }

  private void assertNoAddressLeaked(ProxyFixture proxy, byte[] corrupt, int splitIndex, int index)
      throws Exception {
    brokerResponse.set(corrupt);
    responseSplitIndex.set(splitIndex);
    try (var client = proxy.connect()) {
      client.write(fetchRequest());
      assertThat(new String(client.readToEnd(), StandardCharsets.ISO_8859_1))
          .as("broken at %d", index)
          .doesNotContain("upstream.internal");
    }
  }

  private void respond(TestSocket client) throws java.io.IOException {
    var response = brokerResponse.get();
    int splitIndex = responseSplitIndex.get();
    client.readFrame();
    client.write(response, 0, splitIndex);
    LockSupport.parkNanos(PAUSE_NANOS); // Makes the second chunk a separate read.
    client.write(response, splitIndex, response.length);
  }

  private static byte[] fetchRequest() {
    return KafkaFrames.request(ApiKeys.FETCH, FETCH_VERSION, 1, new FetchRequestData());
  }

  private static byte[] fetchResponse(int recordBytes) {
    var records = MemoryRecords.readableRecords(java.nio.ByteBuffer.allocate(recordBytes));
    var topic = new FetchableTopicResponse();
    topic.partitions().add(new PartitionData().setPartitionIndex(3).setRecords(records));
    var body = new FetchResponseData();
    body.responses().add(topic);
    body.nodeEndpoints().add(new NodeEndpoint().setNodeId(1).setHost(BROKER_HOST).setPort(9092));
    return KafkaFrames.response(ApiKeys.FETCH, FETCH_VERSION, 1, body);
  }

  @Test
  void shouldRouteNodePortBeforeClientRequestsMetadata() throws Exception {
    try (var second = StubBroker.echo();
        var first =
            new StubBroker(
                StubBroker::echo,
                peer ->
                    peer.write(
                        KafkaFrames.response(
                            ApiKeys.METADATA,
                            MetadataProbeCodec.VERSION,
                            0,
                            metadata(2, second))));
        var proxy = ProxyFixture.serving(first);
        var client = TestSocket.connect(proxy.node(2))) {
      client.write(KafkaFrames.heartbeat(1));
      client.readFrame();
      assertThat(second.connectionCount()).isEqualTo(1);
      assertThat(first.connectionCount()).isZero();
    }
  }

  @Test
  @Tag("integration")
  void shouldRediscoverMovedBroker() throws Exception {
    var lookups = new AtomicInteger();
    var closedPort = FreePorts.allocate();
    try (var second = StubBroker.echo();
        var first =
            new StubBroker(
                StubBroker::echo,
                peer -> {
                  int port = lookups.incrementAndGet() == 1 ? closedPort : second.endpoint().port();
                  peer.write(
                      KafkaFrames.response(
                          ApiKeys.METADATA, MetadataProbeCodec.VERSION, 0, metadata(2, port)));
                });
        var proxy = ProxyFixture.serving(first)) {

      await()
          .ignoreException(SocketException.class)
          .pollInterval(Duration.ofMillis(200))
          .until(
              () -> {
                try (var client = TestSocket.connect(proxy.node(2))) {
                  client.write(KafkaFrames.heartbeat(1));
                  return client.tryReadFrame().isPresent() && second.connectionCount() > 0;
                }
              });
    }
  }

  private static MetadataResponseData metadata(int node, StubBroker broker) {
    return metadata(node, broker.endpoint().port());
  }

  private static MetadataResponseData metadata(int node, int port) {
    var response = new MetadataResponseData();
    response
        .brokers()
        .add(new MetadataResponseBroker().setNodeId(node).setHost("127.0.0.1").setPort(port));
    return response;
  }
}
