// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.filterchain;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.proxy.filter.api.RecordsView;
import dev.sluice.proxy.runtime.KafkaFrames;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class InlineCodecTest {

  private static final short VERSION = 9;
  private static final short HEADER_VERSION = 2;

  @ParameterizedTest
  @EnumSource(names = {"PRODUCE", "FETCH", "SHARE_FETCH"})
  void shouldReproduceEveryVersionSplitAtAnyByte(ApiKeys api) {
    for (short version = api.oldestVersion(); version <= api.latestVersion(); version++) {
      assertReproduced(
          KafkaFrames.request(api, version, 1, request(api)),
          RequestHeaderData::new,
          api.requestHeaderVersion(version),
          api.messageType::newRequest,
          version);
      assertReproduced(
          KafkaFrames.response(api, version, 1, response(api)),
          ResponseHeaderData::new,
          api.responseHeaderVersion(version),
          api.messageType::newResponse,
          version);
    }
  }

  private static void assertReproduced(
      byte[] bytes,
      Supplier<Message> newHeader,
      short headerVersion,
      Supplier<ApiMessage> newBody,
      short version) {
    for (int split = 0; split < bytes.length; split++) {
      var source = Unpooled.directBuffer().writeBytes(bytes);
      var frame = Unpooled.wrappedBuffer(source.readRetainedSlice(split), source.retainedSlice());
      try (var codec = new InlineCodec(frame, new InlineBudget())) {
        var header = newHeader.get();
        var body = newBody.get();
        codec.decode(header, headerVersion, body, version);
        var encoded =
            codec.encode(header, headerVersion, body, version, UnpooledByteBufAllocator.DEFAULT);
        assertThat(ByteBufUtil.getBytes(encoded)).as("version %d", version).isEqualTo(bytes);
        encoded.release();
      }
      frame.release();
      assertThat(source.release()).as("no reference remains").isTrue();
    }
  }

  @Test
  void shouldRejectTruncatedFramesAndTrailingBytes() {
    var bytes = frameOf(produce(2, 2, 5));
    for (int length = Integer.BYTES; length <= bytes.length + 1; length++) {
      var changed = Arrays.copyOf(bytes, length);
      if (length != bytes.length) {
        assertThatThrownBy(() -> filter(changed, _ -> {})).isInstanceOf(RuntimeException.class);
      }
    }
  }

  @Test
  void shouldStopAtBudgetButNotChargeForRecordBytes() {
    filter(frameOf(produce(31, 8, 4096)), _ -> {});
    filter(frameOf(produce(1, 400, 1)), _ -> {});

    var manyTags = new ProduceRequestData();
    IntStream.range(0, 2000)
        .forEach(tag -> manyTags.unknownTaggedFields().add(new RawTaggedField(tag, new byte[0])));
    var largeTag = new ProduceRequestData();
    largeTag.unknownTaggedFields().add(new RawTaggedField(0, new byte[1 << 20]));
    var hashedTopics = produce(32, 0, 0);
    var tooManyComponents = produce(1, 600, 1);
    for (var request :
        List.of(produce(1, 2000, 0), manyTags, largeTag, hashedTopics, tooManyComponents)) {
      assertThatThrownBy(() -> filter(frameOf(request), _ -> {}))
          .isInstanceOf(InlineBudget.ExceededException.class);
    }
  }

  @Test
  void shouldFailIfFilterReadsBeyondBudgetAndIgnoresTheException() {
    var bytes = frameOf(produce(1, 1, 1 << 20));
    Consumer<ProduceRequestData> readAll =
        body ->
            assertThatThrownBy(view(body).open()::readAllBytes)
                .isInstanceOf(InlineBudget.ExceededException.class);

    assertThatThrownBy(() -> filter(bytes, readAll))
        .isInstanceOf(InlineBudget.ExceededException.class);
  }

  @Test
  void shouldNotReadRecordsOnAnotherThreadOrAfterTheCall() {
    var bytes = frameOf(produce(1, 1, 5));
    var kept =
        view(
            filter(
                bytes,
                body -> {
                  assertThat(view(body).open()).hasBinaryContent(new byte[] {0, 1, 2, 3, 4});
                  CompletableFuture.runAsync(() -> assertUnreadable(view(body))).join();
                }));

    assertUnreadable(kept);
    assertThatThrownBy(() -> filter(bytes, body -> partition(body).setRecords(kept)))
        .isInstanceOf(IllegalStateException.class);
  }

  private static void assertUnreadable(RecordsView records) {
    assertThatThrownBy(() -> records.open().read()).isInstanceOf(IllegalStateException.class);
    assertThatThrownBy(() -> records.open().read(new byte[1]))
        .isInstanceOf(IllegalStateException.class);
  }

  /** Decodes, filters and encodes a Produce request, and checks that no reference leaks. */
  private static ProduceRequestData filter(byte[] bytes, Consumer<ProduceRequestData> filter) {
    ByteBuf frame = Unpooled.directBuffer().writeBytes(bytes);
    var allocator = new UnpooledByteBufAllocator(true);
    try (var codec = new InlineCodec(frame, new InlineBudget())) {
      var header = new RequestHeaderData();
      var body = new ProduceRequestData();
      codec.decode(header, HEADER_VERSION, body, VERSION);
      filter.accept(body);
      codec.encode(header, HEADER_VERSION, body, VERSION, allocator).release();
      return body;
    } finally {
      assertThat(frame.release()).isTrue();
      assertThat(allocator.metric().usedDirectMemory()).isZero();
    }
  }

  private static byte[] frameOf(ProduceRequestData request) {
    return KafkaFrames.request(ApiKeys.PRODUCE, VERSION, 1, request);
  }

  static PartitionProduceData partition(ApiMessage request) {
    return ((ProduceRequestData) request).topicData().iterator().next().partitionData().getFirst();
  }

  private static RecordsView view(ProduceRequestData request) {
    return (RecordsView) partition(request).records();
  }

  static ProduceRequestData produce(int topics, int partitions, int recordBytes) {
    var request = new ProduceRequestData().setAcks((short) 1);
    for (int i = 0; i < topics; i++) {
      var topic = new TopicProduceData().setName("t" + i).setTopicId(Uuid.ONE_UUID);
      for (int index = 0; index < partitions; index++) {
        topic
            .partitionData()
            .add(
                new PartitionProduceData()
                    .setIndex(index)
                    .setRecords(records(i + index, recordBytes)));
      }
      request.topicData().add(topic);
    }
    return request;
  }

  static MemoryRecords records(int firstByte, int bytes) {
    var buffer = ByteBuffer.allocate(bytes);
    IntStream.range(0, bytes).forEach(i -> buffer.put(i, (byte) (firstByte + i + (i >> 8))));
    return MemoryRecords.readableRecords(buffer);
  }

  private static ApiMessage request(ApiKeys api) {
    return switch (api) {
      case PRODUCE -> {
        var request = produce(2, 3, 5);
        partition(request).setRecords(null);
        yield request;
      }
      case FETCH ->
          new FetchRequestData()
              .setTopics(
                  List.of(
                      new FetchRequestData.FetchTopic()
                          .setTopic("t")
                          .setPartitions(
                              List.of(new FetchRequestData.FetchPartition().setFetchOffset(-2)))));
      default -> {
        var request = new ShareFetchRequestData().setGroupId("g");
        request.topics().add(new ShareFetchRequestData.FetchTopic().setTopicId(Uuid.ONE_UUID));
        yield request;
      }
    };
  }

  private static ApiMessage response(ApiKeys api) {
    var records = List.of(records(1, 3), MemoryRecords.EMPTY, records(2, 130));
    return switch (api) {
      case PRODUCE -> {
        var response = new ProduceResponseData().setThrottleTimeMs(7);
        response.responses().add(new ProduceResponseData.TopicProduceResponse().setName("t"));
        yield response;
      }
      case FETCH -> {
        var topic = new FetchResponseData.FetchableTopicResponse().setTopic("t");
        records.forEach(
            batch ->
                topic.partitions().add(new FetchResponseData.PartitionData().setRecords(batch)));
        yield new FetchResponseData().setResponses(List.of(topic));
      }
      default -> {
        var topic = new ShareFetchResponseData.ShareFetchableTopicResponse();
        records.forEach(
            batch ->
                topic
                    .partitions()
                    .add(new ShareFetchResponseData.PartitionData().setRecords(batch)));
        var response = new ShareFetchResponseData();
        response.responses().add(topic);
        yield response;
      }
    };
  }
}
