// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.filterchain;

import static dev.sluice.proxy.runtime.filterchain.InlineCodecTest.partition;
import static dev.sluice.proxy.runtime.filterchain.InlineCodecTest.produce;
import static dev.sluice.proxy.runtime.filterchain.InlineCodecTest.records;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.filter.api.ApiSelector;
import dev.sluice.proxy.filter.api.FilterContext;
import dev.sluice.proxy.filter.api.RequestFilterResult;
import dev.sluice.proxy.filter.api.ResponseFilterResult;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.lifecycle.VirtualClusterState;
import dev.sluice.proxy.protocol.DecodedRequest;
import dev.sluice.proxy.protocol.MalformedFrameException;
import dev.sluice.proxy.runtime.ConfigOverrides;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ProxyTlsFixture;
import dev.sluice.proxy.runtime.ScriptedFilter;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestLimits;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.connection.ConnectionChannels;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiPredicate;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("integration")
class InlineFilterTest {

  private static final int VERSION = 12;
  private static final int RECORD_BYTES = 100_000;
  private static final ApiSelector SELECTOR =
      ApiSelector.NONE
          .withRequests(ApiKeys.PRODUCE)
          .withResponses(ApiKeys.PRODUCE)
          .withResponses(ApiKeys.FETCH);

  private final Queue<byte[]> received = new ConcurrentLinkedQueue<>();
  private final AtomicInteger executorCalls = new AtomicInteger();

  @Test
  void shouldNotCopyRecordsOfProduceRequestOrFetchResponse() throws Exception {
    try (var broker = new StubBroker(this::serve);
        var proxy = ProxyFixture.serving(broker, appending(1), appending(2));
        var client = proxy.connect()) {
      client.write(request(0, 1, 0, 0)).readFrame();
      var tracker = new CopyTracker();
      var connection = proxy.onlyConnection();
      connection
          .eventLoop()
          .submit(
              () -> {
                ConnectionChannels.client(connection).pipeline().addFirst(tracker);
                ConnectionChannels.broker(connection).pipeline().addFirst(tracker);
              })
          .get();

      assertProducesAndFetches(client);

      connection.eventLoop().submit(tracker::release).get();
      assertThat(tracker.sharedBytes).hasValueGreaterThan(2 * RECORD_BYTES - 4096);
      assertThat(executorCalls).hasValue(0);
    }
  }

  @Test
  @Tag("tls")
  void shouldFilterInlineWithTls(@TempDir Path directory) throws Exception {
    var tls = new ProxyTlsFixture(directory);
    try (var broker =
        new StubBroker(
            tls.listen(tls.issue("broker")), this::serve, StubBroker::advertiseNothing)) {
      var config =
          ConfigOverrides.withUpstream(
              ProxyFixture.clusterConfig(
                  ProxyFixture.NAME,
                  broker.endpoint(),
                  FreePorts.allocateRange(ProxyFixture.NODES + 1)),
              List.of(broker.endpoint()),
              Optional.of(tls.clientConfig()));
      var gateway =
          config.gateways().getFirst().withTls(Optional.of(tls.serverConfig(tls.issue("gateway"))));
      config = ConfigOverrides.withGateways(config, List.of(gateway));
      try (var proxy =
          ProxyFixture.start(
              TestLimits.NETWORK,
              VirtualClusterFailurePolicy.DEFAULT,
              List.of(ScriptedFilter.addTo(config, appending(1), appending(2))))) {
        proxy.awaitServing(ProxyFixture.NAME);
        try (var client = new TestSocket(tls.connect(proxy.bootstrap()))) {
          assertProducesAndFetches(client);
          assertThat(executorCalls).hasValue(0);

          // Requests that end before, at and after the boundaries of TLS records and reads.
          var sizes = List.of(1, 16_300, 16_384, 1, 70_000, 1 << 20, 3 << 20, 1);
          received.clear();
          for (int id = 0; id < sizes.size(); id++) {
            client.write(request(id, 1, 0, sizes.get(id)));
          }
          for (int id = 0; id < sizes.size(); id++) {
            assertThat(client.readFrame()).isEqualTo(produceResponse(id, 21));
            assertThat(received.poll()).isEqualTo(request(id, 1, 12, sizes.get(id)));
          }
        }
      }
    }
  }

