package dev.sluice.protocol.reject;

import dev.sluice.protocol.ApiRegistry;
import dev.sluice.protocol.FetchRequestParser;
import dev.sluice.protocol.MessageCodec;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * Creates fetch responses with no topics and no error, which all consumers accept silently.
 *
 * <p>In a fetch session (KIP-227), an empty response with the session ID means that nothing
 * changed. Thread-safe.
 */
public final class EmptyFetchResponses {

  private static final short MIN_SESSION_VERSION = 7;

  private EmptyFetchResponses() {}

  /**
   * Creates an empty Fetch response.
   *
   * @param version the request version, which must be supported
   * @param throttleTimeMs the throttle time, which clients honor from version 8
   * @param sessionId the request's session ID, or 0 for none; ignored before version 7
   * @return a new length-prefixed frame, which the caller releases
   */
  public static ByteBuf forFetch(
      short version,
      int correlationId,
      int throttleTimeMs,
      int sessionId,
      ByteBufAllocator allocator) {
    if (!ApiRegistry.isDecodable(ApiKeys.FETCH.id, version)) {
      return forLegacyFetch(version, correlationId, throttleTimeMs, allocator);
    }
    var body = new FetchResponseData().setThrottleTimeMs(throttleTimeMs);
    if (version >= MIN_SESSION_VERSION) {
      body.setSessionId(sessionId);
    }
    return encode(ApiKeys.FETCH, version, correlationId, body, allocator);
  }

  private static ByteBuf forLegacyFetch(
      short version, int correlationId, int throttleTimeMs, ByteBufAllocator allocator) {
    var frame = allocator.buffer().writeInt(0).writeInt(correlationId);
    if (version >= 1) {
      frame.writeInt(throttleTimeMs);
    }
    frame.writeInt(0); // responses
    return frame.setInt(0, frame.readableBytes() - Integer.BYTES);
  }

  /**
   * Creates an empty response to a ShareFetch request without acknowledgements; see {@link
   * FetchRequestParser#mayAcknowledge}.
   *
   * @param version the request version, which must be supported
   * @param throttleTimeMs the throttle time, which few clients honor
   * @return a new length-prefixed frame, which the caller releases
   */
  public static ByteBuf forShareFetch(
      short version, int correlationId, int throttleTimeMs, ByteBufAllocator allocator) {
    var body = new ShareFetchResponseData().setThrottleTimeMs(throttleTimeMs);
    return encode(ApiKeys.SHARE_FETCH, version, correlationId, body, allocator);
  }

  private static ByteBuf encode(
      ApiKeys key, short version, int correlationId, ApiMessage body, ByteBufAllocator allocator) {
    var header = new ResponseHeaderData().setCorrelationId(correlationId);
    var headerVersion = ApiRegistry.responseHeaderVersion(key.id, version);
    return MessageCodec.encode(header, headerVersion, body, version, allocator);
  }
}
