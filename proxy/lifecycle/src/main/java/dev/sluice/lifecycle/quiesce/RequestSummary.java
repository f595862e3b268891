package dev.sluice.lifecycle.quiesce;

/**
 * The properties of a request that affect quiescing. Not used for {@code acks=0} requests.
 *
 * @param number the position on its connection, not counting {@code acks=0} requests
 * @param api the API name used in reports
 * @param maxWait how long the broker may wait for data; 0 unless the request is a fetch
 * @param whenLate how to handle the request after the grace period
 * @param carriesThrottle whether a local response can throttle the client
 */
public record RequestSummary(
    long number, String api, Kind kind, long maxWait, WhenLate whenLate, boolean carriesThrottle) {

  /** The request categories that a drain distinguishes. */
  public enum Kind {
    ORDINARY,
    /** Fetch, which may get an empty local response at any time. */
    POLL,
    /**
     * ShareFetch without acknowledgements, which may get an empty local response unless forwarded.
     */
    SHARE_POLL,
    /** A share group request such as an acknowledgement. */
    SHARING,
    /** JoinGroup or SyncGroup, which may wait minutes for other members. */
    GROUP_WAIT,
    /** ApiVersions, SaslHandshake, SaslAuthenticate. */
    HANDSHAKE
  }

  /** The handling of a request that arrives after the grace period. */
  public enum WhenLate {
    /** Sends a local response that the client handles without surfacing an error. */
    ANSWERED,
    /** Forwards the request, because it completes quickly and clients would surface any error. */
    FORWARDED,
    /** Closes the connection without a response. */
    CLOSED
  }

  boolean isSharing() {
    return kind == Kind.SHARE_POLL || kind == Kind.SHARING;
  }

  boolean isPoll() {
    return kind == Kind.POLL || kind == Kind.SHARE_POLL;
  }
}
