// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.function.LongConsumer;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * A fully decoded response.
 *
 * @param header the response header
 * @param body the response body; its records share memory with the source frame
 */
public record DecodedResponse(ResponseHeaderData header, ApiMessage body) {

  /**
   * Decodes a response of a supported API version.
   *
   * @param frame a complete length-prefixed frame; neither modified nor released
   * @throws MalformedFrameException if the frame is invalid or has trailing bytes
   */
  public static DecodedResponse decode(short key, short version, ByteBuf frame)
      throws MalformedFrameException {
    return decode(key, version, frame, MeteredReader.UNMETERED);
  }

  /** Also reports the heap that it takes to {@code memory}, which throws an error to refuse it. */
  public static DecodedResponse decode(short key, short version, ByteBuf frame, LongConsumer memory)
      throws MalformedFrameException {
    var body = ApiMessageType.fromApiKey(key).newResponse();
    var headerVersion = ApiRegistry.responseHeaderVersion(key, version);
    var header =
        MessageCodec.decodeResponse(
            MessageCodec.stripLength(frame), headerVersion, body, version, memory);
    return new DecodedResponse(header, body);
  }

  /**
   * Creates a response for the given API.
   *
   * @throws MalformedFrameException if the body is not a response of that API
   */
  public static DecodedResponse create(short key, int correlationId, ApiMessage body)
      throws MalformedFrameException {
    var header = new ResponseHeaderData().setCorrelationId(correlationId);
    var emptyBody = ApiMessageType.fromApiKey(key).newResponse();
    return new DecodedResponse(header, emptyBody).withBody(body);
  }

  /**
   * Returns a copy with the given body.
   *
   * @throws MalformedFrameException if the body is not a response of the same API
   */
  public DecodedResponse withBody(ApiMessage newBody) throws MalformedFrameException {
    if (newBody.getClass() != body.getClass()) {
      throw new MalformedFrameException(
          body.apiKey(),
          body.highestSupportedVersion(),
          "unexpected body type " + newBody.getClass().getSimpleName());
    }
    return new DecodedResponse(header, newBody);
  }

  /**
   * Encodes this response.
   *
   * @return a new length-prefixed frame, which the caller releases
   * @throws MalformedFrameException if the body cannot be encoded in the given version
   */
  public ByteBuf encode(short key, short version, ByteBufAllocator allocator)
      throws MalformedFrameException {
    return MessageCodec.encodeResponse(
        header, ApiRegistry.responseHeaderVersion(key, version), body, version, allocator);
  }
}
