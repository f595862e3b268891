// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol.rewrite;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.proxy.protocol.ApiRegistry;
import dev.sluice.proxy.protocol.MalformedFrameException;
import dev.sluice.proxy.protocol.RandomStructs;
import dev.sluice.proxy.protocol.ReferenceCodec;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.requests.AbstractResponse;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class ThrottleSupportTest {

  private static final long SEED = Long.getLong("seed", 20_261_129);
  private static final String FIELD = "throttle_time_ms";
  private static final int PROXY_THROTTLE_MS = 100;

  private final ThrottleTimeWriter throttleWriter = new ThrottleTimeWriter();

  private interface TestCase {
    void check(ApiKeys key, short version) throws MalformedFrameException;
  }

  @Test
  void shouldReportThrottleTimeWhenSchemaHasField() throws MalformedFrameException {
    forEachVersion(
        (key, version) ->
            assertThat(ThrottleFields.hasThrottleTime(key.id, version))
                .as(key + " v" + version)
                .isEqualTo(ReferenceCodec.responseSchema(key, version).get(FIELD) != null));
    assertThat(ThrottleFields.hasThrottleTime(ApiKeys.METADATA.id, (short) 99)).isFalse();
    assertThat(ThrottleFields.hasThrottleTime(ApiKeys.METADATA.id, (short) -1)).isFalse();
    assertThat(ThrottleFields.hasThrottleTime((short) 4, (short) 0)).isFalse();
    assertThat(ThrottleFields.hasThrottleTime((short) -1, (short) 0)).isFalse();
    assertThat(ThrottleFields.hasThrottleTime((short) 999, (short) 0)).isFalse();
  }

  /**
   * Clients up to 4.3 throttle only if the response class overrides {@code shouldClientThrottle},
   * so the default added in 4.4 (KAFKA-20828) is ignored.
   */
  @Test
  void shouldMatchShouldClientThrottleOverrides() throws MalformedFrameException {
    var honoredApis = new ArrayList<ApiKeys>();
    forEachVersion(
        (key, version) -> {
          var response = emptyResponse(key, version);
          var expected =
              overridesShouldClientThrottle(response) && response.shouldClientThrottle(version);
          assertThat(ThrottleSupport.shouldClientThrottle(key.id, version))
              .as(key + " v" + version)
              .isEqualTo(expected && ThrottleFields.hasThrottleTime(key.id, version));
          if (expected) {
            honoredApis.add(key);
          }
        });
    assertThat(honoredApis)
        .contains(ApiKeys.PRODUCE, ApiKeys.FETCH, ApiKeys.OFFSET_DELETE)
        .doesNotContain(
            ApiKeys.CONSUMER_GROUP_HEARTBEAT,
            ApiKeys.SHARE_GROUP_HEARTBEAT,
            ApiKeys.SHARE_FETCH,
            ApiKeys.SHARE_ACKNOWLEDGE,
            ApiKeys.OFFSET_FOR_LEADER_EPOCH);
  }

  @Test
  void shouldReportFirstHonoredVersionOfCommonApis() {
    assertThat(
            Stream.of(
                    ApiKeys.PRODUCE,
                    ApiKeys.FETCH,
                    ApiKeys.METADATA,
                    ApiKeys.LIST_OFFSETS,
                    ApiKeys.FIND_COORDINATOR,
                    ApiKeys.JOIN_GROUP,
                    ApiKeys.SYNC_GROUP,
                    ApiKeys.HEARTBEAT,
                    ApiKeys.LEAVE_GROUP,
                    ApiKeys.OFFSET_COMMIT,
                    ApiKeys.OFFSET_FETCH,
                    ApiKeys.INIT_PRODUCER_ID,
                    ApiKeys.ADD_PARTITIONS_TO_TXN,
                    ApiKeys.ADD_OFFSETS_TO_TXN,
                    ApiKeys.END_TXN,
                    ApiKeys.TXN_OFFSET_COMMIT)
                .map(ThrottleSupportTest::minHonoredVersion))
        .containsExactly(6, 8, 6, 3, 2, 3, 2, 2, 2, 4, 4, 1, 1, 1, 1, 1);
  }

  @Test
  void shouldChangeOnlyThrottleTime() throws MalformedFrameException {
    checkAllVersions(20);
  }

  @Test
  @Tag("acceptance")
  void shouldChangeOnlyThrottleTimeInManyResponses() throws MalformedFrameException {
    checkAllVersions(200);
  }

  @Test
  void shouldWriteThrottleTimeWhenSplitAtAnyTwoPositions() throws MalformedFrameException {
    var shortProduce = smallResponse(ApiKeys.PRODUCE, (short) 7);
    for (var brokerThrottleMs : new int[] {0, 99, 100, 101, 256, 65_536, Integer.MAX_VALUE, -1}) {
      checkAllSplits(ApiKeys.PRODUCE, (short) 7, shortProduce, brokerThrottleMs);
      checkAllSplits(
          ApiKeys.PRODUCE,
          (short) 13,
          smallResponse(ApiKeys.PRODUCE, (short) 13),
          brokerThrottleMs);
      checkAllSplits(
          ApiKeys.FETCH, (short) 11, smallResponse(ApiKeys.FETCH, (short) 11), brokerThrottleMs);
    }
  }

  @Test
  void shouldKeepLongerThrottleTime() throws MalformedFrameException {
    for (var brokerThrottleMs :
        new int[] {0, 1, 99, 100, 101, 255, 256, 0x1_0000, 0x100_0000, -1, -101}) {
      for (var proxyThrottleMs :
          new int[] {0, 1, 100, 255, 256, 0x1_0000, 0x101_0000, Integer.MAX_VALUE}) {
        var frame = frame(ApiKeys.FETCH, (short) 12, brokerThrottleMs);
        throttleWriter.start(
            ApiKeys.FETCH.id, (short) 12, frame.readableBytes() - 4, proxyThrottleMs);
        throttleWriter.feed(frame, 4, frame.writerIndex());
        assertThat(throttleTimeMs(ApiKeys.FETCH, (short) 12, frame))
            .isEqualTo(Math.max(brokerThrottleMs, proxyThrottleMs));
      }
    }
  }

  @Test
  void shouldRejectResponseTruncatedBeforeEndOfThrottleTime() {
    for (var version : new short[] {3, 8, 9, 13}) {
      var frame = smallResponse(ApiKeys.PRODUCE, version);
      var from = throttleIndex(ApiKeys.PRODUCE, version, frame);
      for (var end = 5; end < from + 4; end++) {
        var truncated = frame.copy(0, end);
        throttleWriter.start(ApiKeys.PRODUCE.id, version, end - 4, PROXY_THROTTLE_MS);
        assertThatThrownBy(() -> throttleWriter.feed(truncated, 4, truncated.writerIndex()))
            .isInstanceOf(MalformedFrameException.class)
            .hasMessageContaining("Produce version " + version);
      }
    }
  }

  @Test
  void shouldWriteOrRejectCorruptedResponse() {
    for (var version = (short) 3;
        version <= ApiRegistry.maxVersion(ApiKeys.PRODUCE.id);
        version++) {
      var original = smallResponse(ApiKeys.PRODUCE, version);
      for (var i = 4; i < original.writerIndex(); i++) {
        for (var value : new int[] {0, 1, 2, 0x7f, 0x80, 0xfe, 0xff}) {
          assertWrittenOrRejected(version, original.copy().setByte(i, value));
        }
      }
    }
  }

  @Test
  void shouldThrowOnInvalidArgumentsOrState() {
    assertThatThrownBy(() -> throttleWriter.start(ApiKeys.METADATA.id, (short) 2, 10, 1))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("Metadata version 2");
    assertThatThrownBy(() -> throttleWriter.start(ApiKeys.METADATA.id, (short) 12, 10, -1))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> throttleWriter.feed(Unpooled.buffer().writeLong(0), 0, 8))
        .isInstanceOf(IllegalStateException.class);
    throttleWriter.start(ApiKeys.METADATA.id, (short) 12, 10, 1);
    assertThatThrownBy(() -> throttleWriter.feed(Unpooled.buffer().writeZero(11), 0, 11))
        .isInstanceOf(IllegalStateException.class);
  }

  private void checkAllVersions(int iterations) throws MalformedFrameException {
    var random = new SplittableRandom(SEED);
    forEachVersion(
        (key, version) -> {
          if (ThrottleFields.hasThrottleTime(key.id, version)) {
            for (var i = 0; i < iterations; i++) {
              assertChangesOnlyThrottleTime(random, key, version);
            }
          }
        });
  }

  private void assertChangesOnlyThrottleTime(RandomGenerator random, ApiKeys key, short version)
      throws MalformedFrameException {
    var schema = ReferenceCodec.responseSchema(key, version);
    var brokerThrottleMs = random.nextInt(2 * PROXY_THROTTLE_MS);
    var original = new RandomStructs(random).struct(schema).set(FIELD, brokerThrottleMs);
    var tags = random.nextBoolean();
    var frame = RandomStructs.response(key, version, tags, original);
    var expected =
        RandomStructs.response(
            key, version, tags, original.set(FIELD, Math.max(brokerThrottleMs, PROXY_THROTTLE_MS)));
    var boundaries = new ArrayList<>(List.of(4));
    while (boundaries.getLast() < frame.writerIndex()) {
      var max = random.nextInt(3) == 0 ? 3 : frame.writerIndex();
      boundaries.add(Math.min(frame.writerIndex(), boundaries.getLast() + 1 + random.nextInt(max)));
    }
    var out =
        writeInChunks(
            key, version, frame, boundaries.stream().mapToInt(Integer::intValue).toArray());
    assertThat(out).as("%s v%s, -Dseed=%s", key, version, SEED).isEqualTo(expected);
  }

  private void checkAllSplits(ApiKeys key, short version, ByteBuf frame, int brokerThrottleMs)
      throws MalformedFrameException {
    var index = throttleIndex(key, version, frame);
    var original = frame.copy().setInt(index, brokerThrottleMs);
    var expected = frame.copy().setInt(index, Math.max(brokerThrottleMs, PROXY_THROTTLE_MS));
    var end = original.writerIndex();
    for (var first = 4; first <= end; first++) {
      for (var second = first; second <= end; second++) {
        assertThat(writeInChunks(key, version, original, new int[] {4, first, second, end}))
            .isEqualTo(expected);
      }
    }
  }

  /** Feeds each chunk in its own buffer until the field has been written. */
  private ByteBuf writeInChunks(ApiKeys key, short version, ByteBuf frame, int[] boundaries)
      throws MalformedFrameException {
    var out = Unpooled.buffer().writeBytes(frame, 0, 4);
    throttleWriter.start(key.id, version, frame.writerIndex() - 4, PROXY_THROTTLE_MS);
    for (var i = 1; i < boundaries.length; i++) {
      var chunk =
          Unpooled.buffer()
              .writeZero(3)
              .writeBytes(frame, boundaries[i - 1], boundaries[i] - boundaries[i - 1]);
      if (!throttleWriter.isComplete()) {
        throttleWriter.feed(chunk, 3, chunk.writerIndex());
      }
      out.writeBytes(chunk, 3, chunk.writerIndex() - 3);
    }
    assertThat(throttleWriter.isComplete()).isTrue();
    return out;
  }

  private void assertWrittenOrRejected(short version, ByteBuf frame) {
    var before = frame.copy();
    throttleWriter.start(ApiKeys.PRODUCE.id, version, frame.writerIndex() - 4, PROXY_THROTTLE_MS);
    try {
      throttleWriter.feed(frame, 4, frame.writerIndex());
    } catch (MalformedFrameException e) {
      assertThat(e).hasMessageStartingWith("Invalid response to Produce");
      assertThat(frame).isEqualTo(before);
      return;
    }
    assertThat(throttleWriter.isComplete()).isTrue();
  }

  private static ByteBuf smallResponse(ApiKeys key, short version) {
    var random = new SplittableRandom(SEED);
    while (true) {
      var body =
          new RandomStructs(random)
              .struct(ReferenceCodec.responseSchema(key, version))
              .set(FIELD, 0);
      var frame = RandomStructs.response(key, version, false, body);
      if (frame.readableBytes() > 60 && frame.readableBytes() < 110) {
        return frame;
      }
    }
  }

  /** Locates the field by changing its value and comparing the encoded bytes. */
  private static int throttleIndex(ApiKeys key, short version, ByteBuf frame) {
    var schema = ReferenceCodec.responseSchema(key, version);
    var headerBytes = 8 + (key.responseHeaderVersion(version) >= 1 ? 1 : 0);
    var body = schema.read(frame.nioBuffer(headerBytes, frame.writerIndex() - headerBytes));
    var other = RandomStructs.response(key, version, false, body.set(FIELD, -1));
    for (var i = headerBytes; i < frame.writerIndex(); i++) {
      if (frame.getByte(i) != other.getByte(i)) {
        return i;
      }
    }
    throw new AssertionError("no byte differs");
  }

  private static ByteBuf frame(ApiKeys key, short version, int throttleTimeMs) {
    var response = emptyResponse(key, version);
    response.maybeSetThrottleTimeMs(throttleTimeMs);
    return ReferenceCodec.response(key, version, response.data());
  }

  private static int throttleTimeMs(ApiKeys key, short version, ByteBuf frame) {
    var body = MessageUtil.toByteBufferAccessor(ReferenceCodec.parse(key, version, frame), version);
    return AbstractResponse.parseResponse(key, body, version).throttleTimeMs();
  }

  private static AbstractResponse emptyResponse(ApiKeys key, short version) {
    var message = ApiMessageType.fromApiKey(key.id).newResponse();
    return AbstractResponse.parseResponse(
        key, MessageUtil.toByteBufferAccessor(message, version), version);
  }

  private static boolean overridesShouldClientThrottle(AbstractResponse response) {
    return Stream.of(response.getClass().getDeclaredMethods())
        .anyMatch(method -> method.getName().equals("shouldClientThrottle"));
  }

  private static int minHonoredVersion(ApiKeys key) {
    var version = ApiRegistry.minDecodableVersion(key.id);
    while (!ThrottleSupport.shouldClientThrottle(key.id, version)) {
      version++;
    }
    return version;
  }

  private static void forEachVersion(TestCase testCase) throws MalformedFrameException {
    for (var key : ApiKeys.values()) {
      for (var version = ApiRegistry.minDecodableVersion(key.id);
          version >= 0 && version <= ApiRegistry.maxVersion(key.id);
          version++) {
        testCase.check(key, version);
      }
    }
  }
}
