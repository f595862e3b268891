package dev.sluice.protocol;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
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
  public static DecodedResponse of(short key, short version, ByteBuf frame)
      throws MalformedFrameException {
    var body = ApiMessageType.fromApiKey(key).newResponse();
    var headerVersion = ApiRegistry.responseHeaderVersion(key, version);
    var header = MessageCodec.read(MessageCodec.content(frame), headerVersion, body, version);
    return new DecodedResponse(header, body);
  }

  /**
   * Creates a response for the given API.
   *
   * @throws MalformedFrameException if the body is not a response of that API
   */
  public static DecodedResponse to(short key, int correlationId, ApiMessage body)
      throws MalformedFrameException {
    var header = new ResponseHeaderData().setCorrelationId(correlationId);
    var none = ApiMessageType.fromApiKey(key).newResponse();
    return new DecodedResponse(header, none).with(body);
  }

  /**
   * Returns a copy with the given body.
   *
   * @throws MalformedFrameException if the body is not a response of the same API
   */
  public DecodedResponse with(ApiMessage other) throws MalformedFrameException {
    if (other.getClass() != body.getClass()) {
      throw new MalformedFrameException(
          body.apiKey(), body.highestSupportedVersion(), other.getClass().getSimpleName());
    }
    return new DecodedResponse(header, other);
  }

  /**
   * Encodes this response.
   *
   * @return a new length-prefixed frame, which the caller releases
   * @throws MalformedFrameException if the body cannot be encoded in the given version
   */
  public ByteBuf framed(short key, short version, ByteBufAllocator allocator)
      throws MalformedFrameException {
    return MessageCodec.reframed(
        header, ApiRegistry.responseHeaderVersion(key, version), body, version, allocator);
  }
}
