package dev.sluice.protocol;

import static dev.sluice.protocol.RequestHeaderParser.Result.INCOMPLETE;
import static dev.sluice.protocol.RequestHeaderParser.Result.MALFORMED;
import static dev.sluice.protocol.RequestHeaderParser.Result.PARSED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.List;
import java.util.SplittableRandom;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData.AcknowledgementBatch;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchPartition;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.junit.jupiter.api.Test;

class FetchRequestParserTest {

  private static final long SEED = Long.getLong("seed", 20_261_129);
  private static final int ITERATIONS = 200;

  private final FetchRequestParser parser = new FetchRequestParser();
  private final SplittableRandom random = new SplittableRandom(SEED);

  @Test
  void shouldParseMaxWaitSessionAndTopicsOfFetch() {
    for (var version : ApiKeys.FETCH.allVersions()) {
      for (var i = 0; i < ITERATIONS; i++) {
        var frame = request(ApiKeys.FETCH, version);
        var decoded = new FetchRequestData(body(ApiKeys.FETCH, version, frame), version);
        parseIncrementally(frame);
        assertThat(parser.maxWaitMs()).isEqualTo(decoded.maxWaitMs());
        assertThat(parser.sessionId()).isEqualTo(decoded.sessionId());
        assertThat(parser.sessionEpoch()).isEqualTo(decoded.sessionEpoch());
        assertThat(parser.hasTopics()).isEqualTo(!decoded.topics().isEmpty());
        assertThat(parser.mayAcknowledge()).isFalse();
      }
    }
  }

  @Test
  void shouldParseMaxWaitAndAcknowledgementsOfShareFetch() {
    var outcomesCovered = new boolean[2];
    for (var version : ApiKeys.SHARE_FETCH.allVersions()) {
      for (var i = 0; i < ITERATIONS; i++) {
        var frame = request(ApiKeys.SHARE_FETCH, version);
        var decoded = new ShareFetchRequestData(body(ApiKeys.SHARE_FETCH, version, frame), version);
        parseIncrementally(frame);
        parser.parse(frame, 0, frame.writerIndex());
        assertThat(parser.maxWaitMs()).isEqualTo(decoded.maxWaitMs());
        assertThat(parser.sessionId()).isZero();
        assertThat(parser.sessionEpoch()).isEqualTo(decoded.shareSessionEpoch());
        assertThat(parser.hasTopics()).isEqualTo(!decoded.topics().isEmpty());
        assertThat(parser.mayAcknowledge()).isEqualTo(hasAcknowledgements(decoded));
        outcomesCovered[hasAcknowledgements(decoded) ? 1 : 0] = true;
      }
    }
    assertThat(outcomesCovered).containsExactly(true, true);
  }

  @Test
  void shouldAssumeAcknowledgementsWhenShareFetchIsIncomplete() {
    var body = new ShareFetchRequestData();
    for (var t = 1; t <= 2; t++) {
      var topic = new FetchTopic().setTopicId(new Uuid(t, t));
      topic.partitions().add(new FetchPartition().setPartitionIndex(1));
      topic.partitions().add(new FetchPartition().setPartitionIndex(2));
      body.topics().add(topic);
    }
    var frame = ReferenceCodec.request(ApiKeys.SHARE_FETCH, (short) 2, "client", body);
    var forgottenAndTags = 2;
    for (var end = 4 + 8; end <= frame.writerIndex(); end++) {
      parser.parse(frame, 0, end);
      assertThat(parser.mayAcknowledge())
          .as("%s of %s bytes", end, frame.writerIndex())
          .isEqualTo(end < frame.writerIndex() - forgottenAndTags);
    }
  }

  @Test
  void shouldDetectAcknowledgementInLastPartition() {
    var last = new FetchPartition().setPartitionIndex(9);
    last.acknowledgementBatches().add(new AcknowledgementBatch());
    var topic = new FetchTopic().setTopicId(new Uuid(2, 2));
    topic.partitions().add(new FetchPartition().setPartitionIndex(1));
    topic.partitions().add(last);
    var body = new ShareFetchRequestData().setGroupId("g").setMemberId("m");
    body.topics().add(new FetchTopic().setTopicId(new Uuid(1, 1)));
    body.topics().add(topic);
    for (var version : ApiKeys.SHARE_FETCH.allVersions()) {
      var frame = ReferenceCodec.request(ApiKeys.SHARE_FETCH, version, "client", body);
      parser.parse(frame, 0, frame.writerIndex());
      assertThat(parser.mayAcknowledge()).isTrue();
      last.acknowledgementBatches().clear();
      var withoutAcknowledgements =
          ReferenceCodec.request(ApiKeys.SHARE_FETCH, version, "client", body);
      parser.parse(withoutAcknowledgements, 0, withoutAcknowledgements.writerIndex());
      assertThat(parser.mayAcknowledge()).isFalse();
      last.acknowledgementBatches().add(new AcknowledgementBatch());
    }
  }

