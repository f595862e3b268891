package dev.sluice.proxy;

import dev.sluice.lifecycle.quiesce.QuiesceLimits;
import java.time.Duration;

/**
 * The drain settings of a virtual cluster.
 *
 * @param timeout the maximum duration of a drain; zero force-closes immediately
 * @param pause the throttle time sent to clients, from {@link QuiesceLimits#MIN_PAUSE} to {@link
 *     QuiesceLimits#MAX_PAUSE}
 * @param reconnectWait how long to wait for a client to reconnect to one node before draining its
 *     connections to the next, up to {@link QuiesceLimits#MAX_RECONNECT_WAIT}
 * @param manner {@link DrainStrategy#QUIET}, except in measurements
 */
public record DrainConfig(
    Duration timeout, Duration pause, Duration reconnectWait, DrainStrategy manner) {

  public static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(10);

  public static final DrainConfig DEFAULT = within(DEFAULT_TIMEOUT);

  /** Creates a configuration with the default strategy. */
  public DrainConfig(Duration timeout, Duration pause, Duration reconnectWait) {
    this(timeout, pause, reconnectWait, DrainStrategy.QUIET);
  }

  /** Returns the default configuration with the given timeout. */
  public static DrainConfig within(Duration timeout) {
    return new DrainConfig(timeout, QuiesceLimits.PAUSE, QuiesceLimits.RECONNECT_WAIT);
  }

  /** Returns a copy with the given strategy. */
  public DrainConfig by(DrainStrategy other) {
    return new DrainConfig(timeout, pause, reconnectWait, other);
  }
}
