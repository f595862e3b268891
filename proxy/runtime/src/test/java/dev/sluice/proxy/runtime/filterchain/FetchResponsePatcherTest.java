// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.filterchain;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.proxy.filter.api.ApiSelector;
import dev.sluice.proxy.filter.api.FetchResponsePatch;
import dev.sluice.proxy.filter.api.Settings;
import dev.sluice.proxy.protocol.MalformedFrameException;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ScriptedFilter;
import dev.sluice.proxy.runtime.config.FilterConfig;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Compares patched bytes with those that Kafka's own classes write for the patched values. */
class FetchResponsePatcherTest {

  static final FetchResponsePatch SHIFT = sessionId -> sessionId + 1;

  static List<Short> versions() {
    return ApiKeys.FETCH.allVersions();
  }

  @ParameterizedTest
  @MethodSource("versions")
  void shouldPatchSessionIdOnceWhereverChunksEnd(short version) throws Exception {
    var frame = response(version, 1, 0);
    for (int chunkBytes = 1; chunkBytes <= frame.length; chunkBytes += 1 + chunkBytes / 40) {
      assertThat(patch(version, frame, chunkBytes)).isEqualTo(response(version, 1, 2));
    }
  }

  @Test
  void shouldSkipTaggedFieldsOfHeader() throws Exception {
    for (int chunkBytes = 1; chunkBytes < 30; chunkBytes++) {
      assertThat(patch((short) 13, withHeaderTag(response(13, 1, 0)), chunkBytes))
          .isEqualTo(withHeaderTag(response(13, 1, 2)));
    }
  }

  /** Replaces the header's empty tagged fields with tag 7, which has three bytes. */
  private static byte[] withHeaderTag(byte[] frame) {
    var tagged = ByteBuffer.allocate(frame.length + 5);
    tagged.putInt(tagged.capacity() - 4).put(frame, 4, 4).put(new byte[] {1, 7, 3, 0, 0, 0});
    return tagged.put(frame, 9, frame.length - 9).array();
  }

  @Test
  void shouldRejectResponseThatEndsBeforeItsSessionId() {
    var frame = withHeaderTag(response(13, 1, 0));
    for (int length = 8; length < 24; length++) {
      var truncated = Arrays.copyOf(frame, length);
      assertThatThrownBy(() -> patch((short) 13, truncated, 64))
          .isInstanceOf(MalformedFrameException.class);
    }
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
   * Returns a response with a record of 1,000 bytes.
   *
   * @param shifts how often {@link #SHIFT} has been applied
   */
  static byte[] response(int version, int correlationId, int shifts) {
    var records = MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(1, new byte[1000]));
    var topic = new FetchableTopicResponse().setTopic("orders").setTopicId(new Uuid(1, 1));
    topic.partitions().add(new PartitionData().setRecords(records));
    var body = new FetchResponseData().setSessionId(version >= 7 ? 5 + shifts : 0);
    body.responses().add(topic);
    return KafkaFrames.response(ApiKeys.FETCH, version, correlationId, body);
  }
}
