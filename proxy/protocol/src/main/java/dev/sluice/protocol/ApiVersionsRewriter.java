package dev.sluice.protocol;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/**
 * Restricts ApiVersions responses to the versions that both the broker and the proxy support.
 *
 * <p>The response header is always version 0. A broker that does not support the request version
 * returns UNSUPPORTED_VERSION in a version 0 body, which every client can parse (KIP-511).
 * Thread-safe.
 */
public final class ApiVersionsRewriter {

  /** The key of the ApiVersions API. */
  public static final short API_KEY = ApiKeys.API_VERSIONS.id;

  private static final short HEADER = 0;
  private static final short FALLBACK = 0;
  private static final int ERROR_CODE_INDEX = FrameValidator.SHORTEST_RESPONSE;

  private ApiVersionsRewriter() {}

  /**
   * Removes unsupported APIs and versions from a response. Features, throttle time and errors are
   * preserved. This includes REBOOTSTRAP_REQUIRED (KIP-1242), because the proxy does not change
   * node or cluster IDs.
   *
   * @param version the request version, which must be supported
   * @param body the response without its length prefix; neither modified nor released
   * @return a new length-prefixed frame, which the caller releases
   * @throws MalformedFrameException if the response cannot be parsed
   */
  public static ByteBuf narrowed(short version, ByteBuf body, ByteBufAllocator allocator)
      throws MalformedFrameException {
    var spoken = isRefusal(body) ? FALLBACK : version;
    var answer = new ApiVersionsResponseData();
    var header = MessageCodec.read(body, HEADER, answer, spoken);
    answer.apiKeys().removeIf(range -> !cut(range));
    return MessageCodec.reframed(header, HEADER, answer, spoken, allocator);
  }

  /**
   * Creates a version 0 UNSUPPORTED_VERSION response with the proxy's ApiVersions range.
   *
   * @return a new length-prefixed frame, which the caller releases
   */
  public static ByteBuf unsupported(int correlationId, ByteBufAllocator allocator) {
    var own =
        new ApiVersion()
            .setApiKey(ApiKeys.API_VERSIONS.id)
            .setMinVersion(ApiRegistry.oldest(ApiKeys.API_VERSIONS.id))
            .setMaxVersion(ApiRegistry.newest(ApiKeys.API_VERSIONS.id));
    var answer = new ApiVersionsResponseData().setErrorCode(Errors.UNSUPPORTED_VERSION.code());
    answer.apiKeys().add(own);
    var header = new ResponseHeaderData().setCorrelationId(correlationId);
    return MessageCodec.framed(header, HEADER, answer, FALLBACK, allocator);
  }

  /**
   * Returns whether a response fell back to version 0 because the request version is unsupported.
   *
   * @param frame a complete length-prefixed frame
   */
  public static boolean isFallback(ByteBuf frame) {
    return isRefusal(MessageCodec.content(frame));
  }

  /** The error code has the same offset in every version. */
  private static boolean isRefusal(ByteBuf body) {
    return body.readableBytes() >= ERROR_CODE_INDEX + Short.BYTES
        && body.getShort(body.readerIndex() + ERROR_CODE_INDEX)
            == Errors.UNSUPPORTED_VERSION.code();
  }

  /** Narrows the range to the supported versions and returns whether any remain. */
  private static boolean cut(ApiVersion range) {
    var oldest = max(range.minVersion(), ApiRegistry.oldestAnnounced(range.apiKey()));
    var newest = min(range.maxVersion(), ApiRegistry.newest(range.apiKey()));
    range.setMinVersion(oldest).setMaxVersion(newest);
    return ApiRegistry.offered(range.apiKey()) && oldest <= newest;
  }

  private static short max(short a, short b) {
    return a > b ? a : b;
  }

  private static short min(short a, short b) {
    return a < b ? a : b;
  }
}
