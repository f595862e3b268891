package dev.sluice.proxy.connection;

/** Determines which upstream connections a generation switch replaces. */
public enum UpstreamReconnectPolicy {
  /** Replaces connections whose upstream settings changed or that are blocked by a long fetch. */
  AS_NEEDED,
  /** Replaces every connection that can be replaced without affecting its client. */
  WHEN_POSSIBLE
}
