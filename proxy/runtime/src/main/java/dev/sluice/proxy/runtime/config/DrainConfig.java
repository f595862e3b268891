// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.config;

import dev.sluice.proxy.lifecycle.quiesce.QuiesceLimits;
import java.time.Duration;

/**
 * The drain settings of a virtual cluster.
 *
 * @param timeout the maximum duration of a drain; zero force-closes immediately
 * @param reconnectWait how long to wait for a client to reconnect to one node before closing its
 *     connections to the next
 */
public record DrainConfig(Duration timeout, Duration reconnectWait) {
  public static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(10);
  public static final DrainConfig DEFAULT = ofTimeout(DEFAULT_TIMEOUT);

  /** Returns the default configuration with the given timeout. */
  public static DrainConfig ofTimeout(Duration timeout) {
    return new DrainConfig(timeout, QuiesceLimits.DEFAULT_RECONNECT_WAIT);
  }
}
