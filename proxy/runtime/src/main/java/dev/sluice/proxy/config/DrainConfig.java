package dev.sluice.proxy.config;

import dev.sluice.lifecycle.quiesce.QuiesceLimits;
import java.time.Duration;

/**
 * The drain settings of a virtual cluster.
 *
 * @param timeout the maximum duration of a drain; zero force-closes immediately
 * @param throttleTime the throttle time sent to clients, from {@link
 *     QuiesceLimits#MIN_THROTTLE_TIME} to {@link QuiesceLimits#MAX_THROTTLE_TIME}
 * @param reconnectWait how long to wait for a client to reconnect to one node before draining its
 *     connections to the next, up to {@link QuiesceLimits#MAX_RECONNECT_WAIT}
 * @param strategy {@link DrainStrategy#QUIESCE}, except in measurements
 */
public record DrainConfig(
    Duration timeout, Duration throttleTime, Duration reconnectWait, DrainStrategy strategy) {

  public static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(10);

  public static final DrainConfig DEFAULT = ofTimeout(DEFAULT_TIMEOUT);

  /** Creates a configuration with the default strategy. */
  public DrainConfig(Duration timeout, Duration throttleTime, Duration reconnectWait) {
    this(timeout, throttleTime, reconnectWait, DrainStrategy.QUIESCE);
  }

  /** Returns the default configuration with the given timeout. */
  public static DrainConfig ofTimeout(Duration timeout) {
    return new DrainConfig(
        timeout, QuiesceLimits.DEFAULT_THROTTLE_TIME, QuiesceLimits.DEFAULT_RECONNECT_WAIT);
  }
}
