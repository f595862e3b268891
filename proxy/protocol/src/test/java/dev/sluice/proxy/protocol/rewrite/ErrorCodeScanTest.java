// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol.rewrite;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.proxy.protocol.ApiRegistry;
import dev.sluice.proxy.protocol.ReferenceCodec;
import dev.sluice.proxy.protocol.scan.ErrorCodeScanner;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.BatchIndexAndErrorMessage;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.ProduceResponseData.TopicProduceResponse;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Compares the reported error codes with those that were put into random responses. */
class ErrorCodeScanTest {

  private static final int PARTITIONS = 40;
  private static final List<Integer> CHUNK_SIZES = List.of(1, 7, 100, 1_000, Integer.MAX_VALUE);

  private final SplittableRandom random = new SplittableRandom(1);
  private final List<Short> expected = new ArrayList<>();
  private final List<Short> reported = new ArrayList<>();

  static Stream<Arguments> versions() {
    return Stream.of(ApiKeys.PRODUCE, ApiKeys.FETCH)
        .flatMap(
            key ->
                IntStream.rangeClosed(0, ApiRegistry.maxVersion(key.id))
                    .mapToObj(version -> Arguments.of(key, (short) version)));
  }

  @ParameterizedTest
  @MethodSource("versions")
  void shouldReportEachErrorOnceWhereverChunksEnd(ApiKeys key, short version) throws Exception {
    ByteBuf frame;
    if (!ApiRegistry.isDecodable(key.id, version)) {
      frame = removedVersion(key, version);
    } else {
      var message = key == ApiKeys.PRODUCE ? produce(version) : fetch(version);
      frame = ReferenceCodec.response(key, version, message);
    }

    for (int chunkSize : CHUNK_SIZES) {
      reported.clear();
      scan(key, version, frame, chunkSize);
      assertThat(reported).as("chunks of %d bytes", chunkSize).isNotEmpty().isEqualTo(expected);
    }
  }

  @Test
  void shouldIgnoreRestOfMalformedResponse() throws Exception {
    var frame = Unpooled.buffer().writeZero(8).writeInt(Integer.MAX_VALUE).writeLong(-1);

    scan(ApiKeys.PRODUCE, (short) 7, frame, 3);

    assertThat(reported).isEmpty();
  }

  private void scan(ApiKeys key, short version, ByteBuf frame, int chunkSize) throws Exception {
    var scanner = new ErrorCodeScanner(reported::add);
    var rewriter =
        new NodeEndpointsRewriter(
            _ -> null, (_, _, _, _) -> {}, reported::add, UnpooledByteBufAllocator.DEFAULT);
    boolean hasEndpoints = !ErrorCodeScanner.scans(key.id, version);
    frame.readerIndex(4);
    scanner.start(key.id, version, frame.readableBytes());
    if (hasEndpoints) {
      rewriter.start(key.id, version, frame.readableBytes(), true);
    }
    while (frame.isReadable()) {
      // A slice fails any read beyond the chunk.
      var chunk = frame.readSlice(Math.min(chunkSize, frame.readableBytes()));
      scanner.feed(chunk, 0, chunk.writerIndex());
      if (hasEndpoints) {
        rewriter.feed(chunk, 0, chunk.writerIndex());
      }
    }
  }

  private ApiMessage produce(short version) {
    var response = new ProduceResponseData();
    for (var name : List.of("a", "b")) {
      var topic = new TopicProduceResponse().setName(name).setTopicId(Uuid.randomUuid());
      for (int i = 0; i < PARTITIONS; i++) {
        var partition =
            new PartitionProduceResponse().setIndex(i).setErrorCode(nextError()).setBaseOffset(-1);
        if (version >= 8 && isRare()) {
          partition.setErrorMessage("x".repeat(random.nextInt(300)));
        }
        if (version >= 8 && isRare()) {
          partition.recordErrors().add(new BatchIndexAndErrorMessage().setBatchIndex(-1));
        }
        if (version >= 9 && isRare()) {
          partition.unknownTaggedFields().add(new RawTaggedField(50, randomBytes()));
        }
        topic.partitionResponses().add(partition);
      }
      response.responses().add(topic);
    }
    return response;
  }

  private ApiMessage fetch(short version) {
    var response = new FetchResponseData();
    if (version >= 7) {
      response.setErrorCode(Errors.FETCH_SESSION_ID_NOT_FOUND.code());
      expected.add(response.errorCode());
    }
    for (var name : List.of("a", "b")) {
      var topic = new FetchableTopicResponse().setTopic(name).setTopicId(Uuid.randomUuid());
      for (int i = 0; i < PARTITIONS; i++) {
        var partition =
            new PartitionData().setPartitionIndex(i).setErrorCode(nextError()).setHighWatermark(-1);
        partition.setRecords(
            isRare() ? null : MemoryRecords.readableRecords(ByteBuffer.wrap(randomBytes())));
        if (isRare()) {
          partition.setAbortedTransactions(List.of(new AbortedTransaction().setProducerId(-1)));
        } else if (random.nextBoolean()) {
          partition.setAbortedTransactions(null);
        }
        if (version >= 12 && isRare()) {
          partition.currentLeader().setLeaderId(3);
        }
        topic.partitions().add(partition);
      }
      response.responses().add(topic);
    }
    return response;
  }

  /** Writes the bytes by hand, because Kafka's classes no longer know these versions. */
  private ByteBuf removedVersion(ApiKeys key, short version) {
    var frame = Unpooled.buffer().writeZero(8);
    if (key == ApiKeys.FETCH && version >= 1) {
      frame.writeInt(0); // throttle_time_ms
    }
    frame.writeInt(1).writeShort(1).writeByte('a').writeInt(PARTITIONS);
    for (int i = 0; i < PARTITIONS; i++) {
      frame.writeInt(i).writeShort(nextError()).writeLong(-1);
      if (key == ApiKeys.FETCH) {
        var records = randomBytes();
        frame.writeInt(records.length).writeBytes(records);
      } else if (version >= 2) {
        frame.writeLong(-1); // log_append_time_ms
      }
    }
    return key == ApiKeys.PRODUCE && version >= 1 ? frame.writeInt(0) : frame;
  }

  private short nextError() {
    if (!isRare()) {
      return 0;
    }
    expected.add((short) (random.nextBoolean() ? -1 : random.nextInt(1, 300)));
    return expected.getLast();
  }

  private boolean isRare() {
    return random.nextInt(6) == 0;
  }

  private byte[] randomBytes() {
    var bytes = new byte[random.nextInt(300)];
    random.nextBytes(bytes);
    return bytes;
  }
}
