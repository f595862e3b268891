// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import org.apache.kafka.common.message.MetadataRequestData;
import org.junit.jupiter.api.Test;

class DecodedRequestTest {

  /** Metadata v12 for all topics, with correlation ID 1 and no client ID. */
  private static final String METADATA = "0003000c00000001ffff00" + "00000000";

  @Test
  void shouldIgnoreTrailingBytesAndNotForwardThem() throws Exception {
    var frame = ByteBufUtil.decodeHexDump("00000012" + METADATA + "010000");

    var request = DecodedRequest.decode(Unpooled.wrappedBuffer(frame));

    assertThat(((MetadataRequestData) request.body()).topics()).isNull();
    var encoded = request.encode(UnpooledByteBufAllocator.DEFAULT);
    try {
      assertThat(ByteBufUtil.hexDump(encoded)).isEqualTo("0000000f" + METADATA);
    } finally {
      encoded.release();
    }
  }
}
