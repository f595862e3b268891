package dev.sluice.protocol;

import io.netty.buffer.ByteBuf;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Reads the fields of a Fetch or ShareFetch request that the proxy needs to respond locally.
 *
 * <p>Parsing neither allocates nor moves buffer indexes. Results are valid until the next call to
 * {@link #parse}. Not thread-safe; use one instance per connection.
 */
public final class FetchRequestParser {

  /** The session epoch of a sessionless Fetch request (KIP-227). */
  public static final int NO_SESSION_EPOCH = -1;

  private static final int KEY_INDEX = FrameValidator.LENGTH_BYTES;
  private static final int VERSION_INDEX = KEY_INDEX + Short.BYTES;
  private static final int FIXED_HEADER_BYTES =
      FrameValidator.LENGTH_BYTES + FrameValidator.MIN_REQUEST_BYTES;
  private static final int UUID_BYTES = 2 * Long.BYTES;

  private final FieldCursor cursor = new FieldCursor();

  private int bytesNeeded;
  private int maxWaitMs;
  private int sessionId;
  private int sessionEpoch;
  private boolean hasTopics;
  private boolean mayAcknowledge;

  /**
   * Parses a request accepted by {@link RequestHeaderParser}. Only the fields before the topics are
   * required.
   *
   * @param index the index of the length prefix
   * @param end the exclusive end of the received bytes
   */
  public RequestHeaderParser.Result parse(ByteBuf in, int index, int end) {
    var key = in.getShort(index + KEY_INDEX);
    var version = in.getShort(index + VERSION_INDEX);
    var isShareFetch = key == ApiKeys.SHARE_FETCH.id;
    if (!isShareFetch && key != ApiKeys.FETCH.id) {
      throw new IllegalArgumentException(
          "Not a Fetch or ShareFetch request: " + ApiRegistry.name(key));
    }
    var frameEnd = index + FrameValidator.LENGTH_BYTES + in.getInt(index);
    cursor.attach(in, index + FIXED_HEADER_BYTES, Math.min(end, frameEnd));
    cursor.skipString();
    if (ApiRegistry.requestHeaderVersion(key, version) >= 2) {
      cursor.skipTaggedFields();
    }
    if (isShareFetch) {
      parseShareFetch(version);
    } else {
      parseFetch(version);
    }
    cursor.detach();
    if (cursor.malformed || (cursor.underflow && (cursor.position > frameEnd || end >= frameEnd))) {
      return RequestHeaderParser.Result.MALFORMED;
    }
    bytesNeeded = cursor.position - index;
    return cursor.underflow
        ? RequestHeaderParser.Result.INCOMPLETE
        : RequestHeaderParser.Result.PARSED;
  }

  private void parseFetch(short version) {
    if (version <= 14) {
      cursor.skip(Integer.BYTES); // replica_id
    }
    maxWaitMs = cursor.readInt();
    cursor.skip(Integer.BYTES); // min_bytes
    cursor.skip(version >= 3 ? Integer.BYTES : 0); // max_bytes
    cursor.skip(version >= 4 ? Byte.BYTES : 0); // isolation_level
    sessionId = version >= 7 ? cursor.readInt() : 0;
    sessionEpoch = version >= 7 ? cursor.readInt() : NO_SESSION_EPOCH;
    hasTopics = version >= 12 ? cursor.readUnsignedVarint() > 1 : cursor.readInt() > 0;
    mayAcknowledge = false;
  }

  private void parseShareFetch(short version) {
    cursor.skipCompactString(); // group_id
    cursor.skipCompactString(); // member_id
    sessionId = 0;
    sessionEpoch = cursor.readInt();
    maxWaitMs = cursor.readInt();
    cursor.skip(4 * Integer.BYTES); // min_bytes, max_bytes, max_records, batch_size
    cursor.skip(version >= 2 ? 2 * Byte.BYTES : 0); // share_acquire_mode, is_renew_ack
    var topics = cursor.readUnsignedVarint() - 1;
    hasTopics = topics > 0;
    mayAcknowledge = true;
    if (cursor.isValid()) {
      mayAcknowledge = hasAcknowledgements(topics) || !cursor.isValid();
      cursor.underflow = false;
      cursor.malformed = false;
    }
  }

  private boolean hasAcknowledgements(int topics) {
    cursor.malformed |= topics < 0;
    for (var t = 0; t < topics && cursor.isValid(); t++) {
      cursor.skip(UUID_BYTES);
      var partitions = cursor.readUnsignedVarint() - 1;
      cursor.malformed |= partitions < 0;
      for (var p = 0; p < partitions && cursor.isValid(); p++) {
        cursor.skip(Integer.BYTES);
        if (cursor.readUnsignedVarint() > 1) {
          return true;
        }
        cursor.skipTaggedFields();
      }
      cursor.skipTaggedFields();
    }
    return false;
  }

  /**
   * Returns the minimum number of bytes, including the length prefix, needed to retry an incomplete
   * parse.
   */
  public int bytesNeeded() {
    return bytesNeeded;
  }

  /** Returns the request's {@code max_wait_ms}. */
  public int maxWaitMs() {
    return maxWaitMs;
  }

  /** Returns the fetch session ID, which is 0 for a full fetch and for ShareFetch. */
  public int sessionId() {
    return sessionId;
  }

  /** Returns the session epoch: 0 opens a session, and -1 means sessionless or final. */
  public int sessionEpoch() {
    return sessionEpoch;
  }

  /**
   * Returns whether the request lists topics. An incremental fetch lists only new or changed ones.
   */
  public boolean hasTopics() {
    return hasTopics;
  }

  /**
   * Returns whether this is a ShareFetch request that contains acknowledgements or could not be
   * parsed far enough to rule them out.
   */
  public boolean mayAcknowledge() {
    return mayAcknowledge;
  }
}
