// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.function.LongConsumer;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.protocol.MessageSizeAccumulator;
import org.apache.kafka.common.protocol.ObjectSerializationCache;

/** Converts between Netty buffers and Kafka's message classes. */
public final class MessageCodec {

  private MessageCodec() {}

  /**
   * Decodes a response without its length prefix into {@code body} and returns the header. Does not
   * move buffer indexes. Trailing bytes are an error because they could contain addresses.
   */
  public static ResponseHeaderData decodeResponse(
      ByteBuf frame, short headerVersion, ApiMessage body, short version)
      throws MalformedFrameException {
    return decodeResponse(frame, headerVersion, body, version, MeteredReader.UNMETERED);
  }

  /** Also reports the heap that it takes to {@code memory}, which throws an error to refuse it. */
  public static ResponseHeaderData decodeResponse(
      ByteBuf frame, short headerVersion, ApiMessage body, short version, LongConsumer memory)
      throws MalformedFrameException {
    var key = body.apiKey();
    var header = new ResponseHeaderData();
    int remaining;
    try {
      remaining =
          decode(
              new MeteredReader(frame.nioBuffer(), memory), header, headerVersion, body, version);
    } catch (RuntimeException e) {
      throw new MalformedFrameException(
          key, version, "cannot parse " + frame.readableBytes() + " bytes", e);
    }
    if (remaining > 0) {
      throw new MalformedFrameException(key, version, remaining + " trailing bytes");
    }
    return header;
  }

  /**
   * Decodes a header and body and returns the number of unread bytes. Kafka's message classes throw
   * various unchecked exceptions on invalid input.
   */
  static int decode(
      ByteBufferAccessor in, Message header, short headerVersion, ApiMessage body, short version) {
    header.read(in, headerVersion);
    body.read(in, version);
    return in.buffer().remaining();
  }

  /** Returns a slice of the frame without its length prefix. */
  public static ByteBuf stripLength(ByteBuf frame) {
    return frame.slice(
        frame.readerIndex() + FrameValidator.LENGTH_BYTES,
        frame.readableBytes() - FrameValidator.LENGTH_BYTES);
  }

  /**
   * Like {@link #encode}, but reports failure as a malformed frame. Even a decoded message can fail
   * to encode: replacing invalid UTF-8 can grow a string beyond its maximum length.
   */
  public static ByteBuf encodeResponse(
      ResponseHeaderData header,
      short headerVersion,
      ApiMessage body,
      short version,
      ByteBufAllocator allocator)
      throws MalformedFrameException {
    try {
      return encode(header, headerVersion, body, version, allocator);
    } catch (RuntimeException e) {
      throw new MalformedFrameException(body.apiKey(), version, "cannot encode the message", e);
    }
  }

  /** Encodes a header and body as a new length-prefixed frame, which the caller releases. */
  public static ByteBuf encode(
      Message header,
      short headerVersion,
      ApiMessage body,
      short version,
      ByteBufAllocator allocator) {
    var cache = new ObjectSerializationCache();
    var size = new MessageSizeAccumulator();
    header.addSize(size, cache, headerVersion);
    body.addSize(size, cache, version);
    var length = FrameValidator.LENGTH_BYTES + size.totalSize();
    var frame = allocator.buffer(length, length);
    try {
      frame.writeInt(size.totalSize());
      var out =
          new ByteBufferAccessor(frame.nioBuffer(FrameValidator.LENGTH_BYTES, size.totalSize()));
      header.write(out, cache, headerVersion);
      body.write(out, cache, version);
      return frame.writerIndex(length);
    } catch (RuntimeException | OutOfMemoryError e) {
      frame.release();
      throw e;
    }
  }
}
