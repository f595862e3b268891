package dev.sluice.protocol;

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

  private static final short FIRST_WITH_SESSIONS = 7;

  private EmptyFetchResponses() {}

  /**
   * Creates an empty Fetch response.
   *
   * @param version the request version, which must be supported
   * @param throttleMillis the throttle time, which clients honor from version 8
   * @param sessionId the request's session ID, or 0 for none; ignored before version 7
   * @return a new length-prefixed frame, which the caller releases
   */
  public static ByteBuf answer(
      short version,
      int correlationId,
      int throttleMillis,
      int sessionId,
      ByteBufAllocator allocator) {
    var body = new FetchResponseData().setThrottleTimeMs(throttleMillis);
    if (version >= FIRST_WITH_SESSIONS) {
      body.setSessionId(sessionId);
    }
    return framed(ApiKeys.FETCH, version, correlationId, body, allocator);
  }

  /**
   * Creates an empty response to a ShareFetch request without acknowledgements; see {@link
   * FetchRequestParser#mayAcknowledge}.
   *
   * @param version the request version, which must be supported
   * @param throttleMillis the throttle time, which few clients honor
   * @return a new length-prefixed frame, which the caller releases
   */
  public static ByteBuf shareAnswer(
      short version, int correlationId, int throttleMillis, ByteBufAllocator allocator) {
    var body = new ShareFetchResponseData().setThrottleTimeMs(throttleMillis);
    return framed(ApiKeys.SHARE_FETCH, version, correlationId, body, allocator);
  }

  private static ByteBuf framed(
      ApiKeys key, short version, int correlationId, ApiMessage body, ByteBufAllocator allocator) {
    var header = new ResponseHeaderData().setCorrelationId(correlationId);
    var headerVersion = ApiRegistry.responseHeaderVersion(key.id, version);
    return MessageCodec.framed(header, headerVersion, body, version, allocator);
  }
}
