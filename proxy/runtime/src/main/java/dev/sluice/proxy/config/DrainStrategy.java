package dev.sluice.proxy.config;

/**
 * The method by which a drain closes connections. Only {@link #QUIESCE} is meant for production;
 * the others are baselines for measurements.
 */
public enum DrainStrategy {
  /** Throttles connections node by node and closes each while the client is not sending. */
  QUIESCE,
  /** Stops reading all connections and closes each when its in-flight requests complete. */
  SUSPEND_READS,
  /** Closes all connections immediately. */
  FORCE_CLOSE
}
