// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol;

import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import org.apache.kafka.common.protocol.ApiKeys;
import org.jspecify.annotations.Nullable;

/**
 * Validates frame lengths and builds error messages for input that is not a valid Kafka frame. The
 * input may be a SASL token, so messages reveal only the length prefix and a plausible API key and
 * version.
 *
 * <p>Thread-safe. Checking a valid frame does not allocate.
 */
public final class FrameValidator {

  /** The size of a frame's length prefix. */
  public static final int LENGTH_BYTES = 4;

  /** The size of the API key, version and correlation ID that start every request. */
  public static final int MIN_REQUEST_BYTES = 8;

  /** The size of the correlation ID that starts every response. */
  public static final int MIN_RESPONSE_BYTES = 4;

  private static final String PROXY_PROTOCOL_REMEDY =
      "Set the gateway's proxyProtocol to required or allowed, or disable the PROXY protocol on the load balancer.";

  private static final String[] HTTP_METHODS = {
    "GET ",
    "POST ",
    "PUT ",
    "HEAD ",
    "DELETE ",
    "OPTIONS ",
    "PATCH ",
    "CONNECT ",
    "TRACE ",
    "PRI * "
  };

  /** The shortest prefix that identifies another protocol. */
  private static final int MIN_MATCH_BYTES = 4;

  /** Higher versions would be printable characters. */
  private static final int MAX_PLAUSIBLE_VERSION = 31;

  private static final byte[] PROXY_V2_PREFIX = {0x0d, 0x0a, 0x0d, 0x0a};

  private FrameValidator() {}

  /** Returns whether the length is valid for a request frame. */
  public static boolean isValidRequestLength(int length, int maxFrameBytes) {
    return length >= MIN_REQUEST_BYTES && length <= maxFrameBytes;
  }

  /** Returns whether the length is valid for a response frame. */
  public static boolean isValidResponseLength(int length, int maxFrameBytes) {
    return length >= MIN_RESPONSE_BYTES && length <= maxFrameBytes;
  }

  /** Returns whether the input is an oversized request rather than another known protocol. */
  public static boolean isRequestTooLarge(ByteBuf in, int index, int end, int maxFrameBytes) {
    return end - index >= LENGTH_BYTES
        && in.getInt(index) > maxFrameBytes
        && detectClientProtocol(in, index, end) == null;
  }

  /** Returns whether the input is an oversized response rather than another known protocol. */
  public static boolean isResponseTooLarge(ByteBuf in, int index, int end, int maxFrameBytes) {
    return end - index >= LENGTH_BYTES
        && in.getInt(index) > maxFrameBytes
        && detectBrokerProtocol(in, index, end) == null;
  }

  /**
   * Explains why a client's input is not a valid request.
   *
   * @param index the index of the length prefix
   * @param end the exclusive end of the received bytes
   * @param maxFrameBytes the maximum frame size, excluding the length prefix
   */
  public static String describeInvalidRequest(ByteBuf in, int index, int end, int maxFrameBytes) {
    var prefix = "Invalid Kafka request: received ";
    var otherProtocol = detectClientProtocol(in, index, end);
    if (otherProtocol != null) {
      return prefix + otherProtocol;
    }
    var lengthError = describeInvalidLength(in, index, end, MIN_REQUEST_BYTES, maxFrameBytes);
    if (lengthError != null) {
      return prefix + lengthError + ". Check which client is connecting to this port.";
    }
    if (end - index < LENGTH_BYTES + 4) {
      return prefix + "a truncated request header.";
    }
    return prefix + describeInvalidHeader(in.getShort(index + 4), in.getShort(index + 6));
  }

  /**
   * Explains why a broker's output is not a valid response.
   *
   * @param index the index of the length prefix
   * @param end the exclusive end of the received bytes
   * @param maxFrameBytes the maximum frame size, excluding the length prefix
   */
  public static String describeInvalidResponse(ByteBuf in, int index, int end, int maxFrameBytes) {
    var prefix = "Invalid Kafka response: received ";
    var otherProtocol = detectBrokerProtocol(in, index, end);
    if (otherProtocol != null) {
      return prefix + otherProtocol;
    }
    var lengthError = describeInvalidLength(in, index, end, MIN_RESPONSE_BYTES, maxFrameBytes);
    return prefix
        + (lengthError == null ? "malformed data" : lengthError)
        + ". Check that the upstream address is a Kafka listener.";
  }

