// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestSocket;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that frames arrive intact and in order, however the network splits them. */
class FrameForwardingTest {

  private static final int METADATA_VERSION = 12;
  private static final long PAUSE_NANOS = 500_000;

  @Test
  void shouldForwardPipelinedRequestsSplitAtAnyByte() throws IOException {
    var requests =
        KafkaFrames.concat(
            KafkaFrames.heartbeat(1),
            KafkaFrames.produce(2, 0, 30),
            KafkaFrames.produce(3, 1, 3),
            metadata(4));
    try (var broker = new StubBroker(client -> echoBytes(client, requests.length));
        var proxy = ProxyFixture.serving(broker)) {
      for (int splitIndex = 1; splitIndex < requests.length; splitIndex++) {
        try (var client = proxy.connect()) {
          client.write(requests, 0, splitIndex);
          LockSupport.parkNanos(PAUSE_NANOS); // Makes the second chunk a separate read.
          client.write(requests, splitIndex, requests.length);
          client.halfClose();
          assertThat(client.readToEnd())
              .as("split at %d", splitIndex)
              .isEqualTo(wrapInResponse(requests));
        }
      }
    }
  }

  private static void echoBytes(TestSocket client, int bytes) throws IOException {
    client.write(wrapInResponse(client.read(bytes)));
  }

  /** Returns a response to the first request that contains the bytes of all requests. */
  private static byte[] wrapInResponse(byte[] requests) {
    return KafkaFrames.concat(
        java.nio.ByteBuffer.allocate(8).putInt(4 + requests.length).putInt(1).array(), requests);
  }

  @Test
  void shouldForwardPipelinedResponsesSplitAtAnyByte() throws Exception {
    var requests =
        KafkaFrames.concat(
            KafkaFrames.heartbeat(1),
            metadata(2),
            KafkaFrames.produce(3, -1, 0),
            KafkaFrames.heartbeat(4));
    var brokers = KafkaFrames.response(ApiKeys.METADATA, METADATA_VERSION, 2, noBrokers());
    var responses =
        KafkaFrames.concat(
            KafkaFrames.opaqueResponse(1, 0),
            brokers,
            KafkaFrames.opaqueResponse(3, 20),
            KafkaFrames.opaqueResponse(4, 1));
    var splitIndex = new java.util.concurrent.atomic.AtomicInteger();
    try (var broker =
            new StubBroker(
                client -> {
                  client.read(requests.length);
                  client.write(responses, 0, splitIndex.get());
                  if (splitIndex.get() % 4 == 0) {
                    LockSupport.parkNanos(PAUSE_NANOS); // Makes the second chunk a separate read.
                  }
                  client.write(responses, splitIndex.get(), responses.length);
                  client.readToEnd();
                });
        var proxy = ProxyFixture.serving(broker)) {
      for (splitIndex.set(0); splitIndex.get() < responses.length; splitIndex.incrementAndGet()) {
        try (var client = proxy.connect()) {
          client.write(requests);
          assertThat(client.read(responses.length))
              .as("split at %s", splitIndex)
              .isEqualTo(responses);
        }
      }
    }
  }

  @Test
  void shouldForwardRandomlyChunkedFramesInOrder() throws Exception {
    long seed = System.nanoTime();
    System.out.println("seed " + seed);
    try (var broker = new StubBroker(client -> echoInChunks(client, new Random(seed + 1)));
        var proxy = ProxyFixture.serving(broker)) {
      for (int round = 0; round < 30; round++) {
        exchangeRandomFrames(proxy, new Random(seed + round));
      }
    }
  }

  private static void exchangeRandomFrames(ProxyFixture proxy, Random random) throws Exception {
    var expected = new ArrayList<byte[]>();
    var requestBytes = new java.io.ByteArrayOutputStream();
    for (int i = 0; i < 200; i++) {
      switch (random.nextInt(6)) {
        case 0 -> requestBytes.writeBytes(KafkaFrames.produce(i, 0, random.nextInt(3000)));
        case 1 -> {
          requestBytes.writeBytes(KafkaFrames.futureApiVersions(i));
          expected.add(unsupportedVersionResponse(i));
        }
        default -> {
          var request =
              KafkaFrames.heartbeat(i, random.nextInt(random.nextInt(20) == 0 ? 30_000 : 50));
          requestBytes.writeBytes(request);
          expected.add(KafkaFrames.echoResponse(request));
        }
      }
    }
    try (var client = proxy.connect()) {
      var writer =
          Thread.ofVirtual().start(() -> writeInChunks(client, requestBytes.toByteArray(), random));
      for (var frame : expected) {
        assertThat(client.readFrame()).isEqualTo(frame);
      }
      writer.join();
    }
  }

  static byte[] unsupportedVersionResponse(int correlationId) {
    var response = new ApiVersionsResponseData().setErrorCode(Errors.UNSUPPORTED_VERSION.code());
    response
        .apiKeys()
        .add(
            new ApiVersionsResponseData.ApiVersion()
                .setApiKey(ApiKeys.API_VERSIONS.id)
                .setMinVersion(ApiKeys.API_VERSIONS.oldestVersion())
                .setMaxVersion(ApiKeys.API_VERSIONS.latestVersion(false)));
    return KafkaFrames.response(ApiKeys.API_VERSIONS, 0, correlationId, response);
  }

