package dev.sluice.proxy;

/**
 * The method by which a drain closes connections. Only {@link #QUIET} is meant for production; the
 * others are baselines for measurements.
 */
public enum DrainStrategy {
  /** Throttles connections node by node and closes each while the client is not sending. */
  QUIET,
  /** Stops reading all connections and closes each when its in-flight requests complete. */
  UNREAD,
  /** Closes all connections immediately. */
  AT_ONCE
}
