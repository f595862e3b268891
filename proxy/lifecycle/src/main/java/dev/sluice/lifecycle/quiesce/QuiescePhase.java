package dev.sluice.lifecycle.quiesce;

import java.util.Locale;

/** The phases of quiescing a connection. */
public enum QuiescePhase {
  /** Quiescing has not been requested. */
  OPEN,
  /** Waiting for the handshake and the first regular response. */
  HANDSHAKING,
  /** Waiting for an OffsetCommit request that is due soon. Requests are forwarded as usual. */
  AWAITING_COMMIT,
  /** Waiting for a response that supports throttling, or for the client to become idle. */
  AWAITING_THROTTLE,
  /** The client is throttled. Requests that still arrive are forwarded. */
  THROTTLED,
  /**
   * The grace period has ended. New requests are handled according to their late request policy.
   */
  REJECTING,
  /**
   * Reads are suspended because the client ignores throttling, has too many requests in flight or
   * cannot be served. In-flight requests complete, and buffered ones that expect a response are
   * discarded.
   */
  READ_SUSPENDED,
  /** Reads are suspended until in-flight requests complete and the switch can start. */
  AWAITING_IN_FLIGHT,
  /** The switch is in progress, with no requests in flight. */
  SWITCHING,
  /** The connection uses the new generation. */
  SWITCHED,
  /** Output is shut down; waiting for the client to send EOF or to fall silent. */
  HALF_CLOSED,
  /** The connection is closed. */
  CLOSED;

  /** Returns the lowercase display name. */
  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }
}