  private static void writeInChunks(TestSocket peer, byte[] bytes, Random random) {
    try {
      int offset = 0;
      while (offset < bytes.length) {
        int to =
            Math.min(bytes.length, offset + 1 + random.nextInt(random.nextBoolean() ? 20 : 5000));
        peer.write(bytes, offset, to);
        offset = to;
      }
    } catch (IOException e) {
      throw new java.io.UncheckedIOException(e);
    }
  }

  private static void echoInChunks(TestSocket client, Random random) throws IOException {
    for (var frame = client.tryReadFrame(); frame.isPresent(); frame = client.tryReadFrame()) {
      boolean isAcksZero = frame.get()[5] == ApiKeys.PRODUCE.id;
      if (!isAcksZero) {
        writeInChunks(client, KafkaFrames.echoResponse(frame.get()), random);
      }
    }
  }

  @Test
  void shouldRespondToUnsupportedApiVersionsInRequestOrder() throws IOException {
    var release = new java.util.concurrent.CountDownLatch(1);
    try (var broker =
            new StubBroker(
                client -> {
                  var first = client.readFrame();
                  var second = client.readFrame();
                  release.await();
                  client
                      .write(KafkaFrames.echoResponse(first))
                      .write(KafkaFrames.echoResponse(second));
                  client.readToEnd();
                });
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      client.write(
          KafkaFrames.concat(
              KafkaFrames.futureApiVersions(1),
              KafkaFrames.heartbeat(2),
              KafkaFrames.futureApiVersions(3),
              KafkaFrames.futureApiVersions(4),
              KafkaFrames.heartbeat(5),
              KafkaFrames.futureApiVersions(6)));
      assertThat(client.readFrame()).isEqualTo(unsupportedVersionResponse(1));
      release.countDown();
      assertThat(
              List.of(
                  readCorrelationId(client),
                  readCorrelationId(client),
                  readCorrelationId(client),
                  readCorrelationId(client),
                  readCorrelationId(client)))
          .containsExactly(2, 3, 4, 5, 6);
    }
  }

  private static int readCorrelationId(TestSocket client) throws IOException {
    return KafkaFrames.correlationIdOfResponse(client.readFrame());
  }

  @Test
  void shouldReplaceBrokerAddressesWithGatewayPorts() throws IOException {
    var original = new MetadataResponseData();
    original.brokers().add(broker(1, "kafka-1.internal", 9092));
    original.brokers().add(broker(77, "kafka-77.internal", 9092));
    try (var broker =
            new StubBroker(
                client -> {
                  client.readFrame();
                  client.write(
                      KafkaFrames.response(ApiKeys.METADATA, METADATA_VERSION, 1, original));
                  client.readToEnd();
                });
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      client.write(metadata(1));
      var rewritten =
          new MetadataResponseData(
              KafkaFrames.responseBody(ApiKeys.METADATA, METADATA_VERSION, client.readFrame()),
              (short) METADATA_VERSION);
      assertThat(rewritten.brokers())
          .singleElement()
          .satisfies(
              node -> {
                assertThat(node.host()).isEqualTo(proxy.node(1).host());
                assertThat(node.port()).isEqualTo(proxy.node(1).port());
              });
    }
  }

  private static MetadataResponseBroker broker(int node, String host, int port) {
    return new MetadataResponseBroker().setNodeId(node).setHost(host).setPort(port);
  }

  static byte[] metadata(int correlationId) {
    return KafkaFrames.request(
        ApiKeys.METADATA, METADATA_VERSION, correlationId, new MetadataRequestData());
  }

  private static MetadataResponseData noBrokers() {
    return new MetadataResponseData().setClusterId("some-cluster").setControllerId(-1);
  }

  @Test
  @Tag("integration")
  void shouldKeepOrderOfRequestsSentBeforeBrokerConnects() throws Exception {
    var requests = new ArrayList<byte[]>();
    for (int i = 0; i < 2000; i++) {
      requests.add(KafkaFrames.heartbeat(i, 200));
    }
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.connectingTo(broker, ProxyFixture.Options.DEFAULT);
        var client = proxy.connect()) {
      var requestBytes = KafkaFrames.concat(requests.toArray(byte[][]::new));
      int earlyBytes = 20_000;
      client.write(requestBytes, 0, earlyBytes);
      var rest = Arrays.copyOfRange(requestBytes, earlyBytes, requestBytes.length);
      var writer = Thread.ofVirtual().start(() -> writeInChunks(client, rest, new Random(1)));
      proxy.awaitPendingTasks();
      broker.releaseProbes();
      for (var request : requests) {
        assertThat(Arrays.equals(client.readFrame(), KafkaFrames.echoResponse(request))).isTrue();
      }
      writer.join();
    }
  }
}
