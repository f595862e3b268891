// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol;

import io.netty.buffer.ByteBuf;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Parses a request header, and the acks of a Produce request, without allocating or moving buffer
 * indexes. Supports flexible headers (KIP-482). A SASL token without a header is reported as the
 * SaslAuthenticate request that {@link LegacySaslCodec} turns it into.
 *
 * <p>Results are valid until the next call to {@link #parse}. Not thread-safe; use one instance per
 * connection.
 */
public final class RequestHeaderParser {

  /** The result of a parse attempt. */
  public enum Result {
    /** More input is required; see {@link RequestHeaderParser#bytesNeeded()}. */
    INCOMPLETE,
    /** The header was parsed. Only an ApiVersions request can have an unsupported version. */
    PARSED,
    /**
     * The request is invalid and the connection must be closed; see {@link
     * FrameValidator#describeInvalidRequest}.
     */
    MALFORMED
  }

  /** The maximum size of a client ID or transactional ID. */
  public static final int MAX_ID_BYTES = 32 * 1024;

  /** The maximum size of a request header's tagged fields. Kafka currently defines none. */
  public static final int MAX_HEADER_TAG_BYTES = 32 * 1024;

  private static final int FIXED_HEADER_BYTES =
      FrameValidator.LENGTH_BYTES + FrameValidator.MIN_REQUEST_BYTES;

  private static final short MIN_TRANSACTIONAL_PRODUCE_VERSION = 3;

  private final FieldCursor cursor = new FieldCursor();

  private int maxFrameBytes;

  /** Whether SaslHandshake version 0 was the last request, so that tokens may follow. */
  private boolean expectsSaslTokens;

  private boolean kerberos;
  private boolean saslToken;

  private int bytesNeeded;
  private int frameBytes;
  private short apiKey;
  private short apiVersion;
  private int correlationId;
  private short acks;

  /**
   * Creates a parser.
   *
   * @param maxFrameBytes the maximum frame size, excluding the length prefix
   */
  public RequestHeaderParser(int maxFrameBytes) {
    this.maxFrameBytes = maxFrameBytes;
  }

  /** Changes the maximum frame size, excluding the length prefix. */
  public void setMaxFrameBytes(int maxFrameBytes) {
    this.maxFrameBytes = maxFrameBytes;
  }

  /**
   * Parses the start of a request.
   *
   * @param index the index of the length prefix
   * @param end the exclusive end of the received bytes
   */
  public Result parse(ByteBuf in, int index, int end) {
    var available = end - index;
    if (available < FrameValidator.LENGTH_BYTES) {
      return incomplete(FrameValidator.LENGTH_BYTES);
    }
    frameBytes = in.getInt(index);
    saslToken = false;
    if (expectsSaslTokens && frameBytes >= 0 && frameBytes <= maxFrameBytes) {
      boolean mayHaveHeader = frameBytes >= FrameValidator.MIN_REQUEST_BYTES;
      if (mayHaveHeader && available < FIXED_HEADER_BYTES) {
        return incomplete(FIXED_HEADER_BYTES);
      }
      if (!mayHaveHeader || !startsWithHeader(in, index)) {
        return parseSaslToken(in, index);
      }
    }
    if (!FrameValidator.isValidRequestLength(frameBytes, maxFrameBytes)) {
      return Result.MALFORMED;
    }
    if (available < FIXED_HEADER_BYTES) {
      return incomplete(FIXED_HEADER_BYTES);
    }
    apiKey = in.getShort(index + 4);
    apiVersion = in.getShort(index + 6);
    correlationId = in.getInt(index + 8);
    acks = 0;
    if (apiKey == ApiKeys.API_VERSIONS.id) {
      return apiVersion < 0 ? Result.MALFORMED : Result.PARSED;
    }
    if (!ApiRegistry.isVersionSupported(apiKey, apiVersion)) {
      return Result.MALFORMED;
    }
    return apiKey == ApiKeys.PRODUCE.id ? parseAcks(in, index, end) : Result.PARSED;
  }

  /**
   * Returns whether a frame is a request rather than a SASL token. Tokens are text or GSS-API
   * structures, which never start with a valid API key and version.
   */
  private static boolean startsWithHeader(ByteBuf in, int index) {
    short key = in.getShort(index + 4);
    return key == ApiKeys.API_VERSIONS.id
        || ApiRegistry.isVersionSupported(key, in.getShort(index + 6));
  }

  private Result parseSaslToken(ByteBuf in, int index) {
    if (frameBytes > LegacySaslCodec.MAX_TOKEN_BYTES) {
      return Result.MALFORMED;
    }
    kerberos |=
        frameBytes >= FrameValidator.MIN_REQUEST_BYTES
            && LegacySaslCodec.isInitialKerberosToken(in, index);
    saslToken = true;
    apiKey = ApiKeys.SASL_AUTHENTICATE.id;
    apiVersion = 0;
    correlationId =
        kerberos ? LegacySaslCodec.KERBEROS_CORRELATION_ID : LegacySaslCodec.TOKEN_CORRELATION_ID;
    return Result.PARSED;
  }

  /**
   * Records that the parsed frame will not be parsed again. It determines whether the next frame
   * can be a SASL token.
   */
  public void onFrameStarted() {
    expectsSaslTokens = saslToken || isLegacySaslHandshake();
  }

  /** Returns whether the request is SaslHandshake version 0. */
  public boolean isLegacySaslHandshake() {
    return apiKey == ApiKeys.SASL_HANDSHAKE.id && apiVersion == 0;
  }

  /** Returns whether the frame is a SASL token without a request header. */
  public boolean isSaslToken() {
    return saslToken;
  }

  private Result parseAcks(ByteBuf in, int index, int end) {
    var frameEnd = index + FrameValidator.LENGTH_BYTES + frameBytes;
    cursor.attach(in, index + FIXED_HEADER_BYTES, Math.min(end, frameEnd));
    cursor.skipString();
    if (ApiRegistry.requestHeaderVersion(apiKey, apiVersion) >= 2) {
      cursor.skipTaggedFields();
      cursor.skipCompactString();
    } else if (apiVersion >= MIN_TRANSACTIONAL_PRODUCE_VERSION) {
      cursor.skipString();
    }
    acks = cursor.readShort();
    cursor.detach();
    if (cursor.malformed) {
      return Result.MALFORMED;
    }
    if (!cursor.underflow) {
      return Result.PARSED;
    }
    return cursor.position > frameEnd || end >= frameEnd
        ? Result.MALFORMED
        : incomplete(cursor.position - index);
  }

  private Result incomplete(int needed) {
    bytesNeeded = needed;
    return Result.INCOMPLETE;
  }

  /**
   * Returns the minimum number of bytes, including the length prefix, needed to retry an incomplete
   * parse.
   */
  public int bytesNeeded() {
    return bytesNeeded;
  }

  /** Returns the request size, excluding the length prefix. */
  public int frameBytes() {
    return frameBytes;
  }

  /** Returns the API key. */
  public short apiKey() {
    return apiKey;
  }

  /** Returns the API version, which can be unsupported only for ApiVersions. */
  public short apiVersion() {
    return apiVersion;
  }

  /** Returns the correlation ID. */
  public int correlationId() {
    return correlationId;
  }

  /** Returns true unless this is a Produce request with {@code acks=0}. */
  public boolean expectsResponse() {
    return apiKey != ApiKeys.PRODUCE.id || acks != 0;
  }
}
