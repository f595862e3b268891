// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol;

import static dev.sluice.proxy.protocol.RequestHeaderParser.Result.INCOMPLETE;
import static dev.sluice.proxy.protocol.RequestHeaderParser.Result.MALFORMED;
import static dev.sluice.proxy.protocol.RequestHeaderParser.Result.PARSED;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.junit.jupiter.api.Test;

class RequestHeaderParserTest {

  private static final int MAX_FRAME_BYTES = 1 << 20;
  private static final List<String> IDS =
      Arrays.asList(null, "", "a", "x".repeat(300), "é".repeat(16_000));

  private final RequestHeaderParser parser = new RequestHeaderParser(MAX_FRAME_BYTES);

  @Test
  void shouldParseEveryApiVersionAtAnySplit() {
    var caseCount = 0;
    for (var key : ApiKeys.values()) {
      for (var version = ApiRegistry.minDecodableVersion(key.id);
          version <= ApiRegistry.maxVersion(key.id) && version >= 0;
          version++) {
        for (var clientId : IDS.subList(0, 4)) {
          var frame = ReferenceCodec.request(key, version, clientId, key.messageType.newRequest());
          assertParsesAtEverySplit(frame, key, version, 0);
          caseCount++;
        }
      }
    }
    assertThat(caseCount).isGreaterThan(4 * 200);
  }

  @Test
  void shouldParseAcksAfterIdsAndTaggedFields() {
    for (var version = ApiRegistry.minDecodableVersion(ApiKeys.PRODUCE.id);
        version <= ApiRegistry.maxVersion(ApiKeys.PRODUCE.id);
        version++) {
      for (var clientId : IDS) {
        for (var transactionalId : IDS) {
          for (var acks : new short[] {0, 1, -1}) {
            var header = new RequestHeaderData().setClientId(clientId);
            if (ApiRegistry.requestHeaderVersion(ApiKeys.PRODUCE.id, version) >= 2) {
              header.unknownTaggedFields().add(new RawTaggedField(3, new byte[200]));
              header.unknownTaggedFields().add(new RawTaggedField(70_000, new byte[0]));
            }
            var body = new ProduceRequestData().setTransactionalId(transactionalId).setAcks(acks);
            assertParsesAtEverySplit(
                ReferenceCodec.request(ApiKeys.PRODUCE, version, header, body),
                ApiKeys.PRODUCE,
                version,
                acks);
          }
        }
      }
    }
  }

  @Test
  void shouldExpectResponseUnlessAcksIsZero() {
    for (var acks : new short[] {0, 1, -1}) {
      parse(
          ReferenceCodec.request(
              ApiKeys.PRODUCE, (short) 11, "a", new ProduceRequestData().setAcks(acks)));
      assertThat(parser.expectsResponse()).isEqualTo(acks != 0);
    }
    parse(
        ReferenceCodec.request(
            ApiKeys.METADATA, (short) 12, "a", ApiKeys.METADATA.messageType.newRequest()));
    assertThat(parser.expectsResponse()).isTrue();
  }

  @Test
  void shouldAcceptApiVersionsRequestOfUnsupportedVersion() {
    var frame =
        Unpooled.buffer().writeInt(10).writeShort(18).writeShort(77).writeInt(5).writeShort(-1);
    assertThat(parse(frame)).isEqualTo(PARSED);
    assertThat(parser.apiVersion()).isEqualTo((short) 77);
    assertThat(parser.correlationId()).isEqualTo(5);
    assertThat(ApiRegistry.isDecodable(parser.apiKey(), parser.apiVersion())).isFalse();
  }

  @Test
  void shouldRejectInvalidLengthKeyOrVersion() {
    assertThat(parse(Unpooled.buffer().writeInt(-1))).isEqualTo(MALFORMED);
    assertThat(parse(Unpooled.buffer().writeInt(0))).isEqualTo(MALFORMED);
    assertThat(parse(Unpooled.buffer().writeInt(7))).isEqualTo(MALFORMED);
    assertThat(parse(Unpooled.buffer().writeInt(MAX_FRAME_BYTES + 1))).isEqualTo(MALFORMED);
    assertThat(parse(requestHeader(4, 0))).isEqualTo(MALFORMED);
    assertThat(parse(requestHeader(-1, 0))).isEqualTo(MALFORMED);
    assertThat(parse(requestHeader(3, 99))).isEqualTo(MALFORMED);
    assertThat(parse(requestHeader(18, -1))).isEqualTo(MALFORMED);
  }

