package dev.sluice.lifecycle.quiesce;

import java.util.Locale;

/** The outcome of quiescing one connection. */
public enum QuiesceOutcome {
  /** Closed with no requests in flight while the client was throttled or idle. */
  QUIESCED,
  /** Quiesced after at least one request was rejected. */
  REJECTED_THEN_QUIESCED,
  /** Switched in place; the client connection stays open. */
  SWITCHED,
  /**
   * Closed with no requests in flight, but the client may have sent requests that were not read.
   */
  CLOSED_UNREAD,
  /** Force-closed at the deadline while requests or responses were still in transit. */
  FORCED,
  /** The broker closed the connection. */
  UPSTREAM_LOST,
  /** The client closed the connection. */
  CLIENT_CLOSED;

  /** Returns the name used in output and metrics. */
  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }
}
