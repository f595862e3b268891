package dev.sluice.protocol;

import io.netty.buffer.ByteBuf;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Reads the fields of a Fetch or ShareFetch request that the proxy needs to respond locally.
 *
 * <p>Parsing neither allocates nor moves buffer indexes. Results are valid until the next call to
 * {@link #peek}. Not thread-safe; use one instance per connection.
 */
public final class FetchRequestParser {

  /** The session epoch of a sessionless Fetch request (KIP-227). */
  public static final int NO_SESSION_EPOCH = -1;

  private static final int KEY_INDEX = FrameValidator.LENGTH_BYTES;
  private static final int VERSION_INDEX = KEY_INDEX + Short.BYTES;
  private static final int HEAD_BYTES =
      FrameValidator.LENGTH_BYTES + FrameValidator.SHORTEST_REQUEST;
  private static final int UUID_BYTES = 2 * Long.BYTES;

  private final FieldCursor cursor = new FieldCursor();

  private int bytesNeeded;
  private int maxWaitMillis;
  private int sessionId;
  private int sessionEpoch;
  private boolean namesTopics;
  private boolean mayAcknowledge;

  /**
   * Parses a request accepted by {@link RequestHeaderParser}. Only the fields before the topics are
   * required.
   *
   * @param index the index of the length prefix
   * @param end the exclusive end of the received bytes
   */
  public RequestHeaderParser.Outcome peek(ByteBuf in, int index, int end) {
    var key = in.getShort(index + KEY_INDEX);
    var version = in.getShort(index + VERSION_INDEX);
    var share = key == ApiKeys.SHARE_FETCH.id;
    if (!share && key != ApiKeys.FETCH.id) {
      throw new IllegalArgumentException(
          "expected a Fetch or ShareFetch request, found " + ApiRegistry.name(key));
    }
    var frameEnd = index + FrameValidator.LENGTH_BYTES + in.getInt(index);
    cursor.begin(in, index + HEAD_BYTES, Math.min(end, frameEnd));
    cursor.skipString();
    if (ApiRegistry.requestHeaderVersion(key, version) >= 2) {
      cursor.skipTags();
    }
    if (share) {
      shareFetch(version);
    } else {
      fetch(version);
    }
    cursor.finish();
    if (cursor.malformed || (cursor.starved && (cursor.at > frameEnd || end >= frameEnd))) {
      return RequestHeaderParser.Outcome.MALFORMED;
    }
    bytesNeeded = cursor.at - index;
    return cursor.starved ? RequestHeaderParser.Outcome.MORE : RequestHeaderParser.Outcome.PEEKED;
  }

  private void fetch(short version) {
    if (version <= 14) {
      cursor.skip(Integer.BYTES); // replica_id
    }
    maxWaitMillis = cursor.readInt();
    cursor.skip(2 * Integer.BYTES + Byte.BYTES); // min_bytes, max_bytes, isolation_level
    sessionId = version >= 7 ? cursor.readInt() : 0;
    sessionEpoch = version >= 7 ? cursor.readInt() : NO_SESSION_EPOCH;
    namesTopics = version >= 12 ? cursor.readUnsignedVarint() > 1 : cursor.readInt() > 0;
    mayAcknowledge = false;
  }

  private void shareFetch(short version) {
    cursor.skipCompactString(); // group_id
    cursor.skipCompactString(); // member_id
    sessionId = 0;
    sessionEpoch = cursor.readInt();
    maxWaitMillis = cursor.readInt();
    cursor.skip(4 * Integer.BYTES); // min_bytes, max_bytes, max_records, batch_size
    cursor.skip(version >= 2 ? 2 * Byte.BYTES : 0); // share_acquire_mode, is_renew_ack
    var topics = cursor.readUnsignedVarint() - 1;
    namesTopics = topics > 0;
    mayAcknowledge = true;
    if (cursor.going()) {
      mayAcknowledge = acknowledgedIn(topics) || !cursor.going();
      cursor.starved = false;
      cursor.malformed = false;
    }
  }

  private boolean acknowledgedIn(int topics) {
    cursor.malformed |= topics < 0;
    for (var t = 0; t < topics && cursor.going(); t++) {
      cursor.skip(UUID_BYTES);
      var partitions = cursor.readUnsignedVarint() - 1;
      cursor.malformed |= partitions < 0;
      for (var p = 0; p < partitions && cursor.going(); p++) {
        cursor.skip(Integer.BYTES);
        if (cursor.readUnsignedVarint() > 1) {
          return true;
        }
        cursor.skipTags();
      }
      cursor.skipTags();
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
  public int maxWaitMillis() {
    return maxWaitMillis;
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
  public boolean namesTopics() {
    return namesTopics;
  }

  /**
   * Returns whether this is a ShareFetch request that contains acknowledgements or could not be
   * parsed far enough to rule them out.
   */
  public boolean mayAcknowledge() {
    return mayAcknowledge;
  }
}
