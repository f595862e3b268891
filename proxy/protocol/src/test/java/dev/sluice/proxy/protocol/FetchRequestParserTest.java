// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.SplittableRandom;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.RequestHeaderData;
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
  void shouldParseMaxWaitAndSessionOrNothing() {
    for (var version : ApiKeys.FETCH.allVersions()) {
      for (var i = 0; i < ITERATIONS; i++) {
        var frame = request(ApiKeys.FETCH, version);
        var decoded = new FetchRequestData(body(ApiKeys.FETCH, version, frame), version);
        var shifted = Unpooled.buffer().writeZero(5).writeBytes(frame, 0, frame.writerIndex());
        int end = 5 + 12;
        while (!parser.parse(shifted, 5, end)) {
          assertThat(++end).isLessThanOrEqualTo(shifted.writerIndex());
        }

        assertThat(parser.maxWaitMs()).isEqualTo(decoded.maxWaitMs());
        assertThat(parser.sessionId())
            .isEqualTo(decoded.sessionEpoch() > 0 ? decoded.sessionId() : 0);
        assertThat(shifted.getInt(parser.maxWaitIndex())).isEqualTo(decoded.maxWaitMs());
        assertThat(parser.parse(shifted.setInt(5, end - 10), 5, end))
            .as("in a shorter frame")
            .isFalse();
      }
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
}