  @Test
  void shouldUseExecutorForAllFiltersIfOneIsNotInline() throws Exception {
    var ordinary =
        new ScriptedFilter(SELECTOR)
            .onRequest(
                (_, body) -> {
                  assertThat(partition(body).records()).isInstanceOf(MemoryRecords.class);
                  return RequestFilterResult.forward(body);
                });
    try (var broker = new StubBroker(this::serve);
        var proxy = ProxyFixture.serving(broker, appending(1), ordinary, appending(2));
        var client = proxy.connect()) {
      assertProducesAndFetches(client);

      assertThat(executorCalls).hasValue(6);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"declines", "throws", "sends", "submits"})
  void shouldDiscardInlineChangesAndStartOverWhenFilter(String behavior) throws Exception {
    BiPredicate<FilterContext, ApiMessage> attempt =
        (context, _) ->
            switch (behavior) {
              case "declines" -> false;
              case "throws" -> throw new IllegalStateException();
              case "sends" ->
                  !context
                      .upstream()
                      .send(new HeartbeatRequestData(), (short) 4)
                      .toCompletableFuture()
                      .isCompletedExceptionally();
              default ->
                  !context
                      .executor()
                      .submit(1, () -> 1)
                      .toCompletableFuture()
                      .isCompletedExceptionally();
            };
    var middle = new ScriptedFilter(SELECTOR).inline(attempt, attempt);
    try (var broker = new StubBroker(this::serve);
        var proxy = ProxyFixture.serving(broker, appending(1), middle, appending(2));
        var client = proxy.connect()) {
      assertProducesAndFetches(client);

      assertThat(executorCalls).hasValue(6);
    }
  }

  @Test
  void shouldKeepOrderAndAttachmentsOfInlineExecutorAndUnfilteredMessages() throws Exception {
    var filter =
        appending(1)
            .inline(
                (context, body) ->
                    context.header().correlationId() % 3 != 0 && append(context, body, 1),
                (context, body) ->
                    context.header().correlationId() % 5 != 0 && append(context, body, 1));
    var sent = new ArrayList<byte[]>();
    var expected = new ArrayList<byte[]>();
    for (int id = 0; id < 100; id++) {
      int acks = id % 7 == 0 ? 0 : 1;
      sent.add(id % 4 == 0 ? KafkaFrames.heartbeat(id) : request(id, acks, 0, 50 * id));
      expected.add(id % 4 == 0 ? KafkaFrames.heartbeat(id) : request(id, acks, 1, 50 * id));
    }
    try (var broker = new StubBroker(this::serve);
        var proxy = ProxyFixture.serving(broker, filter);
        var client = proxy.connect().write(KafkaFrames.concat(sent.toArray(byte[][]::new)))) {
      for (int id = 0; id < 100; id++) {
        if (id % 4 == 0) {
          assertThat(client.readFrame()).isEqualTo(KafkaFrames.echoResponse(sent.get(id)));
        } else if (id % 7 != 0) {
          assertThat(client.readFrame()).isEqualTo(produceResponse(id, 1));
        }
      }
      assertThat(received).containsExactlyElementsOf(expected);
    }
  }

  @Test
  void shouldLeaveEventLoopDuringDeepPipelineAndForwardEverythingAfterClientCloses()
      throws Exception {
    int count = 3000;
    var frames = IntStream.range(0, count).mapToObj(id -> request(id, 0, 0, 1));
    try (var broker = new StubBroker(this::serve);
        var proxy = ProxyFixture.serving(broker, appending(1))) {
      proxy.connect().write(KafkaFrames.concat(frames.toArray(byte[][]::new))).close();

      await().until(() -> received.size() == count);
      assertThat(received.stream().map(KafkaFrames::correlationIdOfRequest).toList()).isSorted();
      assertThat(executorCalls).hasValueBetween(1, count / 10);
    }
  }

