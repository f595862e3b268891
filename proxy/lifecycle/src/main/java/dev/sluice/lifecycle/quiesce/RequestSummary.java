package dev.sluice.lifecycle.quiesce;

/**
 * The properties of a request that affect quiescing. Not used for {@code acks=0} requests.
 *
 * @param sequence the position on its connection, not counting {@code acks=0} requests
 * @param api the API name used in reports
 * @param maxWaitNanos how long the broker may wait for data; 0 unless the request is a fetch
 * @param latePolicy how to handle the request after the grace period
 * @param supportsThrottle whether a local response can throttle the client
 */
public record RequestSummary(
    long sequence,
    String api,
    Kind kind,
    long maxWaitNanos,
    LateRequestPolicy latePolicy,
    boolean supportsThrottle) {

  /** The request categories that a drain distinguishes. */
  public enum Kind {
    ORDINARY,
    /** Fetch, which may get an empty local response at any time. */
    FETCH,
    /**
     * ShareFetch without acknowledgements, which may get an empty local response unless forwarded.
     */
    SHARE_FETCH,
    /** OffsetCommit, which a Java consumer does not retry if it was asynchronous. */
    OFFSET_COMMIT,
    /** JoinGroup or SyncGroup, which may wait minutes for other members. */
    GROUP_WAIT,
    /** ApiVersions, SaslHandshake, SaslAuthenticate. */
    HANDSHAKE
  }

  /** The handling of a request that arrives after the grace period. */
  public enum LateRequestPolicy {
    /** Sends a local response that the client handles without surfacing an error. */
    RESPOND_LOCALLY,
    /** Forwards the request, because it completes quickly and clients would surface any error. */
    FORWARD,
    /** Closes the connection without a response. */
    CLOSE
  }

  boolean isFetch() {
    return kind == Kind.FETCH || kind == Kind.SHARE_FETCH;
  }
}
