// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.protocol.types.Schema;
import org.jspecify.annotations.Nullable;

/** Encodes and decodes frames with Kafka's classes, independently of the code under test. */
public final class ReferenceCodec {

  public static final int CORRELATION_ID = 0x01020304;

  private ReferenceCodec() {}

  /** Encodes a length-prefixed request. */
  static ByteBuf request(ApiKeys key, short version, RequestHeaderData header, ApiMessage body) {
    header.setRequestApiKey(key.id).setRequestApiVersion(version).setCorrelationId(CORRELATION_ID);
    return encodeFrame(
        MessageUtil.toByteBufferAccessor(header, key.requestHeaderVersion(version)).buffer(),
        MessageUtil.toByteBufferAccessor(body, version).buffer());
  }

  public static ByteBuf request(
      ApiKeys key, short version, @Nullable String clientId, ApiMessage body) {
    return request(key, version, new RequestHeaderData().setClientId(clientId), body);
  }

  /** Encodes a length-prefixed response. */
  public static ByteBuf response(ApiKeys key, short version, ApiMessage body) {
    var header = new ResponseHeaderData().setCorrelationId(CORRELATION_ID);
    return encodeFrame(
        MessageUtil.toByteBufferAccessor(header, key.responseHeaderVersion(version)).buffer(),
        MessageUtil.toByteBufferAccessor(body, version).buffer());
  }

  /** Encodes a response without the length prefix. */
  public static ByteBuf responseBody(ApiKeys key, short version, ApiMessage body) {
    return response(key, version, body).skipBytes(FrameValidator.LENGTH_BYTES);
  }

  /** Decodes a length-prefixed response and fails on trailing bytes. */
  public static ApiMessage parse(ApiKeys key, short version, ByteBuf frame) {
    return parse(key, version, key.responseHeaderVersion(version), frame);
  }

  static ApiMessage parse(ApiKeys key, short version, short headerVersion, ByteBuf frame) {
    var length = frame.getInt(frame.readerIndex());
    var accessor = new ByteBufferAccessor(frame.nioBuffer());
    accessor.readInt();
    if (length != accessor.remaining()) {
      throw new AssertionError("length " + length + " before " + accessor.remaining() + " bytes");
    }
    var header = new ResponseHeaderData(accessor, headerVersion);
    if (header.correlationId() != CORRELATION_ID) {
      throw new AssertionError("correlation id " + header.correlationId());
    }
    var body = ApiMessageType.fromApiKey(key.id).newResponse();
    body.read(accessor, version);
    if (accessor.remaining() != 0) {
      throw new AssertionError(accessor.remaining() + " trailing bytes");
    }
    return body;
  }

  public static Schema responseSchema(ApiKeys key, short version) {
    return key.messageType.responseSchemas()[version];
  }

  private static ByteBuf encodeFrame(ByteBuffer header, ByteBuffer body) {
    return Unpooled.buffer()
        .writeInt(header.remaining() + body.remaining())
        .writeBytes(header)
        .writeBytes(body);
  }
}
