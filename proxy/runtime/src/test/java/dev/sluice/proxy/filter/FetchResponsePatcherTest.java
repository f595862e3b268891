package dev.sluice.proxy.filter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.filter.ApiSelector;
import dev.sluice.filter.FetchResponsePatch;
import dev.sluice.filter.FetchResponsePatch.TopicPatch;
import dev.sluice.filter.Settings;
import dev.sluice.protocol.MalformedFrameException;
import dev.sluice.proxy.KafkaFrames;
import dev.sluice.proxy.ScriptedFilter;
import dev.sluice.proxy.config.FilterConfig;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;
import org.apache.kafka.common.message.FetchResponseData.EpochEndOffset;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.LeaderIdAndEpoch;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.FetchResponseData.SnapshotId;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares patched bytes with those that Kafka's own classes write for the patched values. */
class FetchResponsePatcherTest {

  private static final String NAME = "t".repeat(200);

  /** Shifts the values of all topics except the second, by more for each partition. */
  static final FetchResponsePatch SHIFT =
      new FetchResponsePatch() {
        @Override
        public int sessionId(int sessionId) {
          return sessionId + 1;
        }

        @Override
        public @Nullable TopicPatch topic(Uuid id, String name) {
          if (id.getMostSignificantBits() != 1 && !name.equals(NAME)) {
            return null;
          }
          return new TopicPatch() {
            @Override
            public Uuid topicId(Uuid topicId) {
              return new Uuid(1, topicId.getLeastSignificantBits() + 1);
            }

            @Override
            public long offset(int partition, long offset) {
              return offset + 1000L * (partition + 1);
            }

            @Override
            public int leaderEpoch(int partition, int epoch) {
              return epoch + 10 * (partition + 1);
            }
          };
        }
      };

  static List<Short> versions() {
    return ApiKeys.FETCH.allVersions();
  }

  @ParameterizedTest
  @MethodSource("versions")
  void shouldPatchEveryFieldOnceWhereverChunksEnd(short version) throws Exception {
    var frame = response(version, 1, 0, 30);
    for (int chunkBytes = 1; chunkBytes <= frame.length; chunkBytes += 1 + chunkBytes / 40) {
      assertThat(patch(version, frame, chunkBytes)).isEqualTo(response(version, 1, 2, 30));
    }
  }

  @Test
  void shouldPatchTheCompleteFieldsOfTruncatedBatch() throws Exception {
    for (int bytes = 0; bytes < 20; bytes++) {
      assertThat(patch((short) 13, response(13, 1, 0, bytes), 3))
          .isEqualTo(response(13, 1, 2, bytes));
    }
  }

  @Test
  void shouldRejectOldMessageFormatWhoseChecksumIsInPlaceOfTheEpoch() {
    var records =
        MemoryRecords.withRecords((byte) 1, Compression.NONE, new SimpleRecord(new byte[1]));
    var topic =
        new FetchableTopicResponse()
            .setTopic(NAME)
            .setPartitions(List.of(new PartitionData().setRecords(records)));
    var frame =
        KafkaFrames.response(
            ApiKeys.FETCH, 4, 1, new FetchResponseData().setResponses(List.of(topic)));

    assertThatThrownBy(() -> patch((short) 4, frame, 100)).hasMessageContaining("message format 2");
  }

  @ParameterizedTest
  @ValueSource(shorts = {11, 12, 13})
  void shouldConsumeOrRejectCorruptedResponse(short version) {
    var valid = response(version, 1, 0, 30);
    int rejected = 0;
    for (int index = 8; index < valid.length; index++) {
      for (int value : List.of(0, 0x7f, 0xff)) {
        var frame = valid.clone();
        frame[index] = (byte) value;
        try {
          assertThat(patch(version, frame, 64)).hasSameSizeAs(frame);
        } catch (MalformedFrameException _) {
          rejected++;
        }
      }
    }
    assertThat(rejected).isPositive();
  }

