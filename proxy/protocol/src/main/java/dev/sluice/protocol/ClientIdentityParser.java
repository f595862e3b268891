package dev.sluice.protocol;

import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import org.apache.kafka.common.protocol.ApiKeys;
import org.jspecify.annotations.Nullable;

/**
 * Reads the client ID and client software name (KIP-511) from a possibly incomplete request.
 * Thread-safe.
 */
public final class ClientIdentityParser {

  /** Longer names are truncated, since they are only displayed and compared. */
  private static final int MAX_NAME_BYTES = 128;

  private static final int CLIENT_ID_INDEX =
      FrameValidator.LENGTH_BYTES + FrameValidator.SHORTEST_REQUEST;
  private static final int FIRST_WITH_SOFTWARE = 3;

  private ClientIdentityParser() {}

  /**
   * Returns the client ID of a request accepted by {@link RequestHeaderParser}, or an empty string
   * if there is none.
   *
   * @param index the index of the length prefix
   * @param end the exclusive end of the received bytes
   */
  public static String clientId(ByteBuf in, int index, int end) {
    int at = index + CLIENT_ID_INDEX;
    if (end - at < Short.BYTES) {
      return "";
    }
    return text(in, at + Short.BYTES, in.getShort(at), end);
  }

  /**
   * Returns the client software name from an ApiVersions request.
   *
   * @param index the index of the length prefix
   * @param end the exclusive end of the received bytes
   * @return null for other APIs, for older versions, or if the field has not been received
   */
  public static @Nullable String software(ByteBuf in, int index, int end) {
    int head = index + FrameValidator.LENGTH_BYTES;
    if (in.getShort(head) != ApiKeys.API_VERSIONS.id
        || in.getShort(head + Short.BYTES) < FIRST_WITH_SOFTWARE) {
      return null;
    }
    int at = index + CLIENT_ID_INDEX;
    if (end - at < Short.BYTES) {
      return null;
    }
    at += Short.BYTES + Math.max(0, in.getShort(at));
    // Expect no header tagged fields, then a compact string short enough for a one-byte length.
    if (end - at < 2 || in.getByte(at) != 0 || in.getByte(at + 1) <= 0) {
      return null;
    }
    return text(in, at + 2, in.getByte(at + 1) - 1, end);
  }

  private static String text(ByteBuf in, int from, int length, int end) {
    int there = Math.clamp(Math.min(length, end - from), 0, MAX_NAME_BYTES);
    return in.toString(from, there, StandardCharsets.UTF_8);
  }
}
