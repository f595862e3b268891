package dev.sluice.proxy;

import dev.sluice.lifecycle.quiesce.QuiesceLimits;
import java.time.Duration;

/**
 * How a virtual cluster drains.
 *
 * @param timeout the longest that a drain takes; zero cuts at once
 * @param pause for how long a client is asked to send nothing, from {@link QuiesceLimits#MIN_PAUSE}
 *     to {@link QuiesceLimits#MAX_PAUSE}
 * @param reconnectWait how long a client may take to come back to one node before its connections
 *     to the next are closed, up to {@link QuiesceLimits#MAX_RECONNECT_WAIT}
 * @param manner {@link DrainStrategy#QUIET}, but for measurements
 */
public record DrainConfig(
    Duration timeout, Duration pause, Duration reconnectWait, DrainStrategy manner) {

  public static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(10);

  public static final DrainConfig DEFAULT = within(DEFAULT_TIMEOUT);

  /** Quietly. */
  public DrainConfig(Duration timeout, Duration pause, Duration reconnectWait) {
    this(timeout, pause, reconnectWait, DrainStrategy.QUIET);
  }

  /** With the usual pause and wait. */
  public static DrainConfig within(Duration timeout) {
    return new DrainConfig(timeout, QuiesceLimits.PAUSE, QuiesceLimits.RECONNECT_WAIT);
  }

  /** The same, in another manner. */
  public DrainConfig by(DrainStrategy other) {
    return new DrainConfig(timeout, pause, reconnectWait, other);
  }
}