  @Test
  void shouldAssumeAcknowledgementsWhenTopicsAreMalformed() {
    var body = new ShareFetchRequestData();
    body.topics().add(new FetchTopic().setTopicId(new Uuid(1, 1)));
    var frame = ReferenceCodec.request(ApiKeys.SHARE_FETCH, (short) 2, "client", body);
    // Step back over tags, forgotten topics, topic tags, partition count, topic ID and topic
    // count.
    var topics = frame.writerIndex() - 2 - 1 - 1 - 16 - 1;
    assertThat(frame.getByte(topics)).isEqualTo((byte) 2);
    parser.parse(frame, 0, frame.writerIndex());
    assertThat(parser.mayAcknowledge()).isFalse();
    for (var invalidCount : new int[] {0, 99, 0xff}) {
      var mutated = frame.copy().setByte(topics, invalidCount);
      assertThat(parser.parse(mutated, 0, mutated.writerIndex())).isEqualTo(PARSED);
      assertThat(parser.mayAcknowledge()).isTrue();
    }
  }

  @Test
  void shouldRejectRequestTruncatedBeforeTopics() {
    for (var key : List.of(ApiKeys.FETCH, ApiKeys.SHARE_FETCH)) {
      for (var version : key.allVersions()) {
        var frame = ReferenceCodec.request(key, version, "client", key.messageType.newRequest());
        var frameBytes = frame.writerIndex();
        var minBytes = requiredBytes(frame);
        for (var end = 12; end < minBytes; end++) {
          assertThat(parser.parse(frame.copy(0, end).setInt(0, end - 4), 0, end))
              .as("%s v%s truncated at %s of %s", key, version, end, frameBytes)
              .isEqualTo(MALFORMED);
        }
      }
    }
  }

  @Test
  void shouldThrowForOtherApis() {
    var frame =
        ReferenceCodec.request(
            ApiKeys.METADATA, (short) 1, "c", ApiKeys.METADATA.messageType.newRequest());
    assertThatThrownBy(() -> parser.parse(frame, 0, frame.writerIndex()))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("request: Metadata");
  }

  /** Supplies only as many bytes as the parser requests, as a connection would. */
  private void parseIncrementally(ByteBuf frame) {
    assertThat(requiredBytes(frame)).isLessThanOrEqualTo(frame.writerIndex());
  }

  private int requiredBytes(ByteBuf frame) {
    var shifted = Unpooled.buffer().writeZero(5).writeBytes(frame, 0, frame.writerIndex());
    var available = 12;
    while (true) {
      var outcome = parser.parse(shifted, 5, 5 + available);
      if (outcome == PARSED) {
        return available;
      }
      assertThat(outcome).isEqualTo(INCOMPLETE);
      assertThat(parser.bytesNeeded()).isGreaterThan(available);
      available = parser.bytesNeeded();
    }
  }

  private ByteBuf request(ApiKeys key, short version) {
    var header = new RequestHeaderData().setClientId("é".repeat(random.nextInt(100)));
    if (key.requestHeaderVersion(version) >= 2 && random.nextBoolean()) {
      header.unknownTaggedFields().add(new RawTaggedField(3, new byte[random.nextInt(200)]));
    }
    var schema = key.messageType.requestSchemas()[version];
    return RandomStructs.request(key, version, header, new RandomStructs(random).struct(schema));
  }

  private static ByteBufferAccessor body(ApiKeys key, short version, ByteBuf frame) {
    var in = new ByteBufferAccessor(frame.nioBuffer(4, frame.writerIndex() - 4));
    assertThat(new RequestHeaderData(in, key.requestHeaderVersion(version)).requestApiKey())
        .isEqualTo(key.id);
    return in;
  }

  private static boolean hasAcknowledgements(ShareFetchRequestData request) {
    return request.topics().stream()
        .flatMap(topic -> topic.partitions().stream())
        .anyMatch(partition -> !partition.acknowledgementBatches().isEmpty());
  }
}
