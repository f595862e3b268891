// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.upstream;

import java.util.List;

/**
 * A snapshot of the health of a virtual cluster's brokers. It has no effect on the lifecycle state.
 *
 * @param brokers the brokers by node ID, followed by the other bootstrap servers; empty if the
 *     virtual cluster is not running
 */
public record UpstreamHealth(List<BrokerHealth> brokers) {

  static final UpstreamHealth NOT_MONITORED = new UpstreamHealth(List.of());

  /** Summarizes the brokers. */
  public enum Status {
    /** All brokers respond. */
    HEALTHY,
    /** Some brokers respond, and some do not. */
    DEGRADED,
    /** A probe has failed, and no broker responds. */
    UNREACHABLE,
    /** No probe has failed, but some have not completed, or nothing is probed. */
    UNKNOWN
  }

  public UpstreamHealth {
    brokers = List.copyOf(brokers);
  }

  /** Returns whether at least one broker or bootstrap server responded to its last probe. */
  public boolean isAnyReachable() {
    return brokers.stream().anyMatch(BrokerHealth::isReachable);
  }

  public Status status() {
    if (brokers.stream().anyMatch(BrokerHealth::isUnreachable)) {
      return isAnyReachable() ? Status.DEGRADED : Status.UNREACHABLE;
    }
    return !brokers.isEmpty() && brokers.stream().allMatch(BrokerHealth::isReachable)
        ? Status.HEALTHY
        : Status.UNKNOWN;
  }
}
