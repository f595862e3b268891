// SPDX-License-Identifier: Apache-2.0
package dev.sluice.bench.micro;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.MessageUtil;

/** Encodes frames into direct buffers, like those read from a socket. */
final class BenchmarkFrames {

  static final int LENGTH_BYTES = 4;

  private static final int CORRELATION_ID = 7;

  private BenchmarkFrames() {}

  static ByteBuf request(ApiKeys key, short version, String clientId, ApiMessage body) {
    RequestHeaderData header =
        new RequestHeaderData()
            .setRequestApiKey(key.id)
            .setRequestApiVersion(version)
            .setCorrelationId(CORRELATION_ID)
            .setClientId(clientId);
    return encodeFrame(
        serialize(header, key.requestHeaderVersion(version)), serialize(body, version));
  }

  static ByteBuf response(ApiKeys key, short version, ApiMessage body) {
    ResponseHeaderData header = new ResponseHeaderData().setCorrelationId(CORRELATION_ID);
    return encodeFrame(
        serialize(header, key.responseHeaderVersion(version)), serialize(body, version));
  }

  private static ByteBuffer serialize(ApiMessage message, short version) {
    return MessageUtil.toByteBufferAccessor(message, version).buffer();
  }

  private static ByteBuf encodeFrame(ByteBuffer header, ByteBuffer body) {
    int bytes = header.remaining() + body.remaining();
    return Unpooled.directBuffer(LENGTH_BYTES + bytes)
        .writeInt(bytes)
        .writeBytes(header)
        .writeBytes(body);
  }
}
