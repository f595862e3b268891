// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol;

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
      FrameValidator.LENGTH_BYTES + FrameValidator.MIN_REQUEST_BYTES;
  private static final int MIN_SOFTWARE_NAME_VERSION = 3;

  private ClientIdentityParser() {}

  /**
   * Returns the client ID of a request accepted by {@link RequestHeaderParser}, or an empty string
   * if there is none.
   *
   * @param index the index of the length prefix
   * @param end the exclusive end of the received bytes
   */
  public static String clientId(ByteBuf in, int index, int end) {
    int position = index + CLIENT_ID_INDEX;
    if (end - position < Short.BYTES) {
      return "";
    }
    return readString(in, position + Short.BYTES, in.getShort(position), end);
  }

  /**
   * Returns the client software name from an ApiVersions request.
   *
   * @param index the index of the length prefix
   * @param end the exclusive end of the received bytes
   * @return null for other APIs, for older versions, or if the field has not been received
   */
  public static @Nullable String softwareName(ByteBuf in, int index, int end) {
    return softwareField(in, index, end, false);
  }

  /** Like {@link #softwareName}, for the client software version. */
  public static @Nullable String softwareVersion(ByteBuf in, int index, int end) {
    return softwareField(in, index, end, true);
  }

  private static @Nullable String softwareField(ByteBuf in, int index, int end, boolean version) {
    int headerIndex = index + FrameValidator.LENGTH_BYTES;
    if (in.getShort(headerIndex) != ApiKeys.API_VERSIONS.id
        || in.getShort(headerIndex + Short.BYTES) < MIN_SOFTWARE_NAME_VERSION) {
      return null;
    }
    int position = index + CLIENT_ID_INDEX;
    if (end - position < Short.BYTES) {
      return null;
    }
    position += Short.BYTES + Math.max(0, in.getShort(position));
    // Expect no header tagged fields, then a compact string short enough for a one-byte length.
    if (end - position < 2 || in.getByte(position) != 0 || in.getByte(position + 1) <= 0) {
      return null;
    }
    if (version) {
      position += in.getByte(position + 1);
      if (end - position < 2 || in.getByte(position + 1) <= 0) {
        return null;
      }
    }
    return readString(in, position + 2, in.getByte(position + 1) - 1, end);
  }

  private static String readString(ByteBuf in, int from, int length, int end) {
    int available = Math.clamp(Math.min(length, end - from), 0, MAX_NAME_BYTES);
    return in.toString(from, available, StandardCharsets.UTF_8);
  }
}
