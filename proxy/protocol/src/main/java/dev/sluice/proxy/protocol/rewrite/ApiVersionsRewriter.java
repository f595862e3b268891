// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol.rewrite;

import dev.sluice.proxy.protocol.ApiRegistry;
import dev.sluice.proxy.protocol.FrameValidator;
import dev.sluice.proxy.protocol.MalformedFrameException;
import dev.sluice.proxy.protocol.MessageCodec;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.Set;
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

  private static final short HEADER_VERSION = 0;
  private static final short FALLBACK_VERSION = 0;
  private static final int ERROR_CODE_INDEX = FrameValidator.MIN_RESPONSE_BYTES;

  /** Tells which APIs the filters of a virtual cluster need to decode. */
  @FunctionalInterface
  public interface DecodedApis {
    /** Returns whether the API's undecodable versions must be withheld from clients. */
    boolean contains(short apiKey);
  }

  private ApiVersionsRewriter() {}

  /**
   * Removes unsupported APIs and versions from a response. Features, throttle time and errors are
   * preserved. This includes REBOOTSTRAP_REQUIRED (KIP-1242), because the proxy does not change
   * node or cluster IDs.
   *
   * @param version the request version, which must be supported
   * @param body the response without its length prefix; neither modified nor released
   * @param withheldApis the APIs to remove altogether
   * @return a new length-prefixed frame, which the caller releases
   * @throws MalformedFrameException if the response cannot be parsed
   */
  public static ByteBuf rewrite(
      short version,
      ByteBuf body,
      DecodedApis decodedApis,
      Set<ApiKeys> withheldApis,
      ByteBufAllocator allocator)
      throws MalformedFrameException {
    var responseVersion = isUnsupportedVersionError(body) ? FALLBACK_VERSION : version;
    var response = new ApiVersionsResponseData();
    var header = MessageCodec.decodeResponse(body, HEADER_VERSION, response, responseVersion);
    response
        .apiKeys()
        .removeIf(range -> withheldApis.stream().anyMatch(api -> api.id == range.apiKey()));
    // Many releases of librdkafka disable compression unless Produce version 0 is listed, although
    // they do not use it. Kafka 4 lists it for that reason too (KAFKA-18659).
    response
        .apiKeys()
        .removeIf(
            range -> {
              short key = range.apiKey();
              boolean withheld = decodedApis.contains(key) && key != ApiKeys.PRODUCE.id;
              return !intersect(
                  range,
                  withheld ? ApiRegistry.minDecodableVersion(key) : ApiRegistry.minVersion(key));
            });
    return MessageCodec.encodeResponse(
        header, HEADER_VERSION, response, responseVersion, allocator);
  }

  /**
   * Creates a version 0 UNSUPPORTED_VERSION response with the proxy's ApiVersions range.
   *
   * @return a new length-prefixed frame, which the caller releases
   */
  public static ByteBuf unsupportedVersionResponse(int correlationId, ByteBufAllocator allocator) {
    var supportedRange =
        new ApiVersion()
            .setApiKey(ApiKeys.API_VERSIONS.id)
            .setMinVersion(ApiRegistry.minVersion(ApiKeys.API_VERSIONS.id))
            .setMaxVersion(ApiRegistry.maxVersion(ApiKeys.API_VERSIONS.id));
    var response = new ApiVersionsResponseData().setErrorCode(Errors.UNSUPPORTED_VERSION.code());
    response.apiKeys().add(supportedRange);
    var header = new ResponseHeaderData().setCorrelationId(correlationId);
    return MessageCodec.encode(header, HEADER_VERSION, response, FALLBACK_VERSION, allocator);
  }

  /**
   * Returns whether a response fell back to version 0 because the request version is unsupported.
   *
   * @param frame a complete length-prefixed frame
   */
  public static boolean isFallback(ByteBuf frame) {
    return isUnsupportedVersionError(MessageCodec.stripLength(frame));
  }

  private static boolean isUnsupportedVersionError(ByteBuf body) {
    return errorCode(body) == Errors.UNSUPPORTED_VERSION.code();
  }

  /**
   * Returns a response's error code, which has the same offset in every version, or 0 if the
   * response ends before it.
   *
   * @param body the response without its length prefix
   */
  public static short errorCode(ByteBuf body) {
    boolean hasCode = body.readableBytes() >= ERROR_CODE_INDEX + Short.BYTES;
    return hasCode ? body.getShort(body.readerIndex() + ERROR_CODE_INDEX) : 0;
  }

  /** Narrows the range to the supported versions and returns whether any remain. */
  private static boolean intersect(ApiVersion range, short lowestAllowed) {
    var minVersion = (short) Math.max(range.minVersion(), lowestAllowed);
    var maxVersion = (short) Math.min(range.maxVersion(), ApiRegistry.maxVersion(range.apiKey()));
    range.setMinVersion(minVersion).setMaxVersion(maxVersion);
    return ApiRegistry.isApiSupported(range.apiKey()) && minVersion <= maxVersion;
  }
}