  /** Applies {@link #SHIFT} twice, and returns each byte as it was when it was declared final. */
  private static byte[] patch(short version, byte[] frame, int chunkBytes)
      throws MalformedFrameException {
    var filter =
        new FilterConfig(
            "f",
            new ScriptedFilter(ApiSelector.NONE),
            Settings.of(List.of(), Map.of()),
            Duration.ZERO);
    var patch = new FetchResponsePatcher.Patch(filter, SHIFT);
    var patcher = new FetchResponsePatcher(List.of(patch, patch), version, frame.length);
    var buffer = Unpooled.copiedBuffer(frame);
    var forwarded = Unpooled.buffer();
    for (int end = 0; end < frame.length; ) {
      end = Math.min(frame.length, end + chunkBytes);
      var chunk = buffer.slice(forwarded.writerIndex(), end - forwarded.writerIndex());
      forwarded.writeBytes(chunk, 0, patcher.patch(chunk, 0, chunk.readableBytes()));
    }
    return ByteBufUtil.getBytes(forwarded);
  }

  /**
   * Returns a response with every field that the version has.
   *
   * @param shifts how often {@link #SHIFT} has been applied
   * @param truncatedBytes how much there is of each partition's last batch
   */
  static byte[] response(int version, int correlationId, int shifts, int truncatedBytes) {
    var body = new FetchResponseData().setSessionId(version >= 7 ? 5 + shifts : 0);
    for (int index : List.of(1, 2, 1)) {
      int topicShifts = index == 1 ? shifts : 0;
      var topic =
          new FetchableTopicResponse()
              .setTopic(index == 1 ? NAME : "other")
              .setTopicId(new Uuid(index, topicShifts));
      topic.partitions().add(partition(version, 0, topicShifts, truncatedBytes));
      topic
          .partitions()
          .add(
              partition(version, 1, topicShifts, truncatedBytes)
                  .setRecords(MemoryRecords.EMPTY)
                  .setAbortedTransactions(null));
      topic.partitions().add(partition(version, 2, topicShifts, truncatedBytes));
      addUnknownTag(version, topic, 0);
      body.responses().add(topic);
    }
    return KafkaFrames.response(ApiKeys.FETCH, version, correlationId, body);
  }

  private static PartitionData partition(int version, int index, int shifts, int truncatedBytes) {
    long offset = 1000L * (index + 1) * shifts;
    int epoch = 10 * (index + 1) * shifts;
    var records = ByteBuffer.allocate(1000);
    records.put(batch(offset + 1, epoch + 1)).put(batch(offset + 2, epoch + 2));
    records.put(
        batch((truncatedBytes >= 8 ? offset : 0) + 3, (truncatedBytes >= 17 ? epoch : 0) + 3)
            .limit(truncatedBytes));
    var aborted = new AbortedTransaction().setProducerId(4).setFirstOffset(offset + 5);
    addUnknownTag(version, aborted, 1);
    var partition =
        new PartitionData()
            .setPartitionIndex(index)
            .setHighWatermark(offset + 6)
            .setLastStableOffset(offset + 7)
            .setLogStartOffset(offset + 8)
            .setAbortedTransactions(List.of(aborted, aborted))
            .setRecords(MemoryRecords.readableRecords(records.flip()));
    if (version >= 12) {
      partition
          .setDivergingEpoch(new EpochEndOffset().setEpoch(epoch + 4).setEndOffset(offset + 9))
          .setCurrentLeader(new LeaderIdAndEpoch().setLeaderId(1).setLeaderEpoch(epoch + 5))
          .setSnapshotId(new SnapshotId().setEndOffset(offset + 10).setEpoch(epoch + 6));
    }
    addUnknownTag(version, partition, 300);
    return partition;
  }

  private static ByteBuffer batch(long offset, int epoch) {
    return MemoryRecords.withRecords(
            offset, Compression.NONE, epoch, new SimpleRecord(1, new byte[9]))
        .buffer();
  }

  private static void addUnknownTag(int version, Message message, int tag) {
    if (version >= 12) {
      message.unknownTaggedFields().add(new RawTaggedField(tag, new byte[13]));
    }
  }
}
