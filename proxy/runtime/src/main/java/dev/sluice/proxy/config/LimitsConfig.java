package dev.sluice.proxy.config;

/**
 * The resource limits of one virtual cluster.
 *
 * @param maxFrameSize the maximum request or response size in bytes; a larger frame closes the
 *     connection
 * @param maxConnections the maximum number of client connections; further ones are closed
 *     immediately
 * @param maxInFlightRequests the maximum number of in-flight requests per connection; reads pause
 *     at the limit
 */
public record LimitsConfig(int maxFrameSize, int maxConnections, int maxInFlightRequests) {

  public static final int DEFAULT_MAX_FRAME_SIZE = 100 * 1024 * 1024;
  public static final int DEFAULT_MAX_CONNECTIONS = 10_000;
  public static final int DEFAULT_MAX_IN_FLIGHT_REQUESTS = 1_024;

  /** The default limits. */
  public static final LimitsConfig DEFAULT =
      new LimitsConfig(
          DEFAULT_MAX_FRAME_SIZE, DEFAULT_MAX_CONNECTIONS, DEFAULT_MAX_IN_FLIGHT_REQUESTS);
}