  private static @Nullable String detectClientProtocol(ByteBuf in, int index, int end) {
    if (isTlsRecord(in, index, end, 0x16)) {
      return "a TLS handshake on a plaintext gateway. Configure tls on the gateway, or set the client's security.protocol to PLAINTEXT or SASL_PLAINTEXT.";
    }
    for (var method : HTTP_METHODS) {
      if (startsWith(in, index, end, method)) {
        return "an HTTP request. Check the address used by the HTTP client, probe or scraper.";
      }
    }
    if (startsWith(in, index, end, "SSH-")) {
      return "an SSH banner. Check the address used by the SSH client.";
    }
    if (startsWith(in, index, end, "PROXY ")) {
      return "a PROXY protocol header (version 1). " + PROXY_PROTOCOL_REMEDY;
    }
    if (startsWith(in, index, end, PROXY_V2_PREFIX)) {
      return "a PROXY protocol header (version 2). " + PROXY_PROTOCOL_REMEDY;
    }
    return null;
  }

  private static @Nullable String detectBrokerProtocol(ByteBuf in, int index, int end) {
    if (isTlsRecord(in, index, end, 0x15)) {
      return "a TLS alert. The broker's listener requires TLS; configure targetCluster.tls.";
    }
    if (isTlsRecord(in, index, end, 0x16)) {
      return "a TLS handshake. Check that the upstream address is a Kafka listener.";
    }
    if (startsWith(in, index, end, "HTTP/")) {
      return "an HTTP response. Check that the upstream address is a Kafka listener.";
    }
    if (startsWith(in, index, end, "SSH-")) {
      return "an SSH banner. Check that the upstream address is a Kafka listener.";
    }
    return null;
  }

  private static @Nullable String describeInvalidLength(
      ByteBuf in, int index, int end, int minFrameBytes, int maxFrameBytes) {
    if (end - index < LENGTH_BYTES) {
      return "a truncated frame length";
    }
    var length = in.getInt(index);
    if (length < 0) {
      return "a negative frame length (" + toHex(length) + ")";
    }
    if (length > maxFrameBytes) {
      return "a frame of %d bytes (%s), which exceeds maxFrameSize of %d"
          .formatted(length, toHex(length), maxFrameBytes);
    }
    return length < minFrameBytes
        ? "a frame of " + length + " bytes, shorter than the " + minFrameBytes + "-byte header"
        : null;
  }

  private static String describeInvalidHeader(short key, short version) {
    if (!ApiKeys.hasId(key) || version < 0 || version > MAX_PLAUSIBLE_VERSION) {
      return "an unknown API key or version. The values are not logged, because they may be SASL credentials sent without a handshake. Check which client is connecting to this port.";
    }
    if (!ApiRegistry.isApiSupported(key)) {
      return "unsupported API key " + key + ". Check which client is connecting to this port.";
    }
    if (!ApiRegistry.isVersionSupported(key, version)) {
      return "%s version %d, but only versions %d to %d are supported. Use a client that negotiates versions with ApiVersions."
          .formatted(
              ApiRegistry.name(key),
              version,
              ApiRegistry.minVersion(key),
              ApiRegistry.maxVersion(key));
    }
    return ApiRegistry.name(key) + " version " + version + " with a malformed header.";
  }

  private static String toHex(int firstFourBytes) {
    return "0x%08x".formatted(firstFourBytes);
  }

  private static boolean isTlsRecord(ByteBuf in, int index, int end, int contentType) {
    return end - index >= 3
        && in.getByte(index) == contentType
        && in.getByte(index + 1) == 3
        && in.getByte(index + 2) >= 0
        && in.getByte(index + 2) <= 4;
  }

  private static boolean startsWith(ByteBuf in, int index, int end, String prefix) {
    return startsWith(in, index, end, prefix.getBytes(StandardCharsets.US_ASCII));
  }

  /**
   * Accepts a partial match of four or more bytes, because the caller cannot wait for more input.
   */
  private static boolean startsWith(ByteBuf in, int index, int end, byte[] prefix) {
    var length = Math.min(prefix.length, end - index);
    for (var i = 0; i < length; i++) {
      if (in.getByte(index + i) != prefix[i]) {
        return false;
      }
    }
    return length >= MIN_MATCH_BYTES;
  }
}
