// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.function.LongConsumer;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * A fully decoded request.
 *
 * @param header the request header
 * @param body the request body; its records share memory with the source frame
 * @param elements the number of array elements and tagged fields that were decoded, in which a long
 *     string counts as several
 */
public record DecodedRequest(RequestHeaderData header, ApiMessage body, int elements) {

  private static final int MAX_ELEMENTS = 250_000;

  /** Creates a request that was not decoded from a frame. */
  public DecodedRequest(RequestHeaderData header, ApiMessage body) {
    this(header, body, 0);
  }

  /**
   * Decodes a request of a supported API version.
   *
   * <p>Like a broker, this ignores trailing bytes, which librdkafka sends when it requests the
   * metadata of all topics. {@link #encode} omits them, so nothing bypasses a filter. SASL requests
   * must not have any, because they may be forwarded without being encoded again.
   *
   * @param frame a complete length-prefixed frame; neither modified nor released
   * @throws MalformedFrameException if the frame is invalid or exceeds the decoding limits
   */
  public static DecodedRequest decode(ByteBuf frame) throws MalformedFrameException {
    return decode(frame, MeteredReader.UNMETERED);
  }

  /** Also reports the heap that it takes to {@code memory}, which throws an error to refuse it. */
  public static DecodedRequest decode(ByteBuf frame, LongConsumer memory)
      throws MalformedFrameException {
    var content = MessageCodec.stripLength(frame);
    short key = content.getShort(content.readerIndex());
    short version = content.getShort(content.readerIndex() + Short.BYTES);
    var header = new RequestHeaderData();
    var body = ApiMessageType.fromApiKey(key).newRequest();
    int remaining;
    var in = new BoundedRequestReader(content.nioBuffer(), key, version, MAX_ELEMENTS, memory);
    try {
      remaining =
          MessageCodec.decode(
              in, header, ApiRegistry.requestHeaderVersion(key, version), body, version);
    } catch (BoundedRequestReader.LimitExceededException e) {
      throw MalformedFrameException.forRequest(
          key, version, "too many array elements or colliding keys", e);
    } catch (RuntimeException e) {
      throw MalformedFrameException.forRequest(
          key, version, "cannot parse " + content.readableBytes() + " bytes", e);
    }
    if (remaining > 0 && ApiRegistry.isAuthentication(key)) {
      throw MalformedFrameException.forRequest(key, version, remaining + " trailing bytes", null);
    }
    return new DecodedRequest(header, body, MAX_ELEMENTS - in.elementsLeft() + in.stringElements());
  }

  /**
   * Returns a copy with the given body.
   *
   * @throws MalformedFrameException if the body is not a request of the same API
   */
  public DecodedRequest withBody(ApiMessage newBody) throws MalformedFrameException {
    if (newBody.getClass() != body.getClass()) {
      throw MalformedFrameException.forRequest(
          header.requestApiKey(),
          header.requestApiVersion(),
          "unexpected body type " + newBody.getClass().getSimpleName(),
          null);
    }
    return new DecodedRequest(header, newBody, elements);
  }

  /**
   * Encodes this request.
   *
   * @return a new length-prefixed frame, which the caller releases
   * @throws MalformedFrameException if the body cannot be encoded in the header's version
   */
  public ByteBuf encode(ByteBufAllocator allocator) throws MalformedFrameException {
    short key = header.requestApiKey();
    short version = header.requestApiVersion();
    try {
      return MessageCodec.encode(
          header, ApiRegistry.requestHeaderVersion(key, version), body, version, allocator);
    } catch (RuntimeException e) {
      throw MalformedFrameException.forRequest(key, version, "cannot encode the message", e);
    }
  }
}