  @Test
  void shouldFilterRequestThatIsPartlyReadWhenDrainStarts() throws Exception {
    var request = request(1, 1, 0, RECORD_BYTES);
    try (var broker = new StubBroker(this::serve);
        var proxy = ProxyFixture.serving(broker, appending(1));
        var client = proxy.connect().write(request, 0, RECORD_BYTES / 2)) {
      await().until(() -> proxy.metricValue("sluice.memory.used") > RECORD_BYTES);
      var _ = proxy.proxy().drain(ProxyFixture.NAME);
      proxy.awaitState(ProxyFixture.NAME, VirtualClusterState.Draining.class);

      var response = client.write(request, RECORD_BYTES / 2, request.length).readFrame();

      assertThat(KafkaFrames.correlationIdOfResponse(response)).isEqualTo(1);
      assertThat(received).containsExactly(request(1, 1, 1, RECORD_BYTES));
    }
  }

  @Test
  void shouldNotForwardUnparseableRequest() throws Exception {
    var valid = request(1, 1, 0, 10);
    var truncated = Arrays.copyOf(valid, valid.length - 1);
    ByteBuffer.wrap(truncated).putInt(truncated.length - Integer.BYTES);
    try (var broker = new StubBroker(this::serve);
        var proxy = ProxyFixture.serving(broker, appending(1));
        var client = proxy.connect().write(truncated)) {
      assertThat(client.tryReadFrame()).isEmpty();
      client.disconnect();

      proxy.awaitDisconnect(DisconnectCause.BAD_REQUEST);
      assertThat(received).isEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {RECORD_BYTES, 3 << 20})
  void shouldKeepRecordsIntactForFilterThatTimesOutAfterDeclining(int bytes) throws Exception {
    var kept = new CompletableFuture<ApiMessage>();
    var filter =
        new ScriptedFilter(SELECTOR)
            .timeout(Duration.ofMillis(50))
            .inline((context, _) -> context.header().correlationId() > 0, (_, _) -> true)
            .onRequest(
                (_, body) -> {
                  kept.complete(body);
                  return new CompletableFuture<>();
                });
    try (var broker = new StubBroker(this::serve);
        var proxy = ProxyFixture.serving(broker, filter);
        var late = proxy.connect().write(request(0, 1, 0, bytes));
        var other = proxy.connect()) {
      assertThat(late.tryReadFrame()).isEmpty();
      other.write(request(1, 1, 0, bytes + 1)).readFrame();

      assertThat(partition(kept.get()).records()).isEqualTo(records(0, bytes));
    }
  }

  /** The fixture fails if a buffer or a reservation remains. */
  @Test
  void shouldReleasePartialFramesAndMalformedResponse() throws Exception {
    var malformed = fetchResponse(2, 0);
    Arrays.fill(malformed, 20, 40, (byte) 0x7f);
    for (var response : List.of(Arrays.copyOf(fetchResponse(2, 0), RECORD_BYTES / 2), malformed)) {
      try (var broker =
              new StubBroker(
                  peer -> {
                    peer.readFrame();
                    peer.write(response);
                  });
          var proxy = ProxyFixture.serving(broker, appending(1))) {
        try (var client = proxy.connect().write(fetchRequest())) {
          assertThat(client.tryReadFrame()).isEmpty();
        }
        try (var client =
            proxy.connect().write(request(1, 1, 0, RECORD_BYTES), 0, RECORD_BYTES / 2)) {
          await().until(() -> proxy.metricValue("sluice.memory.used") > RECORD_BYTES);
          client.reset();
        }
        proxy.awaitNoConnections();
      }
    }
  }

  /** Expects filters that append 1 and then 2. */
  private void assertProducesAndFetches(TestSocket client) throws IOException {
    assertThat(client.write(request(1, 1, 0, RECORD_BYTES)).readFrame())
        .isEqualTo(produceResponse(1, 21));
    assertThat(received).contains(request(1, 1, 12, RECORD_BYTES));
    assertThat(client.write(fetchRequest()).readFrame()).isEqualTo(fetchResponse(2, 21));
  }

  /** Returns a filter that appends a digit to a number in each message. */
  private ScriptedFilter appending(int digit) {
    return new ScriptedFilter(SELECTOR)
        .inline(
            (context, body) -> append(context, body, digit),
            (context, body) -> append(context, body, digit))
        .onRequest(
            (context, body) -> {
              executorCalls.incrementAndGet();
              append(context, body, digit);
              return RequestFilterResult.forward(body);
            })
        .onResponse(
            (context, body) -> {
              executorCalls.incrementAndGet();
              append(context, body, digit);
              return ResponseFilterResult.forward(body);
            });
  }

  private static boolean append(FilterContext context, ApiMessage message, int digit) {
    switch (message) {
      case ProduceRequestData request -> {
        context.attach(digit);
        request.setTimeoutMs(10 * request.timeoutMs() + digit);
      }
      case ProduceResponseData response -> {
        assertThat(context.attachment(Integer.class)).isEqualTo(digit);
        response.setThrottleTimeMs(10 * response.throttleTimeMs() + digit);
      }
      case FetchResponseData response ->
          response.setThrottleTimeMs(10 * response.throttleTimeMs() + digit);
      default -> throw new AssertionError(message);
    }
    return true;
  }

  private void serve(TestSocket peer) throws IOException {
    for (var next = peer.tryReadFrame(); next.isPresent(); next = peer.tryReadFrame()) {
      var frame = next.get();
      received.add(frame);
      int id = KafkaFrames.correlationIdOfRequest(frame);
      switch (ApiKeys.forId(ByteBuffer.wrap(frame).getShort(Integer.BYTES))) {
        case PRODUCE -> {
          if (acks(frame) != 0) {
            peer.write(produceResponse(id, 0));
          }
        }
        case FETCH -> peer.write(fetchResponse(id, 0));
        default -> peer.write(KafkaFrames.echoResponse(frame));
      }
    }
  }

  private static short acks(byte[] frame) throws IOException {
    try {
      return ((ProduceRequestData) DecodedRequest.decode(Unpooled.wrappedBuffer(frame)).body())
          .acks();
    } catch (MalformedFrameException e) {
      throw new IOException(e);
    }
  }

  private static byte[] request(int id, int acks, int timeoutMs, int recordBytes) {
    return KafkaFrames.request(
        ApiKeys.PRODUCE,
        VERSION,
        id,
        produce(1, 1, recordBytes).setAcks((short) acks).setTimeoutMs(timeoutMs));
  }

  private static byte[] produceResponse(int id, int throttleTimeMs) {
    return KafkaFrames.response(
        ApiKeys.PRODUCE, VERSION, id, new ProduceResponseData().setThrottleTimeMs(throttleTimeMs));
  }

  private static byte[] fetchRequest() {
    return KafkaFrames.request(ApiKeys.FETCH, VERSION, 2, new FetchRequestData());
  }

  private static byte[] fetchResponse(int id, int throttleTimeMs) {
    var partition = new FetchResponseData.PartitionData().setRecords(records(1, RECORD_BYTES));
    var topic =
        new FetchResponseData.FetchableTopicResponse()
            .setTopic("t")
            .setPartitions(List.of(partition));
    return KafkaFrames.response(
        ApiKeys.FETCH,
        VERSION,
        id,
        new FetchResponseData().setThrottleTimeMs(throttleTimeMs).setResponses(List.of(topic)));
  }

  /** Counts the bytes that are written from the very memory into which they were read. */
  @ChannelHandler.Sharable
  private static final class CopyTracker extends ChannelDuplexHandler {
    private final List<ByteBuf> reads = new ArrayList<>();
    private final AtomicInteger sharedBytes = new AtomicInteger();

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
      reads.add(((ByteBuf) message).retain()); // Keeps the memory from being reused for a copy.
      ctx.fireChannelRead(message);
    }

    @Override
    public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
      for (var part : ((ByteBuf) message).nioBuffers()) {
        long address = MemorySegment.ofBuffer(part).address();
        if (reads.stream().anyMatch(read -> contains(read, address))) {
          sharedBytes.addAndGet(part.remaining());
        }
      }
      ctx.write(message, promise);
    }

    private static boolean contains(ByteBuf read, long address) {
      long start = MemorySegment.ofBuffer(read.nioBuffer(0, read.capacity())).address();
      return address >= start && address < start + read.capacity();
    }

    void release() {
      reads.forEach(ByteBuf::release);
    }
  }
}
