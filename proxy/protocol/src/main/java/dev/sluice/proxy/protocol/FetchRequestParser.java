// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol;

import io.netty.buffer.ByteBuf;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Reads the fields of a Fetch request that the proxy needs for an {@linkplain EarlyResponses early
 * response}.
 *
 * <p>Parsing neither allocates nor moves buffer indexes. Results are valid until the next call to
 * {@link #parse}. Not thread-safe; use one instance per connection.
 */
public final class FetchRequestParser {
  private static final int VERSION_INDEX = FrameValidator.LENGTH_BYTES + Short.BYTES;
  private static final int FIXED_HEADER_BYTES =
      FrameValidator.LENGTH_BYTES + FrameValidator.MIN_REQUEST_BYTES;

  private final FieldCursor cursor = new FieldCursor();
  private int maxWaitMs;
  private int maxWaitIndex;
  private int sessionId;

  /**
   * Parses the start of a Fetch request that {@link RequestHeaderParser} has accepted.
   *
   * @param index the index of the length prefix
   * @param end the exclusive end of the received bytes
   * @return false if the fields are malformed or have not all been received
   */
  public boolean parse(ByteBuf in, int index, int end) {
    var version = in.getShort(index + VERSION_INDEX);
    var frameEnd = index + FrameValidator.LENGTH_BYTES + in.getInt(index);
    cursor.attach(in, index + FIXED_HEADER_BYTES, Math.min(end, frameEnd));
    cursor.skipString();
    if (ApiRegistry.requestHeaderVersion(ApiKeys.FETCH.id, version) >= 2) {
      cursor.skipTaggedFields();
    }
    cursor.skip(version <= 14 ? Integer.BYTES : 0); // replica_id
    maxWaitIndex = cursor.position;
    maxWaitMs = cursor.readInt();
    cursor.skip(Integer.BYTES); // min_bytes
    cursor.skip(version >= 3 ? Integer.BYTES : 0); // max_bytes
    cursor.skip(version >= 4 ? Byte.BYTES : 0); // isolation_level
    sessionId = 0;
    if (version >= 7) {
      int id = cursor.readInt();
      int epoch = cursor.readInt();
      // Only an epoch above 0 continues a fetch session. With any other epoch, the ID names a
      // session that the client wants to close.
      if (epoch > 0) {
        sessionId = id;
      }
    }
    cursor.detach();
    return cursor.isValid();
  }

  /** Returns the request's {@code max_wait_ms}. */
  public int maxWaitMs() {
    return maxWaitMs;
  }

  /** Returns the index of {@code max_wait_ms}, which is beyond the end if it has yet to arrive. */
  public int maxWaitIndex() {
    return maxWaitIndex;
  }

  /** Returns the fetch session ID, which is 0 for a full fetch. */
  public int sessionId() {
    return sessionId;
  }
}