  @Test
  void shouldRejectOversizedIdsAndTaggedFields() {
    var longId =
        requestHeader(0, 13)
            .writeShort(-1)
            .writeByte(0)
            .writeBytes(new byte[] {(byte) 0xff, (byte) 0xff, 0x7f});
    assertThat(parse(longId)).isEqualTo(MALFORMED);
    var longTag =
        requestHeader(0, 13)
            .writeShort(-1)
            .writeBytes(new byte[] {1, 0, (byte) 0xff, (byte) 0xff, 0x7f});
    assertThat(parse(longTag)).isEqualTo(MALFORMED);
    var manyTags =
        requestHeader(0, 13)
            .writeShort(-1)
            .writeBytes(new byte[] {-1, -1, -1, -1, 0x0f})
            .writeZero(40_000);
    assertThat(parse(manyTags)).isEqualTo(MALFORMED);
    var endlessVarint =
        requestHeader(0, 13).writeShort(-1).writeBytes(new byte[] {-1, -1, -1, -1, -1, -1});
    assertThat(parse(endlessVarint)).isEqualTo(MALFORMED);
    assertThat(parse(requestHeader(0, 3).writeShort(-2).writeZero(9))).isEqualTo(MALFORMED);
  }

  @Test
  void shouldRejectHeaderLongerThanFrame() {
    var frame =
        ReferenceCodec.request(
            ApiKeys.PRODUCE,
            (short) 3,
            "client",
            new ProduceRequestData().setTransactionalId("id"));
    for (var bytes = 8; bytes < 20; bytes++) {
      frame.setInt(0, bytes);
      assertThat(parse(frame)).as("%s bytes", bytes).isEqualTo(MALFORMED);
    }
  }

  @Test
  void shouldNotThrowOrStallOnCorruptedHeader() {
    for (var version = (short) 3; version <= 13; version++) {
      var original =
          ReferenceCodec.request(
              ApiKeys.PRODUCE,
              version,
              "client",
              new ProduceRequestData().setTransactionalId("tx"));
      for (var i = 0; i < original.writerIndex(); i++) {
        for (var value = 0; value < 256; value++) {
          var frame = original.copy().setByte(i, value);
          if (parse(frame) == INCOMPLETE) {
            assertThat(parser.bytesNeeded()).isGreaterThan(frame.writerIndex());
          }
        }
      }
    }
  }

  private RequestHeaderParser.Result parse(ByteBuf frame) {
    return parser.parse(frame, frame.readerIndex(), frame.writerIndex());
  }

  private static ByteBuf requestHeader(int key, int version) {
    return Unpooled.buffer().writeInt(100_000).writeShort(key).writeShort(version).writeInt(1);
  }

  /** Parses every prefix of up to 600 bytes, then the complete frame. */
  private void assertParsesAtEverySplit(ByteBuf frame, ApiKeys key, short version, int acks) {
    var offset = 5;
    var in = Unpooled.buffer().writeZero(offset).writeBytes(frame.duplicate()).writeByte(0x7f);
    var size = frame.readableBytes();
    var requestedSizes = new ArrayList<Integer>();
    for (var available = 0; available < Math.min(size, 600); available++) {
      if (parser.parse(in, offset, offset + available) == INCOMPLETE) {
        assertThat(parser.bytesNeeded()).isBetween(available + 1, size);
        requestedSizes.add(parser.bytesNeeded());
      } else {
        assertParsedFields(key, version, acks, size);
      }
    }
    assertThat(requestedSizes).isSorted();
    assertThat(parser.parse(in, offset, offset + size + 1))
        .as("%s v%s", key, version)
        .isEqualTo(PARSED);
    assertParsedFields(key, version, acks, size);
    assertThat(in.readerIndex()).isZero();
  }

  private void assertParsedFields(ApiKeys key, short version, int acks, int size) {
    assertThat(parser.apiKey()).isEqualTo(key.id);
    assertThat(parser.apiVersion()).isEqualTo(version);
    assertThat(parser.correlationId()).isEqualTo(ReferenceCodec.CORRELATION_ID);
    assertThat(parser.frameBytes()).isEqualTo(size - 4);
    assertThat(parser.expectsResponse()).isEqualTo(key != ApiKeys.PRODUCE || acks != 0);
  }
}
