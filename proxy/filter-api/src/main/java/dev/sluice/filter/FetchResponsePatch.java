package dev.sluice.filter;

import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * Replaces fixed-width fields of one Fetch response, so that the response can be streamed instead
 * of buffered. Register it with {@link FilterContext#patchResponse}.
 *
 * <p>The methods are called in the order of the fields, usually on the connection's event loop.
 * <b>They must never block: no timeout applies, and a slow call delays all virtual clusters.</b> If
 * one throws, the proxy closes the connection. The client may have received the start of the
 * response by then, but not the field.
 */
public interface FetchResponsePatch {

  /**
   * Returns the fetch session ID (KIP-227) for the client. Not called before version 7.
   *
   * @param sessionId 0 if there is no session, or the request has failed
   */
  default int sessionId(int sessionId) {
    return sessionId;
  }

  /**
   * Returns the patch for the next topic, or null to leave the topic unchanged.
   *
   * @param topicId the ID, which is zero before version 13
   * @param name the name, which is empty from version 13
   */
  default @Nullable TopicPatch topic(Uuid topicId, String name) {
    return null;
  }

  /**
   * Replaces the fields of one topic. Negative sentinels, such as -1, are passed like any value.
   */
  interface TopicPatch {

    /** Returns the topic ID for the client. Not called before version 13. */
    default Uuid topicId(Uuid topicId) {
      return topicId;
    }

    /**
     * Returns an offset for the client: the high watermark, the last stable offset, the log start
     * offset, the first offset of an aborted transaction, the end of a diverging epoch or a
     * snapshot, or the base offset of a record batch. The batches must have message format 2, in
     * which the CRC does not cover it.
     */
    default long offset(int partition, long offset) {
      return offset;
    }

    /**
     * Returns a leader epoch for the client: that of the current leader, a diverging epoch, a
     * snapshot or a record batch.
     */
    default int leaderEpoch(int partition, int epoch) {
      return epoch;
    }
  }
}
